-- Sells subscriptions and passes, and renews a season. The guide is docs/sell/season.md.
local called_off = require "called_off"
local cards = require "cards"
local dates = require "dates"
local import = require "import"
local letters = require "letters"
local persons = require "persons"
local renewal = require "renewal"
local selling = require "selling"
local series = require "series"
local staff = require "staff"
local subscriptions = require "subscriptions"
local wishes = require "wishes"
local words = require "words"

return plugin {
    name = "subscriptions", version = "1.5",
    summary = "Sells subscriptions and passes, and seats the subscribers of the next season by their wishes",
    settings = {
        party = { "int", default = 6, min = 1, max = 10, help = "the most persons of one subscription" },
        returns = { "int", default = 2, min = 0, help = "how many dates a subscriber can give back in the shop" },
        exchange = { "bool", default = true, help = "whether subscribers can exchange a date" },
        deadline = { "duration", default = "24h", help = "how long before a date's start both of these end" },
        tax_name = { "string", default = "VAT", help = "the name of the tax that the price of a pass includes" },
    },
    needs = { mail = true, commands = { "usher:event", "usher:seats" },
        tx = { "add_line", "announce", "block", "cancel", "confirm", "guest_key", "hold", "hold_items", "import",
            "issue_code", "keep_seats", "move", "new_customer", "new_secret", "replace_code", "revoke_code",
            "set_contact", "terms", "unblock" } },
    records = {
        series = { indexes = { "online" },
            export = { "id", "name", "dates", "prices", "currency", "online", "tickets", "tax", "categories",
                "returns" } },
        subscription = { indexes = { "card", { "series", "since" } }, personal = { "since" }, expires = true,
            export = { "id", "series", "name", "since", "seats", "size", "returned", "standing", "status",
                contacts = { "customer" } },
            retire = { order = "id", keep = require "is_open",
                drop = function(tx, one) if one.pass and one.card then tx:revoke_code(one.card) end end } },
        use = { indexes = { "pass" }, personal = true, export = { "id", "pass" }, retire = { order = "id" } },
        renewal = { indexes = { "from" }, export = { "id", "from", "stage", "wishes_until", "pay_until", "counts" } },
        claim = { indexes = { { "series", "since" }, { "series", "outcome", "since" } }, retire = { order = "id" },
            export = { "id", "series", "since", "seats", "wishes", "declined", "granted", "outcome", "order" } },
    },
    hooks = subscriptions.hooks,
    grants = { admit = cards.admit, card = cards.code_for },
    counter = { goods = selling.goods, add = selling.add_to_basket },
    checks = { passes = called_off.check },
    listens = { ["mail.tickets"] = cards.mail_part, ["self-service.offering_date"] = dates.is_exchangeable,
        ["self-service.offering_return"] = dates.beyond_limit,
        ["mail.naming"] = function(tx, mail) return (subscriptions.of(tx, mail.order) or {}).name end },
    commands = { series.commands, selling.commands, dates.commands, wishes.commands, renewal.commands,
        letters.commands, staff.commands, called_off.commands, persons.commands, import },
    jobs = { renew = renewal.run, letter = letters.send, ["called-off"] = called_off.run_job },
    page = { slots = { basket = "receipt.js", ticket = "receipt.js", notice = "notice.js", list = "offers.js",
        production = "offers.js", event = "offers.js" }, shop = {
        { "series", title = words.subscriptions, link = "header", position = -10, show = series.has_offers },
        { "renewal", title = words.next_season } } },
}
