--- Decides whether a buyer may start a checkout. A refusal is returned as a code and a message.
local M = {}

-- Each attempt extends the hold, so this limits how long a buyer can block seats.
local ATTEMPTS_MAX = 6
local LATE_MS = 120000 -- A buyer who comes back later than this after the turn needs a new one.

M.NO_ORDER = "there is no such order"

--- Returns why a buyer cannot pay for these orders, or nothing.
---@param orders table[]
---@param customers? string[] The customers whose orders the buyer may pay for. The default is all.
---@return string? code
---@return string? message
function M.refusal_of_orders(orders, customers)
    for _, order in ipairs(orders) do
        local customer, is_own = order.customer, not customers
        for _, own in ipairs(customers or {}) do is_own = is_own or own == customer end
        if not is_own then return "NOTFOUND", M.NO_ORDER end
        if customer ~= orders[1].customer then
            return "BADARG", "these orders belong to different buyers; pay for them separately"
        end
        if not (order.contact or {}).email then return "BADARG", "enter your name and e-mail address first" end
    end
end

--- Returns the IDs of the holds among the orders. The buyer must not pay for holds that cannot be booked together.
---@param orders table[]
---@return string[]
function M.holds(orders)
    local ids = {}
    for _, order in ipairs(orders) do ids[#ids + 1] = order.status == "held" and order.id or nil end
    return ids
end

--- Returns an attempt for the same provider, amount and list of orders that has an open checkout or waits for its turn,
--- or nil. An attempt with a turn expires `ttl` after it.
---@param earlier Attempt[]
---@param wanted { provider: string, amount?: integer, orders: table[], rate?: integer, ttl?: integer }
---@param now integer
---@return Attempt?
function M.reusable(earlier, wanted, now)
    for _, attempt in ipairs(earlier) do
        local is_usable = attempt.reference ~= nil
            or wanted.rate ~= nil and attempt.expires_at - wanted.ttl > now - LATE_MS
        local matches = attempt.provider == wanted.provider and attempt.status == "open" and is_usable
            and attempt.expires_at > now and attempt.amount == wanted.amount and #attempt.parts == #wanted.orders
        for i, order in ipairs(wanted.orders) do matches = matches and attempt.parts[i].order == order.id end
        if matches then return attempt end
    end
end

--- Returns why no further attempt may start, or nothing.
---@param earlier Attempt[] The attempts of the first order.
---@param starts_at? integer When the earliest event of the orders starts.
---@param paid_by? integer When the money arrives at the latest, if the provider is always slow.
---@return string? code
---@return string? message
function M.refusal_of_attempt(earlier, starts_at, paid_by)
    if #earlier >= ATTEMPTS_MAX then
        return "LIMIT", "there have been too many payment attempts; please choose your seats again"
    elseif starts_at and paid_by and starts_at < paid_by then
        return "DENIED", "the event is too soon for this way to pay; please choose another"
    end
end

--- Returns a PaymentCheckout for the response of `start-payment`.
---@param orders table[]
---@return { email?: string, language?: string, starts_at?: integer }
function M.details(orders)
    local contact, earliest = orders[1].contact or {}, nil
    for _, order in ipairs(orders) do
        for _, place in ipairs(order.seats) do
            local starts_at = place.event.starts_at
            if starts_at and starts_at < (earliest or math.maxinteger) then earliest = starts_at end
        end
    end
    return { email = contact.email, language = contact.language, starts_at = earliest }
end

--- Returns a PaymentCheckout for the response of `payment`.
---@param attempt Attempt
---@param order_of fun(id: string): table?
---@return { customer?: string, held_until?: integer, is_busy?: boolean }
function M.progress(attempt, order_of)
    local first, held_until = order_of(attempt.parts[1].order), nil
    for i, part in ipairs(attempt.status == "open" and attempt.parts or {}) do
        local order = i == 1 and first or order_of(part.order)
        if not order or order.status ~= "booked" then
            local ends_at = order and order.status == "held" and order.expires_at or 0
            held_until = math.min(held_until or ends_at, ends_at)
        end
    end
    return { customer = first and first.customer, held_until = held_until }
end

return M
