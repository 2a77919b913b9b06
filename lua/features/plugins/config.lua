--- The configuration key `plugins`.
local types = require "node.config.types"

local secret_values = types.map(types.string, function(name) return name:find "^[%w_]+$" end,
    'a secret needs a name of letters, digits and `_`: write token = env "SOME_VARIABLE"')

-- The configuration type of a plugin's `secrets`. Validation converts the table to a list of { name, value }. A secret
-- whose environment variable is not set is left out of the list instead of causing an error. The node can then still
-- start and sell tickets, and clients can still use the profile. `doctor` reports the missing secret.
local plugin_secrets = {
    name = "table of named strings", written_as = secret_values,
    check = function(path, value)
        local given, list = secret_values.check(path, value), {}
        for _, name in ipairs(types.sorted_keys(given)) do
            if not types.is_unset(given[name]) then list[#list + 1] = { name = name, value = given[name] } end
        end
        return list
    end,
}

local plugin = types.record {
    { "secrets", plugin_secrets, show = false, example = '{ token = env "SOME_VARIABLE" }',
        help = "The values of the secrets that the plugin declares, such as `{ token = env \"CRM_TOKEN\" }`. If a "
            .. "variable is not set, the node starts without that secret and `doctor` reports it." },
    { "outgoing", types.list(types.url), default_text = "all of `outgoing`",
        show = function(list) return list and #list > 0 and list or nil end, example = '{ "https://crm.example" }',
        help = "The URLs that this plugin may request. The top-level key `outgoing` must allow them too." },
}

---@type FeatureConfig
return {
    order = 80,
    { "plugins", types.map(plugin, function(name) return name:find "^[%w_.-]+$" end,
        "an entry needs the name of a plugin: write crm = { ... }"),
        show = types.unless_empty, help = "The secrets and the outgoing URLs of each plugin." },
}
