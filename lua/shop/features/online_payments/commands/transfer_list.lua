--- The command `transfers`, which lists and finds the bank transfers that buyers were asked to make.
local attempts = require "features.online_payments.attempts"
local helpers = require "engine.order_helpers"
local instalments = require "features.online_payments.instalments"
local reversals = require "features.online_payments.transfer_reversals"

local PROVIDER = "transfer"
local PAGE_ROWS, TEXT_BYTES_MAX = 200, 500

local function key_of(text) return (require("base.codecs").fold(text):gsub("[%s%p]", "")) end

local function row_of(tx, attempt)
    local row = { reference = attempt.reference, payment = attempt.payment, status = attempt.status,
        orders = json.list {}, amount = attempt.amount, currency = attempt.currency, expires_at = attempt.expires_at,
        instalments = json.list(instalments.of(attempt)) }
    for i, part in ipairs(attempt.parts) do
        local order = tx:order(part.order)
        row.orders[i], row.name = part.order, row.name or order and (order.contact or {}).name
        if order and order.status == "expired" then row.lapsed = true end
    end
    row.due, row.refund_owed = instalments.totals(tx, attempt)
    if row.instalments[1] then reversals.describe(row, reversals.credits_of_attempt(tx, attempt)) end
    return row
end

--- Returns the attempts that the text identifies by whole references or an order's ID, or nil if it has neither.
local function named_by(tx, text)
    local references, found = require("base.bank_codes").references_in(text), {}
    for _, reference in ipairs(references) do found[#found + 1] = attempts.find_reference(tx, PROVIDER, reference) end
    if references[1] then return found end
    found = #text <= 64 and text:find "^%w+$" and attempts.list(tx, { order = text:upper() }) or {}
    return found[1] and found
end

local function transfers(tx, req)
    local text, rows = req.text or "", {}
    if #text > TEXT_BYTES_MAX or #(req.after or "") > 64 then
        deny { code = "BADARG", message = "the text or --after is too long", hint = "give only the reference" }
    end
    local named, key = named_by(tx, text), key_of(text)
    local page = named or attempts.list(tx, { open_at = PROVIDER }, req.after, PAGE_ROWS)
    for _, attempt in ipairs(page) do
        local row = attempt.provider == PROVIDER and attempt.reference and row_of(tx, attempt)
        if row and (named or row.due > 0 and key_of(row.reference .. (row.name or "")):find(key, 1, true)) then
            rows[#rows + 1] = row
        end
    end
    local is_full = #page == PAGE_ROWS
    return helpers.list(rows, is_full, is_full and ("transfers %s --after %s"):format(key, page[#page].payment) or nil)
end

return command {
    name = "transfers", group = "orders", kind = "transaction", access = "operator", read = "linearizable",
    staff_role = "cashier", since = "0.4.0", response = "BankTransfers",
    summary = "List or find the bank transfers that buyers were asked to make",
    example = "transfers",
    description = [[Lists the transfers that are still awaited, oldest first. Part of a reference or of the buyer's name
        narrows the list. An order's ID, or any text with a whole reference, also finds paid and expired transfers.]],
    args = { { "text", "string", selects = true, means = "text", optional = true, secret = true,
        help = "a reference, a name or an order's ID" } },
    options = { { "after", "string", means = "cursor", meta = "PAYMENT",
        help = "continue the list after this attempt" } },
    errors = { BADARG = "The text is longer than 500 bytes." },
    run = transfers,
}
