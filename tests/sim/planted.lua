--- The bugs that `./dev mutate --sim` introduces for the simulator to find. `known` names entries in tests/mutants.
--- The other entries have the same format as those.
return {
    known = {
        -- libraft
        "change-not-first", "sole-voter-keeps-term", "rejection-in-transfer", "rollback-too-far",
        "joining-node-aborts", "timeout-now-too-early", "slow-candidate-deposes", "put-back-follower-stuck",
        -- journal
        "log-not-synced", "direct-write-not-synced", "block-read-again", "part-of-block-written",
        "vote-not-synced", "segment-name-not-synced",
        -- cluster
        "vote-after-message", "cut-append-vouches", "read-without-round", "speculation-kept",
        "ready-too-early", "majority-founds", "early-copy-leads-alone", "wrong-clock-chosen", "two-clocks-forget",
        "slow-vote-times-out", "quarantine-forgotten",
        -- service
        "answer-before-commit", "refusal-on-speculation", "local-read-speculates", "follower-reads-at-once",
        "requeued-by-slot",
        -- store
        "undo-in-wrong-order", "seat-sold-twice",
        "results-not-in-snapshot", "snapshot-of-speculation",
        -- jobs
        "job-before-commit", "failed-job-deleted",
    },
    {
        name = "request-id-forgotten", breaks = "a request ID takes effect only once",
        file = "src/store/records/results.c",
        from = "    const struct result_entry *r = result_find(s, key);\n    if (r == NULL) {",
        to = "    const struct result_entry *r = result_find(s, key);\n    if (r == NULL || request.len > 2) {",
    },
    {
        name = "limit-ignored", breaks = "a customer has no more places than the policy allows",
        file = "lua/usher/rules/limits.lua",
        from = "if has + wants <= n or wants == 0 then return true end",
        to = "if has <= n or wants == 0 then return true end",
    },
    {
        name = "split-creates-money", breaks = "payments minus refunds equal what the orders have",
        file = "src/store/ledger/ledger_rules.c",
        from = "    a->paid -= entry->amount - taken_from_owed;",
        to = "    a->paid -= entry->kind == LEDGER_TRANSFER_OUT ? 0 : entry->amount - taken_from_owed;",
    },
    {
        name = "retry-not-recognized", breaks = "a retried payment gets the result of its first attempt",
        file = "src/store/records/results.c",
        from = "    const struct result_entry *r = result_find(s, key);\n    if (r == NULL) {",
        to = "    const struct result_entry *r = result_find(s, key);\n"
            .. "    if (r == NULL || (request.len <= 3 && request.data[0] == 'm' && request.data[1] > '1')) {",
    },
    {
        name = "payment-doubled", breaks = "an acknowledged payment is in the ledger exactly once",
        file = "src/store/effects/effect_ledger.c",
        from = "    entry->amount = f->amount;",
        to = "    entry->amount = kind == LEDGER_PAYMENT && entry->previous != 0 ? 2 * f->amount : f->amount;",
    },
    {
        name = "share-too-large", breaks = "no order is over-refunded",
        file = "src/store/ledger/ledger_rules.c",
        from = "share.paid += entry.account.paid - before.account.paid;",
        to = "share.paid += entry.account.paid - (entry.kind == LEDGER_PAYMENT ? 0 : before.account.paid);",
    },
    {
        name = "refund-misfiled", breaks = "no payment is over-refunded",
        file = "src/store/ledger/ledger_entry.c",
        from = "    to = put_number(to, entry->payment != 0 ? entry->serial - entry->payment : 0);",
        to = "    uint32_t payment = entry->kind == LEDGER_REFUND ? entry->previous : entry->payment;\n"
            .. "    to = put_number(to, payment != 0 ? entry->serial - payment : 0);",
    },
    {
        name = "voucher-reused", breaks = "no code is overused",
        file = "lua/shop/features/code_uses/limits.lua",
        from = "    problem = problem or M.count_problem(tx, use, code, added_uses, tickets)\n",
        to = "",
    },
    {
        name = "old-ticket-valid", breaks = "each sold seat has exactly one valid ticket code",
        file = "src/policy/objects/orders/order_tickets.c",
        from = "if (own->serial == id->serial && memcmp(",
        to = "if (own->serial >= id->serial && memcmp(",
    },
}
