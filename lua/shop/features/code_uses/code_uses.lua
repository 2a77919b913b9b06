--- Applies codes (vouchers, passes, gift cards and access codes) to orders as these change. By default, codes work only
--- at events that belong to a production. If the policy has the key `codes`, they work at all events.
local code_data = require "features.codes.code_data"
local collections = require "base.collections"
local counters = require "features.code_uses.counters"
local discounts = require "features.code_uses.discounts"
local entered = require "features.code_uses.entered"
local gift_cards = require "features.code_uses.gift_cards"
local givers = require "features.code_uses.givers"
local limits = require "features.code_uses.limits"
local plugins = require "engine.active_plugins"
local policy = require "engine.policy"
local price_lists = require "features.price_data.price_lists"
local records = require "features.code_uses.records"
local stored = require "features.code_uses.stored"
local undoing = require "features.code_uses.undoing"

local M = {}

local USES, RESERVED = stored.uses.prefix, stored.reserved.prefix

-- Other features use only this module.
M.of, M.new_use, M.usable, M.retire = records.uses_of, entered.new_use, limits.usable, counters.retire
M.discounts, M.discounts_before = discounts.discounts, discounts.discounts_before
M.begin_gift = limits.begin_gift

--- The hold that is being booked because money for it has arrived.
---@type { order: string, amount: integer }?
local paid_hold

--- Rejects a hold that has come back free of charge through a code that no longer exists.
local function check_free_tickets(tx, order)
    local has_use = {}
    for _, use in ipairs(records.uses_of(tx, order)) do
        if use.text then has_use[use.text], has_use[records.distinct_text(use.text)] = true, true end
    end
    for _, charge in ipairs(tx:terms(order).charges --[[@as table[] ]]) do
        local is_free = charge.source == "code" and charge.rate == -100000 and records.discount_of(order, charge) > 0
        if is_free and not has_use[charge.text] then limits.deny_withdrawn() end
    end
end

local PAID_HOLD_END = setmetatable({}, { __close = function() paid_hold = nil end })

--- Like `book_paid_hold`, for all that happens until the result is closed.
---@param order Order
---@param amount integer
---@return table
function M.begin_paid_hold(order, amount)
    paid_hold = { order = order.id, amount = amount }
    return PAID_HOLD_END
end

--- Calls `book`, which books a hold for which a payment has arrived, whether or not the hold has expired. Its vouchers
--- keep the terms that the buyer was shown, and its gift card leaves `amount` to the payment.
---@param order Order
---@param amount integer
---@param book fun()
function M.book_paid_hold(order, amount, book)
    local _ <close> = M.begin_paid_hold(order, amount)
    book()
end

