--- Validates, stores and looks up codes (vouchers, passes, gift cards and access codes), and counts their uses.
--- usher/codes.lua is the public interface, and features/code_uses/code_uses.lua applies codes to orders.
---
--- The data is in the key-value store, under keys that `get`, `set` and `keys` cannot reach:
---   \1code:CODE              the definition of a stored code
---   \1code-used:CODE         its uses, or the amount spent from a gift card
---   \1code-used:CODE\1EVENT  its tickets at one event
---   \1code-currency:CODE     the currency in which a gift card has paid
local charges = require "engine.charges"
local history = require "features.codes.gift_card_history"
local policy = require "engine.policy"
local purchases = require "features.purchases.purchases"
local run_values = require "features.runs.values"
local shapes = require "base.shapes"
local stored = require "features.codes.stored"
local typed_codes = require "engine.typed_codes"
local deny = policy.deny

local M = {}

M.PREFIX = stored.code.prefix
local USED, CURRENCY = stored.used.prefix, stored.currency.prefix
local CODE_BYTES_MAX, TEXT_BYTES_MAX = 40, 50
M.BYTES_MAX = CODE_BYTES_MAX
local INTERNAL = { number = true, counter = true, ended = true }
local DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

M.normalize, M.has = typed_codes.normalize, typed_codes.has

--- Returns `count` base-32 digits that only the cluster can compute from `text`.
---@param text string
---@param count integer
---@return string
function M.derived(tx, text, count)
    return (tx:derive(text):sub(1, count):gsub(".", function(byte)
        local at = byte:byte() % 32 + 1
        return DIGITS:sub(at, at)
    end))
end

--- Returns a code that nobody can guess, and that is the same for the same `text`.
---@param text string
---@return string
function M.generate(tx, text) return table.concat({ M.derived(tx, text, 16):match "(....)(....)(....)(....)" }, "-") end

--- Returns the last four characters of a voucher or gift card code, which identify it on a bill without revealing it.
--- Returns "" if the code has fewer than eight characters.
---@param name string
---@return string
function M.last_characters(name) return utf8.len(name) >= 8 and name:sub(utf8.offset(name, -4)) or "" end

-- ---- Definitions ------------------------------------------------------------------

--- Returns whether `value` is a time: an integer of milliseconds, or a string that usher.time can parse.
local function is_time(value)
    return math.type(value) == "integer" or type(value) == "string" and pcall(require("usher.time").ms, value)
end

--- Returns whether `list` is a non-empty list of strings, without gaps or named keys.
local function is_text_list(list)
    if type(list) ~= "table" or #list == 0 or policy.list_fault(list) then return false end
    for _, id in ipairs(list) do
        if type(id) ~= "string" then return false end
    end
    return true
end

--- Returns true if `value` is a valid percentage for a discount. It must be positive and obey the same rules as the
--- percentage of a charge. To check those rules, a dummy charge is passed to charges.read.
local function is_percent(value)
    return type(value) == "number" and value > 0 and charges.read { { text = "-", percent = value } } ~= nil
end

--- Returns a true value for a non-empty UTF-8 string of at most `bytes_max` bytes with no control characters.
local function is_text(value, bytes_max)
    return type(value) == "string" and value ~= "" and #value <= bytes_max and utf8.len(value) and not value:find "%c"
end

local TEXT = shapes.where(("a text of 1 to %d bytes"):format(TEXT_BYTES_MAX),
    function(value) return is_text(value, TEXT_BYTES_MAX) end)
local COUNT = shapes.whole(1, 10 ^ 12, "a whole number, 1 or more")
local TIME = shapes.where('a time such as "2026-05-01 10:00"', is_time)
M.PERCENT = shapes.where("a number above 0 and up to 100, with at most three decimals", is_percent)

local CODE = shapes.record {
    kind = true, percent = M.PERCENT, per = shapes.one_of("order", "ticket"), unlimited = shapes.boolean, text = TEXT,
    uses = COUNT, per_customer = COUNT, per_event = COUNT, group_size = COUNT,
    from = TIME, to = TIME, currency = shapes.currency,
    amount = shapes.whole(1, 10 ^ 12, "a whole number of minor units, 1 or more"),
    events = shapes.where("a list of event IDs", is_text_list),
    categories = shapes.where("a list of seat categories", is_text_list),
    price_list = shapes.where("the ID of a price list", function(v) return type(v) == "string" end),
}

