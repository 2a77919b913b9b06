--- The commands for questions and for the shop: questions, set-answers, guest-forms and shop-features.
local helpers = require "engine.order_helpers"
local overrides = require "features.access.overrides"

--- Implements `questions`, which lists the questions that buyers answer for an event.
local function questions(tx, req)
    local out = json.list {}
    for i, one in ipairs(require("engine.questions").of(tx, req.event)) do
        out[i] = { name = one.name, type = one.type, per = one.per, label = one.label, help = one.help,
            required = one.required, default = one.default, choices = one.choices, min = one.min, max = one.max }
    end
    return out
end

local EVENT = { "event", "event", help = "the event's ID" }

return {
    command {
        name = "questions", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.3.0", response = "Questions",
        summary = "List the questions that buyers of an event answer",
        example = "questions 1",
        description = [[Lists the questions that the policy and the plugins ask for each order and for each ticket. Send
            the answers with `set-answers`, or with the option `--answers` of `hold`, `book`, `best` and `confirm`.]],
        args = { EVENT },
        guest = { args = { "event" }, access = "public" },
        errors = { NOTFOUND = "The event does not exist." },
        run = questions,
    },
    command {
        name = "set-answers", group = "orders", kind = "transaction", access = "client",
        since = "0.3.0", response = "Order",
        summary = "Answer the questions of an order",
        example = "set-answers 7H2K '{}'",
        description = [[Stores answers to the questions of a held or booked order. Each member of the JSON object
            answers one question, and null removes an answer. The member `tickets` is a list with one object of answers
            for each ticket, in the order of `seats`. If you omit a question, its stored answer does not change.

            If the order is a hold, the rules are checked and the price is calculated again, so the response shows the
            total with the new answers. The price of a booked order does not change.]],
        args = {
            { "order", "order", help = "the order's ID" },
            { "answers", "json", personal = true, means = "answers",
                help = [[the answers, such as {"note":"late","tickets":[{"meal":"fish"}]}]] },
        },
        options = { helpers.OVERRIDE },
        guest = { args = { "order", "answers" }, order = "order", held = true },
        errors = {
            BADARG = "A question does not exist, an answer is not valid, or the number of tickets is wrong.",
            NOTFOUND = "The order does not exist.",
            DENIED = "A rule rejects the answers.",
            EXPIRED = "The hold has expired.",
            CONFLICT = "The order was released or cancelled.",
        },
        run = overrides.wrap(function(tx, req) return require("engine.answers").update(tx, req.order, req.answers) end),
    },
    command {
        name = "guest-forms", group = "events", kind = "transaction", access = "client", read = "local",
        since = "0.3.0", response = "GuestForms", audience = "pages",
        summary = "List the forms that the shop shows to guests",
        example = "guest-forms 1",
        description = [[Lists the commands that guests can run from an event's page, with the fields of their forms.
            With `--order`, it lists the commands on that order's page instead.]],
        args = { { "event", "event", selects = true, optional = true,
            help = "the event's ID; an order without tickets needs none" } },
        options = { { "order", "order", selects = true, help = "list the forms for this order" } },
        guest = { args = { "event", "order" }, order = "order" },
        errors = { NOTFOUND = "The event or the order does not exist." },
        run = function(tx, req) return require("features.shop.requests").forms(tx, req.event, req.order) end,
    },
    command {
        name = "shop-features", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.3.0", response = "ShopFeatures", audience = "pages",
        summary = "List what the enabled plugins offer in the shop",
        example = "shop-features",
        description = [[Lists the `shop` section of each enabled plugin that has one. The shop uses this command to
            offer payment methods, and to know whether tickets are mailed.]],
        guest = { access = "public", priority = "high" },
        run = function(tx) return require("features.plugin_pages.offers").list(tx,
            require("engine.active_plugins").shop) end,
    },
}
