--- The section `grants` of `plugin{...}`: functions that Usher asks before it rejects a ticket type, an early buyer, an
--- unpaid booking or a code at the door. What a plugin grants by calling its `tx` is in granting.lua.
local shapes = require "base.shapes"

local M = {}

--- The kinds of permission of the methods in granting.lua.
M.KINDS = { ["hold-items"] = true, keep = true, ["issue-codes"] = true, ["make-secrets"] = true, login = true,
    items = true }

local FUNCTIONS = { "admit", "card", "early_access", "pay_later", "stock" }
local TYPES_MAX, TYPE_BYTES_MAX, NAME_BYTES_MAX = 16, 24, 60

local function fail(text, ...) error(text:format(...), 0) end

local function is_type_key(key) return #key <= TYPE_BYTES_MAX and key:find "^%l[%l%d_%-]*$" end

local function is_type_name(name) return shapes.utf8.accepts(name) and #name <= NAME_BYTES_MAX and name:find "^%C+$" end

local FUNCTION = shapes.callback ""
local TYPE = shapes.record({ price = shapes.required(shapes.callback "(tx, ask, place, price)"),
    name = shapes.required(shapes.where(("one line of at most %d bytes"):format(NAME_BYTES_MAX), is_type_name)) },
    { inherits = true })
local GRANTS = shapes.record({ admit = FUNCTION, card = FUNCTION, early_access = FUNCTION, pay_later = FUNCTION,
    stock = FUNCTION, types = shapes.or_false(shapes.map(TYPE, is_type_key,
        ("a type has up to %d lowercase letters, digits, '-' and '_'"):format(TYPE_BYTES_MAX))) }, { inherits = true })

local function list_types(types)
    local list = {}
    for key, kind in pairs(types) do list[#list + 1] = { key = key, name = kind.name, price = kind.price } end
    if #list > TYPES_MAX then fail("grants.types: the limit is %d types", TYPES_MAX) end
    table.sort(list, function(a, b) return a.key < b.key end)
    return list
end

--- Validates the section, and returns a copy in which `types` is a sorted list.
---@param section table
---@return table
function M.read(section)
    local out, extensions = shapes.need(GRANTS, "grants", section), require "engine.plugin_extensions"
    out.types = list_types(out.types or {})
    for _, key in ipairs(FUNCTIONS) do
        if out[key] and key ~= "early_access" and not extensions.grants[key] then
            extensions.refuse("grants." .. key)
        end
    end
    return out
end

--- Lists the grants for the manifest: the names of its functions, and "types.KEY" for each ticket type.
---@param grants table The result of M.read.
---@return string[]
function M.names(grants)
    local names = json.list {}
    for _, key in ipairs(FUNCTIONS) do names[#names + 1] = grants[key] and key end
    for _, kind in ipairs(grants.types) do names[#names + 1] = "types." .. kind.key end
    return names
end

-- ---- The enabled plugins ----

--- The ticket types of the enabled plugins, as a list and by `type`.
---@type table<integer|string, { type: string, name: string, price: function }>
M.types = {}

--- Their guarded functions, by the key in `grants`.
---@type table<string, function[]>
M.functions = {}
for _, key in ipairs(FUNCTIONS) do M.functions[key] = {} end

local early_access = M.functions.early_access

--- Wraps a plugin's functions so that they get its `tx`, and so that their results are checked.
---@param plugin string
---@param grants table|nil The result of M.read, or nil if the plugin failed to load.
---@param guard fun(what: string, f: function): function
---@param guard_price fun(f: function): function
---@return table
function M.prepare(plugin, grants, guard, guard_price)
    local out = { types = {} }
    if not grants then return out end
    for i, kind in ipairs(grants.types) do
        local id = plugin .. "." .. kind.key
        out.types[i] = { type = id, name = kind.name, price = guard_price(function(tx, ask, place, price)
            return kind.price(tx, ask, place, price) or deny { code = "BADARG", seat = place,
                reason = "unknown_ticket_type", values = { type = id },
                message = ("there is no ticket type '%s' for SEAT"):format(id) }
        end) }
    end
    out.early_access = grants.early_access and guard("early_access", function(...)
        local at = grants.early_access(...)
        if at and math.type(at) ~= "integer" then fail("it must return a time or nil, not %s", tostring(at)) end
        return at or nil
    end)
    for key, checked in pairs(require("engine.plugin_extensions").grants) do
        out[key] = grants[key] and guard(key, checked(grants[key]))
    end
    return out
end

local function price_of_type(tx, ask, place, price)
    local kind = M.types[place.type]
    return kind and kind.price(tx, ask, place, price) or price
end

--- Activates the prepared grants. If there are ticket types, returns the function that prices them.
---@param plugins { grants: table }[]
---@return function|nil
function M.activate(plugins)
    for _, key in ipairs(FUNCTIONS) do
        local list = {}
        for _, plugin in ipairs(plugins) do list[#list + 1] = plugin.grants[key] end
        M.functions[key] = list
    end
    M.types, early_access = {}, M.functions.early_access
    for _, plugin in ipairs(plugins) do
        for _, kind in ipairs(plugin.grants.types) do M.types[#M.types + 1], M.types[kind.type] = kind, kind end
    end
    return M.types[1] and price_of_type
end

--- The policy prices a ticket of a plugin's type as a standard ticket (src/policy/rules/rules.c).
---@param kind? string
---@return boolean
function M.has_type(kind) return M.types[kind] ~= nil end

---@return boolean
function M.has_early_access() return early_access[1] ~= nil end

--- Returns the earliest time from which a plugin lets the customer buy, or nil.
---@param tx Tx
---@param customer string
---@param event Event
---@param opens_at? integer When the general sale starts, if that is planned.
---@return integer|nil
function M.opens_for(tx, customer, event, opens_at)
    local earliest
    for _, f in ipairs(early_access) do
        local at = f(tx, customer, event, opens_at)
        earliest = at and math.min(at, earliest or at) or earliest
    end
    return earliest
end

--- Returns whether a plugin lets the request's customer buy before the general sale.
---@param tx Tx
---@param ask Ask
---@param opens_at? integer
---@return boolean
function M.is_open_early(tx, ask, opens_at)
    return early_access[1] ~= nil and tx.now >= (M.opens_for(tx, ask.customer, ask.event, opens_at) or math.maxinteger)
end

--- Asks the plugins' functions of one key in turn, and returns the first true result, or nil.
---@param key string
---@param tx Tx
---@return any
function M.first(key, tx, ...)
    for _, f in ipairs(M.functions[key]) do
        local result = f(tx, ...)
        if result then return result end
    end
end

return M
