--- What a sale and each kind of change do to the terms of an order.
local seats = require "spec.shop.support.bill_model.seats"
local tariffs = require "spec.shop.support.bill_model.tariffs"
local terms = require "spec.shop.support.bill_model.terms"

local M = {}

local is_per_order = terms.is_per_order

local function instance(world, charge, group)
    local own = terms.copy(charge)
    world.serial = world.serial + 1
    own.serial, own.group = world.serial, group
    return own
end

--- Returns a function that names the tickets that are priced together with a given one. With several tariffs, each
--- event is priced by itself.
local function grouping(world, tickets)
    local is_mixed = seats.is_mixed(world, tickets)
    return function(ticket) return is_mixed and ticket.event or "order" end
end

--- Returns copies of the tickets on today's terms, and a map from each ticket to its copy.
function M.quote(world, tickets, voucher)
    local group_of, charges, quoted, copy_of = grouping(world, tickets), {}, {}, {}
    local sizes = { order = #tickets }
    for _, ticket in ipairs(tickets) do sizes[ticket.event] = (sizes[ticket.event] or 0) + 1 end
    for i, ticket in ipairs(tickets) do
        local tariff, group = world.tariffs[world.events[ticket.event].tariff], group_of(ticket)
        if not charges[group] then
            charges[group] = { voucher and instance(world, voucher, group) }
            for _, charge in ipairs(tariff.charges) do
                if sizes[group] >= (charge.from_size or 1) then
                    table.insert(charges[group], instance(world, charge, group))
                end
            end
        end
        local copy = terms.copy(ticket)
        copy.price, copy.source, copy.shares = tariffs.price(tariff, ticket, sizes[ticket.event]), tariff.source, {}
        local prices = tariff.prices[ticket.category]
        copy.sold_at = tariff.source == "price-list"
            and { full = prices.full, child = prices.child, category = ticket.category, number = tariff.number }
        for _, charge in ipairs(charges[group]) do copy.shares[charge] = 0 end
        quoted[i], copy_of[ticket] = copy, copy
    end
    terms.share_out(quoted)
    return quoted, copy_of
end

--- Gives a new fixed amount per order the amount that is left of it in the order, if the rest has gone elsewhere.
local function keep_divided(charge, stored)
    local found
    for _, old in ipairs(is_per_order(charge) and stored or {}) do
        local is_better = not found or found.group ~= charge.group and (old.group == charge.group or not old.is_divided)
        if old.text == charge.text and is_better then found = old end
    end
    if found and found.is_divided then charge.amount, charge.is_divided = found.amount, true end
end

--- A hold is priced again with the tickets `wanted`.
function M.requote(world, order, wanted)
    local stored = terms.charges_of(order.tickets)
    order.tickets = M.quote(world, wanted, order.voucher)
    for i, ticket in ipairs(order.tickets) do
        ticket.waived = nil
        for k, line in ipairs(ticket.named or {}) do
            if line.limit then
                ticket.named = terms.copy(ticket.named)
                ticket.named[k] = terms.copy(line)
                ticket.named[k].agreed_for = math.max(line.agreed_for + ticket.price - wanted[i].price, 0)
            end
        end
    end
    for _, charge in ipairs(terms.charges_of(order.tickets)) do keep_divided(charge, stored) end
    terms.share_out(order.tickets)
end

local function named(ticket, text)
    for charge in pairs(ticket.shares) do
        if charge.text == text then return charge end
    end
end

--- Lets the tickets share their charges as a new sale would, once the order no longer mixes tariffs. A fixed amount per
--- order is then charged once, but only with `is_release`.
local function regroup(tickets, before, after, is_release)
    local pool = {}
    for _, ticket in ipairs(tickets) do
        for _, charge in ipairs(terms.charges_of { ticket }) do
            local old, new = named(before[ticket], charge.text), named(after[ticket], charge.text)
            local own = terms.copy(charge)
            if old and new and (not is_per_order(charge) or is_release and old.group == charge.group) then
                own.group = new.group
            end
            local common
            for _, other in ipairs(pool) do common = common or terms.is_same(other, own) and other end
            if not common then common, pool[#pool + 1] = own, own end
            ticket.shares[common], ticket.shares[charge] = ticket.shares[charge], nil
        end
    end
end

--- Applies to the tickets that stay what today's prices say about their new company: a group discount comes or goes.
local function follow_party(staying, before, after, is_release)
    for _, ticket in ipairs(staying) do
        local old, new = before[ticket], after[ticket]
        local price = ticket.price + new.price - old.price
        ticket.price = price > 0 and price
            or old.price > 0 and (2 * ticket.price * new.price + old.price) // (2 * old.price) or 0
        local had, has, stored = named(old, "Group"), named(new, "Group"), named(ticket, "Group")
        if had and not has and stored then ticket.shares[stored] = nil end
        if has and not had and not stored then ticket.shares[has] = 0 end
    end
    regroup(staying, before, after, is_release)
end

--- The customer gives up all tickets of `order` but `staying`. An order that was made free stays free.
function M.shrink(world, order, staying)
    local was_free = terms.total(order.tickets) == 0 and order.adjustment == 0
    local _, before = M.quote(world, order.tickets, order.voucher)
    local _, after = M.quote(world, staying, order.voucher)
    follow_party(staying, before, after, true)
    order.tickets = staying
    terms.share_out(staying)
    if was_free then terms.keep_free(staying) end
end

--- Takes the lines that lapse off the ticket `new` if it has another event or price than `old`.
local function lapse(old, new)
    local lines = {}
    for _, line in ipairs(new.named or {}) do
        lines[#lines + 1] = not (line.lapses and (old.event ~= new.event or old.price ~= new.price)) and line or nil
    end
    new.named = new.named and lines
end

--- A booking gets the tickets `wanted`, of which `new` is `old` on an equal seat. It keeps its terms and its rounding.
function M.move_equally(order, wanted, old, new)
    for key, value in pairs(old) do
        if key ~= "seat" then new[key] = value end
    end
    order.tickets = wanted
    terms.round_again(wanted)
end

--- A booking gets the tickets `wanted`, of which the one called `new` replaces `old` on today's terms.
function M.move(world, order, wanted, old, new)
    local _, before = M.quote(world, order.tickets, order.voucher)
    local _, after = M.quote(world, wanted, order.voucher)
    local old_charges, staying = terms.charges_of(order.tickets), {}
    for _, ticket in ipairs(wanted) do staying[#staying + 1] = ticket ~= new and ticket or nil end
    follow_party(staying, before, after)
    new.price, new.source, new.shares = after[new].price, after[new].source, {}
    new.sold_at = after[new].sold_at
    lapse(old, new)
    new.waived = {}
    for _, charge in ipairs(terms.charges_of { after[new] }) do
        local own = charge
        keep_divided(charge, old_charges)
        for _, had in ipairs(is_per_order(charge) and old_charges or {}) do
            local applies = had.group == "order" or had.group == new.event
            if own == charge and applies and is_per_order(had) and had.text == charge.text then own = had end
        end
        for _, other in ipairs(terms.charges_of(staying)) do own = terms.is_same(other, own) and other or own end
        new.waived[charge.text] = (old.waived or {})[charge.text]
        if not new.waived[charge.text] then new.shares[own] = 0 end
    end
    order.tickets = wanted
    terms.share_out(wanted)
end

--- The ticket `old` of an order becomes `new` in a swap, which gives the order the tickets `wanted`.
function M.swap(world, order, wanted, old, new)
    local _, before = M.quote(world, order.tickets, order.voucher)
    local _, after = M.quote(world, wanted, order.voucher)
    new.price, new.source, new.shares, before[new] = old.price, old.source, old.shares, before[old]
    new.is_swapped = true
    follow_party(wanted, before, after, true)
    new.waived = {}
    for text in pairs(old.waived or {}) do
        new.waived[text] = (named(after[new], text) or not named(before[old], text)) and true or nil
    end
    lapse(old, new)
    order.tickets = wanted
    terms.share_out(wanted)
end

--- The venue takes all tickets of `order` but `staying`.
function M.withdraw(order, staying)
    order.tickets = staying
    terms.detach(staying)
    for _, charge in ipairs(order.status == "held" and terms.charges_of(staying) or {}) do
        charge.is_divided = is_per_order(charge)
    end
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

local function count_holders(tickets, charge)
    local count = 0
    for _, ticket in ipairs(tickets) do count = count + (ticket.shares[charge] and 1 or 0) end
    return count
end

--- Divides a booking. Its tickets keep their shares, unless fixed fees per order must stay with the original.
function M.split(order, other, staying, leaving)
    local amounts, has_moved, total = {}, false, terms.total(order.tickets) + order.adjustment
    for _, charge in ipairs(terms.charges_of(order.tickets)) do
        local stays = is_per_order(charge) and charge.amount > 0 and can_carry(staying, charge)
        amounts[terms.id_of(charge)] = { total = terms.total_of(order.tickets, charge), stays = stays,
            fee = is_per_order(charge) and charge.amount > 0 and charge.amount }
        if is_per_order(charge) and charge.amount < 0 then -- Its unused part is divided by the number of tickets.
            local unused = terms.total_of(order.tickets, charge) - charge.amount
            local moved = unused * count_holders(leaving, charge) // count_holders(order.tickets, charge)
            amounts[terms.id_of(charge)].unused = { [staying] = unused - moved, [leaving] = moved }
        end
        has_moved = has_moved or stays and terms.total_of(leaving, charge) ~= 0
    end
    for _, tickets in ipairs { staying, leaving } do
        terms.detach(tickets)
        for _, charge in ipairs(terms.charges_of(tickets)) do
            local old = amounts[terms.id_of(charge)]
            charge.amount = old.fee or charge.amount
            if old.unused then charge.amount = charge.amount - old.unused[tickets] end
            if tickets == leaving and old.stays then charge.amount, charge.is_divided = 0, true end
        end
    end
    if has_moved then
        terms.share_out(staying)
        local rest = {}
        for id, amount in pairs(amounts) do rest[id] = amount.total end
        for _, charge in ipairs(terms.charges_of(staying)) do
            rest[terms.id_of(charge)] = rest[terms.id_of(charge)] - terms.total_of(staying, charge)
        end
        terms.share_out(leaving, rest)
    end
    order.tickets, other.tickets = staying, leaving
    divide_price(order, other, total)
end

--- Divides a hold. Both parts are priced as after a release, except that each fixed amount per order applies once.
function M.split_hold(world, order, other, staying, leaving)
    local _, before = M.quote(world, order.tickets, order.voucher)
    local total = terms.total(order.tickets) + order.adjustment
    for _, charge in ipairs(terms.charges_of(leaving)) do
        local own = terms.copy(charge)
        if is_per_order(own) and can_carry(staying, charge) then own.amount, own.is_divided = 0, true end
        for _, ticket in ipairs(leaving) do ticket.shares[own], ticket.shares[charge] = ticket.shares[charge], nil end
    end
    terms.share_out(staying)
    terms.share_out(leaving)
    order.tickets, other.tickets = staying, leaving
    divide_price(order, other, total)
    for _, tickets in ipairs { staying, leaving } do
        follow_party(tickets, before, select(2, M.quote(world, tickets, order.voucher)), true)
        terms.share_out(tickets)
    end
end

--- Staff move the ticket `old` to the place of `new` for free, which gives the order the tickets `wanted`.
function M.move_free(order, wanted, old, new)
    local others, unused = seats.divide(order, function(one) return one == old end), terms.unused_of(order.tickets)
    terms.detach(others)
    terms.detach { new }
    for charge in pairs(new.shares) do charge.group = charge.group == "order" and charge.group or new.event end
    terms.rejoin(others, { new })
    terms.add_unused(wanted, unused)
    order.tickets = wanted
end

--- Staff have given a ticket another type. It gets the price that its list had at the sale, or else today's, and
--- keeps its charges. `before` is the old quote.
function M.correct(world, order, ticket, before)
    local _, after = M.quote(world, order.tickets, order.voucher)
    local rounding = terms.rounding_of(order.tickets)
    follow_party(order.tickets, before, after)
    ticket.price = ticket.sold_at and ticket.sold_at[ticket.type or "full"] or after[ticket].price
    lapse({}, ticket)
    terms.share_out(order.tickets, nil, false, rounding)
end

return M
