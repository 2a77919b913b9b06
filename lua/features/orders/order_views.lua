--- Removes from a command's response what door staff and guests must not see of an order. The engine calls this module
--- for every command that such a user runs, so it also covers the commands of policies and plugins.
local kept_money = require "features.payments.kept_money"
local order_features = require "engine.order_features"
local payment_methods = require "base.payment_methods"

local M = {}

--- Hides a customer ID that is an e-mail address.
local function shown_customer(customer)
    return customer:find("@", 1, true) and customer:match("^" .. utf8.charpattern) .. "***" or customer
end

--- Returns the text to show instead of a line's own, such as one with a voucher's whole code, or nil.
local function masked_text(tx, line)
    local has_text = type(line) == "table" and type(line.text) == "string"
    return has_text and order_features.codes.masked_text(tx, line.text) or nil
end

local function has_whole_code(tx, texts)
    for i = 1, #texts do
        if order_features.codes.masked_text(tx, texts[i]) then return true end
    end
    return false
end

local function refund_made(tx, order)
    if order.refunded <= 0 then return nil end
    local total = 0
    for _, entry in ipairs(tx:ledger(order)) do
        local is_refund = entry.kind == "refund" and not entry.chargeback and not entry.correction
        if is_refund and not payment_methods.of(entry.method).is_complimentary then
            total = total + entry.amount
        end
    end
    return total > 0 and total or nil
end

--- Returns the fields that a guest gets in place of the ledger, or nil if there are none.
local function ledger_fields(tx, order)
    local by_card = order_features.cards.paid(tx, order)
    if order.status == "held" then return by_card and { gift_card_paid = by_card } end
    local fees = kept_money.total(order) > 0 and kept_money.fees(tx, order) or 0
    local refund = refund_made(tx, order)
    if not (by_card or fees > 0 or refund) then return nil end
    return { gift_card_paid = by_card, fees_kept = fees > 0 and fees or nil, refund_made = refund }
end

local function name_only(details)
    if type(details) == "userdata" then details = json.decode(json.encode(details)) end -- It is raw JSON.
    return type(details) == "table" and details.name ~= nil and { name = details.name } or nil
end

--- Restricts a table that has the fields of an order's JSON form.
local function restrict(tx, view, is_door)
    for _, line in ipairs(view.lines) do
        local text = masked_text(tx, line)
        if text then line.text = text end
    end
    if not is_door then return end
    local contact = name_only(view.contact)
    for _, field in ipairs(tx:personal_fields "shown") do view[field] = nil end
    view.contact, view.metadata = contact, name_only(view.metadata) or tx:raw "null"
end

--- Returns an order's JSON form as a table.
local function copy_of(tx, order)
    local view = json.decode(json.encode(order))
    -- json.decode drops the members that are null.
    view.metadata = tx:raw(order.metadata or "null")
    view.expires_at, view.currency = view.expires_at or tx:raw "null", view.currency or tx:raw "null"
    return view
end

--- Returns the response as the user may see it. The function handles an order, a list of orders, and a table with the
--- field `order` or `customer`. It changes a table in place.
---@param tx Tx
---@param response any
---@param is_order fun(value: any): boolean
---@param is_door boolean False for a guest.
---@param line_texts fun(order: Order): string[] Returns the texts in `order.lines`.
---@return any
function M.shown(tx, response, is_order, is_door, line_texts)
    local function shown(value)
        if is_order(value) then
            local fields = not is_door and ledger_fields(tx, value)
            if is_door or fields or has_whole_code(tx, line_texts(value)) then
                value = copy_of(tx, value)
                for name, amount in pairs(fields or {}) do value[name] = amount end
            end
        end
        if type(value) ~= "table" then return value end
        local order, customer = rawget(value, "order"), rawget(value, "customer")
        if is_order(order) then value.order = shown(order) end
        if type(order) == "string" and type(rawget(value, "lines")) == "table" then restrict(tx, value, is_door) end
        if is_door and type(customer) == "string" then value.customer = shown_customer(customer) end
        return value
    end
    local rows = type(response) == "table" and rawlen(response) or 0
    for i = 1, rows do rawset(response, i, shown(rawget(response, i))) end
    return shown(response)
end

return M
