--- Lets buyers choose the price of their tickets for each event that has the attribute `pay_what_you_can`. A buyer who
--- gives no answer pays the policy's price.
local money = require "usher.money"

local function applies(_, event) return event.attributes.pay_what_you_can and true or false end

return plugin {
    name = "pay-what-you-can", version = "1.0", summary = "Lets buyers choose what they pay",
    settings = { minimum = { "int", default = 100, min = 0, help = "the lowest price of a ticket, in minor units" } },
    questions = {
        { "own_price", "amount", show = applies,
            label = { en = "What can you pay per ticket?", de = "Was können Sie pro Ticket zahlen?",
                es = "¿Cuánto puede pagar por entrada?", fr = "Combien pouvez-vous payer par billet ?" } },
    },
    price = function(tx, ask, place, price)
        local offer, minimum = ask.answers.own_price, tx.plugin.settings.minimum
        if not offer or not applies(tx, place.event) then return price end
        if offer < minimum then
            deny(("Please pay at least %s per ticket."):format(money.format(minimum, place.event.currency)))
        end
        return offer
    end,
}
