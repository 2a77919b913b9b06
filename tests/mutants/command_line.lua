--- The mutants of the command line's reading of options, and of `usher apply`. init.lua describes the fields.
return {
    {
        name = "option-taken-as-value", breaks = "an empty variable does not turn a dry run into a write",
        file = "lua/console/command.lua",
        from = "    option_values.check(o, connection, typed[1])\n", to = "",
        spec = "spec/functional/console/option_values_spec.lua", case = "next option of a cluster",
    },
    {
        name = "older-job-undoes-apply", breaks = "a checkout of an older commit is not applied",
        file = "lua/features/apply/last_apply.lua",
        from = "if source.origin then return", to = "if is_own or source.origin then return",
        spec = "spec/functional/apply/checkouts_spec.lua", case = "refuses a folder that goes back",
    },
}
