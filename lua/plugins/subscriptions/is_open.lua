-- Decides whether a subscription's order must stay when its season is retired.
local series = require "series"

local RIGHT_MS = 3 * 365 * 86400000 -- The right to renew ends this long after the sale, if no renewal has begun.

---@param tx Tx
---@param subscription Subscription
---@return boolean
return function(tx, subscription)
    local order = tx:order(subscription.id)
    if not order or order.status ~= "booked" then return false end
    if subscription.pass then
        local sold = tx:records "series":get(subscription.series)
        for _, event in ipairs(sold and series.events(tx, sold) or {}) do
            if (event.starts_at or math.huge) + 86400000 > tx.now then return true end
        end
        return false
    end
    local renewals = tx:records "renewal":find { from = subscription.series }
    for _, renewal in ipairs(renewals) do
        if (renewal.pay_until or math.huge) > tx.now then return true end
    end
    return not renewals[1] and subscription.since ~= nil and order.booked_at + RIGHT_MS > tx.now
end