--- Like `book_paid_hold`, but for an expired hold, which `take` brings back with its own terms, price and codes.
---@param order Order
---@param amount integer
---@param take fun()
function M.take_late(tx, order, amount, take)
    local codes = {}
    for code in pairs(tx:codes(order)) do codes[#codes + 1] = code end
    tx:with_codes(codes) -- The rules see the hold's codes instead of the current request's codes and user.
    M.book_paid_hold(order, amount, take)
    tx:with_codes(nil)
    check_free_tickets(tx, order)
    plugins.announce_restored(tx, order)
end

local function is_paid_hold(order) return paid_hold ~= nil and paid_hold.order == order.id end
M.is_paid_hold = is_paid_hold

local awaiting_cards ---@type table<string, true>? The orders whose gift cards `with_cards_last` has kept waiting.

-- Gives the vouchers in `uses` the discounts that they have in the order's terms.
local function keep_sold_discounts(tx, order, uses)
    for _, charge in ipairs(tx:terms(order).charges --[[@as table[] ]]) do
        for _, use in ipairs(charge.source == "code" and uses or {}) do
            if records.has_text(use, charge.text) then
                use.percent = charge.rate ~= 0 and -charge.rate / 1000 or nil -- In thousandths of a percent.
                use.amount = charge.rate == 0 and -charge.price or nil
                if use.amount then use.per = charge.per_ticket and "ticket" or "order" end
            end
        end
    end
end

-- Pays as much as possible of the order's balance with the gift card `use.code`. A card pays nothing if it has been
-- deleted, has expired or is not valid for the order's events. `is_new` is true if this request adds the card to the
-- order. Returns false if the card is new and paid nothing, and otherwise a true value.
local function pay_with_card(tx, order, use, is_new)
    if awaiting_cards then
        awaiting_cards[order.id] = true
        return not is_new
    end
    local card = code_data.find(tx, use.code)
    local has_expired = card and card.to and tx.now >= card.to
    local valid = card and card.kind == "gift-card" and not has_expired and not undoing.is_adding_to(order)
        and not limits.event_problem(tx, use.code, card, order.seats)
    local most = paid_hold and is_paid_hold(order) and order.balance - paid_hold.amount or nil
    local has_paid = card and valid and gift_cards.pay(tx, order, use.code, card, most)
    return has_paid or not is_new
end

-- Returns `uses` without the promotion codes that a new one has beaten, and frees those that the order had.
local function end_beaten(tx, order, uses, new)
    local has_winner = uses[2] and records.filter(uses, function(use)
        return new[use.code] and records.is_exclusive(tx, use) and records.discount_of(order, use) > 0
    end)[1]
    return has_winner and records.filter(uses, function(use)
        if records.discount_of(order, use) > 0 or not records.is_exclusive(tx, use) then return true end
        counters.end_use(tx, use)
        entered.set_applied(tx, use.code, false)
    end) or uses
end

-- Returns `uses` without the vouchers that a hold has lost to a plugin's larger discount, and frees them.
local function end_smaller(tx, order, uses)
    local function is_lost(use) return use.kind == "voucher" and records.discount_of(order, use) == 0 end
    if order.status ~= "held" or not next(tx:codes()) or not records.filter(uses, is_lost)[1] then return uses end
    local query = { customer = order.customer, order = order, seats = order.seats, charges = {} }
    if discounts.of_plugins(tx, query) == 0 then return uses end
    return records.filter(uses, function(use)
        if not is_lost(use) then return true end
        counters.end_use(tx, use)
        entered.set_applied(tx, use.code, false)
    end)
end

-- Applies the request's codes, such as gift cards, to an order that was created, moved or confirmed. Then updates the
-- usage counters of all the order's codes. With `only_new_cards`, the order's earlier gift cards pay nothing.
local function update(tx, order, only_new_cards)
    if not records.is_live(order) then return end
    local uses, new = entered.planned_uses(tx, order) -- `new` is the set of the codes that this request adds.
    if #uses == 0 or limits.is_getting_gift(order) and not next(new) then return end
    -- Do not use up a newly entered discount code if it saves nothing, for example because the tickets are free.
    uses = records.filter(end_smaller(tx, order, end_beaten(tx, order, uses, new)), function(use)
        local is_new_discount = new[use.code] and use.text -- Only a code that gives a discount has a text.
        return not is_new_discount or records.discount_of(order, use) > 0
    end)
    if undoing.is_adding_to(order) then
        undoing.check_added(tx, order, uses)
    else
        limits.enforce(tx, order, uses, new)
    end
    if is_paid_hold(order) and next(new) then keep_sold_discounts(tx, order, uses) end
    -- Pay with each gift card, and report each code that applies. Keep only the codes that stay attached to the order.
    uses = records.filter(uses, function(use)
        local may_pay = use.kind == "gift-card" and (new[use.code] or not only_new_cards)
        local applies = not may_pay or pay_with_card(tx, order, use, new[use.code])
        if applies then entered.report_applied(tx, use.code) end
        -- A gift card stays attached to a hold, so that it also pays for seats that are added. It is detached from a
        -- booking, so that it does not pay for later changes.
        return applies and (use.kind ~= "gift-card" or order.status == "held")
    end)
    counters.save(tx, order, uses)
end

--- Calls `build`, which makes a hold in several steps, and only then lets the request's gift cards pay for it.
---@param build fun(): Order
---@return Order
function M.with_cards_last(tx, build)
    local awaiting = {}
    awaiting_cards = awaiting
    local _ <close> = setmetatable({}, { __close = function() awaiting_cards = nil end })
    local order = build()
    awaiting_cards = nil
    if awaiting[order.id] then update(tx, order) end
    return order
end

-- The hook for a confirmation. What has paid for a hold must still be paid for itself when the hold is booked.
local function confirm(tx, order)
    local function check(code)
        local status = code and code_data.status(tx, code) or "active"
        if status == "active" then return end
        policy.deny { code = "DENIED", reason = "code_expired", values = { status = status }, rule = limits.RULE_NAME,
            message = "the hold has used a code whose own order is no longer paid",
            hint = "pay that order, or release the hold and take the seats without the code" }
    end
    for _, use in ipairs(records.uses_of(tx, order)) do check(use.bought) end
    for _, name in pairs(order.paid > 0 and gift_cards.of(tx, order) or {}) do check(code_data.find(tx, name)) end
    update(tx, order, true) -- The hold's balance was shown to the buyer, who has paid it in another way or owes it.
end

-- Lets a hold's gift cards pay for a rise of its price, so that its balance is what the buyer still has to pay.
local function pay_with_cards(tx, order)
    for _, use in ipairs(records.uses_of(tx, order)) do
        if use.kind == "gift-card" then pay_with_card(tx, order, use, false) end
    end
end

-- The hook for a release, a cancellation or an expiry. Updates the usage counters of the order's vouchers and other
-- codes. If only some tickets were removed, `remaining` is the order that keeps the rest.
local function shrink(tx, order, _, remaining)
    if not records.is_live(order) then counters.end_uses(tx, USES .. order.id) end
    if remaining and not remaining.seats[1] then -- Only items remain.
        counters.end_uses(tx, USES .. remaining.id)
    elseif remaining then
        local uses = records.uses_of(tx, remaining)
        counters.save(tx, remaining, uses)
        counters.credit(tx, uses)
    end
end

-- Runs after tickets have become free, or have got a price again.
local function recount(tx, order)
    local uses = records.uses_of(tx, order)
    limits.enforce(tx, order, records.filter(uses, function(use)
        return use.per == "ticket" and records.sum(records.used_tickets(tx, order, use)) > records.sum(use.tickets)
    end), {})
    counters.save(tx, order, uses)
    counters.credit(tx, uses)
end

local function is_not_card(use) return use.kind ~= "gift-card" end

-- The hook for a split. Copies the vouchers and other codes of `order`, except gift cards, to `new_order`, which was
-- split off. A fixed discount per order is divided between the two orders.
local function split(tx, order, _, new_order)
    -- A `use` records that an order uses one code. Read the list twice, to get a separate copy for each order.
    local uses, copied_uses = records.uses_of(tx, order), records.filter(records.uses_of(tx, order), is_not_card)
    for _, use in ipairs(copied_uses) do
        use.tickets = nil -- Clear the copied ticket counts, so that `save` counts all tickets of the new order.
        local is_per_order = use.purchase ~= nil
        if is_per_order then counters.add_sharing_orders(tx, use, 1) end -- Both orders share one use of the code.
        if is_per_order and use.amount then
            local original_use = records.find_use(uses, use.code)
            use.amount = math.min(records.discount_of(new_order, use), original_use.amount)
            original_use.amount = original_use.amount - use.amount
        end
    end
    counters.save(tx, order, uses)
    counters.save(tx, new_order, copied_uses)
    if copied_uses[1] then givers.copy(tx, order.id, new_order.id) end
end

-- Handles the transfer of an order to another customer. It checks the new customer against the limits of the order's
-- vouchers and other codes, and detaches the previous customer's gift cards so that they make no further payments.
local function give(tx, order, _, giver)
    local uses = records.filter(records.uses_of(tx, order), is_not_card)
    local added_codes, is_transfer = {}, true
    limits.enforce(tx, order, uses, added_codes, is_transfer)
    counters.save(tx, order, uses)
    local limited = records.filter(uses, function(use) return (code_data.find(tx, use.code) or {}).per_customer end)
    if limited[1] then givers.add(tx, giver, order.id) end
end

--- Keeps the codes of one of the order's tickets for `event` in use, although that ticket is about to be cancelled.
---@param order Order
---@param name string Identifies the reservation among those of the order.
---@param event Event
function M.reserve(tx, order, name, event)
    local reserved = {}
    for _, use in ipairs(records.filter(records.uses_of(tx, order), is_not_card)) do
        local copy = { code = use.code, kind = use.kind, per = use.per, purchase = use.purchase, text = use.text,
            percent = use.percent, amount = use.amount, bought = use.bought }
        if use.tickets then counters.count_tickets(tx, copy, { [event.id] = 1 }) end
        if use.purchase then counters.add_sharing_orders(tx, copy, 1) end
        reserved[#reserved + 1] = copy
    end
    if reserved[1] then tx:set(RESERVED .. order.id .. "\1" .. name, reserved) end
end

--- Frees the uses that `reserve` has kept, or passes them on to `heir`, a live order that has no codes.
---@param order_id string
---@param name string
---@param heir? Order
function M.end_reservation(tx, order_id, name, heir)
    local key = RESERVED .. order_id .. "\1" .. name
    local reserved = tx:get(key)
    local has_heir = reserved and records.is_live(heir) and #records.uses_of(tx, heir) == 0
    if not has_heir then return counters.end_uses(tx, key) end
    tx:set(key, nil)
    for _, use in ipairs(reserved) do
        if use.purchase and use.amount then use.amount = records.discount_of(heir, use) end -- Its share.
    end
    counters.save(tx, heir, reserved)
end

local HOOKS = {
    take = function(tx, order)
        -- If the order is an expired hold being confirmed, first forget the codes that it used.
        counters.end_uses(tx, USES .. order.id)
        update(tx, order)
    end,
    -- If the order keeps all its places, its cards pay only for a higher price, in pay_with_cards.
    reseat = function(tx, order, left) update(tx, order, left ~= nil and left[1] == nil) end,
    confirm = confirm, release = shrink, cancel = shrink, expire = shrink, split = split, give = give,
}

--- An order with several rulesets runs the hooks of each, with the same list `removed`. Its codes must count once.
local function once_per_change(hooks)
    local out, seen = {}, setmetatable({}, { __mode = "k" })
    for name, hook in pairs(hooks) do
        out[name] = function(tx, order, removed, other)
            if seen[removed] then return end
            seen[removed] = true
            return hook(tx, order, removed, other)
        end
    end
    return out
end

-- ---- Installation -----------------------------------------------------------------

--- Enables vouchers and other codes in a validated policy, by adding a rule, HOOKS and the discounts to its rulesets.
--- If the policy has the key `codes`, codes are enabled for all events. Otherwise they are enabled only in the built-in
--- ruleset price_lists.RULESET.
---@param validated table The policy, as engine/policy.lua has normalized it.
---@param specs any The value of the policy's key `codes`.
---@return string|nil problem An error message if that value is invalid.
function M.install(validated, specs)
    if specs ~= nil and type(specs) ~= "table" then return "a table of codes is expected" end
    local declared = {}
    -- `sets` lists the rulesets to change. The policy itself counts as a ruleset.
    local sets = { specs and validated or validated.rulesets[price_lists.RULESET] }
    for text, spec in pairs(specs or {}) do
        if type(text) ~= "string" then return "each key must be a code" end
        local name = code_data.normalize(text)
        local code, problem = code_data.read(name, spec)
        if not code or declared[name] then return ("%s: %s"):format(text, problem or "it is declared twice") end
        declared[name] = code
    end
    -- Updates the usage counters of an order's vouchers and other codes, after the order has lost tickets or ended.
    -- The engine calls this function and the next four (hooks_push_built_in() in src/policy/rules/rules.h).
    function validated.free_codes(tx, order) shrink(tx, order, nil, records.is_live(order) and order) end
    validated.refund_to_card, validated.pay_with_cards = gift_cards.refund, pay_with_cards
    validated.withholds_discount, validated.recount_codes = limits.withholds_discount, recount
    -- If the policy has the key `codes`, also change all of the policy's named rulesets.
    for _, set in pairs(specs and validated.rulesets or {}) do sets[#sets + 1] = set end
    if not specs then -- An order keeps its codes when only its tickets at other events remain.
        validated.follower = { prefix = USES, home = price_lists.RULESET, hooks = collections.copy(HOOKS) }
        validated.follower.hooks.take = nil
    end
    local hooks = sets[2] and once_per_change(HOOKS) or HOOKS
    for _, set in ipairs(sets) do
        set.codes, set.charges = declared, discounts.with_discounts(set.charges)
        policy.prepend(set, limits.RULE, hooks)
    end
end

return M
