--- The help for configuration keys, from their declarations.
local profile_keys = require "node.config.keys"
local text = require "console.help.text"
local types = require "node.config.types"

local function children_of(value_type) return value_type.keys or value_type.item and value_type.item.keys end

local entry_of

--- Returns a table for `key` with its required keys, and with `wanted` or else with at least one key.
local function table_of(key, wanted, wanted_entry)
    local entries, children = {}, children_of(key[2])
    for _, child in ipairs(children) do
        if child == wanted or child.required or child == children[1] and key[1] == "tls" then
            entries[#entries + 1] = child == wanted and wanted_entry or entry_of(child)
        end
    end
    local record = "{ " .. table.concat(entries[1] and entries or { entry_of(children[1]) }, ", ") .. " }"
    return key[2].keys and record or (key[2].kind == "map" and "{ main = %s }" or "{ %s }"):format(record)
end

function entry_of(key)
    local value = key.example or key.required or children_of(key[2]) and table_of(key)
        or (key.default_text or ""):match "^`(.*)`$" or ("%q"):format(key.default or true)
    return key[1] .. " = " .. value
end

local function example_of(chain)
    local entry = entry_of(chain[#chain])
    for i = #chain - 1, 1, -1 do entry = chain[i][1] .. " = " .. table_of(chain[i], chain[i + 1], entry) end
    return entry
end

local function listing(keys)
    local rows = {}
    for i, key in ipairs(keys) do rows[i] = { key[1], text.first_sentence(key.help) } end
    return text.columns(rows, true)
end

local function add_keys(topics, keys, prefix, parents)
    for _, key in ipairs(keys) do
        local path, children, chain = prefix .. key[1], children_of(key[2]), { table.unpack(parents) }
        chain[#chain + 1] = key
        local about = key.help .. (key.reload and " " .. key.reload or "")
        topics[#topics + 1] = { name = "profile." .. path, alias = path, about = about, page = function()
            local facts = types.facts(key, prefix ~= "", "%q")
            return text.page({ "profile." .. path, text.wrapped(about), text.wrapped(facts),
                children and listing(children) or false }, example_of(chain), "in a profile")
        end }
        if children then add_keys(topics, children, path .. ".", chain) end
    end
end

---@param topics HelpTopic[]
return function(topics)
    local about = "A profile describes one cluster. `config.lua` returns a table of profiles, and `--config NAME` "
        .. "selects one. `help profile.KEY` describes a configuration key."
    topics[#topics + 1] = { name = "profile", alias = "profiles", about = about, page = function()
        return text.page({ "profile", text.wrapped(about), listing(profile_keys) },
            'return { default = { nodes = { "localhost:6000" } } }', "as config.lua")
    end }
    add_keys(topics, profile_keys, "", {})
end
