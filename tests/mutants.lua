--- What `./dev mutate` breaks, one at a time. Each entry: name; breaks, the promise that the change
--- breaks; file; from, the exact text that stands there once; to; test, a C test program (or spec,
--- a busted file) and case, the test in it that must fail; seconds, how long it may take.
---
--- When code moves, mend `from` so that the same promise is broken; never drop an entry because the
--- text is gone.
return {
    -- ---- Journal: what is acknowledged is on disk ---------------------------------
    {
        name = "log-not-synced", breaks = "entries are acknowledged after they are durable",
        file = "src/raftio/journal/journal_segment.c",
        from = "        rc = ops->file_sync(w->file, e);\n", to = "",
        test = "test_journal_crash", case = "test_random_crashes_lose_nothing",
    },
    {
        name = "direct-write-not-synced", breaks = "the same for small writes, where the env has nothing better",
        file = "src/raftio/journal/journal.c",
        from = "    w->status = rc != 0 ? rc : ops->file_sync(w->file, &w->error);\n", to = "    w->status = rc;\n",
        test = "test_journal_crash", case = "test_random_crashes_lose_nothing",
    },
    {
        name = "asynchronous-write-not-synced", breaks = "the same where the kernel writes by itself",
        file = "src/raftio/env_uv/env_uv_write.c",
        from = "RWF_DSYNC | RWF_NOWAIT", to = "RWF_NOWAIT",
        spec = "spec/functional/disk_spec.lua", case = "sync EIO log-", seconds = 300,
    },
    {
        name = "failed-direct-write-ignored", breaks = "a failed write ends the journal, nothing is acknowledged",
        file = "src/raftio/journal/journal.c",
        from = "    j->write.status = j->direct.status;\n", to = "    j->write.status = 0;\n",
        test = "test_journal_crash", case = "test_small_write_fails",
    },
    {
        name = "block-begun-anew", breaks = "a block that is written again has the same bytes in front",
        file = "src/raftio/journal/journal_segment.c",
        from = "        memcpy(last, w->range.data + w->range.len - keep, keep);",
        to = "        memset(last, 0, keep);",
        test = "test_journal", case = "test_direct_writes",
    },
    {
        name = "block-not-read", breaks = "the same after a restart",
        file = "src/raftio/journal/journal_segment.c",
        from = "buf_put(&w->range, segment + (w->offset - before), before);",
        to = "static const uint8_t zeros[ENV_BLOCK_BYTES];\n" ..
            "        buf_put(&w->range, zeros, before + 0 * (size_t)segment[0]);",
        test = "test_journal", case = "test_direct_writes",
    },
    {
        name = "block-read-again", breaks = "only checked bytes are written again",
        file = "src/raftio/journal/journal_segment.c",
        from = "        buf_put(&w->range, segment + (w->offset - before), before);\n",
        to = "        size_t got;\n        uint8_t again[ENV_BLOCK_BYTES];\n        (void)segment;\n" ..
            "        (void)w->env->ops->file_read(w->file, w->offset - before, again, before, &got, e);\n" ..
            "        buf_put(&w->range, again, before);\n",
        test = "test_journal", case = "test_direct_writes",
    },
    {
        name = "part-of-block-written", breaks = "what stands before the new records is not read again",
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
        name = "failed-sync-ignored", breaks = "a failed sync ends the journal, nothing is acknowledged",
        file = "src/raftio/journal/journal.c",
        from = "j->write.status = rc != 0 ? rc : log_flush(&j->log, e);",
        to = "j->write.status = rc;\n    (void)log_flush(&j->log, e);",
        test = "test_journal_crash", case = "test_every_operation_fails",
    },
    {
        name = "mark-forgotten", breaks = "a log that ends before the durable mark is damage, never cut",
        file = "src/raftio/journal/journal_vote.c",
        from = "            s->current_mark = slot;\n",
        to = "            s->current_mark = (struct file_slot){ slot.sequence, 0, 0 };\n",
        test = "test_journal_damage", case = "test_detects_truncated_log",
    },
    {
        name = "tail-cut-below-evidence",
        breaks = "a bad record that a later one calls durable is damage, never cut",
        file = "src/raftio/journal/opening/journal_replay.c",
        from = "if (proof != 0) {", to = "if (proof != 0 && bad == UINT64_MAX) {",
        test = "test_journal_damage", case = "test_detects_flip_with_outdated_mark",
    },

    -- ---- Transport: only frames of a proven peer, once, in order --------------------
    {
        name = "frame-without-mac", breaks = "a frame is accepted only with its MAC",
        file = "src/raftio/transport/transport_crypto.c",
        from = "if (!genuine) {", to = "if (!genuine && len > INT_MAX) {",
        test = "test_transport_attack", case = "altered_bytes",
    },
    {
        name = "frame-replayed", breaks = "a frame that was recorded and sent again is refused",
        file = "src/raftio/transport/transport_crypto.c",
        from = "nonce[i] = (uint8_t)(number >> (8 * i));", to = "nonce[i] = (uint8_t)(number >> 63);",
        test = "test_transport_attack", case = "repeated_swapped_and_missing_frames",
    },
    {
        name = "frames-readable", breaks = "two programs that can encrypt their link do",
        file = "src/raftio/transport/transport_handshake.c",
        from = "c->peer.feature_level >= TRANSPORT_SECRET_LEVEL;",
        to = "c->peer.feature_level > TRANSPORT_SECRET_LEVEL + 90;",
        test = "test_transport_attack", case = "frames_are_encrypted",
    },
    {
        name = "dialer-unproven", breaks = "who dials has to prove the cluster's secret",
        file = "src/raftio/transport/transport_handshake.c",
        from = "if (!crypto_equal(proof, body, PROOF_BYTES)) {",
        to = "if (len > HANDSHAKE_BYTES_MAX && !crypto_equal(proof, body, PROOF_BYTES)) {",
        test = "test_transport_attack", case = "replayed_connection",
    },
    {
        name = "cut-at-first-sight", breaks = "a tail is cut only when a second reading says the same",
        file = "src/raftio/journal/opening/journal_load.c",
        from = "s->cut_bytes > 0 ? read_segment(", to = "0 ? read_segment(",
        test = "test_journal_damage", case = "test_single_bad_read_loses_nothing",
    },
    {
        name = "recursion-without-end", breaks = "calls nest 10,000 deep at most",
        file = "src/sandbox/sandbox.c",
        from = "if (lua_getstack(L, SANDBOX_CALLS_MAX, ar)) {", to = "if (false && lua_getstack(L, 1, ar)) {",
        test = "test_sandbox", case = "test_recursion",
    },

    -- ---- Cluster ----------------------------------------------------------------------
    {
        name = "vote-after-message", breaks = "no message leaves before its term and vote are durable",
        file = "src/cluster/raft/raft_send.c",
        from = "if (state->outbox.first == NULL && state->votes_durable == state->votes_started) {",
        to = "if (state->outbox.first == NULL) {",
        test = "test_cluster_order", case = "test_votes_before_messages",
    },
    {
        name = "cut-append-vouches", breaks = "an append that was cut off vouches for no newer entry (D3)",
        file = "src/cluster/raft/raft_append.c",
        from = "        cut_appends(c, index);\n", to = "        (void)cut_appends;\n",
        test = "test_cluster_slow_writes", case = "test_truncated_write_confirms_nothing",
    },
    {
        name = "sole-voter-keeps-term", breaks = "a sole voter starts in a new term (engine, trap 2)",
        file = "src/cluster/raft/raft_start.c",
        from = "    *term += 1;\n", to = "",
        test = "test_bootstrap", case = "test_single_node", seconds = 600,
    },
    {
        name = "left-alone-keeps-term", breaks = "a follower left as sole voter leads in a new term (trap 2)",
        file = "src/cluster/raft/raft_timer.c",
        from = "m.request_vote.term = raft_current_term(&c->raft) + 1;",
        to = "m.request_vote.term = raft_current_term(&c->raft);",
        test = "test_cluster_change", case = "test_new_sole_voter_starts_new_term",
    },
    {
        name = "change-not-first", breaks = "a CHANGE is the first entry the core is given (engine, trap 1)",
        file = "src/cluster/wire/raft_message.c",
        from = "while (k < a->n_entries && a->entries[k].type != RAFT_CHANGE) {",
        to = "while (k < a->n_entries) {",
        test = "test_cluster_change", case = "test_change_after_commands",
    },
    {
        name = "read-without-round", breaks = "a linearizable read proves leadership by a majority's echoes",
        file = "src/cluster/reads/linearizable_reads.c",
        from = "bool confirmed = state->round_open && round_has_majority(c);",
        to = "bool confirmed = state->round_open;",
        test = "test_service", case = "test_isolated_leader",
    },
    {
        name = "read-by-old-round", breaks = "echoes of a round begun before the read prove nothing",
        file = "src/cluster/reads/linearizable_reads.c",
        from = "w->round = state->round + 1;", to = "w->round = state->round;",
        test = "test_cluster_order", case = "test_old_echoes_prove_nothing",
    },
    {
        name = "speculation-kept", breaks = "who leads no more undoes its speculation",
        file = "src/cluster/log/propose.c",
        from = "    store_undo_all(c->store);\n", to = "",
        test = "test_service", case = "test_isolated_leader",
    },
    {
        name = "digest-not-compared", breaks = "an entry is applied only on the state it was computed on",
        file = "src/store/log_entry.c",
        from = "if (head.digest_before != store_digest(s)) {",
        to = "if (head.digest_before != store_digest(s) && len == 0) {",
        test = "test_store_undo", case = "test_diverged_store_rejects_entry",
    },
    {
        name = "ready-too-early", breaks = "a new leader evaluates only after applying its whole log",
        file = "src/cluster/log/propose.c",
        from = "c->ready = c->applied == last && log_cache_term(&c->log, last) == c->raft.current_term;",
        to = "c->ready = last > 0;",
        test = "test_service", case = "test_kill_leader",
    },
    {
        name = "majority-founds", breaks = "a majority founds a cluster only with --found",
        file = "src/cluster/members/bootstrap.c",
        from = "return c->o.found && others + 1 > c->nodes_count / 2 &&",
        to = "return others + 1 > c->nodes_count / 2 &&",
        test = "test_bootstrap", case = "test_late_third_node", seconds = 600,
    },
    {
        name = "needed-follower-paced", breaks = "no commit waits for a follower that is paced",
        file = "src/cluster/raft/pacing.c",
        from = "votes <= voters_count(c) / 2", to = "votes < voters_count(c) / 2",
        test = "test_cluster_pacing", case = "test_only_majority_syncs_each_entry",
    },
    {
        name = "held-entries-stay", breaks = "what is held leaves without a further entry",
        file = "src/cluster/raft/pacing.c",
        from = "at > now ? at - now : 0", to = "at + now",
        test = "test_cluster_pacing", case = "test_held_entries_are_sent_after_burst",
    },
    {
        name = "rejection-in-transfer", breaks = "a snapshot under way is asked for once, not at every heartbeat",
        file = "src/cluster/raft/raft_receive.c",
        from = "return p->send != NULL ||\n", to = "return (p->send == NULL && is_halted(c)) ||\n",
        test = "test_cluster_order", case = "test_slow_snapshot_is_sent_once",
    },
    {
        name = "late-rejection-believed", breaks = "a rejection of what was acknowledged since is void",
        file = "src/cluster/raft/raft_receive.c",
        from = "            rejected <= match);", to = "            match == UINT64_MAX);",
        test = "test_cluster_order", case = "test_late_rejection",
    },
    {
        name = "newer-snapshot-waits", breaks = "a failed transfer starts over though a newer snapshot was taken",
        file = "src/cluster/raft/raft_receive.c",
        from = "} else if (p->install_index != 0) {", to = "} else if (p->install_index == UINT64_MAX) {",
        test = "test_cluster_order", case = "test_newer_snapshot_while_one_is_sent",
    },
    {
        name = "founder-without-log-mute", breaks = "a founder that has nothing yet votes",
        file = "src/cluster/raft/raft_receive.c",
        from = "conf->n > 0 || log_cache_last", to = "conf->n == 0 || log_cache_last",
        test = "test_bootstrap", case = "test_promised_node_returns_after_membership_change",
    },
    {
        name = "failure-not-told", breaks = "what waits for space is told when the journal fails",
        file = "src/raftio/journal/journal.c",
        from = "    pump_later(j); /* The pump fails the operations that are waiting for disk space. */\n", to = "",
        test = "test_journal_crash", case = "test_disk_failure_fails_waiting_appends",
    },
    {
        name = "queue-answered-first", breaks = "what was written is answered before what is given up",
        file = "src/raftio/journal/journal.c",
        from = "if (j->spare_postponed && !j->write.running) {", to = "if (j->spare_postponed) {",
        test = "test_journal_crash", case = "test_close_without_space",
    },
    {
        name = "another-id-not-told", breaks = "who is refused for the same reason as the one before it is news",
        file = "src/raftio/transport/transport.c",
        from = "id != l->reported_node_id ||", to = "(id != l->reported_node_id && id == 1) ||",
        test = "test_transport", case = "reports_rejected_peer_with_new_id",
    },
    {
        name = "trickle-waited-for", breaks = "a frame whose bytes only trickle in ends the link",
        file = "src/raftio/transport/transport_conn.c",
        from = "c->in.len < ms * LINK_PACE_BYTES_PER_S / 1000);", to = "c->in.len == 0);",
        test = "test_transport_attack", case = "slow_frame_times_out",
    },
    {
        name = "wiped-disk-admitted", breaks = "a known address with another node id gets no link",
        file = "src/cluster/loop/dispatch.c",
        from = "if (strcmp(s->address, peer->address) == 0 && s->id != peer->node_id &&\n" ..
            "            peer->cluster_id == 0) {",
        to = "if (s->id == 0) {",
        test = "test_bootstrap", case = "test_wiped_disk", seconds = 600,
    },

    -- ---- Service ------------------------------------------------------------------------
    {
        name = "answer-before-commit", breaks = "an answer leaves after its entry has committed",
        file = "src/service/requests/batch.c",
        from = "response_groups_push(&all->flight, b->evaluated);",
        to = "response_groups_push(&s->ready, b->evaluated);",
        test = "test_service", case = "test_isolated_leader",
    },
    {
        name = "refusal-on-speculation", breaks = "a refusal leaves only when leadership was proved after it",
        file = "src/service/requests/batch.c",
        from = "    response_groups_push(&s->batches->flight, g);\n" ..
            "    cluster_read(s->cluster, on_round_confirmed, g);\n",
        to = "    (void)on_round_confirmed;\n    g->confirming = false;\n" ..
            "    response_groups_push(&s->ready, g);\n",
        test = "test_service", case = "test_isolated_leader",
    },
    {
        name = "request-id-reused", breaks = "a known request id with other arguments is a CONFLICT",
        file = "src/service/requests/batch_fill.c",
        from = "if (same) {",
        to = "if (same || known.index != 0) {",
        test = "test_service", case = "test_request_ids_deduplicate",
    },
    {
        name = "refusal-not-remembered", breaks = "a refusal with a request id is remembered like a grant",
        file = "src/service/requests/batch_fill.c",
        from = "if (id.len > 0 && is_final_result(b->response->code) &&",
        to = "if (id.len > 0 && is_final_result(b->response->code) && b->response->code == 0 &&",
        test = "test_service", case = "test_request_ids_deduplicate",
    },
    {
        name = "forwarded-anew", breaks = "a request is sent again only under the same request id",
        file = "src/service/requests/forward.c",
        from = "        pending_make_id(p);\n", to = "        (void)pending_make_id;\n",
        test = "test_service", case = "test_lost_response_is_retried",
    },
    {
        name = "local-read-speculates", breaks = "local reads show the committed view, on the leader too",
        file = "src/service/requests/read_window.c",
        from = "    if (!w->open) {\n", to = "    if (!w->open && w->store == NULL) {\n",
        test = "test_service", case = "test_local_read_shows_committed_state",
    },
    {
        name = "access-ignored", breaks = "a command runs only for users with its access",
        file = "src/service/requests/pending.c",
        from = "if (user->access >= def->access) {", to = "if (user->access >= def->access || user->name.len > 0) {",
        test = "test_service", case = "test_rejects_invalid_requests",
    },

    -- ---- Store ----------------------------------------------------------------------------
    {
        name = "undo-record-dropped", breaks = "every change of a transaction can be taken back",
        file = "src/store/undo.c",
        from = "    g->records[g->len++] = u;\n",
        to = "    if (u.kind != UNDO_KV) {\n        g->records[g->len++] = u;\n    }\n",
        test = "test_store_undo", case = "test_undo_to_savepoint",
    },
    {
        name = "undo-in-wrong-order", breaks = "changes are taken back newest first",
        file = "src/store/undo.c",
        from = "for (unsigned i = s->groups_len; i-- > 0;) {",
        to = "for (unsigned i = 0; i < s->groups_len; i++) {",
        test = "test_snapshot", case = "test_excludes_in_flight_entries",
    },
    {
        name = "confirmed-late", breaks = "a hold past its time is never confirmed",
        file = "src/store/effects/effect_order.c",
        from = "(o->status == ORDER_HELD && o->expires_ms <= s->time_ms)",
        to = "(o->status == ORDER_HELD && o->expires_ms == 0)",
        test = "test_store", case = "test_confirm_and_extend_only_before_expiry",
    },
    {
        name = "confirmed-at-its-end", breaks = "a hold is over at its very end",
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
        name = "customer-named", breaks = "a refusal never names the other customer",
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
        name = "area-overfull", breaks = "an area ends at its capacity",
        file = "src/store/records/seats.c",
        from = "(overbook ? (uint64_t)UINT32_MAX / 2 : info.capacity)",
        to = "(overbook || used > 0 ? (uint64_t)UINT32_MAX / 2 : info.capacity)",
        test = "test_store", case = "test_area_capacity_is_enforced",
    },
    {
        name = "results-not-in-snapshot", breaks = "remembered results survive a snapshot",
        file = "src/store/snapshot/snapshot_write.c",
        from = "    n->results_end = s->results.tail;\n", to = "    n->results_end = n->result;\n",
        test = "test_snapshot", case = "test_round_trip",
    },
    {
        name = "snapshot-of-speculation", breaks = "a snapshot holds the committed view only",
        file = "src/store/snapshot/snapshot_write.c",
        from = "    store_rewind(s);\n    bool ok = start_snapshot(n);\n    store_replay(s);\n",
        to = "    bool ok = start_snapshot(n);\n",
        test = "test_snapshot", case = "test_excludes_in_flight_entries",
    },
    {
        name = "snapshot-without-barrier", breaks = "what changes under a snapshot is written as it was at begin",
        file = "src/store/undo.c",
        from = "        snapshot_barrier(s, &u);\n", to = "        (void)snapshot_barrier;\n",
        test = "test_snapshot", case = "test_ignores_concurrent_changes",
    },

    -- ---- Elections, clocks, turns; clients of one node --------------------------------------
    {
        name = "vote-waits-for-space", breaks = "a vote does not wait behind an append that waits for space",
        file = "src/raftio/journal/journal.c",
        from = "        return dequeue_votes(j);", to = "        return dequeue_votes(j) && false;",
        test = "test_cluster", case = "test_follower_with_full_disk_votes",
    },
    {
        name = "stuck-follower-keeps-leader", breaks = "who cannot campaign forgets a silent leader all the same",
        file = "src/cluster/raft/raft_receive.c",
        from = "(learner || founder || append_pending)", to = "(learner || founder)",
        test = "test_cluster", case = "test_follower_with_full_disk_votes",
    },
    {
        name = "clock-of-the-sample", breaks = "a clock that was set a moment ago stamps nothing",
        file = "src/cluster/core/clock.c",
        from = "(int64_t)now_ms(c) - (int64_t)c->env->ops->wall_ms(c->env);",
        to = "(int64_t)p->clock_ms - (int64_t)c->env->ops->wall_ms(c->env) * 0 - p->clock_base_ms;",
        test = "test_cluster", case = "test_leader_with_wrong_clock_steps_down",
    },
    {
        name = "replay-in-one-turn", breaks = "a long log is replayed in slices, with heartbeats between",
        file = "src/cluster/core/wake.c",
        from = "    c->core_state->yielding = true;", to = "    c->core_state->yielding = false;",
        test = "test_cluster", case = "test_replay_in_slices",
    },
    {
        name = "session-walks-free-slots", breaks = "slots that are free are nobody's",
        file = "src/net/resp/verbs/console_verbs.c",
        from = "restart the scan. */\n            req = c->head;",
        to = "restart the scan. */\n            req = req->next;",
        test = "test_session", case = "test_reset_among_waiting",
    },
    {
        name = "slow-reader-cut-off", breaks = "who takes a long answer slowly is served",
        file = "src/net/resp/conn.c",
        from = "c->stalled_ms != 0 && unsent < c->stalled_bytes", to = "c->stalled_ms != 0 && unsent > c->stalled_bytes",
        test = "test_resp", case = "test_slow_reader",
    },

    -- ---- Policy VM: scripts cannot get out or hang the node ---------------------------------
    {
        name = "score-acts", breaks = "a score function only looks",
        file = "src/policy/search/best_judge.c",
        from = "    rules_call(L, 1, 1);\n", to = "    lua_call(L, 1, 1);\n",
        test = "test_policy_best", case = "test_score_function_has_no_side_effects",
    },
    {
        name = "best-unpriced", breaks = "best proposes nothing that has no price",
        file = "src/policy/search/best_judge.c",
        from = "        rules_try_price(L, ask, seats);\n", to = "        (void)seats;\n        lua_pushnil(L);\n",
        test = "test_policy_best", case = "test_blocks_without_price_are_skipped",
    },
    {
        name = "budget-swallowed", breaks = "pcall does not swallow the end of the budget",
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
        name = "finaliser-allowed", breaks = "scripts have no __gc",
        file = "src/sandbox/sandbox.c",
        from = "if (lua_rawget(L, 2) != LUA_TNIL) {", to = "if (lua_rawget(L, 2) == LUA_TTHREAD) {",
        test = "test_sandbox", case = "test_unstoppable_features_are_absent", seconds = 120,
    },
    {
        name = "string-metatable-open", breaks = "nobody gets hold of the strings' metatable",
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
        name = "quorum-removed", breaks = "a removal never leaves fewer reachable voters than are needed",
        file = "src/cluster/members/member_response.c",
        from = "if (left < quorum && !force) {", to = "if (false && left < quorum && !force) {",
        test = "test_member", case = "test_remove_would_lose_quorum",
    },
    {
        name = "address-not-asked", breaks = "nothing is logged before the new node has answered",
        file = "src/cluster/members/member_response.c",
        from = "rv = rv != 0 ? rv : candidate_check(c, address, &op->node_id, st);",
        to = "rv = rv != 0 ? rv : (candidate_check(c, address, &op->node_id, st), 0);",
        test = "test_member_join", case = "test_add_unreachable_node",
    },
    {
        name = "no-deadline", breaks = "a learner that never catches up is dropped when its time is over",
        file = "src/cluster/members/member_operation.c",
        from = "return time > op->deadline_ms || now > state->timeout_at_ms;", to = "return time > now && false;",
        test = "test_member_join", case = "test_learner_never_catches_up",
    },
    {
        name = "deadline-by-cluster-time", breaks = "an operation ends though cluster time stands still",
        file = "src/cluster/members/member_operation.c",
        from = " || now > state->timeout_at_ms;", to = " || now == 0;",
        test = "test_member_join", case = "test_learner_times_out_with_clocks_set_back",
    },
    {
        name = "learner-kept", breaks = "a learner that no operation is about is dropped",
        file = "src/cluster/members/member_operation.c",
        from = "        drop_learners(c);", to = "        ;",
        test = "test_member_join", case = "test_learner_without_operation",
    },
    {
        name = "leader-removes-itself", breaks = "a leader hands over before it is removed",
        file = "src/cluster/members/member_operation.c",
        from = "} else if (s->id == c->raft.id) {\n        if", to = "} else if (false) {\n        if",
        test = "test_member", case = "test_remove",
    },
    {
        name = "removed-not-told", breaks = "who was removed is told",
        file = "src/cluster/members/member_removed.c",
        from = "if (peer_send(c, p, &b)) {", to = "buf_free(&b);\n    if (false) {",
        test = "test_member", case = "test_remove",
    },
    {
        name = "two-changes", breaks = "one change of the membership at a time",
        file = "src/cluster/members/member_response.c",
        from = "    if (op.step != MEMBER_IDLE) {\n        report_other_change(&op, st);\n        return;\n    }\n",
        to = "",
        test = "test_member", case = "test_concurrent_changes",
    },
    {
        name = "newer-identity-refused", breaks = "who was away hears members that were replaced meanwhile",
        file = "src/cluster/loop/dispatch.c",
        from = "            peer->cluster_id == 0) {", to = "            true) {",
        test = "test_member", case = "test_away_while_others_were_replaced",
    },
    {
        name = "append-right-before-the-log", breaks = "entries that begin right before the log are taken",
        file = "src/cluster/raft/raft_receive.c",
        from = "if (a->prev_log_index >= c->log.first", to = "if (a->prev_log_index + 1 >= c->log.first",
        test = "test_cluster_order", case = "test_append_from_before_the_log",
    },
    {
        name = "index-waits-for-the-tick", breaks = "--min-index waits no longer than it must",
        file = "src/cluster/reads/linearizable_reads.c",
        from = "    index_waits_run(c);\n    if", to = "    if",
        test = "test_service_session", case = "test_min_index_returns_promptly",
    },
    {
        name = "index-waits-unsorted", breaks = "whoever waits for an earlier index is told earlier",
        file = "src/cluster/reads/index_wait.c",
        from = "heap_put(&by_index, NULL, h->wait, h->count, h->count - 1, &w);",
        to = "h->wait[h->count - 1] = w;",
        test = "test_service_session", case = "test_min_index_in_any_order",
    },
    {
        name = "local-reads-too-early", breaks = "a restarted cluster shows what it acknowledged",
        file = "src/cluster/raft/caught_up.c",
        from = "log_cache_term(&c->log, state->leader_commit_index) == state->leader_commit_term",
        to = "state->leader_commit_index > 0",
        test = "test_cluster", case = "test_local_reads_wait_after_restart",
    },
    {
        name = "nothing-written-names-the-next", breaks = "an answer names an entry that is there",
        file = "src/store/undo.c",
        from = "changes > 0 ? g->index : g->index_before", to = "g->index",
        test = "test_service_session", case = "test_no_op_reports_current_index",
    },
    {
        name = "nothing-written-names-a-barrier", breaks = "an answer names no entry that maps never name",
        file = "src/store/undo.c",
        from = "changes > 0 ? g->index : g->index_before", to = "changes > 0 ? g->index : g->index - 1",
        test = "test_service_session", case = "test_barrier_index_is_not_reported",
    },
    {
        name = "slow-timers-tell-as-often", breaks = "housekeeping keeps pace with the heartbeat",
        file = "src/cluster/loop/cluster_start.c",
        from = "clamp_ms(REPORT_MS_MIN, c->heartbeat_ms, REPORT_MS_MAX)", to = "REPORT_MS_MIN",
        test = "test_cluster", case = "test_report_interval_follows_heartbeat",
    },
    {
        name = "stop-waits-for-a-slow-election", breaks = "a node stops within seconds",
        file = "src/cluster/loop/cluster_stop.c",
        from = "(c->election_ms < TRANSFER_MS_MAX ? c->election_ms : TRANSFER_MS_MAX)",
        to = "c->election_ms",
        test = "test_cluster", case = "test_stop_is_prompt_with_slow_timers",
    },
    {
        name = "index-of-the-future", breaks = "no answer names an index that has not come",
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
        name = "refused-snapshot-sent-at-once", breaks = "a snapshot that was refused is sent again after a pause",
        file = "src/cluster/snapshot/snapshot_send.c",
        from = "now_ms(c) < p->send_retry_ms", to = "p->send_retry_ms == UINT64_MAX",
        test = "test_cluster_order", case = "test_rejected_snapshot_is_resent_with_backoff",
    },
    {
        name = "new-link-waits-for-a-snapshot", breaks = "a follower's new life need not wait for its snapshot",
        file = "src/cluster/loop/dispatch.c",
        from = "    snapshot_send_reset_backoff(p);\n", to = "",
        test = "test_cluster_order", case = "test_rejected_snapshot_is_resent_with_backoff",
    },
    {
        name = "failed-snapshot-forgotten", breaks = "a snapshot that a full disk failed is tried again",
        file = "src/cluster/snapshot/snapshot_take.c",
        from = "    c->snapshot_state->bytes_before -= s->log_bytes;\n", to = "    (void)s;\n",
        test = "test_cluster_order", case = "test_failed_snapshot_is_tried_again",
    },
    {
        name = "failed-snapshot-without-pause", breaks = "a full disk is not written to without end",
        file = "src/cluster/snapshot/snapshot_take.c",
        from = " && now_ms(c) >= state->auto_retry_ms", to = "",
        test = "test_cluster_order", case = "test_failed_snapshot_is_tried_again",
    },
    {
        name = "stop-waits-for-space", breaks = "a node whose append waits for space stops in order",
        file = "src/cluster/loop/cluster_stop.c",
        from = "if (c->jobs == 0 && !c->loop_state->journal_closing)",
        to = "if (c->jobs == 0 && appends_oldest(c) == 0 && !c->loop_state->journal_closing)",
        test = "test_cluster_slow_writes", case = "test_stop_without_space",
    },
    {
        name = "impossible-clock-taken", breaks = "a peer's clock overflows nothing",
        file = "src/cluster/core/clock.c",
        from = "if (wall_ms > SAMPLE_MS_MAX)", to = "if (wall_ms > SAMPLE_MS_MAX && p->node_id == 1)",
        test = "test_cluster_hostile", case = "test_impossible_clock",
    },
    {
        name = "hanging-leader-stays", breaks = "a leader whose disk hangs hands over",
        file = "src/cluster/health/leader_disk.c",
        from = "age > (uint64_t)HANG_ELECTIONS * c->election_ms", to = "false",
        test = "test_cluster_disk", case = "test_leader_hangs",
    },
    {
        name = "full-leader-stays", breaks = "a full leader hands over to one that has room",
        file = "src/cluster/health/leader_disk.c",
        from = "now_ms(c) - state->full_since_ms >= FULL_MS", to = "false",
        test = "test_cluster_disk", case = "test_leader_is_full",
    },
    {
        name = "full-one-chosen", breaks = "hand-over picks a voter whose disk is well",
        file = "src/cluster/log/leader_transfer.c",
        from = "(p->vitals.disk != 0 ? 2u : 0u) + ", to = "",
        test = "test_cluster_disk", case = "test_transfer_avoids_full_disk",
    },
    {
        name = "hung-together-hand-over", breaks = "who shares a hanging disk keeps the office where it is",
        file = "src/cluster/health/leader_disk.c",
        from = "        up_to = appends_oldest(c);", to = "",
        test = "test_cluster_disk", case = "test_all_hang",
    },
    {
        name = "majority-full-unseen", breaks = "NOSPACE comes early where a majority of disks is full",
        file = "src/cluster/log/propose.c",
        from = "up < majority || with_space >= majority", to = "up > 0 && with_space > 0 && majority > 0",
        test = "test_cluster_disk", case = "test_majority_is_full",
    },

    -- ---- Guests of the page ------------------------------------------------------
    {
        name = "guest-changes-any-order", breaks = "a guest changes its own orders only",
        file = "src/net/http/shop/http_shop_change.c",
        from = "shop_find_guest(visit, visit->current_order.customer) == NULL",
        to = "visit->current_order.customer[0] == 0",
        spec = "spec/functional/shop_guest_spec.lua", case = "changes no order but its own", seconds = 400,
    },
    {
        name = "forwarded-by-anybody", breaks = "X-Forwarded-For counts only from web.proxies",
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

    -- ---- Webhooks: what a receiver is owed survives ----------------------------------
    {
        name = "webhook-folder-not-synced", breaks = "messages that wait are there after a power loss",
        file = "src/net/webhooks/backlog.c",
        from = "code == 0 && w->sync && w->named ?", to = "code == 0 && w->sync && w->named && w->code > 0 ?",
        test = "test_backlog", case = "test_survives_crashes",
    },
    {
        name = "webhook-gap-not-told", breaks = "who cannot be told everything is told that",
        file = "src/net/webhooks/backlog_read.c",
        from = "bool gap = p->jumped || entry->unknown < entry->from;", to = "bool gap = p->jumped;",
        test = "test_backlog", case = "test_survives_crashes",
    },
    {
        name = "name-lookup-awaited", breaks = "the node serves while a name server is silent",
        file = "src/net/outgoing/http_transfer.c",
        from = "CURLOPT_QUICK_EXIT, 1L", to = "CURLOPT_QUICK_EXIT, 0L",
        spec = "spec/functional/http_out_spec.lua", case = "name server", seconds = 120,
    },
    {
        name = "window-shares-places", breaks = "effects that are decoded together keep their own places",
        file = "src/store/log_entry.c",
        from = "&w->scratch[w->count], e);", to = "&w->scratch[0], e);",
        test = "test_log_entry", case = "test_each_effect_keeps_its_own_places",
    },
    {
        name = "drawn-id-kept", breaks = "an id that was drawn ahead names one order",
        file = "src/policy/vm/vm.c",
        from = "[--p->pregenerated.count]", to = "[p->pregenerated.count - 1]",
        test = "test_look_ahead", case = "test_ids_are_used_once",
    },
    {
        name = "early-bytes-overtaken", breaks = "what was read before a pause comes before what is newer",
        file = "src/raftio/env_uv/env_uv_stream.c",
        from = "!s->paused && s->buffered.len == 0", to = "!s->paused",
        test = "test_env_uv_flow", case = "test_paused_by_another_streams_callback",
    },
    {
        name = "ring-never-used", breaks = "sockets of one turn share a system call",
        file = "src/raftio/env_uv/socket_calls.c",
        from = "count >= RING_CALLS_MIN &&", to = "count > RING_CALLS_MIN &&",
        test = "test_resp_crowd", case = "test_ring_is_used",
    },
    {
        name = "readers-share-bytes", breaks = "connections that are read together get their own bytes",
        file = "src/raftio/env_uv/env_uv_stream.c",
        from = "u->read_buffer + i * share", to = "u->read_buffer + i / 2 * share",
        test = "test_resp_crowd", case = "test_each_client_gets_its_response",
    },
    {
        name = "lull-ignored", breaks = "a commit does not wait a whole pace for the spare follower",
        file = "src/cluster/raft/pacing.c",
        from = "        at = now + PACE_LULL_MS < at ? now + PACE_LULL_MS : at;\n", to = "",
        test = "test_cluster_pacing", case = "test_held_entries_are_sent_after_burst",
    },
    {
        name = "direct-take-ignores-policy", breaks = "a policy's own `book` runs in place of ours",
        file = "src/policy/engine/loading/command_table.c",
        from = "own = lua_getfield(L, -1, name) != LUA_TNIL;", to = "own = lua_getfield(L, -1, name) == LUA_TSTRING;",
        test = "test_direct_take", case = "test_own_command_wins",
    },
    {
        name = "direct-take-keeps-effects", breaks = "a booking that a hook refused is taken back before Lua tries it",
        file = "src/policy/engine/direct_take.c",
        from = "    store_tx_undo_to(s, mark);\n", to = "    (void)mark;\n",
        test = "test_direct_take", case = "test_hooks_and_their_rejections",
    },
    {
        name = "direct-take-any-metadata", breaks = "metadata is an object on either way",
        file = "src/policy/engine/direct_take.c",
        from = " && v->text.data[0] == '{'", to = "",
        test = "test_direct_take", case = "test_default_policy",
    },
    {
        name = "chain-mark-lost", breaks = "what a full bucket has chained is found",
        file = "src/store/tables/table.c",
        from = "    b->marks |= mark_of(hash);\n", to = "    b->marks = mark_of(hash);\n",
        test = "test_table", case = "test_finds_elements_across_splits",
    },
    {
        name = "home-event-moves", breaks = "a customer's places are counted for each event apart",
        file = "src/store/records/orders/customers.c",
        from = "    if (c->home == 0) {", to = "    if (c->home == 0 || c->home_use.booked == 0) {",
        test = "test_model", case = "test_store_equals_model",
    },
    {
        name = "apply-before-write", breaks = "a commit does not wait for what a follower applies",
        file = "src/cluster/log/apply.c",
        from = "may_apply(c) && apply_is_due(c)", to = "may_apply(c)",
        test = "test_cluster_pacing", case = "test_follower_writes_before_it_applies",
    },
    {
        name = "apply-waits-for-disk", breaks = "a follower's readers do not wait for its slow disk",
        file = "src/cluster/log/apply_wait.c",
        from = "        c->env->ops->timer_start(w->timer, APPLY_WAIT_MS);\n", to = "",
        test = "test_cluster_pacing", case = "test_slow_write_does_not_hold_up_applying",
    },
    {
        name = "polls-for-slow-commits", breaks = "a node polls only where that gains something",
        file = "src/service/requests/batch.c",
        from = "s->batches->commit_ns < QUICK_COMMIT_NS", to = "s->batches->commit_ns < 100 * QUICK_COMMIT_NS",
        test = "test_service", case = "test_polls_only_for_fast_commits",
    },
    {
        name = "newest-key-stays", breaks = "a key that was removed is not found",
        file = "src/store/records/kv.c",
        from = "s->kv_newest = present ? n : NULL;", to = "s->kv_newest = n;",
        test = "test_model", case = "test_store_equals_model",
    },
    {
        name = "keys-sort-by-words", breaks = "keys are in the order of their bytes",
        file = "src/store/tables/tree.c",
        from = "return be64toh(word);", to = "return le64toh(word);",
        test = "test_tree", case = "test_order_is_bytewise",
    },
}
