--- The mutants of src/store. init.lua describes the fields.
return {
    {
        name = "change-not-stamped", breaks = "the feed lists an order of which only a field has changed",
        file = "src/store/effects/effects_impl.h",
        from = "return o == NULL || order_changed_index(o) != s->index;",
        to = "return o == NULL;",
        test = "test_feed", case = "test_only_level_9_stamps",
    },
    {
        name = "cursor-outlives-put-back", breaks = "a cursor from a history that was taken back is reset",
        file = "src/store/history_record.c",
        from = "return index <= s->index && store_history_leader(s, index) == leader;",
        to = "return index <= s->index;",
        test = "test_feed", case = "test_history_keeps_the_last_leaders",
    },
    {
        name = "tally-keeps-lost-booking", breaks = "an event's totals follow every change of its bookings",
        file = "src/store/undo.c",
        from = "    tallies_touch(s, u->number, from);\n",
        to = "",
        test = "test_model", case = "test_store_equals_model",
    },
    {
        name = "retired-freed-early", breaks = "a snapshot has the ledger entries that are retired while it is written",
        file = "src/store/ledger/ledger.c",
        from = "!s->ledger.needs_sweep || s->snapshot != NULL",
        to = "!s->ledger.needs_sweep",
        test = "test_retire", case = "test_memory_is_freed_after_the_commit_and_the_snapshot",
    },
    {
        name = "digest-not-compared", breaks = "an entry is applied only to the state it was computed from",
        file = "src/store/log_entry.c",
        from = "if (head.digest_before != store_digest(s)) {",
        to = "if (head.digest_before != store_digest(s) && len == 0) {",
        test = "test_store_undo", case = "test_diverged_store_rejects_entry",
    },
    {
        name = "undo-record-dropped", breaks = "every change of a transaction can be undone",
        file = "src/store/undo.c",
        from = "    undo_apply(s, u, true, true);\n    g->len++;\n",
        to = "    undo_apply(s, u, true, true);\n    g->len += u->kind != UNDO_KV;\n",
        test = "test_store_undo", case = "test_undo_to_savepoint",
    },
    {
        name = "undo-in-wrong-order", breaks = "changes are undone in reverse order",
        file = "src/store/undo.c",
        from = "for (unsigned i = s->groups_len; i-- > 0;) {",
        to = "for (unsigned i = 0; i < s->groups_len; i++) {",
        test = "test_snapshot", case = "test_excludes_in_flight_entries",
    },
    {
        name = "confirmed-late", breaks = "an expired hold is never confirmed",
        file = "src/store/effects/effect_order.c",
        from = "(o->status == ORDER_HELD && o->expires_ms <= s->time_ms)",
        to = "(o->status == ORDER_HELD && o->expires_ms == 0)",
        test = "test_store", case = "test_confirm_and_extend_only_before_expiry",
    },
    {
        name = "confirmed-at-its-end", breaks = "a hold counts as expired at exactly its expiry time",
        file = "src/store/effects/effect_order.c",
        from = "(o->status == ORDER_HELD && o->expires_ms <= s->time_ms)",
        to = "(o->status == ORDER_HELD && o->expires_ms < s->time_ms)",
        test = "test_store", case = "test_confirm_and_extend_only_before_expiry",
    },
    {
        name = "seat-sold-twice", breaks = "a seat has at most one live order",
        file = "src/store/records/seats.c",
        from = "    if (word != 0 && !own) {", to = "    if (word_status(word) == SEAT_BLOCKED) {\n        (void)own;",
        test = "test_store", case = "test_rejects_taken_seat",
    },
    {
        name = "customer-named", breaks = "a rejection never names the other customer",
        file = "src/store/records/seats.c",
        from = "        return fail_seat_taken(ev, p->number, word, e);",
        to = [[
        int rc = fail_seat_taken(ev, p->number, word, e);
        if (e != NULL && word_status(word) != SEAT_BLOCKED) {
            struct span who = order_customer(record_at(s, word & WORD_MASK)->v);
            return error_set(e, rc, "seat %u is taken by %.*s", p->number, (int)who.len, who.data);
        }
        return rc;]],
        test = "test_store", case = "test_rejects_taken_seat",
    },
    {
        name = "area-overfull", breaks = "an area is not sold beyond its capacity",
        file = "src/store/records/seats.c",
        from = "(overbook ? UINT32_MAX / 2 : info.capacity)",
        to = "(overbook || used > 0 ? UINT32_MAX / 2 : info.capacity)",
        test = "test_store", case = "test_area_capacity_is_enforced",
    },
    {
        name = "results-not-in-snapshot", breaks = "stored request results survive a snapshot",
        file = "src/store/snapshot/snapshot_write.c",
        from = "    n->results_end = s->results.tail;\n", to = "    n->results_end = n->result;\n",
        test = "test_snapshot", case = "test_round_trip",
    },
    {
        name = "snapshot-of-speculation", breaks = "a snapshot contains only committed state",
        file = "src/store/snapshot/snapshot_write.c",
        from = "    store_rewind(s);\n    bool ok = start_snapshot(n);\n    store_replay(s);\n",
        to = "    bool ok = start_snapshot(n);\n",
        test = "test_snapshot", case = "test_excludes_in_flight_entries",
    },
    {
        name = "snapshot-without-barrier", breaks = "a snapshot is not affected by changes made while it is written",
        file = "src/store/undo.c",
        from = "        snapshot_barrier(s, u);\n", to = "        (void)snapshot_barrier;\n",
        test = "test_snapshot", case = "test_ignores_concurrent_changes",
    },
    {
        name = "nothing-written-names-the-next", breaks = "a request that writes nothing reports an existing index",
        file = "src/store/undo.c",
        from = "changes > 0 ? g->index : g->index_before", to = "g->index",
        test = "test_service_session", case = "test_no_op_reports_current_index",
    },
    {
        name = "nothing-written-names-a-barrier", breaks = "a response never reports the index of a barrier entry",
        file = "src/store/undo.c",
        from = "changes > 0 ? g->index : g->index_before", to = "changes > 0 ? g->index : g->index - 1",
        test = "test_service_session", case = "test_barrier_index_is_not_reported",
    },
    {
        name = "window-shares-places", breaks = "effects that are decoded together keep separate seat lists",
        file = "src/store/log_entry.c",
        from = "&w->scratch[w->count], e);", to = "&w->scratch[0], e);",
        test = "test_log_entry", case = "test_each_effect_keeps_its_own_places",
    },
    {
        name = "chain-mark-lost", breaks = "elements that overflowed from a full bucket are still found",
        file = "src/store/tables/table.c",
        from = "    b->marks |= mark_of(hash);\n", to = "    b->marks = mark_of(hash);\n",
        test = "test_table", case = "test_finds_elements_across_splits",
    },
    {
        name = "home-event-moves", breaks = "a customer's seats are counted separately for each event",
        file = "src/store/records/orders/customers.c",
        from = "    if (c->home == 0) {", to = "    if (c->home == 0 || c->home_use.booked == 0) {",
        test = "test_model", case = "test_store_equals_model",
    },
    {
        name = "newest-key-stays", breaks = "a removed key is not found",
        file = "src/store/records/kv.c",
        from = "s->kv_newest = present ? n : NULL;", to = "s->kv_newest = n;",
        test = "test_model", case = "test_store_equals_model",
    },
    {
        name = "keys-sort-by-words", breaks = "keys are sorted bytewise",
        file = "src/store/tables/tree.c",
        from = "return be64toh(word);", to = "return le64toh(word);",
        test = "test_tree", case = "test_order_is_bytewise",
    },
    {
        name = "job-id-without-index", breaks = "a job's ID is not reused after a restore",
        file = "src/store/records/job_records.c",
        from = "index << 2 | sequence >> 30", to = "(index & 0) << 2 | sequence >> 30",
        spec = "spec/functional/jobs/jobs_spec.lua", case = "are restored with their IDs",
    },
    {
        name = "bill-need-not-add-up", breaks = "an order's lines add up to its price",
        file = "src/store/ledger/bill_rules.c",
        from = "if (unexplained != 0) {", to = "if (unexplained == 2) {",
        test = "test_bill", case = "test_lines_add_up_to_the_price",
    },
    {
        name = "ticket-credited-too-much", breaks = "no ticket is credited more than was charged for it",
        file = "src/store/ledger/bill_rules.c",
        from = "key.amount = line->amount;", to = "key.amount = 0;",
        test = "test_bill", case = "test_ticket_is_not_credited_more_than_charged",
    },
    {
        name = "tax-credited-too-much", breaks = "no tax is credited more than was charged",
        file = "src/store/ledger/bill_rules.c",
        from = "key.amount = line->taxes[i].amount;", to = "key.amount = 0;",
        test = "test_bill", case = "test_tax_is_not_credited_more_than_charged",
    },
    {
        name = "stock-oversold", breaks = "an item's stock never goes below zero",
        file = "src/store/records/orders/order_items.c",
        from = "live_count(from, item.id) > left)", to = "live_count(from, item.id) > left + 1)",
        test = "test_items", case = "test_stock_is_never_exceeded",
    },
    {
        name = "stock-lowered-too-far", breaks = "an item's stock is never set below its sales",
        file = "src/store/records/orders/order_items.c",
        from = "parse_stock(value) < taken_of(s, id))", to = "parse_stock(value) + 1 < taken_of(s, id))",
        test = "test_items", case = "test_stock_is_not_lowered_below_sales",
    },
}
