--- The mutants of src/raftio. init.lua describes the fields.
return {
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
        name = "vote-waits-for-space", breaks = "a vote is not blocked by an append that is waiting for disk space",
        file = "src/raftio/journal/journal.c",
        from = "        return dequeue_votes(j);", to = "        return dequeue_votes(j) && false;",
        test = "test_cluster", case = "test_follower_with_full_disk_votes",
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

    -- ---- Power cuts on a real file system. These need root and loop devices. ----
    {
        name = "power-cut-log", breaks = "an acknowledged booking survives a power cut on ext4",
        file = "src/raftio/journal/journal_segment.c",
        from = "        rc = ops->file_sync(w->file, e);\n", to = "",
        spec = "spec/functional/power_cut_spec.lua", case = "loses no large log entry", seconds = 600,
    },
    {
        name = "power-cut-snapshot-name", breaks = "a snapshot's name survives a power cut on ext4",
        file = "src/raftio/journal/snapshots/journal_snapshot.c",
        from = "        rc = ops->sync_dir(w->j->env, w->j->dir, e);\n", to = "",
        spec = "spec/functional/power_cut_spec.lua", case = "keeps a snapshot", seconds = 600,
    },
    {
        name = "power-cut-fdatasync", breaks = "syncing a file makes its data durable on ext4",
        file = "src/raftio/env_uv/env_uv_file.c",
        from = "rc = fdatasync(f->fd);", to = "rc = 0;",
        spec = "spec/functional/power_cut_spec.lua", case = "loses no booking", seconds = 600,
    },
}
