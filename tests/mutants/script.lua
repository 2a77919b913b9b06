--- The mutants of src/script. init.lua describes the fields.
return {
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
        name = "paused-loan-starts", breaks = "a follower starts no job of a paused queue",
        file = "src/script/jobs/job_borrower.c",
        from = "!jobs_paused(store, &q) &&", to = "",
        test = "test_job_loans", case = "test_pause_stops_jobs_that_wait_on_followers",
    },
    {
        name = "loan-taken-back-early", breaks = "a job does not start again while its follower answers",
        file = "src/script/jobs/job_lender.c",
        from = "    b->unanswered = 0;\n", to = "",
        test = "test_job_loans", case = "test_followers_run_only_declared_jobs",
    },
    {
        name = "handler-runs-during-sort", breaks = "no task sees a library function of another halfway",
        file = "src/script/tasks/task.c",
        from = "vm->paused = vm->sandbox.is_paused ? t : NULL;", to = "",
        spec = "spec/functional/sandbox/way_back_spec.lua", case = "not during one",
    },
    {
        name = "full-queue-skips-commits", breaks = "a commit waits for a handler whose queue is full",
        file = "src/script/hooks/commit_feed.c",
        from = "            fall_behind(r);\n        }\n    }\n}\n\nvoid commit_feed_skip",
        to = "            r->offered = index;\n        }\n    }\n}\n\nvoid commit_feed_skip",
        spec = "spec/functional/scripts/deliveries_spec.lua", case = "match the log", seconds = 600,
    },
    {
        name = "cursor-passes-untold-gap", breaks = "a gap is reported also after a restart",
        file = "src/script/hooks/commit_feed.c",
        from = "return r->handler->missed_now > 0 ? r->missed_after : r->offered;", to = "return r->offered;",
        spec = "spec/functional/scripts/commit_cursors_spec.lua", case = "a purge has removed", seconds = 300,
    },
    {
        name = "reload-repeats-leader-handler", breaks = "a handler on the leader gets a commit at most once",
        file = "src/script/hooks/commit_cursors.c",
        from = "h->leader_only ? commit_reader_begun(h) : commit_reader_finished(h)", to = "commit_reader_finished(h)",
        spec = "spec/functional/scripts/deliveries_spec.lua", case = "match the log", seconds = 600,
    },
    {
        name = "late-undo-frees-jobs", breaks = "an undo that has begun holds the cancellation's jobs",
        file = "src/script/jobs/job_runner.c",
        from = '"holds_jobs", -1)', to = '"none", -1)',
        spec = "spec/functional/cancellations/late_undo_spec.lua", case = "lets no job", seconds = 300,
    },
    {
        name = "resume-erases-file", breaks = "a resumed run keeps the lines of its output file",
        file = "lua/node/scripts/client_files.lua",
        from = 'mode == "w" and journal:continues_file(path) or nil', to = "nil",
        spec = "spec/policy/scripts/runs_spec.lua", case = "keeps the lines",
    },
    {
        name = "named-filter-dropped", breaks = "a filter that is a table of names selects only what it names",
        file = "lua/node/scripts/command_words.lua",
        from = "if next(value) == nil or is_list(value) then return value end", to = "if value then return value end",
        spec = "spec/policy/scripts/arguments_spec.lua", case = "filter by a table",
    },
    {
        name = "job-starts-afresh", breaks = "the next attempt of a scheduled job repeats no write",
        file = "lua/features/runs/changes.lua",
        from = "if run then take_over(run) else", to = "if false then take_over(run) else",
        spec = "spec/policy/jobs/job_runs_spec.lua", case = "repeats no write with units",
    },
}
