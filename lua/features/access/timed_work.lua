--- Ends the logins and links that a wrong clock has dated, because they would stay valid for too long.
---@return TimeRepair
return function()
    return { set_back = function(tx) require("features.access.logins").set_back(tx) end }
end
