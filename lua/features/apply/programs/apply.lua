--- Implements `usher apply` (docs/program/apply.md).
local command = require "console.command"
local program = require "console.program"

local HELP = [[
usage: usher apply [SOURCE] [--config PROFILE]   show what differs from the cluster, ask, and apply it
       usher apply new FOLDER                    start an installation
       usher apply pull FOLDER                   write the cluster's installation to a new folder
       usher apply types FOLDER                  write the current types for editors
SOURCE is a folder with installation.lua, or REPOSITORY#REVISION[:FOLDER]. The default is the working directory.
  --dry-run      run all checks, and change nothing
  --exit-code    with --dry-run: only compare, and exit with the status 3 if anything differs
  --yes          do not ask; this also runs a remote repository's specs on this machine, without a sandbox
  --no-test      skip the specs and the rehearsal
  --force        apply even if the rehearsal has new errors, or undoing a migration leaves changed data
  --replace      apply even if the checkout lacks the commit that was applied last
  --require-history   fail unless Git shows that the files include the commit that was applied last
  --author WHO   the name to record if the profile has no users
]]

local OPTIONS = { ["--dry-run"] = "dry_run?", ["--exit-code"] = "exit_code?", ["--yes"] = "yes?",
    ["--no-test"] = "no_test?", ["--force"] = "force?", ["--replace"] = "replace?", ["--author"] = "author",
    ["--require-history"] = "require_history?" }

local function run(o)
    program.parse_options(o, o.args, OPTIONS)
    for _, word in ipairs(o.args) do
        if word:find "^%-" then
            program.fail("BADARG", "apply has no option " .. word .. require("base.did_you_mean").hint(word, OPTIONS))
        end
    end
    local verb, folder = o.args[1], o.args[2]
    local is_verb = verb == "new" or verb == "pull" or verb == "types"
    if is_verb and (#o.args ~= 2 or o.dry_run) or not is_verb and folder then program.fail_with_usage(HELP) end
    if o.exit_code and not o.dry_run then program.fail("BADARG", "--exit-code needs --dry-run") end
    if verb == "pull" then return require("features.apply.applying").pull(o, folder) end
    if is_verb then return require("features.apply.folders")[verb](folder) end
    return require("features.apply.applying").run(o, verb or ".")
end

---@type Program
return {
    position = 95,
    own_help = {},
    usage = "usher apply [FOLDER] [--dry-run] | new|pull FOLDER   make a cluster match a folder (usher apply --help)\n",
    help = HELP,
    takes = function() return true end,
    yields_to_user = true,
    in_console = function(args) return args[1] and not args[1]:find "^[=({[\"']" end,
    run = function(o) return command.unless_defined(o, run, true) end,
}
