--- Implements `usher apply` (docs/program/apply.md).
local command = require "console.command"
local compare = require "console.projects.compare"
local program = require "console.program"

local function run(o)
    if o.exit_code and not o.dry_run then program.fail("BADARG", "--exit-code needs --dry-run") end
    return require("features.apply.applying").run(o, o.args[1] or ".")
end

local function folder_of(o)
    if o.dry_run or o.exit_code then program.usage_error(o, o.form.name .. " has no dry run") end
    return o.args[1]
end

---@type Program
return {
    position = 95, since = "0.7.0", summary = "Make a cluster match a folder",
    description = "Shows how the cluster differs from an [installation](../program/apply.md), asks, and applies it.",
    example = "usher apply live --dry-run",
    args = { { "source", "file", optional = true,
        help = "a folder, or `REPOSITORY#REVISION[:FOLDER]`. The default is the working directory" } },
    options = {
        { "dry-run", "bool", help = "run all checks, and change nothing" },
        { "exit-code", "bool", help = "with `--dry-run`, only compare, and exit with status 3 if anything differs" },
        { "yes", "bool", help = "do not ask, which is required without a terminal" },
        { "no-test", "bool", help = "skip the specs and the comparison, and with `--force` also the rehearsal" },
        compare.OPTION,
        { "replace", "bool", help = "apply even if the checkout lacks the commit that was applied last" },
        { "force", "bool",
            help = "apply even if the rehearsal finds an error, or undoing a migration leaves changed data" },
        { "author", "string", meta = "WHO", help = "the name to record if the profile has no users" },
    },
    run = run,
    verbs = {
        { name = "new", reads = true, since = "0.7.0", summary = "Start an installation",
            description = "Starts an installation with a policy, its specs and the editor's types.",
            example = "usher apply new site",
            args = { { "folder", "file", help = "the folder to create" } },
            run = function(o) return require("features.apply.folders").new(folder_of(o)) end },
        { name = "pull", reads = true, since = "0.7.0", summary = "Write the cluster's installation to a folder",
            description = "Writes the cluster's policy, plugins, settings and charts as an installation.",
            example = "usher apply pull live",
            args = { { "folder", "file", help = "the folder to create" } },
            run = function(o) return require("features.apply.applying").pull(o, folder_of(o)) end },
        { name = "types", reads = true, since = "0.7.0", summary = "Update the types for editors",
            args = { { "folder", "file", help = "an installation" } },
            run = function(o) return require("features.apply.folders").types(folder_of(o)) end },
    },
    yields = command.is_users, yields_to_user = true,
    in_console = function(args) return args[1] and not args[1]:find "^[=({[\"']" end,
}
