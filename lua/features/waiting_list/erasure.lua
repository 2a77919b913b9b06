---@type Erasing
return { forget = require("features.waiting_list.queue").forget }
