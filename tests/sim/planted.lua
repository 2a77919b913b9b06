--- The bugs that `./dev mutate --sim` introduces for the simulator to find. `known` names entries of tests/mutants.lua.
--- The other entries have the same format as those.
return {
    known = {
        -- Workarounds 1, 2, 3 and 15 in docs/internals/raft.md
        "change-not-first", "sole-voter-keeps-term", "rejection-in-transfer", "late-rejection-believed",
        -- journal
        "log-not-synced", "direct-write-not-synced", "block-read-again", "part-of-block-written",
        "vote-not-synced", "segment-name-not-synced",
        -- cluster
        "vote-after-message", "cut-append-vouches", "read-without-round", "speculation-kept",
        "ready-too-early", "majority-founds",
        -- service
        "answer-before-commit", "refusal-on-speculation", "local-read-speculates",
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
}
