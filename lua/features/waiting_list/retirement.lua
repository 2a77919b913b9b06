---@type Retiring
return { clear = require("features.waiting_list.queue").clear }
