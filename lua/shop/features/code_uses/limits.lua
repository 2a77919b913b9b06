--- Checks a code's period, events and number of uses.
local code_data = require "features.codes.code_data"
local entered = require "features.code_uses.entered"
local givers = require "features.code_uses.givers"
local policy = require "engine.policy"
local price_lists = require "features.price_data.price_lists"
local records = require "features.code_uses.records"
local stored = require "features.code_uses.stored"

local M = {}

local RESERVED = stored.reserved.prefix

M.RULE_NAME = "codes"

--- Rejects a request that would give free tickets back for a code that has been cancelled.
function M.deny_withdrawn()
    policy.deny { code = "DENIED", reason = "code_expired", values = { status = "ended" }, rule = M.RULE_NAME,
        message = "the pass or voucher that paid for the tickets has been cancelled" }
end

--- Describes an order as it will be after the current request, for checking the limits of its codes.
---@class CodeRequest
---@field order? Order The order, unless it is new.
---@field customer string
---@field places Place[]
---@field is_stored? boolean The order has these places already, with their terms.
---@field swap? Ask The request, if it is a swap. The order then has `places` already.
---@field given? boolean True if the order is being transferred to `customer`.

-- Counts how often the customer's other held or booked orders use a voucher or other code. A per-ticket code counts
-- once per ticket. A per-order code counts once for all orders that were split from the same purchase.
-- The orders that the customer has given away count too.
local function customer_uses(tx, request, use)
    local count = 0
    -- `use` records how the current request uses the code. `use.purchase` is the ID of the original order, before any
    -- split. Mark that purchase as seen, so that it is not counted.
    local seen_purchases = { [use.purchase or ""] = true }
    local function add(other_use)
        if other_use and other_use.tickets then -- A per-ticket code.
            count = count + records.sum(other_use.tickets)
        elseif other_use and other_use.purchase and not seen_purchases[other_use.purchase] then
            count, seen_purchases[other_use.purchase] = count + 1, true
        end
    end
    for order in tx:each_order { customer = request.customer, status = "live" } do
        add(order ~= request.order and records.find_use(records.uses_of(tx, order), use.code))
    end
    for _, id in ipairs(givers.orders(tx, request.customer)) do
        local order = tx:order(id)
        local is_other = order and order ~= request.order and order.customer ~= request.customer
        add(is_other and records.find_use(records.uses_of(tx, order), use.code))
    end
    if not tx:key_at(RESERVED, 1) then return count end
    for order in tx:each_order { customer = request.customer } do
        for _, key in ipairs(tx:keys(RESERVED .. order.id .. "\1")) do add(records.find_use(tx:get(key), use.code)) end
    end
    return count
end

--- Returns a rejection if a voucher or other code is not valid for the event, the category or the currency of one of
--- the tickets in `places`. Returns nil otherwise.
function M.event_problem(tx, name, code, places)
    local currency, allowed = code_data.currency(tx, name, code), {}
    for _, id in ipairs(code.events or {}) do allowed[id] = true end
    local categories = {}
    for _, category in ipairs(code.categories or {}) do categories[category] = true end
    for _, place in ipairs(places) do
        local event = place.event
        local is_other_event = code.events and not allowed[event.id]
        if is_other_event or (code.price_list and price_lists.id_of_event(tx, event) ~= code.price_list) then
            return { code = "DENIED", reason = "code_not_for_event", values = { event = event.id },
                message = "the code is not valid for event " .. event.id }
        end
        if code.categories and not categories[place.category] then
            local names = table.concat(code.categories, ", ")
            return { code = "DENIED", reason = "code_not_for_category", values = { categories = names },
                message = "the code is valid only for seats of these categories: " .. names }
        end
        if currency and event.currency ~= currency then
            return { code = "DENIED", reason = "code_not_for_event", values = { event = event.id, currency = currency },
                message = "the code is valid only for prices in " .. currency }
        end
    end
end

--- Checks the usage limits of a voucher or other code, and returns a rejection or nil. `new_uses` is the number of
--- uses to add, and is checked against the code's total limit. `tickets` maps event IDs to the order's ticket counts,
--- and is checked against the code's limit per event.
function M.count_problem(tx, use, code, new_uses, tickets)
    local left = code_data.describe(tx, use.code).left
    if left == 0 and new_uses > 0 then
        return { code = "CONFLICT", reason = "code_used_up",
            message = code.kind == "gift-card" and "the gift card is empty" or "the code has already been used" }
    end
    if left and new_uses > left then
        return { code = "CONFLICT", reason = "code_ticket_limit", values = { max = left },
            message = ("the code is valid for only %d more tickets"):format(left) }
    end
    for event, count in pairs(code.per_event and tickets or {}) do
        local added = count - (use.tickets and use.tickets[event] or 0) -- `use.tickets` are already counted.
        if added > 0 and code_data.used(tx, use.code, event) + added > code.per_event then
            return { code = "CONFLICT", reason = "code_ticket_limit", values = { max = code.per_event, event = event },
                message = ("the code is valid for at most %d tickets at event %s"):format(code.per_event, event) }
        end
    end
