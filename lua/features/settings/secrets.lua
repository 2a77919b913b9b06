local catalog = require "features.settings.catalog"

---@type table<string, SecretFinder>
return {
    setting = function(name, setting, visit)
        if setting.host then visit(setting, "text", catalog.purpose(name, setting.host), name) end
    end,
}
