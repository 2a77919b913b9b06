--- The section `grants` of `plugin{...}`: functions that Usher asks before it rejects a ticket type, an early buyer, an
--- unpaid booking or a code at the door. What a plugin grants by calling its `tx` is in granting.lua.
local did_you_mean = require "base.did_you_mean"

local M = {}

--- The kinds of permission of the methods in granting.lua, which only a plugin for Usher 0.4 can declare.
M.KINDS = { ["hold-items"] = true, keep = true, ["issue-codes"] = true, ["make-secrets"] = true, login = true,
    items = true }

local KEYS = { types = true, early_access = true, admit = true, card = true, pay_later = true, stock = true }
local FUNCTIONS = { "admit", "card", "early_access", "pay_later", "stock" }
local TYPE_KEYS = { name = true, price = true }
local TYPES_MAX, TYPE_BYTES_MAX, NAME_BYTES_MAX = 16, 24, 60

local function fail(text, ...) error(text:format(...), 0) end

local function check_table(what, value, known)
    if type(value) ~= "table" then fail("%s must be a table", what) end
    for key in pairs(known and value or {}) do
        if not known[key] then fail("%s: unknown key '%s'%s", what, tostring(key), did_you_mean.hint(key, known)) end
    end
    return value
end

local function read_types(section)
    local list = {}
    for key, spec in pairs(check_table("grants.types", section)) do
        local what = "grants.types." .. tostring(key)
        if type(key) ~= "string" or #key > TYPE_BYTES_MAX or not key:find "^%l[%l%d_%-]*$" then
            fail("%s: a type has up to %d lowercase letters, digits, '-' and '_'", what, TYPE_BYTES_MAX)
        end
        local name, price = check_table(what, spec, TYPE_KEYS).name, spec.price
        if type(name) ~= "string" or #name > NAME_BYTES_MAX or not name:find "^%C+$" or not utf8.len(name) then
            fail("%s.name must be one line of at most %d bytes", what, NAME_BYTES_MAX)
        end
        if type(price) ~= "function" then fail("%s.price must be a function(tx, ask, place, price)", what) end
        list[#list + 1] = { key = key, name = name, price = price }
    end
    if #list > TYPES_MAX then fail("grants.types: the limit is %d types", TYPES_MAX) end
    table.sort(list, function(a, b) return a.key < b.key end)
    return list
end

--- Validates the section, and returns a copy in which `types` is a sorted list.
---@param section table
---@return table
function M.read(section)
    check_table("grants", section, KEYS)
    local out = { types = read_types(section.types or {}) }
    for _, key in ipairs(FUNCTIONS) do
        out[key] = section[key]
        if out[key] ~= nil and type(out[key]) ~= "function" then fail("grants.%s must be a function", key) end
    end
    if out.card and not out.admit then fail "grants.card needs grants.admit, which accepts the card online" end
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

local early_access, admit, card, pay_later, stock = {}, {}, {}, {}, {}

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
    out.pay_later = grants.pay_later and guard("pay_later", grants.pay_later)
    out.stock = grants.stock and guard("stock", function(...)
        local count = grants.stock(...)
        if count and math.type(count) ~= "integer" then fail("it must return an integer or nil") end
        return count or nil
    end)
    out.admit = grants.admit and guard("admit", function(tx, ...)
        local order = grants.admit(tx, ...)
        local is_object = type(order) == "userdata"
        if order and not (is_object and tx:order(order.id) == order) then
            fail("it must return an order or nil, not %s", tostring(order))
        end
        return order or nil
    end)
    out.card = grants.card and guard("card", function(...)
        local code = grants.card(...)
        if code and type(code) ~= "string" then fail("it must return a code or nil, not %s", tostring(code)) end
        return code or nil
    end)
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
    M.types, early_access, admit, card, pay_later, stock = {}, {}, {}, {}, {}, {}
    for _, plugin in ipairs(plugins) do
        early_access[#early_access + 1], admit[#admit + 1] = plugin.grants.early_access, plugin.grants.admit
        pay_later[#pay_later + 1], stock[#stock + 1] = plugin.grants.pay_later, plugin.grants.stock
        card[#card + 1] = plugin.grants.card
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

--- Returns the order for which the first plugin that knows a scanned code accepts it, or nil.
---@param tx Tx
---@param code string
---@param event? Event
---@param wants_used? boolean
---@return Order|nil
function M.order_of_code(tx, code, event, wants_used)
    for _, f in ipairs(admit) do
        local order = f(tx, code, event, wants_used)
        if order then return order end
    end
end

--- Returns the code that a plugin lets stand for an order's tickets, or nil. A plugin that fails has none, because
--- the door must still get the tickets.
---@param tx Tx
---@param order Order
---@return string|nil
function M.card_of(tx, order)
    for _, f in ipairs(card) do
        local ok, code = pcall(f, tx, order)
        if ok and code then return code end
    end
end

--- Returns whether a plugin lets a guest book the order without paying online.
---@param tx Tx
---@param order Order
---@return boolean
function M.may_pay_later(tx, order)
    for _, f in ipairs(pay_later) do
        if f(tx, order) then return true end
    end
    return false
end

--- Returns the stock that a plugin keeps for an item, or nil.
---@param tx Tx
---@param item OrderItem
---@return integer|nil
function M.stock_of(tx, item)
    for _, f in ipairs(stock) do
        local count = f(tx, item)
        if count then return count end
    end
end

return M
