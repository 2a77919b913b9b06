--- The mutants of src/command. init.lua describes the fields.
return {
    {
        name = "access-ignored", breaks = "a command runs only for users with its access level",
        file = "src/command/permission.c",
        from = "if (user_may_run(user, def)) {", to = "if (user_may_run(user, def) || user->name.len > 0) {",
        test = "test_service", case = "test_rejects_invalid_requests",
    },
}
