--- Lets the code that changes and shows orders call the features above it, without naming them.
---
--- Each member of this module calls the function of that name in every feature's order.lua, in the order of the
--- features' names, and returns the first result that is not nil. The first call loads those files.
local feature_files = require "base.feature_files"

--- What a feature adds to orders. The feature's file order.lua returns some of these functions.
---@class OrderFeature
---@field follow_payment fun(tx: Tx, order: Order) Runs after `pay`, `confirm` or a plugin has changed what is due.
---@field update_lock fun(tx: Tx, order: Order) Runs when the deadline of a hold with a `payment_lock` has changed.
---@field follow_start fun(tx: Tx, event: Event) Runs when an event's holds have followed a change of its start.
---@field refund_without_order fun(tx: Tx, id: string, entry: table) Stands for a `refund` hook of a deleted order.
---@field makes_refunds fun(queue: string): boolean? Whether the jobs of a queue ask a payment provider for refunds.
---@field has_paid fun(tx: Tx, entry: integer): boolean? Whether the feature has itself made this payment of the ledger.
---@field unused_comp fun(tx: Tx, id: string): integer The `comp` payments that must leave the order with their tickets.
---@field card_paid fun(tx: Tx, order: Order): integer? The part of `paid` that comes from gift cards, unless it is 0.
---@field masked_text fun(tx: Tx, text: string): string? What guests and door staff see instead of a line's secret text.
---@field ignores_own_confirm fun(tx: Tx): boolean? Whether a payment must not run the policy's own `confirm`.
---@field begin_paid_booking fun(order: Order): table? Runs before that `confirm`. The result is closed after it.
---@field follow_deposit fun(tx: Tx, order: Order, name: string, event: Event) Runs when a deposit has been made.
---@field end_deposit fun(tx: Tx, id: string, name: string, heir?: Order) Runs when it has ended. `heir` has its ticket.
---@field kept_value fun(tx: Tx, order: Order): integer? The part of the kept money that pays for used items.
---@field refilled_value fun(tx: Tx, order: Order): integer? The part of that which the buyer has not spent after all.
---@field usable_codes fun(tx: Tx, event: Event, wait: table): string[]? The valid codes of a waiting list's entry.
---@field follow_offer fun(tx: Tx, event: Event, wait: table, order: Order) Runs when that entry has got its hold.
--- Says which of the feature's commands helps with a problem for which the core rejects a request.
---@field hint fun(problem: "wrong_answers"|"answers_of_several"|"goodwill_for_items"|"payment_lock"): string?
---@field follow_items fun(tx: Tx, order: Order) src/policy/tx/orders/item_changes.h describes this and the next three.
---@field return_card_money fun(tx: Tx, order: Order)
---@field items_spent fun(tx: Tx, order: Order): integer?
---@field items_in_use fun(tx: Tx, order: Order): integer?

local function combined(name)
    local functions = {}
    for _, feature in ipairs(feature_files.load "order") do functions[#functions + 1] = feature[name] end
    if #functions == 1 then return functions[1] end
    return function(...)
        local first
        for _, one in ipairs(functions) do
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
