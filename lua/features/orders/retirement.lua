---@type Retiring
return { clear = require("features.orders.imports").clear }
