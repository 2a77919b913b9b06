-- Lets the buyer choose the price per ticket at the checkout. If the buyer enters no price, the regular price applies.
-- The venue's policy must define regular prices with `price`, because a plugin can adjust a price but not create one.
local money = require "usher.money"

--- Returns the ticket price that the buyer has entered, or `regular` if there is none. Rejects the request if the price
--- is outside the range in the plugin's settings.
---@param tx Tx
---@param ask Ask
---@param place Place
---@param regular integer The price so far.
---@return integer
local function named_price(tx, ask, place, regular)
    local named, bounds, currency = ask.answers.ticket_price, tx.plugin.settings, place.event.currency
    -- The buyer may not have entered a price yet, because the shop reserves the seats first and asks afterward.
    if not named then return regular end
    -- Check the price range here. The checkout form's own `min` and `max` cannot depend on the plugin's settings.
    if named < bounds.min or named > bounds.max then
        deny(("Please name a price from %s to %s."):format(
            money.localized(bounds.min, currency), money.localized(bounds.max, currency)))
    end
    return named
end

return plugin {
    name = "pay-what-you-can", version = "1.1",
    summary = "Lets buyers name the price of their tickets",
    settings = {
        min = { "int", default = 500, min = 0, help = "the lowest price per ticket, in minor units" },
        max = { "int", default = 10000, min = 0, help = "the highest price per ticket, in minor units" },
    },
    questions = {
        { "ticket_price", "money", label = "What can you pay per ticket?",
            help = "Leave this empty to pay the regular price." },
    },
    price = named_price,
}
