-- Issues an invoice or a credit note for each change of a bill. The guide is docs/sell/reports.md.
local accounts = require "accounts"
local billing = require "billing"
local debts = require "debts"
local delivery = require "delivery"
local documents = require "documents"
local months = require "months"
local printable = require "printable"
local seller = require "seller"
local staff = require "staff"
local xml = require "xml"

local function files(tx, document)
    local from = tx:get(document.seller)
    return { [document.number .. ".html"] = printable.html(document, from),
        [document.number .. ".xml"] = not xml.obstacle(document) and xml.render(document, from) or nil }
end

return plugin {
    name = "invoices", version = "1.6",
    summary = "Issues invoices and credit notes, and sells on account",
    settings = {
        prefix = { "string", default = "INV", help = "the text before each number" },
        language = { require("usher.words").languages(), default = "en",
            help = "the language if Usher lacks the buyer's" },
        iban = { "iban", optional = true, help = "the bank account, if not that of the plugin transfer" },
        due_days = { "int", default = 14, min = 0, max = 180, help = "the days to pay for a purchase on account" },
        remind_days = { "int", default = 3, min = 1, max = 90, help = "the days from the due date to the reminder" },
        keep_years = { "int", default = 10, min = 1, max = 30, help = "the years to keep an invoice after its own" },
        exemption = { "string", optional = true, help = "why some lines have no tax, unless the seller says it" },
    },
    needs = { mail = true, tx = { "confirm", "set_contact", "new_secret" } },
    records = {
        -- Erasing a person only cuts the link to them, because the law requires the seller to keep the document.
        document = { indexes = { "order", "origin" }, personal = { "customer" }, expires = true,
            export = { "id", "number", "order", "date", "due", "refers_to", "currency", "gross", "open",
                contacts = { "customer", "buyer" } },
            retire = { order = "order", files = files } },
        recipient = { personal = true, expires = true, retire = { order = "id" },
            export = { "id", "on_account", "due_at", contacts = { "customer", "buyer" } } },
        account = { indexes = { "hash" }, personal = true, export = { contacts = { "buyer", "email" } } },
        debt = { indexes = { "due_at" }, export = { "id", "document", "due_at" }, retire = { order = "id" } },
    },
    hooks = { bill = billing.follow, split = billing.split, release = billing.release, pay = debts.follow_payment,
        refund = debts.reopen, notice = billing.notice },
    grants = { pay_later = accounts.may_pay_later },
    listens = { ["mail.tickets"] = delivery.with_tickets, ["mail.ended"] = delivery.with_tickets,
        ["usher.invoices"] = debts.find },
    commands = { seller.commands, billing.commands, accounts.commands, delivery.commands, staff.commands,
        months.commands },
    jobs = { send = delivery.send },
    routes = {
        { "GET", "/mine/:file", access = "guest", rate = 60, run = delivery.to_guest },
        { "GET", "/document/:file", staff_role = "cashier", run = delivery.to_staff },
        { "GET", "/month/:file", staff_role = "manager", timeout = "5m", run = months.download },
    },
    checks = { seller = seller.check, room = documents.check_room, exemption = documents.check_exemption },
    shop = { item_forms = { "billing-address", "request-invoice" } },
    page = { slots = { ticket = "links.js" } },
}
