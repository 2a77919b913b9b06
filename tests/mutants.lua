--- The mutants that `./dev mutate` applies, one at a time. Each entry has these fields:
---   name        The name to pass to `./dev mutate`.
---   breaks      The guarantee that the mutant violates.
---   file        The source file to change.
---   from, to    The text to replace, which must occur exactly once in the file, and its replacement.
---   test, spec  Either the C test program or the busted file to run.
---   case        The test that must fail: a C test's name, or part of a busted title.
---   seconds     The timeout of the test run (optional).
---
--- When the code changes, update `from` so that the mutant violates the same guarantee. Never delete an entry just
--- because its text no longer matches.
return {
    -- ---- Journal: acknowledged writes are durable ---------------------------------
    {
        name = "log-not-synced", breaks = "entries are acknowledged only after they are durable",
        file = "src/raftio/journal/journal_segment.c",
        from = "        rc = ops->file_sync(w->file, e);\n", to = "",
        test = "test_journal_crash", case = "test_random_crashes_lose_nothing",
    },
    {
        name = "direct-write-not-synced", breaks = "small direct writes are synced before they are acknowledged",
        file = "src/raftio/journal/journal.c",
        from = "    w->status = rc != 0 ? rc : ops->file_sync(w->file, &w->error);\n", to = "    w->status = rc;\n",
        test = "test_journal_crash", case = "test_random_crashes_lose_nothing",
    },
    {
        name = "asynchronous-write-not-synced", breaks = "asynchronous writes are durable when they complete",
        file = "src/raftio/env_uv/env_uv_write.c",
        from = "RWF_DSYNC | RWF_NOWAIT", to = "RWF_NOWAIT",
        spec = "spec/functional/disk_spec.lua", case = "sync EIO log-", seconds = 300,
    },
    {
        name = "failed-direct-write-ignored", breaks = "a failed write stops the journal and is not acknowledged",
        file = "src/raftio/journal/journal.c",
        from = "    j->write.status = j->direct.status;\n", to = "    j->write.status = 0;\n",
        test = "test_journal_crash", case = "test_small_write_fails",
    },
    {
        name = "block-begun-anew", breaks = "rewriting a block preserves its earlier records",
        file = "src/raftio/journal/journal_segment.c",
        from = "        memcpy(last, w->range.data + w->range.len - keep, keep);",
        to = "        memset(last, 0, keep);",
        test = "test_journal", case = "test_direct_writes",
    },
    {
        name = "block-not-read", breaks = "rewriting a block after a restart preserves its earlier records",
        file = "src/raftio/journal/journal_segment.c",
        from = "buf_put(&w->range, segment + (w->offset - before), before);",
        to = "static const uint8_t zeros[ENV_BLOCK_BYTES];\n" ..
            "        buf_put(&w->range, zeros, before + 0 * (size_t)segment[0]);",
        test = "test_journal", case = "test_direct_writes",
    },
    {
        name = "block-read-again", breaks = "only bytes with verified checksums are rewritten",
        file = "src/raftio/journal/journal_segment.c",
        from = "        buf_put(&w->range, segment + (w->offset - before), before);\n",
        to = "        size_t got;\n        uint8_t again[ENV_BLOCK_BYTES];\n        (void)segment;\n" ..
            "        (void)w->env->ops->file_read(w->file, w->offset - before, again, before, &got, e);\n" ..
            "        buf_put(&w->range, again, before);\n",
        test = "test_journal", case = "test_direct_writes",
    },
    {
        name = "part-of-block-written",
        breaks = "a write covers the whole block, so earlier records need not be read again",
        file = "src/raftio/journal/journal_segment.c",
        from = "ops->file_write(w->file, range_begin(w), w->range.data, len, e);",
        to = "ops->file_write(w->file, w->range_at, w->range.data + (w->range_at - range_begin(w)),\n" ..
            "                             len - (w->range_at - range_begin(w)), e);",
        test = "test_journal", case = "test_direct_writes",
    },
    {
        name = "vote-not-synced", breaks = "term and vote are durable before they are acknowledged",
        file = "src/raftio/journal/journal_vote.c",
        from = "return rc != 0 ? rc : s->env->ops->file_sync(f, e);", to = "return rc;",
        test = "test_journal_crash", case = "test_random_crashes_lose_nothing",
    },
    {
        name = "segment-name-not-synced", breaks = "a new log segment's name survives a power loss",
        file = "src/raftio/journal/journal_segment.c",
        from = "        rc = ops->sync_dir(env, dir, e);\n", to = "",
        test = "test_journal_crash", case = "test_random_crashes_lose_nothing",
    },
    {
        name = "failed-sync-ignored", breaks = "a failed fsync stops the journal, and nothing is acknowledged",
        file = "src/raftio/journal/journal.c",
        from = "j->write.status = rc != 0 ? rc : log_flush(&j->log, e);",
        to = "j->write.status = rc;\n    (void)log_flush(&j->log, e);",
        test = "test_journal_crash", case = "test_every_operation_fails",
    },
    {
        name = "mark-forgotten", breaks = "a log that ends before the durable mark is reported as damaged",
        file = "src/raftio/journal/journal_vote.c",
        from = "            s->current_mark = slot;\n",
        to = "            s->current_mark = (struct file_slot){ slot.sequence, 0, 0 };\n",
        test = "test_journal_damage", case = "test_detects_truncated_log",
    },
    {
        name = "tail-cut-below-evidence",
        breaks = "a bad record that a later record marks as durable is reported as damage, not truncated",
        file = "src/raftio/journal/opening/journal_replay.c",
        from = "if (proof != 0) {", to = "if (proof != 0 && bad == UINT64_MAX) {",
        test = "test_journal_damage", case = "test_detects_flip_with_outdated_mark",
    },

    -- ---- Transport: frames are authenticated, unique and ordered --------------------
    {
        name = "frame-without-mac", breaks = "a frame is accepted only with a valid MAC",
        file = "src/raftio/transport/transport_crypto.c",
        from = "if (!genuine) {", to = "if (!genuine && len > INT_MAX) {",
        test = "test_transport_attack", case = "altered_bytes",
    },
    {
        name = "frame-replayed", breaks = "a replayed frame is rejected",
        file = "src/raftio/transport/transport_crypto.c",
        from = "nonce[i] = (uint8_t)(number >> (8 * i));", to = "nonce[i] = (uint8_t)(number >> 63);",
        test = "test_transport_attack", case = "repeated_swapped_and_missing_frames",
    },
    {
        name = "frames-readable", breaks = "a connection is encrypted if both nodes support encryption",
        file = "src/raftio/transport/transport_handshake.c",
        from = "c->peer.feature_level >= TRANSPORT_SECRET_LEVEL;",
        to = "c->peer.feature_level > TRANSPORT_SECRET_LEVEL + 90;",
        test = "test_transport_attack", case = "frames_are_encrypted",
    },
    {
        name = "dialer-unproven", breaks = "the connecting node must prove that it knows the cluster's secret",
        file = "src/raftio/transport/transport_handshake.c",
        from = "if (!crypto_equal(proof, body, PROOF_BYTES)) {",
        to = "if (len > HANDSHAKE_BYTES_MAX && !crypto_equal(proof, body, PROOF_BYTES)) {",
        test = "test_transport_attack", case = "replayed_connection",
    },
    {
        name = "cut-at-first-sight", breaks = "the log's tail is truncated only if a second read confirms the damage",
        file = "src/raftio/journal/opening/journal_load.c",
        from = "s->cut_bytes > 0 ? read_segment(", to = "0 ? read_segment(",
        test = "test_journal_damage", case = "test_single_bad_read_loses_nothing",
    },
    {
        name = "recursion-without-end", breaks = "Lua calls nest at most 10,000 deep",
        file = "src/sandbox/sandbox.c",
        from = "if (lua_getstack(L, SANDBOX_CALLS_MAX, ar)) {", to = "if (false && lua_getstack(L, 1, ar)) {",
        test = "test_sandbox", case = "test_recursion",
    },

    -- ---- Cluster ----------------------------------------------------------------------
    {
        name = "vote-after-message", breaks = "no message is sent before its term and vote are durable",
        file = "src/cluster/raft/raft_send.c",
        from = "if (state->outbox.first == NULL && state->votes_durable == state->votes_started) {",
        to = "if (state->outbox.first == NULL) {",
        test = "test_cluster_order", case = "test_votes_before_messages",
    },
    {
        name = "cut-append-vouches", breaks = "a truncated append does not confirm a newer entry",
        file = "src/cluster/raft/raft_append.c",
        from = "        cut_appends(c, index);\n", to = "        (void)cut_appends;\n",
        test = "test_cluster_slow_writes", case = "test_truncated_write_confirms_nothing",
    },
    {
        name = "sole-voter-keeps-term", breaks = "a sole voter starts in a new term",
        file = "src/cluster/raft/raft_start.c",
        from = "    *term += 1;\n", to = "",
        test = "test_bootstrap", case = "test_single_node", seconds = 600,
    },
    {
        name = "left-alone-keeps-term", breaks = "a follower that becomes the sole voter leads in a new term",
        file = "src/cluster/raft/raft_timer.c",
        from = "m.request_vote.term = raft_current_term(&c->raft) + 1;",
        to = "m.request_vote.term = raft_current_term(&c->raft);",
        test = "test_cluster_change", case = "test_new_sole_voter_starts_new_term",
    },
    {
        name = "change-not-first", breaks = "a CHANGE entry is always the first of a batch passed to libraft",
        file = "src/cluster/wire/raft_message.c",
        from = "while (k < a->n_entries && a->entries[k].type != RAFT_CHANGE) {",
        to = "while (k < a->n_entries) {",
        test = "test_cluster_change", case = "test_change_after_commands",
    },
    {
        name = "read-without-round", breaks = "a linearizable read confirms leadership with a majority",
        file = "src/cluster/reads/linearizable_reads.c",
        from = "bool confirmed = state->round_open && round_has_majority(c);",
        to = "bool confirmed = state->round_open;",
        test = "test_service", case = "test_isolated_leader",
    },
    {
        name = "read-by-old-round", breaks = "a read is not confirmed by a round that started before it",
        file = "src/cluster/reads/linearizable_reads.c",
        from = "w->round = state->round + 1;", to = "w->round = state->round;",
        test = "test_cluster_order", case = "test_old_echoes_prove_nothing",
    },
    {
        name = "speculation-kept", breaks = "a leader that steps down undoes its uncommitted changes",
        file = "src/cluster/log/propose.c",
        from = "    store_undo_all(c->store);\n", to = "",
        test = "test_service", case = "test_isolated_leader",
    },
    {
        name = "digest-not-compared", breaks = "an entry is applied only to the state it was computed from",
        file = "src/store/log_entry.c",
        from = "if (head.digest_before != store_digest(s)) {",
        to = "if (head.digest_before != store_digest(s) && len == 0) {",
        test = "test_store_undo", case = "test_diverged_store_rejects_entry",
    },
    {
        name = "ready-too-early", breaks = "a new leader evaluates requests only after applying its whole log",
        file = "src/cluster/log/propose.c",
        from = "c->ready = c->applied == last && log_cache_term(&c->log, last) == c->raft.current_term;",
        to = "c->ready = last > 0;",
        test = "test_service", case = "test_kill_leader",
    },
    {
        name = "majority-founds", breaks = "a mere majority bootstraps a cluster only with --found",
        file = "src/cluster/members/bootstrap.c",
        from = "return c->o.found && others + 1 > c->nodes_count / 2 &&",
        to = "return others + 1 > c->nodes_count / 2 &&",
        test = "test_bootstrap", case = "test_late_third_node", seconds = 600,
    },
    {
        name = "needed-follower-paced", breaks = "a follower that a commit depends on is never paced",
        file = "src/cluster/raft/pacing.c",
        from = "votes <= voters_count(c) / 2", to = "votes < voters_count(c) / 2",
        test = "test_cluster_pacing", case = "test_only_majority_syncs_each_entry",
    },
    {
        name = "held-entries-stay", breaks = "entries held back by pacing are sent even if no more follow",
        file = "src/cluster/raft/pacing.c",
        from = "at > now ? at - now : 0", to = "at + now",
        test = "test_cluster_pacing", case = "test_held_entries_are_sent_after_burst",
    },
    {
        name = "rejection-in-transfer", breaks = "a snapshot being sent is not requested again at every heartbeat",
        file = "src/cluster/raft/raft_receive.c",
        from = "return p->send != NULL ||\n", to = "return (p->send == NULL && is_halted(c)) ||\n",
        test = "test_cluster_order", case = "test_slow_snapshot_is_sent_once",
    },
    {
        name = "late-rejection-believed", breaks = "a rejection of entries that were since acknowledged is ignored",
        file = "src/cluster/raft/raft_receive.c",
        from = "            rejected <= match);", to = "            match == UINT64_MAX);",
        test = "test_cluster_order", case = "test_late_rejection",
    },
    {
        name = "newer-snapshot-waits", breaks = "a failed snapshot transfer restarts even if a newer snapshot exists",
        file = "src/cluster/raft/raft_receive.c",
        from = "} else if (p->install_index != 0) {", to = "} else if (p->install_index == UINT64_MAX) {",
        test = "test_cluster_order", case = "test_newer_snapshot_while_one_is_sent",
    },
    {
        name = "founder-without-log-mute", breaks = "an initial member votes even while its log is empty",
        file = "src/cluster/raft/raft_receive.c",
        from = "conf->n > 0 || log_cache_last", to = "conf->n == 0 || log_cache_last",
        test = "test_bootstrap", case = "test_promised_node_returns_after_membership_change",
    },
    {
        name = "failure-not-told", breaks = "appends waiting for disk space fail when the journal fails",
        file = "src/raftio/journal/journal.c",
        from = "    pump_later(j); /* journal_pump() then fails the operations that are waiting for disk space. */\n",
        to = "",
        test = "test_journal_crash", case = "test_disk_failure_fails_waiting_appends",
    },
    {
        name = "queue-answered-first", breaks = "a running write completes before waiting ones are canceled",
        file = "src/raftio/journal/journal.c",
        from = "if (j->spare_postponed && !j->write.running) {", to = "if (j->spare_postponed) {",
        test = "test_journal_crash", case = "test_close_without_space",
    },
    {
        name = "another-id-not-told", breaks = "a rejected peer is reported again if its node ID changes",
        file = "src/raftio/transport/transport.c",
        from = "id != l->reported_node_id ||", to = "(id != l->reported_node_id && id == 1) ||",
        test = "test_transport", case = "reports_rejected_peer_with_new_id",
    },
    {
        name = "trickle-waited-for", breaks = "a frame that arrives too slowly closes the connection",
        file = "src/raftio/transport/transport_conn.c",
        from = "c->in.len < ms * LINK_PACE_BYTES_PER_S / 1000);", to = "c->in.len == 0);",
        test = "test_transport_attack", case = "slow_frame_times_out",
    },
    {
        name = "wiped-disk-admitted", breaks = "a peer with a known address but a different node ID is rejected",
        file = "src/cluster/loop/dispatch.c",
        from = "if (strcmp(s->address, peer->address) == 0 && s->id != peer->node_id &&\n" ..
            "            peer->cluster_id == 0) {",
        to = "if (s->id == 0) {",
        test = "test_bootstrap", case = "test_wiped_disk", seconds = 600,
    },

    -- ---- Service ------------------------------------------------------------------------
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
        name = "local-read-speculates", breaks = "local reads show only committed state, even on the leader",
        file = "src/service/requests/read_window.c",
        from = "    if (!w->open) {\n", to = "    if (!w->open && w->store == NULL) {\n",
        test = "test_service", case = "test_local_read_shows_committed_state",
    },
    {
        name = "access-ignored", breaks = "a command runs only for users with its access level",
        file = "src/command/permission.c",
        from = "if (user_may_run(user, def)) {", to = "if (user_may_run(user, def) || user->name.len > 0) {",
        test = "test_service", case = "test_rejects_invalid_requests",
    },

    -- ---- Store ----------------------------------------------------------------------------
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
        from = "(overbook ? (uint64_t)UINT32_MAX / 2 : info.capacity)",
        to = "(overbook || used > 0 ? (uint64_t)UINT32_MAX / 2 : info.capacity)",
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

    -- ---- Elections, clocks, log replay and client sessions --------------------------------------
    {
        name = "vote-waits-for-space", breaks = "a vote is not blocked by an append that is waiting for disk space",
        file = "src/raftio/journal/journal.c",
        from = "        return dequeue_votes(j);", to = "        return dequeue_votes(j) && false;",
        test = "test_cluster", case = "test_follower_with_full_disk_votes",
    },
    {
        name = "stuck-follower-keeps-leader", breaks = "a follower that cannot campaign still forgets a silent leader",
        file = "src/cluster/raft/raft_receive.c",
        from = "(learner || founder || append_pending)", to = "(learner || founder)",
        test = "test_cluster", case = "test_follower_with_full_disk_votes",
    },
    {
        name = "clock-of-the-sample", breaks = "a wall clock that has just jumped is not used for timestamps",
        file = "src/cluster/core/clock.c",
        from = "(int64_t)now_ms(c) - (int64_t)c->env->ops->wall_ms(c->env);",
        to = "(int64_t)p->clock_ms - (int64_t)c->env->ops->wall_ms(c->env) * 0 - p->clock_base_ms;",
        test = "test_cluster", case = "test_leader_with_wrong_clock_steps_down",
    },
    {
        name = "replay-in-one-turn", breaks = "a long log is replayed in slices, with heartbeats in between",
        file = "src/cluster/core/wake.c",
        from = "    c->core_state->yielding = true;", to = "    c->core_state->yielding = false;",
        test = "test_cluster", case = "test_replay_in_slices",
    },
    {
        name = "session-walks-free-slots", breaks = "a session never scans request slots that were freed",
        file = "src/net/resp/verbs/console_verbs.c",
        from = "restart the scan. */\n            req = c->requests.first;",
        to = "restart the scan. */\n            req = req->next;",
        test = "test_session", case = "test_reset_among_waiting",
    },
    {
        name = "slow-reader-cut-off", breaks = "a slow reader of a long response is not disconnected",
        file = "src/net/resp/conn.c",
        from = "c->stalled_ms != 0 && unsent < c->stalled_bytes",
        to = "c->stalled_ms != 0 && unsent > c->stalled_bytes",
        test = "test_resp", case = "test_slow_reader",
    },

    -- ---- Policy VM: scripts cannot escape or hang the node ---------------------------------
    {
        name = "score-acts", breaks = "a score function cannot change the state",
        file = "src/policy/search/best_judge.c",
        from = "    rules_call(L, 1, 1);\n", to = "    lua_call(L, 1, 1);\n",
        test = "test_policy_best", case = "test_score_function_has_no_side_effects",
    },
    {
        name = "best-unpriced", breaks = "`best` never proposes seats that have no price",
        file = "src/policy/search/best_judge.c",
        from = "        rules_try_price(L, ask, seats);\n", to = "        (void)seats;\n        lua_pushnil(L);\n",
        test = "test_policy_best", case = "test_blocks_without_price_are_skipped",
    },
    {
        name = "budget-swallowed", breaks = "pcall cannot catch the error for an exhausted budget",
        file = "src/sandbox/sandbox.c",
        from = [[
    if (lua_isyieldable(L)) {
        lua_yield(L, 0); /* This returns, and the interpreter yields after the hook. */
        return;
    }
    arm_hook(sb, L, 1);
    luaL_error(L, "over budget");
]], to = "",
        test = "test_sandbox", case = "test_infinite_loops_are_stopped", seconds = 60,
    },
    {
        name = "bytecode-loaded", breaks = "only text chunks are loaded",
        file = "src/sandbox/sandbox.c",
        from = [[lua_tostring(L, -1), "t")]], to = [[lua_tostring(L, -1), "bt")]],
        test = "test_sandbox", case = "test_valid_bytecode_is_rejected", seconds = 120,
    },
    {
        name = "finaliser-allowed", breaks = "scripts cannot set a __gc metamethod",
        file = "src/sandbox/sandbox.c",
        from = "if (lua_rawget(L, 2) != LUA_TNIL) {", to = "if (lua_rawget(L, 2) == LUA_TTHREAD) {",
        test = "test_sandbox", case = "test_unstoppable_features_are_absent", seconds = 120,
    },
    {
        name = "string-metatable-open", breaks = "scripts cannot access the string metatable",
        file = "src/sandbox/sandbox.c",
        from = "    lua_pushboolean(L, 0);\n    lua_setfield(L, -2, \"__metatable\");\n    lua_pop(L, 2);\n",
        to = "    lua_pop(L, 2);\n",
        test = "test_sandbox", case = "test_string_metatable", seconds = 120,
    },

    -- ---- Membership ----------------------------------------------------------------
    {
        name = "last-voter-removed", breaks = "the last voter can never be removed",
        file = "src/cluster/members/member_response.c",
        from = "if (voters == 1) {", to = "if (voters == 0) {",
        test = "test_member", case = "test_down_to_one",
    },
    {
        name = "quorum-removed", breaks = "a removal never leaves fewer reachable voters than a quorum",
        file = "src/cluster/members/member_response.c",
        from = "if (left < quorum && !force) {", to = "if (false && left < quorum && !force) {",
        test = "test_member", case = "test_remove_would_lose_quorum",
    },
    {
        name = "address-not-asked", breaks = "no entry is written before the new node has responded",
        file = "src/cluster/members/member_response.c",
        from = "rv = rv != 0 ? rv : candidate_check(c, address, &op->node_id, st);",
        to = "rv = rv != 0 ? rv : (candidate_check(c, address, &op->node_id, st), 0);",
        test = "test_member_join", case = "test_add_unreachable_node",
    },
    {
        name = "no-deadline", breaks = "a learner that never catches up is removed at the timeout",
        file = "src/cluster/members/member_operation.c",
        from = "return time > op->deadline_ms || now > state->timeout_at_ms;", to = "return time > now && false;",
        test = "test_member_join", case = "test_learner_never_catches_up",
    },
    {
        name = "deadline-by-cluster-time", breaks = "a membership change times out even if cluster time stops",
        file = "src/cluster/members/member_operation.c",
        from = " || now > state->timeout_at_ms;", to = " || now == 0;",
        test = "test_member_join", case = "test_learner_times_out_with_clocks_set_back",
    },
    {
        name = "learner-kept", breaks = "a learner without a pending membership change is removed",
        file = "src/cluster/members/member_operation.c",
        from = "        drop_learners(c);", to = "        ;",
        test = "test_member_join", case = "test_learner_without_operation",
    },
    {
        name = "leader-removes-itself", breaks = "a leader transfers leadership before it is removed",
        file = "src/cluster/members/member_operation.c",
        from = "} else if (s->id == c->raft.id) {\n        if", to = "} else if (false) {\n        if",
        test = "test_member", case = "test_remove",
    },
    {
        name = "removed-not-told", breaks = "a removed node is notified of its removal",
        file = "src/cluster/members/member_removed.c",
        from = "if (peer_send(c, p, &b)) {", to = "buf_free(&b);\n    if (false) {",
        test = "test_member", case = "test_remove",
    },
    {
        name = "two-changes", breaks = "only one membership change runs at a time",
        file = "src/cluster/members/member_response.c",
        from = "    if (op.step != MEMBER_IDLE) {\n        report_other_change(&op, st);\n        return;\n    }\n",
        to = "",
        test = "test_member", case = "test_concurrent_changes",
    },
    {
        name = "newer-identity-refused",
        breaks = "a returning node accepts members that were replaced while it was down",
        file = "src/cluster/loop/dispatch.c",
        from = "            peer->cluster_id == 0) {", to = "            true) {",
        test = "test_member", case = "test_away_while_others_were_replaced",
    },
    {
        name = "append-right-before-the-log",
        breaks = "an append that starts just before the first log entry is accepted",
        file = "src/cluster/raft/raft_receive.c",
        from = "if (a->prev_log_index >= c->log.first", to = "if (a->prev_log_index + 1 >= c->log.first",
        test = "test_cluster_order", case = "test_append_from_before_the_log",
    },
    {
        name = "index-waits-for-the-tick", breaks = "--min-index returns as soon as the index is applied",
        file = "src/cluster/reads/linearizable_reads.c",
        from = "    index_waits_run(c);\n    if", to = "    if",
        test = "test_service_session", case = "test_min_index_returns_promptly",
    },
    {
        name = "index-waits-unsorted", breaks = "requests waiting for an index are released in index order",
        file = "src/cluster/reads/index_wait.c",
        from = "heap_put(&by_index, NULL, h->wait, h->count, h->count - 1, &w);",
        to = "h->wait[h->count - 1] = w;",
        test = "test_service_session", case = "test_min_index_in_any_order",
    },
    {
        name = "local-reads-too-early", breaks = "local reads after a restart include every acknowledged write",
        file = "src/cluster/raft/caught_up.c",
        from = "log_cache_term(&c->log, state->leader_commit_index) == state->leader_commit_term",
        to = "state->leader_commit_index > 0",
        test = "test_cluster", case = "test_local_reads_wait_after_restart",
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
        name = "slow-timers-tell-as-often", breaks = "the interval of status reports follows the heartbeat interval",
        file = "src/cluster/loop/cluster_start.c",
        from = "clamp_ms(REPORT_MS_MIN, c->heartbeat_ms, REPORT_MS_MAX)", to = "REPORT_MS_MIN",
        test = "test_cluster", case = "test_report_interval_follows_heartbeat",
    },
    {
        name = "stop-waits-for-a-slow-election", breaks = "a node stops within seconds, even with slow timers",
        file = "src/cluster/loop/cluster_stop.c",
        from = "(c->election_ms < TRANSFER_MS_MAX ? c->election_ms : TRANSFER_MS_MAX)",
        to = "c->election_ms",
        test = "test_cluster", case = "test_stop_is_prompt_with_slow_timers",
    },
    {
        name = "index-of-the-future", breaks = "a response never reports a future index",
        file = "src/policy/response/response.c",
        from = "    if (future) {", to = "    if (false) {",
        test = "test_policy", case = "test_response_index_is_never_in_future",
    },
    {
        name = "own-write-unseen", breaks = "a session reads its own writes",
        file = "src/service/requests/read_window.c",
        from = "    return *seen;", to = "    return 0;",
        test = "test_service_session", case = "test_reads_own_writes",
    },
    {
        name = "refused-snapshot-sent-at-once", breaks = "a rejected snapshot is sent again only after a delay",
        file = "src/cluster/snapshot/snapshot_send.c",
        from = "now_ms(c) < p->send_retry_ms", to = "p->send_retry_ms == UINT64_MAX",
        test = "test_cluster_order", case = "test_rejected_snapshot_is_resent_with_backoff",
    },
    {
        name = "new-link-waits-for-a-snapshot", breaks = "a follower that reconnects gets its snapshot without delay",
        file = "src/cluster/loop/dispatch.c",
        from = "    snapshot_send_reset_backoff(p);\n", to = "",
        test = "test_cluster_order", case = "test_rejected_snapshot_is_resent_with_backoff",
    },
    {
        name = "failed-snapshot-forgotten", breaks = "a snapshot that failed on a full disk is retried",
        file = "src/cluster/snapshot/snapshot_take.c",
        from = "    c->snapshot_state->bytes_before -= s->log_bytes;\n", to = "    (void)s;\n",
        test = "test_cluster_order", case = "test_failed_snapshot_is_tried_again",
    },
    {
        name = "failed-snapshot-without-pause", breaks = "a failed snapshot is retried only after a delay",
        file = "src/cluster/snapshot/snapshot_take.c",
        from = " && now_ms(c) >= state->auto_retry_ms", to = "",
        test = "test_cluster_order", case = "test_failed_snapshot_is_tried_again",
    },
    {
        name = "stop-waits-for-space", breaks = "a node stops cleanly while an append is waiting for disk space",
        file = "src/cluster/loop/cluster_stop.c",
        from = "if (c->jobs == 0 && !c->loop_state->journal_closing)",
        to = "if (c->jobs == 0 && appends_oldest(c) == 0 && !c->loop_state->journal_closing)",
        test = "test_cluster_slow_writes", case = "test_stop_without_space",
    },
    {
        name = "impossible-clock-taken", breaks = "an extreme timestamp from a peer causes no overflow",
        file = "src/cluster/core/clock.c",
        from = "if (wall_ms > SAMPLE_MS_MAX)", to = "if (wall_ms > SAMPLE_MS_MAX && p->node_id == 1)",
        test = "test_cluster_hostile", case = "test_impossible_clock",
    },
    {
        name = "hanging-leader-stays", breaks = "a leader whose disk hangs transfers leadership",
        file = "src/cluster/health/leader_disk.c",
        from = "age > (uint64_t)HANG_ELECTIONS * c->election_ms", to = "false",
        test = "test_cluster_disk", case = "test_leader_hangs",
    },
    {
        name = "full-leader-stays", breaks = "a leader with a full disk transfers leadership to a node with free space",
        file = "src/cluster/health/leader_disk.c",
        from = "now_ms(c) - state->full_since_ms >= FULL_MS", to = "false",
        test = "test_cluster_disk", case = "test_leader_is_full",
    },
    {
        name = "full-one-chosen", breaks = "a leadership transfer prefers a voter with a healthy disk",
        file = "src/cluster/log/leader_transfer.c",
        from = "(p->vitals.disk != 0 ? 2u : 0u) + ", to = "",
        test = "test_cluster_disk", case = "test_transfer_avoids_full_disk",
    },
    {
        name = "hung-together-hand-over", breaks = "leadership is not transferred when all disks hang together",
        file = "src/cluster/health/leader_disk.c",
        from = "        up_to = appends_oldest(c);", to = "",
        test = "test_cluster_disk", case = "test_all_hang",
    },
    {
        name = "majority-full-unseen", breaks = "requests fail early with NOSPACE when a majority of disks is full",
        file = "src/cluster/log/propose.c",
        from = "up < majority || with_space >= majority", to = "up > 0 && with_space > 0 && majority > 0",
        test = "test_cluster_disk", case = "test_majority_is_full",
    },

    -- ---- Guests of the shop ------------------------------------------------------
    {
        name = "guest-changes-any-order", breaks = "a guest can change only its own orders",
        file = "lua/engine/guests.lua",
        from = 'customer ~= "" and order.customer ~= customer', to = "false",
        spec = "spec/policy/guest_commands_spec.lua", case = "belongs to another customer",
    },
    {
        name = "forwarded-by-anybody", breaks = "X-Forwarded-For is trusted only from web.proxies",
        file = "src/net/http/guard/http_proxy.c",
        from = "    return false;\n}\n\nstatic bool peer_is_trusted",
        to = "    return true;\n}\n\nstatic bool peer_is_trusted",
        spec = "spec/functional/shop_guest_spec.lua", case = "no more holds than one address", seconds = 400,
    },
    {
        name = "network-not-counted", breaks = "the addresses of an IPv6 network count as one",
        file = "src/net/page/visitors.c",
        from = "sizeof v4) == 0 ? 16 : 8);", to = "sizeof v4) == 0 ? 16 : 16);",
        test = "test_visitors", case = "test_counts_per_network",
    },

    -- ---- Webhooks: undelivered messages survive ----------------------------------
    {
        name = "webhook-folder-not-synced", breaks = "undelivered messages survive a power loss",
        file = "src/net/webhooks/backlog.c",
        from = "code == 0 && w->sync && w->dir_needs_sync ?",
        to = "code == 0 && w->sync && w->dir_needs_sync && w->code > 0 ?",
        test = "test_backlog", case = "test_survives_crashes",
    },
    {
        name = "webhook-gap-not-told", breaks = "a receiver is notified when it has missed messages",
        file = "src/net/webhooks/backlog_read.c",
        from = "bool gap = p->jumped || entry->unknown < entry->from;", to = "bool gap = p->jumped;",
        test = "test_backlog", case = "test_survives_crashes",
    },
    {
        name = "name-lookup-awaited", breaks = "the node keeps serving while a name server does not respond",
        file = "src/net/outgoing/http_transfer.c",
        from = "CURLOPT_QUICK_EXIT, 1L", to = "CURLOPT_QUICK_EXIT, 0L",
        spec = "spec/functional/http_out_spec.lua", case = "name server", seconds = 120,
    },
    {
        name = "window-shares-places", breaks = "effects that are decoded together keep separate seat lists",
        file = "src/store/log_entry.c",
        from = "&w->scratch[w->count], e);", to = "&w->scratch[0], e);",
        test = "test_log_entry", case = "test_each_effect_keeps_its_own_places",
    },
    {
        name = "drawn-id-kept", breaks = "a pregenerated ID is used for only one order",
        file = "src/policy/vm/vm.c",
        from = "[--p->pregenerated.count]", to = "[p->pregenerated.count - 1]",
        test = "test_look_ahead", case = "test_ids_are_used_once",
    },
    {
        name = "early-bytes-overtaken", breaks = "bytes read before a pause are delivered before newer ones",
        file = "src/raftio/env_uv/env_uv_stream.c",
        from = "!s->paused && s->buffered.len == 0", to = "!s->paused",
        test = "test_env_uv_flow", case = "test_paused_by_another_streams_callback",
    },
    {
        name = "ring-never-used", breaks = "sockets in one event loop iteration share a system call",
        file = "src/raftio/env_uv/socket_calls.c",
        from = "count >= RING_CALLS_MIN &&", to = "count > RING_CALLS_MIN &&",
        test = "test_resp_crowd", case = "test_ring_is_used",
    },
    {
        name = "readers-share-bytes", breaks = "connections that are read together use separate buffers",
        file = "src/raftio/env_uv/env_uv_stream.c",
        from = "u->read_buffer + i * share", to = "u->read_buffer + i / 2 * share",
        test = "test_resp_crowd", case = "test_each_client_gets_its_response",
    },
    {
        name = "lull-ignored", breaks = "held-back entries are sent to the spare follower soon after a burst ends",
        file = "src/cluster/raft/pacing.c",
        from = "        at = now + PACE_LULL_MS < at ? now + PACE_LULL_MS : at;\n", to = "",
        test = "test_cluster_pacing", case = "test_held_entries_are_sent_after_burst",
    },
    {
        name = "direct-take-ignores-policy", breaks = "a policy's own `book` replaces the built-in one",
        file = "src/policy/engine/loading/command_table.c",
        from = "own = lua_getfield(L, -1, name) != LUA_TNIL;", to = "own = lua_getfield(L, -1, name) == LUA_TSTRING;",
        test = "test_direct_take", case = "test_own_command_wins",
    },
    {
        name = "direct-take-keeps-effects", breaks = "a booking that a hook rejects is undone before Lua retries it",
        file = "src/policy/engine/direct_take.c",
        from = "    store_tx_undo_to(s, mark);\n", to = "    (void)mark;\n",
        test = "test_direct_take", case = "test_hooks_and_their_rejections",
    },
    {
        name = "direct-take-any-metadata", breaks = "metadata must be an object in both the C and Lua paths",
        file = "src/policy/engine/direct_take.c",
        from = " && v->text.data[0] == '{'", to = "",
        test = "test_direct_take", case = "test_default_policy",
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
        name = "apply-before-write", breaks = "a follower writes new entries before it applies committed ones",
        file = "src/cluster/log/apply.c",
        from = "may_apply(c) && apply_is_due(c)", to = "may_apply(c)",
        test = "test_cluster_pacing", case = "test_follower_writes_before_it_applies",
    },
    {
        name = "apply-waits-for-disk", breaks = "a slow disk does not delay reads on a follower",
        file = "src/cluster/log/apply_wait.c",
        from = "        c->env->ops->timer_start(w->timer, APPLY_WAIT_MS);\n", to = "",
        test = "test_cluster_pacing", case = "test_slow_write_does_not_hold_up_applying",
    },
    {
        name = "polls-for-slow-commits", breaks = "a node busy-polls only while commits are fast",
        file = "src/service/requests/batch.c",
        from = "s->batches->commit_ns < QUICK_COMMIT_NS", to = "s->batches->commit_ns < 100 * QUICK_COMMIT_NS",
        test = "test_service", case = "test_polls_only_for_fast_commits",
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

    -- ---- Jobs: each runs at least once, and only after its commit ------------------
    {
        name = "job-before-commit", breaks = "a job starts only after its transaction has committed",
        file = "src/script/jobs/job_runner.c",
        from = "found && job_id_index(job->id) <= p->committed;", to = "found;",
        test = "test_job_runner", case = "test_job_waits_for_its_commit",
    },
    {
        name = "job-started-twice", breaks = "a leader does not start a job that it is already running",
        file = "src/script/jobs/job_runner.c",
        from = "    return a != NULL;\n", to = "    return a != NULL && a->state == ATTEMPT_RUNNING;\n",
        test = "test_job_runner", case = "test_hanging_job_times_out_and_is_retried",
    },
    {
        name = "idle-owner-waits", breaks = "the jobs of one owner cannot block those of another",
        file = "src/script/jobs/job_runner.c",
        from = "(of_owner == 0 || r->running < JOBS_RUNNING_MAX)", to = "r->running < JOBS_RUNNING_MAX",
        test = "test_job_runner", case = "test_busy_owners_do_not_block_others",
    },
    {
        name = "job-by-wrong-clock", breaks = "a leader whose clock is ahead does not start jobs early",
        file = "src/script/jobs/job_runner.c",
        from = "bool ready = cluster_is_ready_leader(r->o.cluster);", to = "bool ready = status.ready;",
        test = "test_job_runner", case = "test_wrong_clock_starts_nothing",
    },
    {
        name = "failed-job-deleted", breaks = "a job is kept until an attempt has succeeded",
        file = "lua/commands/jobs.lua",
        from = "    if outcome.error then\n", to = "    if outcome.error and job.failures == 0 then\n",
        spec = "spec/policy/jobs_spec.lua", case = "back off up to ten minutes",
    },
    {
        name = "job-id-without-index", breaks = "a job's ID is not reused after a restore",
        file = "src/store/records/job_records.c",
        from = "index << 2 | sequence >> 30", to = "(index & 0) << 2 | sequence >> 30",
        spec = "spec/functional/jobs_spec.lua", case = "are restored with their IDs",
    },
    -- ---- Payments: money and seats agree ------------------------------------------
    {
        name = "money-kept-without-seats", breaks = "a payment for seats that are gone is refunded",
        file = "lua/engine/settlement.lua",
        from = "if due > 0 then tx:refund(",
        to = "if false then tx:refund(",
        spec = "spec/policy/payment_attempts_spec.lua", case = "owes the money back if the seats are gone",
    },
    {
        name = "late-payment-refunded", breaks = "a late payment books seats that are still free",
        file = "lua/engine/settlement.lua",
        from = 'if status == "released" or',
        to = 'if status == "expired" or status == "released" or',
        spec = "spec/policy/payment_attempts_spec.lua", case = "books an expired hold late at the price",
    },
    {
        name = "second-payment-cancels", breaks = "returning a second payment keeps the booking",
        file = "lua/engine/settlement.lua",
        from = "        if entry.already then reject(",
        to = '        if due == 0 then tx:finish(order, "cancelled") end if entry.already then reject(',
        spec = "spec/policy/payment_attempts_spec.lua", case = "owes a second payment back",
    },
    {
        name = "expired-attempt-cancels", breaks = "an attempt that expires leaves a paid order alone",
        file = "lua/engine/payment_attempts.lua",
        from = "    attempt.status, attempt.closed_at = status, tx.now",
        to = '    attempt.status = status tx:finish(tx:order(attempt.parts[1].order), "cancelled")',
        spec = "spec/policy/payment_attempts_spec.lua", case = "does not affect an order that another attempt has paid",
    },
    {
        name = "seats-change-during-payment", breaks = "the seats cannot change while the buyer pays",
        file = "lua/engine/payment_attempts.lua",
        from = "locked_until and is_due and {",
        to = "false and is_due and {",
        spec = "spec/policy/payment_attempts_spec.lua", case = "keeps the seats and the price from changing",
    },
    {
        name = "error-treated-as-refund", breaks = "a temporary error in `settle` is retried instead of refunded",
        file = "lua/engine/settlement.lua",
        from = ' or problem.code == "INTERNAL" then error(problem, 0) end',
        to = ' then return "failed" end',
        spec = "spec/policy/payment_attempts_spec.lua", case = "fails instead of refunding",
    },
    {
        name = "order-as-idempotency-key", breaks = "a buyer can try again after a declined card",
        file = "lua/plugins/stripe/plugin.lua",
        from = "    }, attempt.payment)",
        to = "    }, attempt.parts[1].order)",
        spec = "spec/functional/payment_providers_spec.lua", case = "stripe allows another try after a declined card",
    },
    {
        name = "cancelled-payment-stays-open", breaks = "a payment that the buyer cancels ends its attempt",
        file = "lua/plugins/mollie/plugin.lua",
        from = 'expired = "expired", failed = "failed", canceled = "failed"',
        to = 'expired = "expired", failed = "failed"',
        spec = "spec/functional/payment_providers_spec.lua", case = "mollie ends an attempt that the buyer abandons",
    },
    {
        name = "pending-refund-not-polled", breaks = "a pending refund is confirmed without a webhook",
        file = "lua/usher/payments/refunds.lua",
        from = "then return job:repeat_after(ctx.settings.poll) end",
        to = "then return end",
        spec = "spec/functional/payment_providers_spec.lua", case = "stripe makes one partial refund",
    },
    {
        name = "refund-key-from-job", breaks = "a pending refund is not started again",
        file = "lua/usher/payments/refunds.lua",
        from = "    local owed, obstacle = job.data, nil",
        to = "    local owed, obstacle = job.data, nil owed.key = job.id",
        spec = "spec/functional/payment_providers_spec.lua", case = "stripe makes one partial refund",
    },
    {
        name = "webhook-needs-api-version", breaks = "webhooks of any API version work",
        file = "lua/plugins/stripe/plugin.lua",
        from = "local object = ((req.json or {}).data or {}).object or {}",
        to = "local object = req.json.api_version == API_VERSION and req.json.data.object or {}",
        spec = "spec/functional/payment_providers_spec.lua", case = "stripe records a refund from the dashboard",
    },
    {
        name = "outage-uses-up-attempts", breaks = "an outage does not count toward an order's attempts",
        file = "lua/usher/payments/checkout.lua",
        from = "discard = not reached",
        to = "discard = false",
        spec = "spec/functional/payment_providers_spec.lua", case = "stripe loses nothing while the provider is down",
    },
    {
        name = "draft-visible", breaks = "only operators can look up a draft",
        file = "src/policy/objects/object.c",
        from = "!event_is_draft(ev);",
        to = "ev != NULL;",
        spec = "spec/policy/productions_spec.lua", case = "a draft does not exist for guests",
    },
    {
        name = "draft-changes-published", breaks = "the changes of a draft reach no public subscriber",
        file = "src/service/watching/seat_watch.c",
        from = "withhold_change(s, ev->id, index);\n        return;",
        to = "withhold_change(s, ev->id, index);",
        spec = "spec/functional/productions_spec.lua", case = "sends the changes of a draft only",
    },
    {
        name = "guest-buys-past-event", breaks = "guests cannot buy an event that is over",
        file = "lua/engine/guests.lua",
        from = "    check_events(tx, req, command, order)\n    --",
        to = "    --",
        spec = "spec/policy/productions_spec.lua", case = "rejects guests at any event that is over",
    },
}
