--- What a sale and each kind of change do to the terms of an order.
local seats = require "bill_model.seats"
local tariffs = require "bill_model.tariffs"
local terms = require "bill_model.terms"

local M = {}

local function is_per_order(charge) return charge.amount and not charge.each end

local function instance(world, charge, group)
    local own = terms.copy(charge)
    world.serial = world.serial + 1
    own.serial, own.group = world.serial, group
    return own
end

--- Returns a function that names the tickets that are priced together with a given one.
local function grouping(world, tickets)
    local is_mixed = seats.is_mixed(world, tickets)
    return function(ticket)
        local name = world.events[ticket.event].tariff
        return name == "policy" and name or is_mixed and ticket.event or "lists"
    end
end

--- Returns copies of the tickets on today's terms, and a map from each ticket to its copy.
function M.quote(world, tickets, voucher)
    local group_of, charges, quoted, copy_of = grouping(world, tickets), {}, {}, {}
    for i, ticket in ipairs(tickets) do
        local tariff, group = world.tariffs[world.events[ticket.event].tariff], group_of(ticket)
        if not charges[group] then
            charges[group] = { voucher and instance(world, voucher, group) }
            for _, charge in ipairs(tariff.charges) do
                if #tickets >= (charge.from_size or 1) then
                    table.insert(charges[group], instance(world, charge, group))
                end
            end
        end
        local copy = terms.copy(ticket)
        copy.price, copy.source, copy.shares = tariffs.price(tariff, ticket, #tickets), tariff.source, {}
        for _, charge in ipairs(charges[group]) do copy.shares[charge] = 0 end
        quoted[i], copy_of[ticket] = copy, copy
    end
    terms.share_out(quoted)
    return quoted, copy_of
end

--- A hold is priced again with the tickets `wanted`. It stays exempt from what it left behind in a split.
function M.requote(world, order, wanted)
    order.tickets = M.quote(world, wanted, order.voucher)
    for _, charge in ipairs(terms.charges_of(order.tickets)) do
        if is_per_order(charge) and (order.exempt or {})[charge.text] then charge.amount = 0 end
    end
    terms.share_out(order.tickets)
end

local function named(ticket, text)
    for charge in pairs(ticket.shares) do
        if charge.text == text then return charge end
    end
end

--- Applies to the tickets that stay what today's prices say about their new company: a group discount comes or goes.
local function follow_party(staying, before, after)
    local gained
    for _, ticket in ipairs(staying) do
        local old, new = before[ticket], after[ticket]
        ticket.price = math.max(0, ticket.price + new.price - old.price)
        local had, has, stored = named(old, "Group"), named(new, "Group"), named(ticket, "Group")
        if had and not has and stored then ticket.shares[stored] = nil end
        if has and not had and not stored then
            gained = gained or has
            ticket.shares[gained] = 0
        end
    end
end

--- The customer gives up all tickets of `order` but `staying`.
function M.shrink(world, order, staying)
    local _, before = M.quote(world, order.tickets)
    local _, after = M.quote(world, staying)
    follow_party(staying, before, after)
    order.tickets = staying
    terms.share_out(staying)
end

local function is_same(a, b)
    if a.text ~= b.text then return false end
    if is_per_order(a) and is_per_order(b) then return true end
    return a.group == b.group and a.amount == b.amount and a.rate == b.rate and a.each == b.each
        and a.included == b.included and a.same_base == b.same_base and (a.kept or false) == (b.kept or false)
end

--- A booking gets the tickets `wanted`, of which the one called `new` gets today's terms.
function M.move(world, order, wanted, new)
    local _, before = M.quote(world, order.tickets)
    local _, after = M.quote(world, wanted, order.voucher)
    local stored, staying = terms.charges_of(order.tickets), {}
    for _, ticket in ipairs(wanted) do staying[#staying + 1] = ticket ~= new and ticket or nil end
    follow_party(staying, before, after)
    new.price, new.source, new.shares = after[new].price, after[new].source, {}
    for _, charge in ipairs(terms.charges_of { after[new] }) do
        local joined
        for _, old in ipairs(stored) do joined = joined or is_same(old, charge) and old end
        new.shares[joined or charge] = 0
    end
    order.tickets = wanted
    terms.share_out(wanted)
end

--- The ticket `old` of an order becomes `new` in a swap, which gives the order the tickets `wanted`.
function M.swap(world, order, wanted, old, new)
    local _, before = M.quote(world, order.tickets)
    local _, after = M.quote(world, wanted)
    new.price, new.source, new.shares, before[new] = old.price, old.source, old.shares, before[old]
    follow_party(wanted, before, after)
    order.tickets = wanted
    terms.share_out(wanted)
end

--- The venue takes all tickets of `order` but `staying`.
function M.withdraw(order, staying)
    order.tickets = staying
    terms.detach(staying)
end

--- Returns whether a charge applies to one of the tickets, going by their prices before discounts.
local function can_carry(tickets, charge)
    for _, ticket in ipairs(tickets) do
        if ticket.shares[charge] and not (charge.not_if_free and ticket.price == 0) then return true end
    end
    return false
end

--- The original order keeps its adjustment, and the new one costs the rest of `total`.
local function divide_price(order, other, total)
    local price = math.min(math.max(0, terms.total(order.tickets) + order.adjustment), total)
    order.adjustment, other.adjustment = price - terms.total(order.tickets), total - price - terms.total(other.tickets)
end

--- Divides a booking. Its tickets keep their shares, unless fixed fees per order must stay with the original.
function M.split(order, other, staying, leaving)
    local amounts, has_moved, total = {}, false, terms.total(order.tickets) + order.adjustment
    for _, charge in ipairs(terms.charges_of(order.tickets)) do
        local stays = is_per_order(charge) and charge.amount > 0 and can_carry(staying, charge)
        amounts[charge.serial] = { total = terms.total_of(order.tickets, charge), stays = stays,
            fee = is_per_order(charge) and charge.amount > 0 and charge.amount }
        has_moved = has_moved or stays and terms.total_of(leaving, charge) ~= 0
    end
    for _, tickets in ipairs { staying, leaving } do
        terms.detach(tickets)
        for _, charge in ipairs(terms.charges_of(tickets)) do
            local old = amounts[charge.serial]
            if old.fee then charge.amount = tickets == leaving and old.stays and 0 or old.fee end
        end
    end
    if has_moved then
        terms.share_out(staying)
        local rest = {}
        for serial, amount in pairs(amounts) do rest[serial] = amount.total end
        for _, charge in ipairs(terms.charges_of(staying)) do
            rest[charge.serial] = rest[charge.serial] - terms.total_of(staying, charge)
        end
        terms.share_out(leaving, rest)
    end
    order.tickets, other.tickets = staying, leaving
    divide_price(order, other, total)
end

--- Divides a hold. Both parts are priced as after a release, except that each fixed amount per order applies once.
function M.split_hold(world, order, other, staying, leaving)
    local _, before = M.quote(world, order.tickets)
    local total = terms.total(order.tickets) + order.adjustment
    other.exempt = terms.copy(order.exempt or {})
    for _, charge in ipairs(terms.charges_of(leaving)) do
        local own = terms.copy(charge)
        if is_per_order(own) and can_carry(staying, charge) then own.amount, other.exempt[own.text] = 0, true end
        for _, ticket in ipairs(leaving) do ticket.shares[own], ticket.shares[charge] = ticket.shares[charge], nil end
    end
    terms.share_out(staying)
    terms.share_out(leaving)
    order.tickets, other.tickets = staying, leaving
    divide_price(order, other, total)
    for _, tickets in ipairs { staying, leaving } do
        follow_party(tickets, before, select(2, M.quote(world, tickets)))
        terms.share_out(tickets)
    end
end

--- Staff give a ticket another price. Only its own percentages and amounts per ticket follow.
function M.set_ticket_price(order, ticket, price)
    local others = seats.divide(order, function(one) return one == ticket end)
    terms.detach(others)
    terms.detach { ticket }
    ticket.price = price
    terms.share_out { ticket }
    terms.detach { ticket }
    terms.rejoin(order.tickets)
end

return M
