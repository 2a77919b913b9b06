--- The mutants of src/policy. init.lua describes the fields.
return {
    {
        name = "score-acts", breaks = "a score function cannot change the state",
        file = "src/policy/search/best_judge.c",
        from = "    rules_call(L, 1, 1);\n", to = "    lua_call(L, 1, 1);\n",
        test = "test_policy_best", case = "test_score_function_has_no_side_effects",
    },
    {
        name = "best-unpriced", breaks = "`best` never proposes seats that have no price",
        file = "src/policy/search/best_judge.c",
        from = "        rules_try_price(L, ask, seats, NULL);\n",
        to = "        (void)seats;\n        lua_pushnil(L);\n",
        test = "test_policy_best", case = "test_blocks_without_price_are_skipped",
    },
    {
        name = "index-of-the-future", breaks = "a response never reports a future index",
        file = "src/policy/response/response.c",
        from = "    if (future) {", to = "    if (false) {",
        test = "test_policy", case = "test_response_index_is_never_in_future",
    },
    {
        name = "drawn-id-kept", breaks = "a pregenerated ID is used for only one order",
        file = "src/policy/vm/vm.c",
        from = "[--p->pregenerated.count]", to = "[p->pregenerated.count - 1]",
        test = "test_look_ahead", case = "test_ids_are_used_once",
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
        name = "draft-visible", breaks = "only operators can look up a draft",
        file = "src/policy/objects/object.c",
        from = "!event_is_draft(ev);",
        to = "ev != NULL;",
        spec = "spec/shop/policy/productions/productions_spec.lua", case = "a draft does not exist for guests",
    },
    {
        name = "caught-call-keeps-changes", breaks = "a failed call changes nothing, even if its error is caught",
        file = "src/policy/vm/atomic.c",
        from = "store_tx_undo_to(p->store, p->unfinished);", to = "",
        spec = "spec/policy/sandbox/every_context_spec.lua", case = "keeps nothing of the command",
    },
    {
        name = "transaction-without-limit", breaks = "a transaction fits into a log entry",
        file = "src/policy/rules/do_effect.c",
        from = "len <= TRANSACTION_BYTES_MAX", to = "len / 2 <= TRANSACTION_BYTES_MAX",
        spec = "spec/policy/sandbox/every_context_spec.lua", case = "runs out of room halfway",
    },
    {
        name = "rehearsal-ignores-keys", breaks = "a rehearsal compares stored data",
        file = "src/policy/trial/rehearse_writes.c",
        from = "    case EFFECT_KV_SET: add_key(w, s, f); break;\n",
        to = "    case EFFECT_RESULT: add_key(w, s, f); break;\n",
        spec = "spec/functional/policies/rehearse_evidence_spec.lua", case = "reports other_data",
    },
}
