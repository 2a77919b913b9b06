--- Lets the code that changes and shows orders call the features above it, without naming them.
---
--- This module has the members of OrderFeature, and takes them from the features' files order.lua, which the first use
--- loads. So look a member up when you call it, and not when your module loads.
local feature_files = require "base.feature_files"

--- What a feature adds to orders. The feature's file order.lua returns some of these members.
---
--- At most one feature implements each interface. Without one, the interface's functions do nothing. Any feature may
--- have the plain functions. They run in the order of the features' names, and the first result that is not nil counts.
---@class OrderFeature
---@field attempts OrderAttempts
---@field cards OrderCards
---@field codes OrderCodes
---@field items OrderItemUse
---@field follow_payment fun(tx: Tx, order: Order) Runs after `pay`, `confirm` or a plugin has changed what is due.
---@field follow_offer fun(tx: Tx, event: Event, wait: table, order: Order) Runs when a waiting customer has got a hold.
--- Runs before staff correct tickets. `origins` has the old position for each new one. The result is closed afterwards.
---@field begin_correction fun(tx: Tx, order: Order, origins: (integer|false)[]): table?
--- Runs before staff replace tickets. `tickets` are the order's afterwards, each with its predecessor's `position`.
--- Returns the prices of those that keep the terms of their sale, and a function to call after the change.
---@field keep_terms fun(tx: Tx, order: Order, tickets: table[], is_free: boolean): KeptTerms?
--- Returns the code of the ticket that a request calls `name`, which is neither a seat nor a code. It changes nothing.
---@field ticket_code fun(tx: Tx, order: Order, name: string, event_id?: string): string?
--- Says which of the feature's commands helps with a problem for which the core rejects a request.
---@field hint fun(problem: "wrong_answers"|"answers_of_several"|"goodwill_for_items"|"payment_lock"): string?

---@alias KeptTerms { prices: table<integer, integer>, categories: (string|false)[], finish: fun() }

--- Payments that are in progress at a provider.
---@class OrderAttempts
---@field update_lock fun(tx: Tx, order: Order) Runs when the deadline of a hold with a `payment_lock` has changed.
---@field follow_start fun(tx: Tx, event: Event) Runs when an event's holds have followed a change of its start.
---@field makes_refunds fun(queue: string): boolean? Whether the jobs of a queue ask a payment provider for refunds.

--- The balances behind a prepaid payment method (base/payment_methods.lua).
---@class OrderCards
---@field paid fun(tx: Tx, order: Order): integer? The part of `paid` that comes from gift cards, unless it is 0.
---@field has_paid fun(tx: Tx, entry: integer): boolean? Whether a card has made this payment of the ledger.
---@field refund_without_order fun(tx: Tx, id: string, entry: table) Stands for a `refund` hook of a deleted order.
---@field follow_items fun(tx: Tx, order: Order) src/policy/tx/orders/item_changes.h describes this and the next one.
---@field return_money fun(tx: Tx, order: Order)

--- The uses of discount and presale codes.
---@class OrderCodes
---@field usable fun(tx: Tx, event: Event, wait: table): string[]? The valid codes of a waiting list's entry.
---@field masked_text fun(tx: Tx, text: string): string? What guests and door staff see instead of a line's secret text.
--- Runs before tickets are added that will be made free. The result is closed before tx:waive_price.
---@field begin_gift fun(order: Order): table?
--- Runs before a payment runs the policy's own `confirm`. The result is closed after it.
---@field begin_paid_booking fun(order: Order): table?
---@field follow_deposit fun(tx: Tx, order: Order, name: string, event: Event) Runs when a deposit has been made.
---@field end_deposit fun(tx: Tx, id: string, name: string, heir?: Order) Runs when it has ended. `heir` has its ticket.

--- How much the buyer has used of an order's items.
---@class OrderItemUse
---@field spent fun(tx: Tx, order: Order): integer? src/policy/tx/orders/item_changes.h describes this and the next one.
---@field in_use fun(tx: Tx, order: Order): integer?
---@field kept_value fun(tx: Tx, order: Order): integer? The part of the kept money that pays for used items.
---@field refilled_value fun(tx: Tx, order: Order): integer? The part of that which the buyer has not spent after all.

local IS_INTERFACE = { attempts = true, cards = true, codes = true, items = true }

local function do_nothing() return nil end
local UNIMPLEMENTED = setmetatable({}, { __index = function() return do_nothing end })

local function combined(name)
    local members = {}
    for _, feature in ipairs(feature_files.load "order") do members[#members + 1] = feature[name] end
    if #members == 1 then return members[1] end
    if IS_INTERFACE[name] then
        assert(#members == 0, "several features implement the interface " .. name)
        return UNIMPLEMENTED
    end
    return function(...)
        local first
        for _, one in ipairs(members) do
            local result = one(...)
            if first == nil then first = result end
        end
        return first
    end
end

---@type OrderFeature
return setmetatable({}, { __index = function(known, name)
    known[name] = combined(name)
    return known[name]
end })
