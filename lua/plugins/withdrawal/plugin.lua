-- The withdrawal function of Article 11a of Directive 2011/83/EU. The guide is docs/sell/shop.md.
local staff = require "staff"
local statements = require "statements"
local words = require "words"

return plugin {
    name = "withdrawal", version = "1.0",
    summary = "Lets buyers withdraw from a contract online, and mails them a dated receipt",
    settings = {
        keep_years = { "int", default = 3, min = 1, max = 30, help = "the years to keep a statement" },
    },
    needs = { mail = true },
    records = {
        statement = { indexes = { { "status", "at" }, "order", "customer" }, personal = true, expires = true,
            export = { "id", "at", "order", "status",
                contacts = { "customer", "name", "email", "contract", "part" } } },
        receipt = { expires = true },
    },
    commands = { statements.commands, staff.commands },
    jobs = { receipt = statements.send_receipt },
    checks = { answered = staff.check },
    page = { shop = { { "form", title = words.withdraw_here, link = "footer" } }, slots = { ticket = "link.js" } },
}