end

--- Returns whether a voucher or pass has more uses than its limits allow, because someone has lowered those.
---@param tx Tx
---@param use CodeUse
---@return boolean
function M.is_exceeded(tx, use)
    local code = use.kind ~= "gift-card" and code_data.find(tx, use.code)
    if not code then return false end
    for event in pairs(code.per_event and use.tickets or {}) do
        if code_data.used(tx, use.code, event) > code.per_event then return true end
    end
    return code.uses ~= nil and code_data.used(tx, use.code) > code.uses
end

--- Returns a rejection if a voucher or other code is not valid yet, is suspended or has expired, and nil otherwise.
local function period_problem(tx, code)
    local status = code_data.status(tx, code)
    if status == "unpaid" or status == "suspended" then
        return { code = "DENIED", reason = "code_expired", values = { status = status },
            message = "the code is suspended until the order that has bought it is paid" }
    elseif code.from and tx.now < code.from then
        return { code = "DENIED", reason = "code_not_yet_valid", message = "the code is not valid yet" }
    elseif status == "ended" or code.to and tx.now >= code.to then
        return { code = "DENIED", reason = "code_expired", message = "the code is no longer valid" }
    end
end

--- Returns whether a code that an order has used once for all of its tickets gives nothing to further ones.
local function has_ended(tx, use)
    if use.per == "ticket" or not use.text then return false end
    local code = code_data.find(tx, use.code)
    return not code or code.kind ~= use.kind or period_problem(tx, code) ~= nil
end

--- Returns whether one of a booking's codes is valid at a place. A deleted code no longer says where it was.
---@param tx Tx
---@param use CodeUse
---@param place Place
---@return boolean
function M.covers(tx, use, place)
    local code = code_data.find(tx, use.code)
    return not code or not M.event_problem(tx, use.code, code, { place })
end

--- Returns whether a ticket that a booking moves to `place`, or adds there, goes without the discount with this text.
---@param tx Tx
---@param order Order
---@param text string
---@param place Place
---@param was_entitled boolean Whether the ticket keeps its claim if the code has ended.
---@return boolean
function M.withholds_discount(tx, order, text, place, was_entitled)
    for _, use in ipairs(records.uses_of(tx, order)) do
        if records.has_text(use, text) then
            if not M.covers(tx, use, place) then return true end
            return not was_entitled and has_ended(tx, use)
        end
    end
    return false
end