--- For each kind of code, the fields that its definition must not have.
local NOT_FOR = {
    voucher = {},
    pass = { "amount", "percent", "currency" },
    ["gift-card"] = { "percent", "per", "uses", "unlimited", "per_customer", "per_event", "text", "categories",
        "group_size" },
    access = { "amount", "percent", "currency", "text" },
}

-- Returns an error message if the definition of a voucher or other code has an unknown or invalid field.
local function field_error(spec)
    if type(spec) ~= "table" then return "a code's definition must be a table" end
    if not NOT_FOR[spec.kind] then return 'kind must be "voucher", "pass", "gift-card" or "access"' end
    local problem = shapes.problem(CODE, spec)
    if problem then return problem end
    for _, key in ipairs(NOT_FOR[spec.kind]) do
        if spec[key] ~= nil then return ("%s does not apply to the kind '%s'"):format(key, spec.kind) end
    end
end

-- Returns an error message if the fields in the definition of a voucher or other code contradict each other.
local function combination_error(code)
    if code.kind == "voucher" and (code.amount == nil) == (code.percent == nil) then
        return "a voucher needs either amount or percent"
    end
    if code.kind == "gift-card" and not code.amount then return "a gift card needs an amount" end
    if code.kind == "pass" and code.per ~= "ticket" then return "a pass always counts tickets" end
    if code.unlimited and code.uses then return "uses and unlimited cannot be combined" end
    if code.per_event and code.per ~= "ticket" then return "per_event requires a code that counts tickets" end
    if code.from and code.to and code.to <= code.from then return "the code ends before it begins" end
end

--- Validates the definition of a voucher or other code. Returns a copy with the defaults filled in and times in
--- milliseconds, or nil and a message.
---@param name string The code, as M.normalize returns it.
---@param spec CodeSpec
---@return CodeSpec|nil
---@return string|nil
function M.read(name, spec)
    if not is_text(name, CODE_BYTES_MAX) then
        return nil, ("a code must have 1 to %d bytes and no control characters"):format(CODE_BYTES_MAX)
    end
    local problem = field_error(spec)
    if problem then return nil, problem end
    local code = {}
    for key, value in pairs(spec) do code[key] = value or nil end -- A false value counts as absent.
    for _, key in ipairs { "from", "to" } do
        if type(code[key]) == "string" then code[key] = require("usher.time").ms(code[key]) end
    end
    if code.kind ~= "gift-card" then
        code.per = code.per or (code.kind == "pass" and "ticket" or "order")
        if not code.uses and not code.unlimited then code.uses = 1 end
    end
    problem = combination_error(code)
    if problem then return nil, problem end
    return code
end

--- A definition, with what Usher stores beside it.
---@class StoredCodeSpec: CodeSpec
---@field list? string
---@field order? string The order that has bought the code.
---@field item? string The item of that order.
---@field number? integer Which of these items, if it is not the first.
---@field counter? string The code whose uses this one continues.
---@field counter_only? boolean The code is easy to guess, so only staff can use it.
---@field ended? boolean The code was replaced, or is a cancelled gift card that has paid for something.

--- Returns the vouchers and other codes that the active policy declares, or nil if the policy has no key `codes`.
---@return table<string, CodeSpec>|nil
function M.declared(tx) return tx:settings().codes end

--- Returns the definition of a voucher or other code, or nil. It looks first among the codes that the policy declares,
--- and then among the stored ones. The caller must not change the result.
---@param name string The code, as M.normalize returns it.
---@return StoredCodeSpec|nil
function M.find(tx, name)
    local declared = M.declared(tx)
    return (declared and declared[name] or tx:get(M.PREFIX .. name)) --[[@as StoredCodeSpec?]]
end

--- Like M.find, for a code that the sender has typed. Only staff learn of a code that is for the counter.
---@param name string
---@return StoredCodeSpec|nil
function M.find_typed(tx, name)
    local code, user = M.find(tx, name), tx.user
    local is_staff = not user.guest and (user.access == "operator" or user.access == "admin")
    return code and (is_staff or not code.counter_only) and code or nil
end

---@param order Order
---@return boolean
function M.has_chargeback(tx, order)
    for _, entry in ipairs(tx:ledger(order)) do
        if entry.chargeback then return true end
    end
    return false
