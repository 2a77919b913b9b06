--- The payments of an order, as docs/concepts/money.md describes them. `order.payments` lists, oldest first, what is
--- `left` of each payment, and what is `owed` back to it. A payment's elements say when its refunds became owed.
--- `order.moved` sums the ledger's amounts by kind and method.
local M = {}

local REFUNDED_AT_ONCE = { elsewhere = true, ["gift-card"] = true }

local BY_HAND = { cash = true, card = true, transfer = true }

local function record(order, kind, method, amount)
    local key = kind .. " " .. method
    if amount ~= 0 then order.moved[key] = (order.moved[key] or 0) + amount end
end

local function total(order, field)
    local sum = 0
    for _, payment in ipairs(order.payments) do sum = sum + payment[field] end
    return sum
end
function M.paid(order) return total(order, "left") end
function M.owed(order) return total(order, "owed") end

--- A payment that `repeats` another one takes its place beside that one.
function M.pay(world, order, method, amount, repeats)
    if amount <= 0 then return end
    local original, place = repeats and (repeats.original or repeats), #order.payments + 1
    for i, payment in ipairs(order.payments) do
        if (payment.original or payment) == original then place = i + 1 end
    end
    table.insert(order.payments, place, { method = method, left = amount, owed = 0, original = original })
    record(order, "payment", method, amount)
    if method == "gift-card" then world.card = world.card - amount end
end

--- Takes `amount` from the payments, newest first. Returns the amounts by payment.
local function take(order, amount)
    local parts = {}
    for i = #order.payments, 1, -1 do
        local payment = order.payments[i]
        local part = math.max(0, math.min(amount, payment.left))
        payment.left, amount, parts[payment] = payment.left - part, amount - part, part
    end
    return parts
end

--- Gives back `amount`, from the newest payment first. With `is_held`, a payment made elsewhere is owed.
--- Returns the refunds that need no payout.
function M.give_back(world, order, amount, is_held)
    local refunds, parts = {}, take(order, amount)
    for i = #order.payments, 1, -1 do
        local payment = order.payments[i]
        local part = parts[payment]
        if payment.method == "gift-card" then world.card = world.card + part end
        local is_done = payment.owed == 0 and REFUNDED_AT_ONCE[payment.method]
            and not (is_held and payment.method == "elsewhere")
        if is_done and part > 0 then
            record(order, "refund", payment.method, part)
            refunds[#refunds + 1] = { method = payment.method, amount = part, payment = payment }
        else
            payment.owed, payment[#payment + 1] = payment.owed + part, { step = world.step.number, amount = part }
        end
    end
    return refunds
end

--- The buyer's bank takes back `amount` of the newest payment.
function M.charge_back(order, amount)
    local payment = order.payments[#order.payments]
    payment.left = payment.left - amount
    record(order, "refund", payment.method, amount)
end

--- Withdraws refunds that are owed, up to `amount`. With `first` and `last`, only those from these steps.
function M.withdraw_refunds(order, amount, first, last)
    for i = #order.payments, 1, -1 do
        local payment = order.payments[i]
        for _, debt in ipairs(payment) do
            if not first or debt.step >= first and debt.step <= last then
                local part = math.max(0, math.min(amount, payment.owed, debt.amount))
                payment.owed, payment.left = payment.owed - part, payment.left + part
                debt.amount, amount = debt.amount - part, amount - part
            end
        end
    end
end

--- A new charge withdraws the refunds that staff would have to pay.
function M.offset_refunds(order, amount)
    local payments = {}
    for _, payment in ipairs(order.payments) do payments[#payments + 1] = BY_HAND[payment.method] and payment end
    M.withdraw_refunds({ payments = payments }, amount)
end

--- Records the payments again that `give_back` has refunded at once, up to `amount`.
function M.pay_again(world, order, refunds, amount)
    for _, refund in ipairs(refunds) do
        local part = math.max(0, math.min(amount, refund.amount, refund.method == "gift-card" and world.card or amount))
        M.pay(world, order, refund.method, part, refund.payment)
        amount = amount - part
    end
end

--- Pays out everything that is owed.
function M.pay_out(order)
    for _, payment in ipairs(order.payments) do
        record(order, "refund", payment.method, payment.owed)
        payment.owed = 0
    end
end

--- Moves `amount` of the payments to the order `other`, from the newest payment first.
function M.transfer(order, other, amount)
    local parts = take(order, amount)
    for i = #order.payments, 1, -1 do
        local payment = order.payments[i]
        local part = parts[payment]
        if part > 0 then table.insert(other.payments, 1, { method = payment.method, left = part, owed = 0 }) end
    end
end

return M