--- Returns those of `places` that exceed what `before` has in their events and categories.
local function changed_places(before, places)
    local left, changed = {}, {}
    local function key_of(place) return place.event.id .. " " .. place.category end
    for _, place in ipairs(before) do left[key_of(place)] = (left[key_of(place)] or 0) + place.count end
    for _, place in ipairs(places) do
        left[key_of(place)] = (left[key_of(place)] or 0) - place.count
        if left[key_of(place)] < 0 then changed[#changed + 1] = place end
    end
    return changed
end

--- Returns the places at which a code must be valid. A booking is not judged again for the tickets that it has, and
--- a ticket that it moves loses the discount of a voucher instead of being rejected.
---@param request CodeRequest
local function places_to_judge(request, use, is_new)
    local order = request.order
    if request.given then return {} end
    if is_new or not order or order.status ~= "booked" then return request.places end
    if request.swap then return changed_places(request.swap.leaves, request.swap.gains) end
    if use.kind == "voucher" then return {} end
    return changed_places(order.seats, request.places)
end

--- Returns whether a request adds tickets to a hold whose code would discount them. A hold is priced as a whole.
local function extends_discount(tx, request, use, tickets)
    local order = request.order
    return order and order.status == "held" and has_ended(tx, use)
        and (use.percent or records.discount_of(order, use) < use.amount)
        and records.sum(tickets) > records.sum(records.counted_tickets(tx, order.seats))
end

local function has_uncounted_tickets(tx, order, use)
    return records.sum(records.counted_tickets(tx, order.seats)) > records.sum(use.tickets)
end

local gift_to ---@type string? The order that is getting tickets which will be made free.
local GIFT_END = setmetatable({}, { __close = function() gift_to = nil end })

--- Until the result is closed, the order's codes neither judge nor count its new tickets.
---@param order Order
---@return table
function M.begin_gift(order)
    gift_to = order.id
    return GIFT_END
end

---@param order? Order
---@return boolean
function M.is_getting_gift(order) return gift_to ~= nil and order ~= nil and gift_to == order.id end

--- Checks that the request may use the voucher or other code in `use`, and returns a rejection or nil. `is_new` is true
--- if the order does not use that code yet. `request.given` is true if the order is being transferred to another
--- customer.
---@param request CodeRequest
---@param use CodeUse
---@param is_new boolean
---@return Denial|nil
local function check_use(tx, request, use, is_new)
    if use.kind == "gift-card" and not is_new then return nil end -- A gift card is checked here only when it is added.
    local tickets = records.counted_tickets(tx, request.places)
    if use.per == "ticket" and request.is_stored then
        tickets = records.used_tickets(tx, assert(request.order), use)
    elseif use.per == "ticket" and not is_new and has_uncounted_tickets(tx, request.order, use) then
        tickets = use.tickets or {} -- Only the new terms tell which tickets count, so the hook checks those.
    end
    local count = use.per == "ticket" and records.sum(tickets) or 1 -- The order's total number of uses.
    local added_uses = 0 -- The number of uses that the request adds.
    if is_new then
        added_uses = count
    elseif use.per == "ticket" then
        added_uses = count - records.sum(use.tickets)
    end
    if not is_new and extends_discount(tx, request, use, tickets) then
        return { code = "DENIED", reason = "code_expired", message = "the code is no longer valid for more tickets",
            hint = "confirm the order first, or take the seats as a new order" }
    end
    local code = code_data.find(tx, use.code)
    -- If the code has been deleted or redefined, the order keeps its existing uses but cannot add more.
    if not code or code.kind ~= use.kind or code.per ~= use.per then
        if added_uses <= 0 then return nil end
        return { code = "DENIED", reason = "code_expired", message = "the code is no longer valid for more tickets" }
    end
    local problem
    if added_uses > 0 then problem = period_problem(tx, code) end
    problem = problem or M.event_problem(tx, use.code, code, places_to_judge(request, use, is_new))
    problem = problem or M.count_problem(tx, use, code, added_uses, tickets)
    if problem then return problem end
    local customer_gains_uses = added_uses > 0 or request.given
    if code.per_customer and customer_gains_uses and customer_uses(tx, request, use) + count > code.per_customer then
        return { code = "LIMIT", reason = "code_customer_limit", values = { max = code.per_customer },
            message = ("the code's limit for each customer is %d"):format(code.per_customer) }
    end
end

-- Checks the limits of all vouchers and other codes in `uses`, and returns the first rejection or nil. `new` is the set
-- of codes that the order does not use yet.
local function check_uses(tx, request, uses, new)
    for _, use in ipairs(uses) do
        local denial = check_use(tx, request, use, new[use.code] == true)
        if denial then return denial end
    end
end

--- Returns the codes in `typed` without those that a new order for `count` tickets would be rejected for.
---@param typed string[] Codes as the customer typed them.
---@param customer string
---@param event Event
---@param count integer
---@return string[]
function M.usable(tx, typed, customer, event, count)
    local usable, request = {}, { customer = customer, places = { { event = event, count = count } } }
    for _, text in ipairs(typed) do
        local name = entered.name_of(tx, text)
        local code = code_data.find_typed(tx, name)
        local denial = code and check_use(tx, request, entered.new_use({}, name, code), true)
        if not denial then usable[#usable + 1] = text end
    end
    return usable
end

--- The rule that checks the limits of vouchers and other codes early, so that dry runs and `tx:judge` show a rejection.
--- The hooks enforce the limits again, because a command can skip the rules.
M.RULE = policy.rule {
    name = M.RULE_NAME, on = { "take", "reseat" },
    check = function(tx, ask)
        local order = ask.order
        local uses, new = entered.planned_uses(tx, order)
        if #uses == 0 or M.is_getting_gift(order) and not next(new) then return true end
        if order and order.status == "expired" then -- A late payment repeats the codes that lost to a better one.
            uses = records.filter(uses, function(use)
                return records.discount_of(order, use) > 0 or not records.is_exclusive(tx, use)
            end)
        end
        local request = { order = order, customer = ask.customer, places = ask.all, swap = ask.exchange and ask }
        local denial = check_uses(tx, request, uses, new)
        if denial then return nil, denial end
        return true
    end,
}

--- Rejects the request if the order exceeds a limit of one of its vouchers or other codes. `new` is the set of codes
--- that are new to the order. `given` is true if the order has just been transferred to another customer.
function M.enforce(tx, order, uses, new, given)
    local denial = check_uses(tx, { order = order, customer = order.customer, places = order.seats, given = given,
        is_stored = true }, uses, new)
    if not denial then return end
    denial.rule = M.RULE_NAME
    policy.deny(denial)
end

return M