end

--- Returns the state of the purchase that a code is tied to. A code without one is always "active".
---@param code StoredCodeSpec
---@return PurchaseStatus
function M.status(tx, code)
    if code.ended then return "ended" end
    if not code.order then return "active" end
    local order = tx:order(code.order)
    local purchase = purchases.of(tx, order, code.item)
    -- Cancelling a gift card takes its price off its amount. The rest is still valid, also after a retirement.
    if purchase.status == "ended" and code.kind == "gift-card" then
        return order and order.paid < code.amount and M.has_chargeback(tx, order) and "suspended" or "active"
    end
    return purchase.status == "active" and purchase.count < (code.number or 1) and "ended" or purchase.status
end

--- Returns what M.describe returns if the code is a gift card, and otherwise nil.
---@param name string The code, as M.normalize returns it.
---@return Code|nil
function M.gift_card(tx, name)
    local code = M.find(tx, name)
    return code and code.kind == "gift-card" and M.describe(tx, name) or nil
end

--- The ledger shows what a gift card pays, but not what its definition gives or takes.
local function count_value(tx, before, after)
    local old, new = before and before.left or 0, after and after.left or 0
    if before and after and before.currency == after.currency then old, new = old - new, new - old end
    if old > 0 then run_values.count(tx, "gift cards voided", old, before.currency) end
    if new > 0 then run_values.count(tx, "gift cards issued", new, after.currency) end
end

-- Sets a key that belongs to the code `name`. If that changes a gift card, the change is added to its history.
local function write(tx, name, key, value)
    local before = M.gift_card(tx, name)
    tx:set(key, value)
    local after = M.gift_card(tx, name)
    history.record(tx, name, before, after)
    if key == M.PREFIX .. name then count_value(tx, before, after) end
end

--- Stores or deletes the definition of a code without validating it.
---@param name string
---@param code? StoredCodeSpec
function M.put(tx, name, code) write(tx, name, M.PREFIX .. name, code) end

-- ---- Counters ---------------------------------------------------------------------

local function counter_key(tx, name, event)
    return USED .. ((M.find(tx, name) or {}).counter or name) .. (event and "\1" .. event or "")
end

--- Returns how often a voucher or other code has been used or, for a gift card, the amount that has been spent.
---@param name string
---@param event? string Count only the tickets for this event.
---@return integer
function M.used(tx, name, event) return tx:get(counter_key(tx, name, event)) or 0 end

--- Adds `change`, which may be negative, to a code's use counter or to a gift card's spent amount (see M.used).
---@param name string
---@param change integer
---@param event? string An event ID, to change the code's counter for that event instead of its overall counter.
function M.add_used(tx, name, change, event)
    if change == 0 then return end
    local used = M.used(tx, name, event) + change
    write(tx, name, counter_key(tx, name, event), used > 0 and used or nil)
end

--- Returns the currency to which a voucher, gift card or other code is restricted, or nil if it is not restricted. A
--- gift card that was defined without a currency gets its currency when a buyer first uses it.
---@param name string
---@param code CodeSpec
---@return string|nil
function M.currency(tx, name, code)
    if code.currency then return code.currency end
    return code.kind == "gift-card" and tx:get(CURRENCY .. name) or nil
end

--- Records the currency in which a gift card has paid, so that it cannot pay in another one.
---@param name string
---@param currency string|nil
function M.set_currency(tx, name, currency)
    if tx:get(CURRENCY .. name) ~= currency then write(tx, name, CURRENCY .. name, currency) end
end

--- Returns the definition of a redeemable code such as a voucher, or nil if there is no such code. The result also has
--- the fields `used` and `left`. They are amounts of money for a gift card, and numbers of uses for any other code.
---@param name string The code, as M.normalize returns it.
---@return Code|nil
function M.describe(tx, name)
    local code = M.find(tx, name)
    if not code then return nil end
    local out = { code = name, declared = (M.declared(tx) or {})[name] ~= nil, used = M.used(tx, name) }
    for key, value in pairs(code) do out[key] = not INTERNAL[key] and value or nil end
    local limit = code.kind == "gift-card" and code.amount or code.uses
    out.left, out.currency = limit and math.max(0, limit - out.used), M.currency(tx, name, code)
    out.status = (code.order or code.ended) and M.status(tx, code) or nil
    if code.order and code.kind == "gift-card" then
        local loss = out.used - ((out.status == "active" or code.ended) and code.amount or 0)
        out.loss = loss > 0 and loss or nil
    elseif code.order and not code.ended and out.status ~= "active" and out.used > 0 then
        out.loss = out.used
    end
    return out
