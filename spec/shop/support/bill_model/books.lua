--- The model's orders: what each costs, which lines its bill adds up to, and what a cancellation keeps.
local money = require "spec.shop.support.bill_model.money"
local terms = require "spec.shop.support.bill_model.terms"
local venue = require "spec.shop.support.bill_model.venue"

local M = {}

function M.open(world, id, status, customer, role)
    local order = { id = id, name = "o" .. world.step.number .. (role or ""), status = status, customer = customer,
        tickets = {}, items = {}, kept = {}, payments = {}, moved = {}, attempts = {}, adjustment = 0 }
    world.orders[#world.orders + 1], world.by_id[id], world.by_name[order.name] = order, order, order
    world.touched[order] = true
    return order
end

function M.is_live(order) return order.status == "held" or order.status == "booked" end

--- Returns an order's price without its items. The adjustment leaves with the last ticket.
function M.ticket_price(order)
    return M.is_live(order) and order.tickets[1] and math.max(0, terms.total(order.tickets) + order.adjustment) or 0
end

function M.price(order) return M.ticket_price(order) + (M.is_live(order) and terms.sum_of(order.items).gross or 0) end

function M.kept(order)
    local total = 0
    for _, line in ipairs(order.kept) do total = total + line.gross end
    return total
end

--- Returns what the customer has to pay, which is negative if they have paid too much.
function M.balance(order) return M.price(order) + M.kept(order) - money.paid(order) end

--- Settles the money after a change: what has been paid too much goes back. Returns what `money.give_back` does.
function M.settle(world, order, is_held)
    if M.is_live(order) then order.adjustment = M.ticket_price(order) - terms.total(order.tickets) end
    return money.give_back(world, order, -M.balance(order), is_held)
end

--- Settles a change other than a cancellation. If a booking is paid elsewhere, so is the rise from `old_price`.
--- Otherwise the rise lowers the refunds that are owed. Of a plugin's changes, only an item does that.
function M.settle_difference(world, order, old_price, is_item)
    if order.is_elsewhere and order.status == "booked" then
        money.pay(world, order, "elsewhere", math.min(M.balance(order), M.price(order) - old_price))
    elseif order.status == "booked" and (is_item or not world.is_by_plugin) then
        money.offset_refunds(order, math.min(M.balance(order), M.price(order) - old_price))
    end
    M.settle(world, order)
end

--- Returns the lines that the order's bill adds up to.
function M.statement(order)
    local lines, taxed, is_free = {}, {}, M.price(order) == 0
    for _, ticket in ipairs(order.tickets) do
        is_free = is_free and ticket.price == 0
        for _, share in pairs(ticket.shares) do is_free = is_free and share == 0 end
        for _, named in ipairs(ticket.named or {}) do is_free = is_free and named.share == 0 end
    end
    for i, ticket in ipairs(M.is_live(order) and not is_free and order.tickets or {}) do
        local counts = i == 1 or terms.total { ticket } ~= 0
        for _, line in ipairs(terms.lines_of(ticket)) do
            lines[#lines + 1], taxed[#taxed + 1] = line, counts and line or nil
        end
    end
    local adjustment = lines[1] and M.ticket_price(order) - terms.total(order.tickets) or 0
    if adjustment ~= 0 then
        local line = terms.part_within_rates(terms.sum_of(taxed), adjustment)
        line.kind, line.text, line.event = adjustment < 0 and "discount" or "fee", "adjustment", order.tickets[1].event
        line.source, line.refundable = "policy", true
        lines[#lines + 1] = line
    end
    if M.is_live(order) then table.move(order.items, 1, #order.items, #lines + 1, lines) end
    return table.move(order.kept, 1, #order.kept, #lines + 1, lines)
end

local function fee_key(line)
    local taxes = {}
    for name in pairs(line.taxes) do taxes[#taxes + 1] = name end
    table.sort(taxes)
    return ("%s/%s/%s/%s"):format(line.text, line.event, line.source, table.concat(taxes))
end

--- Returns what a cancellation needs to know about the order as it was before. `rounding` has, by `fee_key`, what
--- changes when the taxes of a fee per order are rounded once instead of for each ticket.
function M.snapshot(order)
    local fees, shares, rounding = 0, {}, {}
    for _, line in ipairs(M.statement(order)) do
        if not (line.refundable or line.kept) then
            fees = fees + line.gross
            local key = line.is_per_order and fee_key(line)
            if key then shares[key] = { line, table.unpack(shares[key] or {}) } end
        end
    end
    for key, lines in pairs(shares) do
        rounding[key] = terms.sum_of { terms.rounded_once(lines), terms.negated(terms.sum_of(lines)) }
        fees = fees + rounding[key].gross
    end
    return { fees = math.min(fees, M.price(order)), is_booked = order.status == "booked", rounding = rounding }
end

local function drop_negative_taxes(line)
    for name, tax in pairs(line.taxes) do
        if tax.amount < 0 then line.net, line.taxes[name] = line.net + tax.amount, nil end
    end
end

--- Keeps up to `amount` of the non-refundable fees, in the sequence of their `credits`. Returns the rest.
local function keep_fees(order, amount, credits, before, after)
    local fees, by_key, moved = {}, {}, {}
    for _, line in ipairs(credits) do
        local key = not line.refundable and fee_key(line)
        if key and not by_key[key] then by_key[key], fees[#fees + 1] = {}, line end
        if key then table.insert(by_key[key], terms.negated(line)) end
    end
    for i, line in ipairs(fees) do
        local key = fee_key(line)
        table.insert(by_key[key], before.rounding[key])
        table.insert(by_key[key], after.rounding[key] and terms.negated(after.rounding[key]))
        local fee = terms.sum_of(by_key[key])
        fee.kind, fee.text, fee.event, fee.source, fee.item = line.kind, line.text, line.event, line.source, line.item
        fees[i], fee.kept, moved[fee.text] = fee, true, (moved[fee.text] or 0) + math.max(0, -fee.gross)
        drop_negative_taxes(fee)
    end
    for _, fee in ipairs(fees) do -- What has moved to the tickets at another event is not cancelled.
        local gone = math.max(0, fee.gross - moved[fee.text])
        local part = math.min(gone, amount)
        moved[fee.text], amount = moved[fee.text] - math.max(0, fee.gross - gone), amount - part
        if part > 0 then table.insert(order.kept, terms.part_of(fee, part)) end
    end
    return amount
end

--- Keeps `amount` in a line with the taxes of the other credits.
local function retain(order, amount, credits)
    local parts = {}
    for _, credit in ipairs(credits) do parts[#parts + 1] = credit.refundable and terms.negated(credit) or nil end
    local line = terms.part_of(terms.sum_of(parts), amount)
    drop_negative_taxes(line)
    for _, credit in ipairs(credits) do line.event = line.event or credit.count < 0 and credit.event or nil end
    line.kind, line.text, line.source, line.refundable, line.kept = "fee", "retained", "policy", true, true
    table.insert(order.kept, line)
end

--- After a cancellation, keeps the fall in the non-refundable fees plus `extra`, as far as that has been paid.
function M.keep(world, order, before, extra)
    local after = M.snapshot(order)
    local amount = math.min(math.max(0, before.fees - after.fees) + (extra or 0), -M.balance(order))
    if amount <= 0 or not before.is_booked then return end
    local credits = {} -- They come from the product, for their sequence. The step's check compares their amounts.
    for _, line in ipairs((venue.unread_lines(world, order))) do
        if not line.kept and (line.count ~= 0 or line.gross ~= 0) then credits[#credits + 1] = line end
    end
    amount = keep_fees(order, amount, credits, before, after)
    if amount > 0 then retain(order, amount, credits) end
end

return M
