local KNOWN = { ["0.4"] = true, ["0.5"] = true, ["0.6"] = true, ["0.7"] = true, ["0.8"] = true }

--- Returns the end of an error message if this version cannot run code that declares `version`, and otherwise nil.
---@param version any
---@param what "policy"|"plugin"|"script"
---@return string?
return function(version, what)
    if KNOWN[version] then return nil end
    return ('"%s": this is Usher 0.8, so upgrade it if the %s needs a later version'):format(version, what)
end
