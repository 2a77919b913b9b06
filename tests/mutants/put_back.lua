--- The mutants of the guards that tests/model also removes. init.lua describes the fields.
return {
    {
        name = "quarantine-forgotten", breaks = "a node that has led alone stays quarantined after a restart",
        file = "src/cluster/log/led_alone.c",
        from = "c->has_led_alone = state->is_stored = rc == 0;", to = "state->is_stored = rc == 0;",
        test = "test_put_back", case = "test_image_that_has_led_alone_stays_out",
    },
    {
        name = "snapshot-replaces-lone-sales", breaks = "no snapshot replaces what an old image has sold",
        file = "src/cluster/log/led_alone.c",
        from = "own.time_ms > growth.time_ms) {", to = "own.time_ms == UINT64_MAX) {",
        test = "test_put_back", case = "test_snapshot_spares_sale_behind_later_entries",
    },
    {
        name = "leader-replaces-lone-sales", breaks = "no leader's entry replaces what an old image has sold",
        file = "src/cluster/raft/raft_receive.c",
        from = "if (contradicts_commit(c, &m->append_entries)) {",
        to = "if (contradicts_commit(c, &m->append_entries) && false) {",
        test = "test_put_back", case = "test_image_that_has_led_alone_stays_out",
    },
    {
        name = "applied-membership-told", breaks = "a node that has just started stops an old image from leading",
        file = "src/cluster/raft/sole_voter.c",
        from = "            return index;", to = "            break;",
        test = "test_put_back", case = "test_first_node_asks_restarted_nodes",
    },
    {
        name = "mismatch-campaigns", breaks = "a node with an open mismatch does not campaign",
        file = "src/cluster/raft/raft_receive.c",
        from = "return c->mismatch_index == 0 && !sole_voter_must_wait(c);", to = "return !sole_voter_must_wait(c);",
        test = "test_mismatch", case = "test_open_mismatch_keeps_node_out",
    },
    {
        name = "follower-confirms-itself", breaks = "a follower never settles a mismatch alone",
        file = "src/cluster/log/quarantine.c",
        from = "may_confirm = majority > 1 ||", to = "may_confirm = majority > 0 ||",
        test = "test_put_back", case = "test_follower_does_not_confirm_itself",
    },
    {
        name = "passed-entry-unanswered", breaks = "a mismatch is settled however far behind the node is",
        file = "src/cluster/log/quarantine.c",
        from = "*digest = DIGEST_PASSED;\n        return true;", to = "return false;",
        test = "test_mismatch", case = "test_mismatch_far_behind_is_settled",
    },
    {
        name = "lone-writes-close-sales", breaks = "what an old image has written alone closes no sales",
        file = "src/cluster/health/history.c",
        from = "may_lack_change && v->wrote_alone == 0", to = "may_lack_change",
        test = "test_put_back", case = "test_report_of_lone_writes_closes_nothing",
    },
}
