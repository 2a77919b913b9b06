--- The terms of an order and the lines that follow from them, as "Bills" in docs/internals/orders.md describes.
--- A ticket has a `price`, and `shares`, which maps each charge that applies to it to its part of that charge.
local cents = require "spec.shop.support.bill_model.cents"

local M = {}

function M.copy(original)
    local copy = {}
    for key, value in pairs(original) do copy[key] = value end
    return copy
end

--- Returns what identifies a charge and its copies.
function M.id_of(charge) return charge.serial .. charge.group end

local function by_step(a, b) return a.step < b.step or a.step == b.step and a.serial < b.serial end

--- Returns the charges that apply to any of the tickets, in the sequence of their calculation.
function M.charges_of(tickets)
    local list, seen = {}, {}
    for _, ticket in ipairs(tickets) do
        for charge in pairs(ticket.shares) do
            if not seen[charge] then seen[charge], list[#list + 1] = true, charge end
        end
    end
    table.sort(list, by_step)
    return list
end

--- Returns the denominator of a rate: 100%, plus the ticket's included rates if the charge is one of them.
local function whole_of(charge, ticket)
    local whole = 10000
    for other in pairs(charge.included and ticket.shares or {}) do
        if other.included then whole = whole + other.rate end
    end
    return whole
end

local function shares_of(charge, tickets, costs, given)
    if charge.each then
        local shares = {}
        for i, cost in ipairs(costs) do shares[i] = math.max(charge.amount, -cost) end
        return shares
    end
    local total, own, is_uniform = cents.sum(costs), {}, true
    for i, ticket in ipairs(charge.included and tickets or {}) do
        own[i] = cents.scale(costs[i], charge.rate, whole_of(charge, ticket))
        is_uniform = is_uniform and whole_of(charge, ticket) == whole_of(charge, tickets[1])
    end
    if not is_uniform then return own end
    local exact = charge.rate and cents.scale(total, charge.rate, whole_of(charge, tickets[1]))
    if given and charge.tax and math.abs(given - exact) > 3 then given = nil end -- That is no longer rounding.
    if given and charge.rate and (given < 0) ~= (charge.rate < 0) then given = 0 end -- A discount never becomes a fee.
    local amount = charge.amount or given or exact
    return cents.allot(math.max(amount, -total), costs)
end

local function is_free(ticket)
    local cost = ticket.price
    for charge, share in pairs(ticket.shares) do
        if charge.source == "code" then cost = cost + share end
    end
    return cost == 0
end

--- Returns the tickets that share a charge.
local function payers_of(tickets, charge)
    local payers = {}
    for _, ticket in ipairs(tickets) do
        if ticket.shares[charge] and not (charge.not_if_free and is_free(ticket)) then payers[#payers + 1] = ticket end
    end
    return payers
end

function M.total_of(tickets, charge)
    local total = 0
    for _, ticket in ipairs(tickets) do total = total + (ticket.shares[charge] or 0) end
    return total
end

--- Returns what a ticket costs more, with its percentages, than when it got the manager's price `named`.
local function upgrade_of(ticket, named)
    local total = ticket.price - named.agreed_for
    local base = total
    if total <= 1 then return 0 end
    for _, charge in ipairs(M.charges_of { ticket }) do
        base = charge.same_base and base or total
        if charge.rate and not charge.included then total = total + cents.scale(base, charge.rate, 10000) end
    end
    return total
end

--- A named discount never exceeds what its ticket costs. The rest is `unused` until the ticket costs more.
local function cap_named(ticket, cost)
    local list = {}
    for i, named in ipairs(ticket.named or {}) do
        list[i] = M.copy(named)
        local whole = named.share + (named.unused or 0)
        if named.limit then -- A manager's price.
            local most = named.limit + upgrade_of(ticket, named)
            list[i].share = (most < cost or named.raises == ticket.price) and most - cost or 0
        else
            list[i].share = math.max(whole, -cost)
            list[i].unused = whole - list[i].share
        end
        cost = cost + list[i].share
    end
    ticket.named = list[1] and list
end

local LOST_TOLERATED = 1000 -- In thousandths of a cent.

--- Chooses the tickets whose shares of an amount per order have a tax rounded the other way, so that it adds up.
local function round_shared(tickets)
    local totals, left, losses = {}, {}, {}
    for _, ticket in ipairs(tickets) do
        ticket.rounded = {}
        for _, loss in ipairs(M.losses_of(ticket)) do
            loss.ticket, loss.sum = ticket, tostring(loss.charge) .. loss.key
            losses[#losses + 1], totals[loss.sum] = loss, (totals[loss.sum] or 0) + loss.lost
        end
    end
    for _, loss in ipairs(losses) do
        local sum = left[loss.sum] or totals[loss.sum]
        if math.abs(totals[loss.sum]) > LOST_TOLERATED and math.abs(sum) > 500 and sum * loss.lost > 0 then
            loss.ticket.rounded[loss.key], left[loss.sum] = true, sum - (sum > 0 and 1000 or -1000)
        end
    end
end

--- Adds to new shares what a correction keeps of the old ones' rounding, as long as that is all it is.
local function add_rounding(charge, payers, shares, cost, rounding)
    local extras = {}
    for ticket, own in pairs(rounding) do
        local has_left = ticket.shares[charge] and charge.not_if_free and is_free(ticket)
        if has_left and (own[charge.text] or 0) ~= 0 then return end
    end
    for i, ticket in ipairs(payers) do
        extras[i] = rounding[ticket][charge.text] or 0
        if math.abs(extras[i]) > ((shares[i] == 0 or shares[i] <= -cost[ticket]) and 0 or 1) then return end
    end
    if not charge.rate and cents.sum(extras) ~= 0 then return end
    for i, extra in ipairs(extras) do shares[i] = shares[i] + extra end
end

local function seat_number(ticket)
    local row, number = ticket.seat:match "^(%u)(%d+)$"
    return row and row:byte() * 100 + tonumber(number) or math.huge
end

--- In a correction, a tie goes to the earlier seat.
local function by_seat(tickets)
    local list = {}
    for _, ticket in ipairs(tickets) do
        local position = #list + 1
        while position > 1 and seat_number(list[position - 1]) > seat_number(ticket) do position = position - 1 end
        table.insert(list, position, ticket)
    end
    return list
end

--- Returns by how much each share exceeds a calculated one, by ticket and by the charge's text.
function M.rounding_of(tickets)
    local cost, base, rounding = {}, {}, {}
    for _, ticket in ipairs(tickets) do cost[ticket], rounding[ticket] = ticket.price, {} end
    for _, charge in ipairs(M.charges_of(tickets)) do
        for _, ticket in ipairs(tickets) do
            if ticket.shares[charge] then base[ticket] = charge.same_base and base[ticket] or cost[ticket] end
        end
        local payers, costs = payers_of(by_seat(tickets), charge), {}
        for i, ticket in ipairs(payers) do costs[i] = base[ticket] end
        for i, share in ipairs(payers[1] and shares_of(charge, payers, costs) or {}) do
            local ticket = payers[i]
            rounding[ticket][charge.text] = ticket.shares[charge] - share
            cost[ticket] = cost[ticket] + (charge.included and 0 or ticket.shares[charge])
        end
    end
    return rounding
end

--- Calculates each charge once for all of its tickets, and shares it out. `given` may have the totals of percentages,
--- by `id_of`. With `is_waiver`, amounts per order stay where they are, and no share of a fee or tax rises. A
--- correction passes the `rounding_of` its tickets.
function M.share_out(tickets, given, is_waiver, rounding)
    local cost, base, old = {}, {}, {}
    for _, ticket in ipairs(tickets) do cost[ticket] = ticket.price end
    for _, charge in ipairs(M.charges_of(tickets)) do
        for _, ticket in ipairs(tickets) do
            if ticket.shares[charge] then
                old[ticket] = ticket.shares[charge]
                ticket.shares[charge], base[ticket] = 0, charge.same_base and base[ticket] or cost[ticket]
            end
        end
        local payers, costs = payers_of(rounding and by_seat(tickets) or tickets, charge), {}
        for i, ticket in ipairs(payers) do costs[i] = base[ticket] end
        local total = given and given[M.id_of(charge)]
        local shares = payers[1] and shares_of(charge, payers, costs, total) or {}
        if rounding then add_rounding(charge, payers, shares, cost, rounding) end
        for i, share in ipairs(shares) do
            if is_waiver and M.is_per_order(charge) and charge.amount ~= 0 then share = old[payers[i]] end
            if is_waiver and (charge.rate or 0) > 0 then share = math.min(share, old[payers[i]]) end
            payers[i].shares[charge], cost[payers[i]] = share, cost[payers[i]] + (charge.included and 0 or share)
        end
    end
    for _, ticket in ipairs(tickets) do cap_named(ticket, cost[ticket]) end
    if not is_waiver then round_shared(tickets) end
end

--- Shares the charges out again, after a move between equal seats has changed only the sequence of the tickets.
function M.round_again(tickets) M.share_out(tickets, nil, false, M.rounding_of(tickets)) end

--- Fixes each amount per order at what these tickets carry of it, after other tickets have left with their shares.
--- The tickets get their own copies of all charges.
function M.detach(tickets)
    for _, charge in ipairs(M.charges_of(tickets)) do
        local own, total = M.copy(charge), 0
        for _, ticket in ipairs(tickets) do
            total = total + (ticket.shares[charge] or 0)
            ticket.shares[own], ticket.shares[charge] = ticket.shares[charge], nil
        end
        if own.amount and not own.each then own.amount = total end
    end
end

--- Returns what no ticket carries of each discount per order, by the charge's serial number.
function M.unused_of(tickets)
    local unused = {}
    for _, charge in ipairs(M.charges_of(tickets)) do
        local is_discount = M.is_per_order(charge) and charge.amount < 0
        unused[charge.serial] = is_discount and charge.amount - M.total_of(tickets, charge) or nil
    end
    return unused
end

--- Gives the tickets' discounts those parts back, after `detach` has dropped them.
function M.add_unused(tickets, unused)
    for _, charge in ipairs(M.charges_of(tickets)) do
        charge.amount, unused[charge.serial] = charge.amount and charge.amount + (unused[charge.serial] or 0), nil
    end
end

function M.is_per_order(charge) return charge.amount and not charge.each end

--- Returns whether tickets of one order that have these charges share one.
function M.is_same(a, b)
    if a.text ~= b.text or a.group ~= b.group then return false end
    return M.is_per_order(a) and M.is_per_order(b) or a.amount == b.amount and a.rate == b.rate and a.each == b.each
        and a.included == b.included and a.same_base == b.same_base and (a.kept or false) == (b.kept or false)
end

--- Undoes `detach`: the tickets `returning` share the charges of `staying` again.
function M.rejoin(staying, returning)
    local stored = M.charges_of(staying)
    for _, charge in ipairs(M.charges_of(returning)) do
        local common
        for _, old in ipairs(stored) do
            local was_shared = M.id_of(old) == M.id_of(charge)
            if was_shared or not common and M.is_same(old, charge) then common = old end
        end
        for _, ticket in ipairs(common and returning or {}) do
            ticket.shares[common], ticket.shares[charge] = ticket.shares[charge], nil
        end
    end
    M.detach(table.move(returning, 1, #returning, #staying + 1, { table.unpack(staying) }))
end

local function new_line(ticket, kind, charge, amount)
    return { kind = kind, text = charge and charge.text, source = (charge or ticket).source, event = ticket.event,
        seat = ticket.seat, type = ticket.type, refundable = not (charge and charge.kept), count = 1, net = amount,
        gross = amount, taxes = {}, is_per_order = charge and M.is_per_order(charge) }
end

--- Returns the key of a tax in the `taxes` of a line.
function M.tax_name(text, percent, included)
    return ("%s %.2f%% %s"):format(text, percent, included and "included" or "added")
end

--- Divides a ticket's share of a tax among its lines so far.
local function add_tax(lines, ticket, charge, losses)
    local name = M.tax_name(charge.text, charge.rate / 100, charge.included)
    local largest, rest = lines[1], ticket.shares[charge]
    for _, line in ipairs(lines) do
        if not charge.same_base then line.taxed = line.gross end
        if math.abs(line.taxed) > math.abs(largest.taxed) then largest = line end
    end
    for _, line in ipairs(lines) do
        local amount = line == largest and 0 or cents.scale(line.taxed, charge.rate, whole_of(charge, ticket))
        if line ~= largest and line.is_per_order then
            local key = line.text .. " " .. losses.taxes
            local lost = cents.scale(line.taxed, charge.rate * 1000, whole_of(charge, ticket)) - amount * 1000
            losses[#losses + 1] = { charge = losses.charges[line], key = key, lost = lost }
            if lost ~= 0 and (ticket.rounded or {})[key] then amount = amount + (lost > 0 and 1 or -1) end
        end
        line.taxes[name], rest = { base = line.taxed, amount = amount, rate = charge.rate,
            included = charge.included, step = charge.step }, rest - amount
    end
    largest.taxes[name].amount = rest
    for _, line in ipairs(lines) do
        local amount = line.taxes[name].amount
        if charge.included then line.net = line.net - amount else line.gross = line.gross + amount end
    end
end

--- Returns a line with the tax rates of one that costs nothing.
local function at_rates(line)
    local sample = { net = 10000, gross = 10000, taxes = {} }
    for name, tax in pairs(line.taxes) do
        sample.taxes[name], sample.gross = { base = 10000, amount = tax.rate, rate = tax.rate }, sample.gross + tax.rate
    end
    return sample
end

--- Returns a copy of a line that has the amount `gross`, with taxes in proportion. A discount takes back no more tax
--- than the line has.
function M.part_of(line, gross)
    local part, whole = M.copy(line), line.gross <= 0 and gross > 0 and at_rates(line) or line
    local taxed = math.max(gross, -math.max(0, whole.gross))
    part.gross, part.net, part.taxes = gross, gross, {}
    for name, tax in pairs(whole.taxes) do
        part.taxes[name] = { amount = cents.scale(tax.amount, taxed, whole.gross), rate = tax.rate }
        part.net = part.net - part.taxes[name].amount
    end
    for name, tax in pairs(whole.taxes) do
        part.taxes[name].base = tax.base == whole.net and part.net - gross + taxed
            or cents.scale(tax.base, taxed, whole.gross)
    end
    return part
end

--- Returns whether a tax of the line is more than three cents from its rate of its base.
local function misses_rate(line)
    for _, tax in pairs(line.taxes) do
        if math.abs(tax.amount * 10000 - tax.base * tax.rate) > 30000 then return true end
    end
    return false
end

--- Like `part_of`, but if a rise would multiply the rounding of the line's taxes, they follow their rates.
function M.part_within_rates(line, gross)
    local part = M.part_of(line, gross)
    if gross <= 0 or not misses_rate(part) then return part end
    local large, factor = M.copy(line), line.net > 0 and 10000000000 // line.gross + 1 or 0
    large.net, large.gross, large.taxes = line.net * factor, line.net * factor, {}
    for name, tax in pairs(line.taxes) do
        local amount = cents.scale(tax.base * factor, tax.rate, 10000)
        large.taxes[name] = { base = tax.base * factor, amount = amount, rate = tax.rate }
        large.gross = large.gross + amount
    end
    return M.part_of(large, gross)
end

function M.negated(line)
    local credit = M.copy(line)
    credit.net, credit.gross, credit.taxes = -line.net, -line.gross, {}
    for name, tax in pairs(line.taxes) do
        credit.taxes[name] = { base = -tax.base, amount = -tax.amount, rate = tax.rate }
    end
    return credit
end

--- Returns a line that has only the amounts and taxes of all `lines`.
function M.sum_of(lines)
    local sum = { net = 0, gross = 0, taxes = {} }
    for _, line in ipairs(lines) do
        sum.net, sum.gross = sum.net + line.net, sum.gross + line.gross
        for name, tax in pairs(line.taxes) do
            local old = sum.taxes[name] or { base = 0, amount = 0 }
            sum.taxes[name] = { base = old.base + tax.base, amount = old.amount + tax.amount, rate = tax.rate }
        end
    end
    return sum
end

--- Returns the sum of the lines that share a fee per order, with each tax rounded only once.
function M.rounded_once(lines)
    local sum, added = M.sum_of(lines), {}
    local ticket = { price = sum.gross, shares = {} }
    for name, tax in pairs(lines[1].taxes) do
        local charge = { text = name:match "^(.*) %S+ %S+$", rate = tax.rate, included = tax.included, tax = true,
            step = tax.step, serial = 0 }
        ticket.shares[charge] = 0
        if not tax.included then
            charge.base, added[#added + 1] = sum.taxes[name].base, charge
            ticket.price = ticket.price - sum.taxes[name].amount
        end
    end
    table.sort(added, by_step)
    for i = 2, #added do added[i].same_base = added[i].base == added[i - 1].base end
    M.share_out { ticket }
    return M.lines_of(ticket)[1]
end

--- Returns the keys of the tickets' taxes, in the sequence of their calculation.
local function tax_names(tickets)
    local names, positions = {}, {}
    for _, charge in ipairs(M.charges_of(tickets)) do
        local name = charge.tax and M.tax_name(charge.text, charge.rate / 100, charge.included)
        if name and not positions[name] then names[#names + 1], positions[name] = name, #names + 1 end
    end
    return names, positions
end

--- Returns whether neither the net amount nor a tax has the opposite sign.
local function has_sign(line, sign)
    for _, tax in pairs(line.taxes) do
        if tax.amount * sign < 0 then return false end
    end
    return line.net * sign >= 0
end

--- Returns the amounts `plain` of a named line with its correction, if that is possible.
local function corrected(ticket, named, before, plain)
    if not named.correction or named.share == 0 then return plain end
    local part = M.sum_of { plain }
    for position, name in ipairs((tax_names { ticket })) do
        local amount = named.correction[position] or 0
        part.taxes[name].amount, part.net = part.taxes[name].amount + amount, part.net - amount
    end
    for _, tax in pairs(part.taxes) do tax.base = tax.base == plain.net and part.net or tax.base end
    return has_sign(part, named.share) and has_sign(M.sum_of { before, part }, 1) and part or plain
end

--- Returns the amounts of a named line that follows lines with the sum `before`.
local function named_part(ticket, named, before)
    local part = corrected(ticket, named, before, M.part_of(before, named.share))
    if not misses_rate(part) then return part end
    local plain = M.part_within_rates(before, named.share)
    part = corrected(ticket, named, before, plain)
    return misses_rate(part) and plain or part
end

--- Returns the lines of one ticket, and what rounding has taken from the taxes of its amounts per order.
local function lines_and_losses(ticket)
    local losses = { taxes = 0, charges = {} }
    local lines = { new_line(ticket, "ticket", nil, ticket.price) }
    for _, charge in ipairs(M.charges_of { ticket }) do
        local share = ticket.shares[charge]
        if charge.tax then
            losses.taxes = losses.taxes + 1
            add_tax(lines, ticket, charge, losses)
        elseif share ~= 0 then
            lines[#lines + 1] = new_line(ticket, share < 0 and "discount" or "fee", charge, share)
            losses.charges[lines[#lines]] = charge
        end
    end
    for _, line in ipairs(lines) do
        for _, tax in pairs(line.taxes) do
            if tax.included then tax.base = line.net end
        end
    end
    for _, named in ipairs(ticket.named or {}) do
        local line = new_line(ticket, named.share < 0 and "discount" or "fee", named)
        local part = named_part(ticket, named, M.sum_of(lines))
        line.net, line.gross, line.taxes = part.net, part.gross, part.taxes
        lines[#lines + 1] = line
    end
    return lines, losses
end

function M.lines_of(ticket) return (lines_and_losses(ticket)) end

function M.losses_of(ticket) return (select(2, lines_and_losses(ticket))) end

--- Returns the line for `count` of an item, which is taxed once.
function M.item_line(item, count)
    local amount, whole = item.price * count, 10000
    local line = { kind = "item", item = item.id, text = item.text or item.id, source = item.source or "price-list",
        event = item.event, refundable = not item.is_kept, liability = item.gift_card, count = count, net = amount,
        gross = amount, taxes = {}, sold_as = item }
    for _, tax in ipairs(item.taxes) do whole = whole + (tax.included and tax.rate or 0) end
    for _, tax in ipairs(item.taxes) do
        local part = cents.scale(amount, tax.rate, tax.included and whole or 10000)
        line.taxes[M.tax_name(tax.name, tax.rate / 100, tax.included)] = { base = amount, amount = part,
            rate = tax.rate, included = tax.included }
        if tax.included then line.net = line.net - part else line.gross = line.gross + part end
    end
    for _, tax in pairs(line.taxes) do tax.base = tax.included and line.net or tax.base end
    return line
end

--- Returns what the tickets cost with all of their charges.
function M.total(tickets)
    local total = 0
    for _, ticket in ipairs(tickets) do
        total = total + ticket.price
        for charge, share in pairs(ticket.shares) do total = total + (charge.included and 0 or share) end
        for _, named in ipairs(ticket.named or {}) do total = total + named.share end
    end
    return total
end

local function cap_all_named(tickets)
    for _, ticket in ipairs(tickets) do
        cap_named(ticket, M.total { { price = ticket.price, shares = ticket.shares } })
    end
end

local FINE = 1000000000

--- Returns by how many billionths of a cent a ticket's tax is below the unrounded tax of its total.
local function shortfall(ticket, name)
    local sold = M.sum_of(M.lines_of { price = ticket.price, shares = ticket.shares })
    local now, cost, was_free = M.sum_of(M.lines_of(ticket)), sold.gross, sold.net <= 0
    if not now.taxes[name] then return 0 end
    for _, named in ipairs(ticket.named or {}) do was_free, cost = was_free or cost == 0, cost + named.share end
    if was_free then sold = at_rates(sold) end
    local whole, part = sold.net * 10000, now.gross * sold.taxes[name].base * sold.taxes[name].rate
    for _, tax in pairs(sold.taxes) do whole = whole + tax.base * tax.rate end
    return (part // whole - now.taxes[name].amount) * FINE - (part % whole * -FINE) // whole
end

--- Returns the ticket's last named line, which it then shares with no copy of the ticket.
local function own_last_line(ticket)
    for position = #(ticket.named or {}), 1, -1 do
        if ticket.named[position].share ~= 0 then
            ticket.named = M.copy(ticket.named)
            ticket.named[position] = M.copy(ticket.named[position])
            return ticket.named[position]
        end
    end
end

--- Adds `amount` to a tax of a ticket's named line, if that is possible. Returns what it added.
local function correct(ticket, line, name, amount)
    local position, before = select(2, tax_names { ticket })[name], shortfall(ticket, name)
    local old = line.correction[position] or 0
    if not position or old + amount < -128 or old + amount > 127 then return 0 end
    line.correction[position] = old + amount
    if shortfall(ticket, name) == before - amount * FINE then return amount end
    line.correction[position] = old
    return 0
end

--- Rounds each tax once for all tickets of an order. Only those whose totals differ from `old_totals` are corrected.
local function round_named(tickets, old_totals)
    local queue = {}
    for i, ticket in ipairs(tickets) do
        local line = M.total { ticket } ~= old_totals[i] and own_last_line(ticket)
        if line then line.correction, queue[#queue + 1] = {}, { ticket = ticket, line = line, index = i } end
    end
    for _, name in ipairs((tax_names(tickets))) do
        for _, one in ipairs(queue) do
            correct(one.ticket, one.line, name, (shortfall(one.ticket, name) + FINE // 2) // FINE)
            one.short = shortfall(one.ticket, name)
        end
        table.sort(queue, function(a, b) return a.short > b.short or a.short == b.short and a.index < b.index end)
        local left = FINE // 2
        for _, ticket in ipairs(tickets) do left = left + shortfall(ticket, name) end
        left = left // FINE
        for i = 1, #queue do
            local one = queue[left > 0 and i or #queue + 1 - i]
            left = left - correct(one.ticket, one.line, name, math.max(-1, math.min(1, left)))
        end
    end
end

local function totals_of(tickets)
    local totals = {}
    for i, ticket in ipairs(tickets) do totals[i] = M.total { ticket } end
    return totals
end

--- Returns the position of the ticket's last line with this key, unless a discount of `share` would exceed what the
--- ticket costs before the later lines are added.
local function line_to_join(ticket, key, share)
    local total = M.total { ticket } + share
    for position = #(ticket.named or {}), 1, -1 do
        local named = ticket.named[position]
        if total < 0 or (named.unused or 0) ~= 0 or named.limit then return nil end
        if named.key == key then return position end
        total = total - named.share
    end
end

--- Returns a copy of a ticket without a manager's price and the lines after it.
function M.usual(ticket)
    local usual = M.copy(ticket)
    usual.named = {}
    for i, named in ipairs(ticket.named or {}) do
        if named.limit then break end
        usual.named[i] = named
    end
    return usual
end

--- Shares out a named line in proportion to what the tickets cost. It joins one with the same text, but a fee
--- for the whole order joins only another such fee. A part of the usual price comes before a manager's price.
function M.add_named(order, tickets, line, amount)
    local old_totals, key = totals_of(order.tickets), line.text .. tostring(amount > 0 and not line.has_seats)
    local bases = {}
    for i, ticket in ipairs(tickets) do
        bases[i] = (line.lapses or line.source == "price-list") and M.usual(ticket) or ticket
    end
    for i, share in ipairs(cents.allot(amount, totals_of(bases))) do
        local own, named = M.copy(line), { table.unpack(tickets[i].named or {}) }
        local position = line_to_join(bases[i], key, share)
        own.key, own.share = key, share + (position and named[position].share or 0)
        own.correction = position and named[position].correction
        if position then named[position] = own else table.insert(named, #(bases[i].named or {}) + 1, own) end
        tickets[i].named = named
    end
    cap_all_named(tickets)
    round_named(order.tickets, old_totals)
end

--- Shares out `amount` likewise, and makes what each ticket then costs its manager's price.
function M.set_price(order, tickets, line, amount)
    local old_totals = totals_of(order.tickets)
    for i, share in ipairs(cents.allot(amount, totals_of(tickets))) do
        local ticket, own, named = tickets[i], M.copy(line), {}
        if share ~= 0 then
            own.limit, own.share, own.agreed_for = M.total { ticket } + share, 0, ticket.price
            for _, one in ipairs(ticket.named or {}) do named[#named + 1] = not one.limit and one or nil end
            ticket.named = named
            cap_all_named { ticket }
            own.raises = own.limit > M.total { ticket } and ticket.price
            ticket.named = { table.unpack(ticket.named or {}) }
            table.insert(ticket.named, own)
        end
    end
    cap_all_named(tickets)
    round_named(order.tickets, old_totals)
end

--- Raises each ticket's last named discount to all that the ticket costs.
function M.keep_free(tickets)
    local old_totals = totals_of(tickets)
    for i, ticket in ipairs(tickets) do
        for position = #(ticket.named or {}), 1, -1 do
            if ticket.named[position].share < 0 then
                local named = M.copy(ticket.named[position])
                named.share, ticket.named = named.share - old_totals[i], M.copy(ticket.named)
                ticket.named[position] = named
                break
            end
        end
    end
    cap_all_named(tickets)
    round_named(tickets, old_totals)
end

--- Takes the fee with this text off the tickets, and calculates the percentages again. No ticket costs more.
function M.remove(tickets, text)
    local has_changed, old_totals, usual = false, totals_of(tickets), {}
    local function without_upgrade(ticket)
        local total = M.total { M.usual(ticket) }
        for _, line in ipairs(ticket.named or {}) do total = total - (line.limit and upgrade_of(ticket, line) or 0) end
        return total
    end
    for _, ticket in ipairs(tickets) do
        local named = {}
        usual[ticket] = without_upgrade(ticket)
        for _, line in ipairs(ticket.named or {}) do named[#named + 1] = line.text ~= text and line or nil end
        ticket.named = named
        for charge, share in pairs(ticket.shares) do
            if charge.text == text then
                has_changed = has_changed or share ~= 0
                if charge.amount and not charge.each then charge.amount, charge.is_divided = 0, true end
                ticket.waived = M.copy(ticket.waived or {})
                ticket.waived[text] = not M.is_per_order(charge) or nil
                ticket.shares[charge] = charge.amount == 0 and 0 or nil
            end
        end
    end
    if has_changed then M.share_out(tickets, nil, true) end
    cap_all_named(tickets)
    for _, ticket in ipairs(tickets) do -- A manager's price falls with the fee that it has included.
        for _, named in ipairs(ticket.named or {}) do
            named.limit = named.limit and math.max(named.limit + without_upgrade(ticket) - usual[ticket], 0)
        end
    end
    cap_all_named(tickets)
    round_named(tickets, old_totals)
end

return M
