local contains = require("base.collections").contains

--- Returns whether a plugin is a payment provider that does not let guests pay at the door. It runs none of its code.
---@param record table The stored plugin.
---@return boolean
return function(record) return contains(record.manifest.shop or {}, "payment") and not record.values.pay_at_door end
