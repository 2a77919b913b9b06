--- The mutants of src/service. init.lua describes the fields.
return {
    {
        name = "removed-node-keeps-requests", breaks = "a removed node answers its waiting requests at once",
        file = "src/service/requests/deadlines.c",
        from = "w.outside = s->role == ROLE_REMOVED || s->role == ROLE_QUARANTINED;",
        to = "w.outside = s->role == ROLE_QUARANTINED;",
        test = "test_removed_node", case = "test_follower",
    },
    {
        name = "answer-before-commit", breaks = "a response is sent only after its entry is committed",
        file = "src/service/requests/batch.c",
        from = "response_groups_push(&all->flight, b->evaluated);",
        to = "response_groups_push(&s->ready, b->evaluated);",
        test = "test_service", case = "test_isolated_leader",
    },
    {
        name = "refusal-on-speculation", breaks = "a rejection is sent only after leadership is confirmed again",
        file = "src/service/requests/batch.c",
        from = "    response_groups_push(&s->batches->flight, g);\n" ..
            "    cluster_read(s->cluster, on_round_confirmed, g);\n",
        to = "    (void)on_round_confirmed;\n    g->confirming = false;\n" ..
            "    response_groups_push(&s->ready, g);\n",
        test = "test_service", case = "test_isolated_leader",
    },
    {
        name = "request-id-reused", breaks = "a known request ID with different arguments is a CONFLICT",
        file = "src/service/requests/batch_fill.c",
        from = "if (same) {",
        to = "if (same || known.index != 0) {",
        test = "test_service", case = "test_request_ids_deduplicate",
    },
    {
        name = "refusal-not-remembered", breaks = "the rejection of a request with an ID is stored like a success",
        file = "src/service/requests/batch_fill.c",
        from = "if (id.len > 0 && is_final_result(b->response->code) &&",
        to = "if (id.len > 0 && is_final_result(b->response->code) && b->response->code == 0 &&",
        test = "test_service", case = "test_request_ids_deduplicate",
    },
    {
        name = "forwarded-anew", breaks = "a forwarded request is retried only with the same request ID",
        file = "src/service/requests/forward.c",
        from = "        pending_make_id(p);\n", to = "        (void)pending_make_id;\n",
        test = "test_service", case = "test_lost_response_is_retried",
    },
    {
        name = "rejected-retry", breaks = "a rejected retry does not claim that nothing was done",
        file = "src/service/requests/forward.c",
        from = "p->may_be_in_log && is_temporary_failure(", to = "false && is_temporary_failure(",
        test = "test_service", case = "test_rejected_retry_gives_unknown",
    },
    {
        name = "local-read-speculates", breaks = "local reads show only committed state, even on the leader",
        file = "src/service/requests/read_window.c",
        from = "    if (!w->open) {\n", to = "    if (!w->open && w->store == NULL) {\n",
        test = "test_service", case = "test_local_read_shows_committed_state",
    },
    {
        name = "follower-reads-at-once", breaks = "a follower applies the leader's commit index before a read",
        file = "src/cluster/reads/follower_read.c",
        from = "cluster_wait_index(c, index, ", to = "cluster_wait_index(c, 0, ",
        test = "test_follower_reads", case = "test_follower_shows_acknowledged_writes",
    },
    {
        name = "read-by-own-clock", breaks = "a linearizable read on a follower has the leader's time",
        file = "src/service/requests/read_window.c",
        from = "    if (p->leader_time_ms == 0) {", to = "    if (p->leader_time_ms != 1) {",
        test = "test_follower_reads", case = "test_follower_uses_leaders_time",
    },
    {
        name = "own-write-unseen", breaks = "a session reads its own writes",
        file = "src/service/requests/read_window.c",
        from = "    return *seen;", to = "    return 0;",
        test = "test_service_session", case = "test_reads_own_writes",
    },
    {
        name = "polls-for-slow-commits", breaks = "a node busy-polls only while commits are fast",
        file = "src/service/requests/batch.c",
        from = "s->batches->commit_ns < QUICK_COMMIT_NS", to = "s->batches->commit_ns < 100 * QUICK_COMMIT_NS",
        test = "test_service", case = "test_polls_only_for_fast_commits",
    },
    {
        name = "draft-changes-published", breaks = "the changes of a draft reach no public subscriber",
        file = "src/service/watching/seat_watch.c",
        from = "withhold_change(s, ev->id, index);\n        return;",
        to = "withhold_change(s, ev->id, index);",
        spec = "spec/shop/functional/productions/productions_spec.lua", case = "sends the changes of a draft only",
    },
    {
        name = "requeued-by-slot", breaks = "a batch runs in order under a new leader",
        file = "src/service/requests/cluster_events.c",
        from = "        forward_requeue_all(s);\n        pending_restore_order(s);\n",
        to = "        forward_requeue_all(s);\n",
        test = "test_request_order", case = "test_new_leader",
    },
    {
        name = "overtakes-lost-frame", breaks = "a batch runs in order on a new connection to the leader",
        file = "src/service/requests/forward.c",
        from = "bool is_same_link = f->link == cluster_link(s->cluster, s->leader);", to = "bool is_same_link = true;",
        test = "test_request_order", case = "test_new_connection",
    },
    {
        name = "hooks-shut-out-requests", breaks = "requests get a log entry even if hooks could fill every one",
        file = "src/service/upkeep/housekeeping.c",
        from = "h->filled_entry = !has_room(h);", to = "",
        spec = "spec/functional/sandbox/way_back_spec.lua", case = "whose hooks fill every log entry",
    },
    {
        name = "resumed-stream-skips", breaks = "a stream that resumes on another node skips no change",
        file = "src/service/watching/change_history.c",
        from = "k != NULL && k->index > after;\n", to = "k != NULL && k->index > after + 1;\n",
        spec = "spec/functional/cluster/judged_spec.lua", case = "keeps the laws under every kind of fault",
    },
}
