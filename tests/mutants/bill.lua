--- The mutants of the rules for bills, which the model of spec/shop/support/bill_model finds. init.lua describes the
--- fields.
local mutants = {
    {
        name = "tie-to-later-ticket", breaks = "a tie in the largest remainder goes to the earlier ticket",
        file = "src/policy/objects/orders/shares.c",
        from = "(x->index > y->index ? 1 : -1)", to = "(x->index < y->index ? 1 : -1)",
    },
    {
        name = "discount-spills", breaks = "a discount per ticket never exceeds its ticket",
        file = "src/policy/objects/orders/shares.c",
        from = "(exceeds && !c->capped)", to = "exceeds",
    },
    {
        name = "fee-on-free-ticket", breaks = "a ticket that a voucher makes free has no fee of a price list",
        file = "src/policy/objects/orders/shares.c",
        from = "(c->skip_discounted && p->total == 0)", to = "(c->skip_discounted && p->total < 0)",
    },
    {
        name = "tax-cent-on-first-line", breaks = "the largest line gets the rest of a ticket's tax",
        file = "src/policy/objects/orders/statement.c",
        from = "parts[largest] += amount;", to = "parts[0] += amount;",
    },
    {
        name = "adjustment-untaxed", breaks = "tx:amend takes the tax out of the difference",
        file = "src/policy/objects/orders/statement.c",
        from = "scale_within_rates(&rest, price - rest.amount);", to = "rest.amount = price - rest.amount;\n"
            .. "        rest.taxes_count = 0;",
    },
    {
        name = "kept-fee-untaxed", breaks = "a kept fee keeps its tax",
        file = "src/policy/objects/orders/order_bill.c",
        from = "if (line.taxes[i].amount < 0) {", to = "if (line.taxes[i].amount != 0) {",
    },
    {
        name = "move-reprices-others", breaks = "only a ticket that is moved gets today's price",
        file = "src/policy/tx/orders/prices/move_price.c",
        from = "is_correction)) {\n            ticket->price = price_of_staying(L, &old, pairs.old[i], &old_quote,",
        to = "is_correction)) {\n            ticket->price = price_of_staying(L, t, i, &old_quote,",
    },
    {
        name = "split-repeats-order-fee", breaks = "a split leaves fixed fees with the original order",
        file = "src/policy/tx/orders/prices/split_price.c",
        from = "(!only_fees || c->price > 0)", to = "!only_fees",
    },
    {
        name = "venue-change-reprices", breaks = "calling off a date leaves the other tickets alone",
        file = "lua/features/cancellations/event_orders.lua",
        from = "force = true, venue = true }", to = "force = true }",
    },
    {
        name = "restoration-reprices", breaks = "a restored ticket has its stored terms",
        file = "lua/features/cancellations/event_orders.lua",
        from = "{ rules = false, terms = part.terms }", to = "{ rules = false }",
    },
    {
        name = "late-payment-reprices", breaks = "a hold that is paid late has its stored terms",
        file = "lua/shop/features/online_payments/settlement.lua",
        from = "order.price, tx:terms(order)", to = "order.price, nil",
        spec = "spec/shop/policy/items/sold_lines_spec.lua",
        case = "a late payment keeps", -- The model's sample misses it.
    },
    {
        name = "resale-return-reprices", breaks = "a ticket that returns from resale has its stored terms",
        file = "lua/plugins/self-service/resale.lua",
        from = ", terms = offer.terms }", to = " }",
    },
    {
        name = "managers-price-as-discount", breaks = "a ticket costs the lower of a manager's price and its usual one",
        file = "src/policy/objects/orders/shares.c",
        from = "most < total || may_raise ?", to = "most != total || may_raise ?",
        spec = "spec/shop/policy/orders/kept_terms_spec.lua", case = "the most that its ticket costs",
    },
    {
        name = "equal-seat-repriced", breaks = "a ticket keeps its terms on an equal seat",
        file = "src/policy/tx/orders/prices/move_price.c",
        from = "(pairs.is_equal[i] && !m->is_correction)", to = "(pairs.is_equal[i] && m->is_correction)",
        spec = "spec/shop/policy/orders/equal_seats_spec.lua", case = "after a price cut",
    },
    {
        name = "uncancel-after-refund", breaks = "no cancellation is taken back while a provider may be refunding it",
        file = "lua/features/cancellations/cancelled_bookings.lua",
        from = "order.refund_owed > 0 and", to = "order.refund_owed < 0 and",
        spec = "spec/shop/policy/online_payments/payment_returns_spec.lua", case = "take the cancellation back",
    },
    {
        name = "gift-uses-pass", breaks = "a ticket that staff give away uses no pass",
        file = "lua/shop/features/code_uses/counters.lua",
        from = "records.used_tickets(tx, order, use)", to = "records.counted_tickets(tx, order.seats)",
        spec = "spec/shop/policy/orders/kept_terms_spec.lua", case = "pays for no ticket that staff give away",
    },
    {
        name = "refund-beside-debt", breaks = "a new charge first withdraws a refund that has not left",
        file = "src/policy/tx/orders/money/order_money.c",
        from = "if (offsets && rise > 0) {", to = "if (offsets && rise < 0) {",
        spec = "spec/shop/policy/orders/kept_terms_spec.lua", case = "first withdraws a refund",
    },
}
for _, mutant in ipairs(mutants) do
    mutant.spec = mutant.spec or "spec/shop/policy/bills/bill_model_spec.lua"
    mutant.case = mutant.case or "as the model's books say"
end
return mutants
