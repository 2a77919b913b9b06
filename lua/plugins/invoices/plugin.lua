-- Issues an invoice or a credit note for each change of a bill. The guide is docs/sell/reports.md.
local accounts = require "accounts"
local billing = require "billing"
local debts = require "debts"
local delivery = require "delivery"
local documents = require "documents"
local seller = require "seller"
local staff = require "staff"

return plugin {
    name = "invoices", version = "1.0", usher = "0.4",
    summary = "Issues invoices and credit notes, and sells on account",
    settings = {
        prefix = { "string", default = "INV", help = "the text before each number" },
        language = { { "en", "de", "es", "fr" }, default = "en", help = "the language if the buyer's is not shipped" },
        iban = { "iban", optional = true, help = "the bank account for purchases on account" },
        due_days = { "int", default = 14, min = 0, max = 180, help = "the days to pay for a purchase on account" },
        remind_days = { "int", default = 3, min = 1, max = 90, help = "the days from the due date to the reminder" },
        keep_years = { "int", default = 10, min = 1, max = 30, help = "the years to keep an invoice after its own" },
        exemption = { "string", optional = true, help = "the legal reason why some lines have no tax" },
    },
    needs = { mail = true, tx = { "confirm", "set_contact", "new_secret" } },
    records = {
        -- Erasing a person only cuts the link to them, because the law requires the seller to keep the document.
        document = { indexes = { "order", "origin" }, personal = { "customer" }, expires = true },
        recipient = { personal = true, expires = true },
        account = { indexes = { "hash" }, personal = true },
        debt = { indexes = { "due_at" } },
    },
    hooks = { bill = billing.follow, split = billing.split, release = billing.release, pay = debts.close_if_paid,
        notice = billing.notice },
    grants = { pay_later = accounts.may_pay_later },
    listens = { ["mail.tickets"] = delivery.with_tickets },
    commands = { seller.commands, billing.commands, accounts.commands, delivery.commands, staff.commands },
    jobs = { send = delivery.send },
    routes = {
        { "GET", "/mine/:file", access = "guest", rate = 60, run = delivery.to_guest },
        { "GET", "/document/:file", staff_role = "cashier", run = delivery.to_staff },
    },
    checks = { seller = seller.check, room = documents.check_room },
    shop = { item_forms = { "billing-address", "request-invoice" } },
    page = { slots = { ticket = "links.js" } },
}
