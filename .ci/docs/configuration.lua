-- Generates the configuration reference from the declarations in lua/node/config/keys.lua and in the features.
package.path = "lua/?.lua;lua/shop/?.lua;" .. package.path
local types = require "node.config.types"

local INTRODUCTION = [[
<!-- Generated from lua/node/config/keys.lua and each feature's config.lua by ./dev docs. Do not edit. -->

# Configuration keys

This page lists every key of a profile in `config.lua`. [Configure a cluster](../operate/configure.md) explains the file
itself. A node reads its profile when it starts, so a change needs a restart unless the key's entry says otherwise.

]]

-- Appends the entries of `keys` and of the keys nested in them. `prefix` is the path of their table.
local function add_entries(out, keys, prefix)
    for _, key in ipairs(keys) do
        local path, value_type = prefix .. key[1], key[2]
        assert(key.help and key.help ~= "", path .. " has no description")
        local facts = types.facts(key, prefix ~= "", "`%q`")
        out[#out + 1] = ("%s `%s`\n\n%s\n\n%s"):format(prefix == "" and "##" or "###", path, facts,
            key.help .. (key.reload and " " .. key.reload or ""))
        if value_type.keys then add_entries(out, value_type.keys, path .. ".") end
        if value_type.item and value_type.item.keys then
            add_entries(out, value_type.item.keys, path .. (value_type.kind == "map" and ".NAME." or "[N]."))
        end
    end
end

return {
    page = "docs/reference/configuration.md",
    text = function()
        local entries = {}
        add_entries(entries, require "node.config.keys", "")
        return INTRODUCTION .. table.concat(entries, "\n\n") .. "\n"
    end,
}
