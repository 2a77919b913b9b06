-- What a member gets: a discount and early access. A `use` is stored under the ID of an order. It names the membership
-- that has discounted the order, or is `excluded` because the order has the price of a subscription. With `by_staff`,
-- that membership applies although the order's customer is not its owner, and `named` is the one by which staff have
-- found the member. Once the membership is cancelled, `lost` names it, because tickets that are away at that time can
-- still come back with their discount. With `yielded`, a ticket of the booking has lost its discount to a dearer one.
local memberships = require "memberships"
local money = require "usher.money"

local M = {}

local SOURCE = "plugin:members"

local function is_live(order) return order ~= nil and (order.status == "held" or order.status == "booked") end

--- Returns the person whose memberships apply to an order.
local function person_of(tx, order)
    local use = tx:records "use":get(order.id) or {}
    local records = tx:records "membership"
    return use.by_staff and (use.named and records:get(use.named) or records:get(use.membership))
        or memberships.person(tx, order.customer)
end

local function current_id(tx, order) return (select(3, memberships.end_of(tx, person_of(tx, order))) or {}).id end

--- Returns how many tickets of each of `order.seats` have the discount, and the set of their positions.
local function count_discounted(tx, order)
    local terms, counts, position, has_discount = tx:terms(order), {}, 0, {}
    for i, place in ipairs(order.seats) do
        counts[i] = 0
        for ticket = position + 1, position + place.count do
            local shares, has_share = terms.tickets[ticket].shares, false
            for k = 1, #shares, 2 do has_share = has_share or terms.charges[shares[k]].source == SOURCE end
            counts[i], has_discount[ticket] = counts[i] + (has_share and 1 or 0), has_share
        end
        position = position + place.count
    end
    return counts, has_discount
end

--- Returns the allowance that other orders have left at each event of `order`, wherever their tickets have gone.
local function allowances(tx, order)
    local left, seen = {}, { [order.id] = true }
    local function count(other)
        if not is_live(other) or seen[other.id] then return end
        local counts
        for i, place in ipairs(other.seats) do
            counts = counts or left[place.event] and count_discounted(tx, other)
            if left[place.event] then left[place.event] = left[place.event] - counts[i] end
        end
        seen[other.id] = true
    end
    for _, place in ipairs(order.seats) do left[place.event] = tx.plugin.settings.tickets end
    for other in tx:each_order { customer = order.customer, status = "live" } do count(other) end
    for _, membership in ipairs(memberships.of(tx, person_of(tx, order))) do
        for use in tx:records "use":each { membership = membership.id } do count(tx:order(use.id)) end
    end
    return left
end

