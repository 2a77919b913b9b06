--- Gives plugins their version of `usher.tickets`, and lets them grant entry with codes of their own.
local function fail(text, ...) error(text:format(...), 0) end

local function library(real)
    local tickets = require "usher.tickets"
    return { used = tickets.used, describe = tickets.describe, prices = tickets.prices, set_prices = tickets.set_prices,
        name = tickets.name,
        details = function(_, order) return tickets.details(real, order) end,
        gates = function(_, order) return tickets.gates(real, order) end }
end

local function checked_admit(admit)
    return function(tx, ...)
        local order = admit(tx, ...)
        local is_object = type(order) == "userdata"
        if order and not (is_object and tx:order(order.id) == order) then
            fail("it must return an order or nil, not %s", tostring(order))
        end
        return order or nil
    end
end

local function checked_card(card)
    return function(...)
        local code = card(...)
        if code and type(code) ~= "string" then fail("it must return a code or nil, not %s", tostring(code)) end
        return code or nil
    end
end

---@type PluginExtension
return {
    libraries = { ["usher.tickets"] = library },
    grants = { admit = checked_admit, card = checked_card },
    define = function(definition)
        local grants = definition.grants
        if grants.card and not grants.admit then
            fail "grants.card needs grants.admit, which accepts the card online"
        end
    end,
}
