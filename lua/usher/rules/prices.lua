--- The price function `price_zones`, which looks prices up by category and ticket type.
local common = require "usher.rules.common"
local policy = require "engine.policy"
local price_warnings = require "features.prices.price_warnings"
local deny = policy.deny

---@class (partial) Rules
local M = {}

-- Returns a sorted list of the distinct ticket types in the price list `zones`. A ticket type is a string key in a
-- category's table of prices.
local function types_in(zones)
    local set, out = {}, {}
    for _, price in pairs(zones) do
        for kind in pairs(type(price) == "table" and price or {}) do
            if type(kind) == "string" and not set[kind] then set[kind], out[#out + 1] = true, kind end
        end
    end
    table.sort(out)
    return out
end

-- Raises an error unless `amount` is a non-negative integer. `name` identifies the price in the error message.
local function check_price(name, amount)
    if math.type(amount) ~= "integer" or amount < 0 then
        common.misuse(3, "price_zones: the price of %s must be a whole number of minor units, 0 or more", name)
    end
end

--- Creates a price function from a price list, such as `{ stalls = 6500, circle = { 4500, student = 2000 } }`. The
--- function rejects an unlisted category with `DENIED`. If a category has prices by ticket type, the function rejects
--- other ticket types with `BADARG`.
---
---     price = rules.price_zones { default = 3000, stalls = { 6500, child = 3000 } }
---@param zones table<string, integer|table> The price of each category. A table gives prices by ticket type, and its
--- first element is the price without a type. The key `default` applies to all other categories.
---@return fun(tx: Tx, ask: Ask, seat: Place): integer price The function to use as the policy's `price`.
function M.price_zones(zones)
    if type(zones) ~= "table" then common.misuse(2, "price_zones: a table is expected") end
    for category, price in pairs(zones) do
        if type(price) == "table" then
            for ticket_type, amount in pairs(price) do check_price(category .. "=" .. tostring(ticket_type), amount) end
        else
            check_price(tostring(category), price)
        end
    end
    local function price_of(_, _, seat)
        local price = zones[seat.category]
        if price == nil then price = zones.default end
        if type(price) == "table" then
            local of_type = price[seat.type or 1] -- The first element is the price of a ticket without a type.
            if of_type == nil then
                deny { reason = "unknown_ticket_type", values = { type = seat.type or "" },
                    message = ("there is no ticket type '%s' for SEAT"):format(seat.type or ""),
                    seat = seat, code = "BADARG", rule = "price_zones" }
            end
            return of_type
        end
        if price == nil then
            deny { reason = "seat_without_price", message = "SEAT has no price: its category is not in the price list",
                seat = seat, rule = "price_zones" }
        end
        return price
    end
    -- Tell the engine which ticket types and categories this price function covers. The engine lists the types, and
    -- warns about categories that have no price.
    policy.ticket_types[price_of] = types_in(zones)
    price_warnings.zones[price_of] = zones
    return price_of
end

return M