--- Returns the most that the discount can take off a ticket, or nil if staff have given the ticket away.
local function room_of(terms, position)
    local ticket = terms.tickets[position]
    local room = ticket.price
    for k = 1, #ticket.shares, 2 do
        local charge = terms.charges[ticket.shares[k]] --[[@as table]]
        if charge.makes_free then return nil end
        if charge.sets_price and charge.source:find "^staff" then break end -- The discount comes before it.
        if not charge.included and charge.source ~= SOURCE then
            room = room + ticket.shares[k + 1] + (charge.named and (ticket.unused or {})[(k + 1) // 2] or 0)
        end
    end
    return math.max(room, 0)
end

--- Returns the tickets that get the discount, dearest first, and what they cost. `kept` has the positions of those that
--- keep theirs. The third result is true if a ticket goes without, although a cheaper one keeps its discount. The
--- fourth has the chosen tickets' prices, dearest first. `events` limits the choice to that set.
local function choose_tickets(tx, order, kept, events)
    local others, position, left, cheapest, terms = {}, 0, allowances(tx, order), {}, tx:terms(order)
    for _, place in ipairs(order.seats) do
        local event, price = place.event, place.price // place.count
        for _ = 1, place.count do
            position = position + 1
            if kept[position] then
                left[event], cheapest[event] = left[event] - 1, math.min(price, cheapest[event] or price)
            elseif room_of(terms, position) and (not events or events[event]) then
                others[#others + 1] = { place = place, price = price, position = position }
            end
        end
    end
    table.sort(others, function(a, b) return a.price > b.price or a.price == b.price and a.position < b.position end)
    local seats, cost, misses_dearer, prices = {}, 0, false, {}
    for _, one in ipairs(others) do
        local place, event = one.place, one.place.event
        if left[event] > 0 then
            seats[#seats + 1] = { seat = place.seat, area = place.area, ticket = one.position }
            left[event], cost, prices[#seats] = left[event] - 1, cost + one.price, one.price
        elseif one.price > (cheapest[event] or one.price) then
            misses_dearer = true
        end
    end
    return seats, cost, misses_dearer, prices
end

--- Returns the discount for tickets that cost `cost`. Another discount excludes it, unless staff have given that.
local function amount_for(tx, order, cost)
    local prices, gross = 0, 0
    for _, place in ipairs(order.seats) do prices = prices + place.price end
    for _, line in ipairs(tx:bill(order, { summed = true })) do
        if line.kind == "discount" and line.source ~= SOURCE and not line.source:find "^staff" then return 0 end
        if line.kind == "ticket" then gross = gross + line.gross end
    end
    -- `gross` includes the taxes that are added to the prices, as the amount of a line does.
    return math.floor(gross * (cost / prices) + 0.5) * memberships.terms(tx).percent // 100
end

--- Returns whether the order has had one.
local function remove_discount(tx, order)
    local has_had = false
    for _, charge in ipairs(tx:terms(order).charges) do
        if charge.source == SOURCE then tx:add_line(order, { text = charge.text, amount = 0, replace = true }) end
        has_had = has_had or charge.source == SOURCE
    end
    return has_had
end

--- Shares a discount out by the tickets' prices. One line would go by their totals with fees, so a ticket that is
--- changed and changed back would get another share.
local function add_lines(tx, order, seats, prices, amount, replaces)
    local shares, first, sum, terms = money.divide(amount, prices), 1, 0, tx:terms(order)
    for i, price in ipairs(prices) do
        sum = sum + math.min(shares[i], room_of(terms, seats[i].ticket) or 0)
        if price ~= prices[i + 1] and (sum > 0 or replaces and first == 1) then
            tx:add_line(order, { text = tx.plugin.settings.text, amount = -sum, lapses = true,
                seats = table.move(seats, first, i, 1, {}), replace = replaces and first == 1 })
        end
        if price ~= prices[i + 1] then first, sum = i + 1, 0 end
    end
end

--- Gives the discount of the membership `id` to the order's tickets. Unless `keeps`, it replaces what they have.
--- `events` is as for `choose_tickets`. Returns true if it has given any.
local function give_discount(tx, order, id, keeps, events)
    local uses = tx:records "use"
    if not (id and order.seats[1]) or (uses:get(order.id) or {}).excluded then return end
    local kept = keeps and select(2, count_discounted(tx, order)) or {}
    local seats, cost, _, prices = choose_tickets(tx, order, kept, events)
    -- The bill shows a move only after its hooks, or once a line has changed.
    if keeps and cost > 0 then tx:add_line(order, { text = SOURCE, amount = 0, replace = true }) end
    local amount = cost > 0 and amount_for(tx, order, cost) or 0
    if amount > 0 then
        add_lines(tx, order, seats, prices, amount, not keeps)
        local use = uses:get(order.id) or {}
        uses:put(order.id, { membership = id, by_staff = use.by_staff, named = use.named, yielded = use.yielded })
    elseif not keeps then
        remove_discount(tx, order)
    end
    return amount > 0
end

--- Gives a new order or a hold the discount that is due now. A membership in the order counts.
---@param tx Tx
---@param order Order
function M.add_discount(tx, order)
    local own = memberships.count_in(tx, order) > 0 and order.id
    give_discount(tx, order, current_id(tx, order) or own)
end

--- Gives an order the discount of the membership `id`, whoever its customer is. Returns true if any was due.
---@param tx Tx
---@param order Order
---@param id string
---@return boolean?
function M.add_for_member(tx, order, id)
    local uses = tx:records "use"
    if (uses:get(order.id) or {}).excluded then return false end
    uses:put(order.id, { membership = id, by_staff = true, named = id })
    return give_discount(tx, order, id)
end

--- The hook `reseat`. In a booking, the discount of a moved ticket has lapsed, and the others keep theirs. If tickets
--- were only added or given another type, the dearest get it, as in a sale.
---@param tx Tx
---@param order Order
---@param gone Place[]
function M.follow_move(tx, order, gone)
    if order.status == "held" then return M.add_discount(tx, order) end
    local id = current_id(tx, order)
    local chooses_again = id and not gone[1]
        and select(3, choose_tickets(tx, order, select(2, count_discounted(tx, order))))
        and amount_for(tx, order, order.price) > 0
    if chooses_again then remove_discount(tx, order) end
    if give_discount(tx, order, id, true) and chooses_again then
        local use = assert(tx:records "use":get(order.id))
        use.yielded = true
        tx:records "use":put(order.id, use)
    end
end

--- Follows the cancellation of the tickets `gone`. A ticket that has lost its discount to one of them gets it back.
---@param tx Tx
---@param order Order What remains.
---@param gone Place[]
function M.follow_loss(tx, order, gone)
    if not (tx:records "use":get(order.id) or {}).yielded then return end
    local events = {}
    for _, place in ipairs(gone) do events[place.event] = true end
    give_discount(tx, order, current_id(tx, order), true, events)
end

--- The hook `confirm`. A hold does not keep the discount of a membership that has been suspended since.
---@param tx Tx
---@param order Order
function M.check_discount(tx, order)
    local id = (tx:records "use":get(order.id) or {}).membership
    local membership = id and id ~= order.id and tx:records "membership":get(id)
    if not membership or memberships.purchase(tx, membership).status == "active" then return end
    if current_id(tx, order) then return end
    for _, count in ipairs((count_discounted(tx, order))) do
        if count > 0 then
            deny { code = "DENIED", message = "the hold has the discount of a membership that is no longer paid",
                hint = "pay for the membership, or release the hold and take the seats again" }
        end
    end
end

--- The hook `split`.
---@param tx Tx
---@param from string
---@param to Order
function M.copy_use(tx, from, to)
    local use = tx:records "use":get(from)
    if not use then return end
    tx:records "use":put(to.id,
        { membership = use.membership, excluded = use.excluded, by_staff = use.by_staff, named = use.named,
            lost = use.lost, yielded = use.yielded })
end

--- Follows the notice `restored`. While a ticket was on resale, another one may have got its discount.
---@param tx Tx
---@param order Order
---@param from? string
function M.follow_return(tx, order, from)
    if from then M.copy_use(tx, from, order) end
    local use = tx:records "use":get(order.id) or {}
    if use.lost == order.id and memberships.count_in(tx, order) > 0 then -- It has come back with the tickets.
        return tx:records "use":put(order.id, { membership = order.id })
    end
    if not (use.lost or from and use.membership) then return end
    local left = not use.lost and allowances(tx, order) or {}
    for i, count in ipairs((count_discounted(tx, order))) do
        if count > math.max(left[order.seats[i].event] or 0, 0) then
            remove_discount(tx, order)
            return use.lost and tx:announce(order, "discount_lost")
        end
    end
end

--- Takes back the discounts that depended on a membership which `order` no longer has, unless another one is valid.
---@param tx Tx
---@param order Order
function M.follow_cancellation(tx, order)
    if memberships.count_in(tx, order) > 0 then return end
    local uses = tx:records "use"
    if tx:records "membership":get(order.id) and not uses:get(order.id) then -- Version 1.0 stored no use.
        uses:put(order.id, { membership = order.id })
    end
    for use in uses:each { membership = order.id } do
        local other, successor = tx:order(use.id), memberships.current(tx, order.customer)
        if successor then
            uses:put(use.id, { membership = successor, by_staff = use.by_staff })
        else
            if other and is_live(other) and remove_discount(tx, other) and use.id ~= order.id then
                tx:announce(other, "discount_lost")
            end
            if other then uses:put(use.id, { lost = order.id }) else uses:delete(use.id) end
        end
    end
end

--- Follows the notice `series_price` of the plugin `subscriptions`.
---@param tx Tx
---@param order Order
function M.exclude(tx, order)
    remove_discount(tx, order)
    tx:records "use":put(order.id, { excluded = true })
end

---@param tx Tx
---@param customer string
---@param opens_at? integer
---@return integer|nil
function M.opens_at(tx, customer, _, opens_at)
    return opens_at and memberships.member_until(tx, customer) and opens_at - tx.plugin.settings.early or nil
end

return M