end

-- ---- Stored codes -----------------------------------------------------------------

-- Rejects the request if the policy declares a voucher or other code called `name`. Commands cannot change such codes.
local function check_not_declared(tx, name)
    if (M.declared(tx) or {})[name] then
        deny { code = "CONFLICT", message = "the policy declares this code", hint = "change it there and deploy again" }
    end
end

--- Returns whether any event accepts codes, which needs the policy's key `codes` or a price list.
---@param tx Tx
---@param candidate? table A policy. The default is the active policy.
---@return boolean
function M.are_accepted(tx, candidate)
    return (candidate or tx:settings()).codes ~= nil
        or tx:key_at(require("features.price_data.price_lists").PREFIX, 1) ~= nil
end

--- Rejects the request if no event accepts codes.
function M.need_acceptance(tx)
    if not M.are_accepted(tx) then
        deny { code = "CONFLICT", reason = "codes_not_accepted",
            message = "no event accepts codes, because there is no price list and the policy has no `codes`",
            hint = "give a production a price list, or add `codes = {}` to the policy and deploy it" }
    end
end

--- Creates or replaces a voucher or other code, and returns it in the form that M.describe returns. Rejects the request
--- if the definition is invalid, if no event accepts codes, or if the policy declares this code. Once a code has been
--- used, its `kind` and `per` cannot change.
---@param text string The code as it was typed.
---@param spec CodeSpec
---@param list? string The list that the code joins. By default, it stays in its list.
---@param purchase? { order?: string, item?: string, number?: integer, counter_only?: boolean } What has bought the
--- code, or how it was imported. By default, that stays.
---@return Code
function M.set(tx, text, spec, list, purchase)
    local name = M.normalize(text)
    local code, problem = M.read(name, spec)
    if not code then deny { code = "BADARG", message = tostring(problem) } end
    if list and not TEXT.accepts(list) then
        deny { code = "BADARG", message = "a list's name must be " .. TEXT.name }
    end
    M.need_acceptance(tx)
    check_not_declared(tx, name)
    local old = tx:get(M.PREFIX .. name)
    local counted = old or tx:get(history.REMOVED .. name) and { kind = "gift-card" } -- A removal keeps the counter.
    if counted and M.used(tx, name) > 0 and (counted.kind ~= code.kind or counted.per ~= code.per) then
        deny { code = "CONFLICT", message = "the code is in use, so its kind and what it counts cannot change",
            hint = "create another code" }
    end
    local is_same = old and old.kind == code.kind and not old.ended
    for _, key in ipairs { "order", "item", "number", "counter", "counter_only" } do -- No definition has these.
        rawset(code, key, (purchase or is_same and old or {})[key])
    end
    rawset(code, "list", list or old and old.list)
    write(tx, name, M.PREFIX .. name, code)
    return (assert(M.describe(tx, name)))
end

--- Lets the code `new` take over the definition and the uses of the stored code `name`, which is no longer accepted.
---@param name string
---@param new string
---@return Code
function M.replace(tx, name, new)
    local code = tx:get(M.PREFIX .. name)
    if not code or code.ended then deny { code = "NOTFOUND", message = "there is no such code" } end
    if code.kind == "gift-card" then deny { code = "BADARG", message = "a gift card cannot be replaced" } end
    code.counter = code.counter or name
    tx:set(M.PREFIX .. new, code)
    code.ended = true -- The definition stays, because its orders may still give uses back.
    tx:set(M.PREFIX .. name, code)
    return (assert(M.describe(tx, new)))
end

--- Deletes a stored voucher or other code, and returns whether it existed. Its usage counters are kept, because orders
--- may still use the code.
---@param text string The code as it was typed.
---@return boolean
function M.remove(tx, text)
    local name = M.normalize(text)
    check_not_declared(tx, name)
    if not tx:get(M.PREFIX .. name) then return false end
    write(tx, name, M.PREFIX .. name, nil)
    M.set_currency(tx, name, nil)
    return true
end

return M
