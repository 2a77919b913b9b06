local date_prices = require "features.price_data.date_prices"
local former_prices = require "features.price_data.former_prices"

---@type Retiring
return {
    rank = 2,
    clear = function(tx, event)
        if type(event.attributes.production) == "string" and date_prices.get(tx, event) then
            date_prices.set(tx, event, nil)
        end
        former_prices.clear(tx, "date:" .. event.id)
        return true
    end,
}
