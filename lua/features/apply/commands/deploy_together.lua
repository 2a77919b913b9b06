--- The transaction behind `usher apply`.
local origin = require "features.sharing.origin"

return command {
    name = "deploy-together", group = "policy", kind = "transaction", access = "admin",
    since = "0.7.0", response = "DeployedTogether", audience = "usher",
    summary = "Change the policy, plugins and their settings in one transaction",
    example = "deploy-together {}",
    description = "`usher apply` uses this command internally, so you will see it in the output of `log`.",
    args = { { "changes", "json", means = "internal", secret = true, help = "the policy and the plugins" } },
    options = {
        { "expect", "string", means = "text", meta = "STATE", help = "fail unless this is still the `state`" },
        { "author", "string", means = "text", meta = "WHO",
            help = "the name to record as the author if the profile has no users" },
        origin.OPTION, origin.COMMIT_OPTION,
        { "modified", "bool", help = "record that the files differ from that commit" },
        { "last", "bool", help = "record that the installation has been applied" },
        { "managed", "json", means = "internal", help = "with --last: the plugins and settings that the file sets" },
        { "values-of", "string", means = "text", meta = "PROFILE", help = "with --last: the profile to record" },
        { "later", "bool", help = "for a dry run that follows another: do not check the plugins against each other" },
    },
    errors = {
        BADARG = "The policy or a plugin does not load, or a setting is invalid.",
        CONFLICT = "The state is not the expected one, or the parts do not fit together.",
        DENIED = "Undoing a migration would not restore all data.",
    },
    run = function(tx, req) return require("features.apply.transaction").run(tx, req) end,
    again = function(tx) return { already = true, new_state = require("features.apply.transaction").state(tx) } end,
}
