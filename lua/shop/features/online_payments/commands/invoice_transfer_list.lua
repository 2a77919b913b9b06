--- The command `invoice-transfers`, which lists and finds the invoices that a bank transfer can pay.
local helpers = require "engine.order_helpers"
local invoice_transfers = require "features.online_payments.invoice_transfers"
local invoicing = require "engine.invoicing"

local TEXT_BYTES_MAX = 2000

local function list(tx, req)
    local text, rows = req.text, {}
    if #(text or "") > TEXT_BYTES_MAX or text and req.after then
        deny { code = "BADARG", message = "the text is too long, or has --after", hint = "give only the number" }
    end
    local order = text and #text <= 64 and text:find "^%w+$" and tx:order(text:upper())
    local found = invoicing.find(tx, order and { order = order.id } or { text = text, after = req.after })
    for _, invoice in ipairs(found) do rows[#rows + 1] = invoice_transfers.row(tx, invoice) end
    local after = found[1] and found[#found].after
    return helpers.list(rows, after ~= nil, after and "invoice-transfers --after " .. after)
end

return command {
    name = "invoice-transfers", group = "orders", kind = "transaction", access = "operator", read = "linearizable",
    staff_role = "cashier", since = "0.5.0", response = "InvoiceTransfers",
    summary = "List or find the invoices that a bank transfer can pay",
    example = "invoice-transfers",
    description = [[Lists the unpaid invoices on account, by their due dates. An order's ID finds that order's unpaid
        invoice. Any other text finds the invoices whose whole numbers it contains, also the paid ones.]],
    args = { { "text", "string", selects = true, means = "text", optional = true, secret = true,
        help = "text with a number, or an order's ID" } },
    options = { { "after", "string", means = "cursor", meta = "POSITION",
        help = "continue the list after this position" } },
    errors = { BADARG = "The text is longer than 2,000 bytes, or is combined with `--after`." },
    run = list,
}
