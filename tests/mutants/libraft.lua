--- The mutants of the patches to libraft, most of which take a whole patch away. init.lua describes the fields.
local function patch(name) return ("contrib/package/raft/%s.patch"):format(name) end

local ROLLBACK = "+    if (r->configuration_uncommitted_index != 0) {"

return {
    {
        name = "change-not-first", breaks = "a configuration that follows other entries gets its own index",
        file = patch "change-index", test = "test_cluster_change", case = "test_change_after_commands",
    },
    {
        name = "rollback-too-far", breaks = "a truncation restores the previous membership",
        file = patch "change-rollback", from = ROLLBACK,
        to = "+    if (r->configuration_uncommitted_index != 0 && r->configuration_committed_index == 0) {",
        test = "test_cluster_change", case = "test_rollback_to_unapplied_change",
    },
    {
        name = "joining-node-aborts", breaks = "a joining node survives the truncation of its membership",
        file = patch "change-rollback", from = ROLLBACK,
        to = "+    if (r->configuration_uncommitted_index != 0 && r->configuration_committed_index != 0) {",
        test = "test_cluster_change", case = "test_rollback_on_joining_node",
    },
    {
        name = "commit-index-falls", breaks = "a follower never forgets that an entry is committed",
        file = patch "commit-index", test = "test_cluster_hostile", case = "test_contradiction_after_late_heartbeat",
    },
    {
        name = "timeout-now-too-early", breaks = "a transfer under load takes no election timeout",
        file = patch "transfer-when-caught-up", test = "test_handover", case = "test_transfer_under_load",
    },
    {
        name = "slow-candidate-deposes", breaks = "a candidate with a slow disk does not depose leader after leader",
        file = patch "candidate-pre-votes-again", test = "test_handover", case = "test_slow_candidate",
    },
    {
        name = "pre-vote-deadlock", breaks = "a candidate learns a higher term from a pre-vote",
        file = patch "pre-vote-term", test = "test_cluster_order", case = "test_older_log_with_higher_term",
    },
    {
        name = "founder-without-log-mute", breaks = "an initial member votes even while its log is empty",
        file = patch "everyone-votes",
        test = "test_bootstrap", case = "test_promised_node_returns_after_membership_change",
    },
    {
        name = "stuck-follower-keeps-leader", breaks = "a follower that cannot campaign still forgets a silent leader",
        file = patch "forget-silent-leader", test = "test_cluster", case = "test_follower_with_full_disk_votes",
    },
    {
        name = "sole-voter-keeps-term", breaks = "a sole voter starts in a new term",
        file = patch "sole-voter-new-term", test = "test_bootstrap", case = "test_single_node", seconds = 600,
    },
    {
        name = "left-alone-keeps-term", breaks = "a follower that becomes the sole voter leads in a new term",
        file = patch "sole-voter-new-term",
        test = "test_cluster_change", case = "test_new_sole_voter_starts_new_term",
    },
    {
        name = "sole-voter-elects-at-start", breaks = "the only voter does not lead before it has asked",
        file = patch "sole-voter-waits", test = "test_put_back", case = "test_first_node_does_not_lead_alone",
    },
    {
        name = "late-rejection-believed", breaks = "a late rejection does not stop replication",
        file = patch "lower-match-index", test = "test_cluster_order", case = "test_late_rejection",
    },
    {
        name = "put-back-follower-stuck", breaks = "a follower that was put back catches up",
        file = patch "lower-match-index", test = "test_put_back", case = "test_follower_catches_up",
    },
    {
        name = "newer-snapshot-waits", breaks = "a failed snapshot transfer restarts even if a newer snapshot exists",
        file = patch "failed-snapshot", test = "test_cluster_order", case = "test_newer_snapshot_while_one_is_sent",
    },
    {
        name = "purge-aborts", breaks = "a purge may repeat the newest snapshot",
        file = patch "repeat-snapshot", test = "test_cluster_order", case = "test_purge_repeats_snapshot",
    },
}
