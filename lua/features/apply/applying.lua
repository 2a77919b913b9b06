--- The course of `usher apply`: it compares, runs the specs, rehearses, asks, compares again, and applies. Nothing
--- changes before the last of these. Each change removes a difference, so another run finishes an interrupted one.
local archive = require "features.sharing.archive"
local booking_check = require "features.apply.booking_check"
local check_target = require "features.apply.target"
local cluster = require "console.connection.cluster"
local compare = require "console.projects.compare"
local comparison_of = require "features.apply.comparison"
local description = require "features.apply.description"
local gate = require "console.gate"
local git = require "features.sharing.git"
local host = require "base.host"
local last_apply = require "features.apply.last_apply"
local libraries = require "features.sharing.libraries"
local migration_text = require "features.plugins.migration_text"
local mistakes = require "checker.mistakes"
local native = require "console.native"
local plans = require "features.apply.plan"
local printers = require "console.output.printer"
local program = require "console.program"
local rehearsal_text = require "console.output.rehearsal_text"
local shared = require "base.shared_libraries"
local sources = require "features.sharing.source"
local specs = require "console.projects.specs"

local M = {}

local DIFFERS = 3 -- The exit status. Errors have 1 and 2.

--- Returns the folders of a commit that the projects in an installation name as libraries.
local function neighbours(contents, folder)
    local folders = {}
    for path, text in pairs(contents) do
        local project, name = path:match "^(.-)([^/]*)$"
        if name == shared.FILE then
            folders = program.join(folders, libraries.neighbours({ [name] = text }, folder .. project))
        end
    end
    return folders
end

--- Returns the last `apply`, and the function with which a plan sends commands.
local function greet(connection)
    local applied = connection:call { "usher:applied" }
    return host.json.decode(applied), function(words) return connection:call(words) end
end

---@param source Source
local function origin_of(source)
    if source.origin then return { origin = source.origin, commit = source.commit } end
    local commit, is_modified = git.checked_out(source.path)
    return { origin = native.absolute_path(source.path), commit = commit, modified = is_modified or nil }
end

---@param plan ApplyPlan
local function print_plan(plan, say)
    for _, line in ipairs(plan.lines) do say(line) end
    for _, preview in ipairs(plan.migrations) do migration_text.print(preview) end
    for _, line in ipairs(plan.drift) do say("! " .. line) end
    if plan.drift[1] then say "  Copy the scripts to each machine, and run `usher scripts reload --cluster`." end
    if plan.unmentioned[1] then
        say("Not in the file, and left alone:\n    " .. table.concat(plan.unmentioned, "\n    "))
    end
    io.stdout:flush()
end

--- Specs have no sandbox, so those from another machine run only if a person agrees to just that.
---@param source Source
local function may_run_specs(o, source, connection)
    local is_own = not source.origin or source.commit and not git.is_remote(source.origin)
    if is_own then return true end
    return not o.yes and gate.has_person() and gate.confirm(connection, "Run its specs, which have no sandbox?")
        or source:may_run_specs()
end

---@param plan ApplyPlan
---@param ran? table<string, true> Receives the lines of the policy that its specs run.
local function run_specs(plan, ran)
    for _, project in ipairs(plan.projects) do
        local is_folder = native.file_kind(project.path) == "folder" or project.path:find "/policy%.lua$"
        local spec = is_folder and project.path or project.path:gsub("%.lua$", "") .. "_spec.lua"
        local exists = (is_folder and specs.exist or native.file_kind)(spec)
        if exists and specs.run_in_child({ spec }, true, project.kind == "policy" and ran or nil) ~= program.DONE then
            program.fail("DENIED", ("the specs of %s failed, so nothing was applied"):format(project.name),
                "fix the code or its specs, or use --no-test to apply without running them")
        end
    end
end

---@param plan ApplyPlan
---@param ran? table<string, true> Receives the lines of the policy that its specs and the rehearsal run.
local function check(o, source, connection, plan, ran)
    for _, project in ipairs(plan.projects) do
        for _, warning in ipairs(mistakes(project.kind, project.files)) do
            program.note(archive.printable(("warning: %s: %s"):format(project.name, warning)))
        end
    end
    if may_run_specs(o, source, connection) then run_specs(plan, ran) end
end

---@param plan ApplyPlan
---@param ran? table<string, true> As for `check`.
local function rehearse(o, connection, plan, ran)
    local report = host.json.decode(program.amending(function(problem)
        problem.message = "nothing was applied, because the rehearsal failed: " .. problem.message
        problem.hint = (problem.hint or "") ~= "" and problem.hint or "--no-test with --force skips it"
    end, connection.stream, connection, program.join({ "usher:rehearse-together" }, plan.transactions), {}))
    if ran then compare.with_rehearsal(ran, report) end
    rehearsal_text.judge(report, "deployment", o.force)
end

---@param output file* Where the plan was printed.
local function confirm(o, connection, plan, output)
    if o.yes then return end
    if not gate.has_person() then
        program.fail("DENIED", "nothing was applied, because it was not confirmed", "add --yes to apply these changes")
    end
    if not native.is_terminal(output) then -- Nothing tells whether a pipe ends at the screen, as with `tee`.
        gate.tell "The output is redirected, so here is a copy of the plan:"
        print_plan(plan, gate.tell)
    end
    if not gate.confirm(connection, "Apply this?") then program.fail("DENIED", "nothing was applied") end
end

--- Returns a plan's changes without its warnings, which can depend on the sales.
---@param plan ApplyPlan
local function changes_of(plan)
    return { plan.state, (table.concat(plan.lines, "\n"):gsub("\n    warning: [^\n]*", "")) }
end

---@param plan ApplyPlan
---@param fresh ApplyPlan The same plan, made again after the checks and the question.
local function apply_unless_changed(connection, plan, fresh, applied)
    local function news() return last_apply.news(applied, program.try(greet, connection) or {}) end
    local advice = "bring the folder up to date, and run `usher apply` again"
    if not plan.same(changes_of(plan), changes_of(fresh)) then
        program.fail("CONFLICT",
            "nothing was applied, because the cluster or the folder has changed meanwhile" .. news(), advice)
    end
    program.amending(function(problem)
        local is_conflict, is_atomic = problem.code == "CONFLICT", not (plan.steps[1] or plan.transactions[2])
        if is_conflict then problem.message = problem.message .. news() end
        problem.hint = (is_conflict and is_atomic and "nothing was applied; " or "some changes may have been made; ")
            .. (is_conflict and advice or "run `usher apply` again to see and apply the rest")
    end, plan.apply, plan)
end

---@param o Invocation
---@param word string A folder, or a Git reference.
---@return integer?
function M.run(o, word)
    local printer = printers.new(o.format)
    local say = printer.format == "table" and program.say or program.note
    if word:match "[^/]*$" == description.FILE then word = word:match "^(.+)/" or "." end
    local source <close> = sources.open(word, "installation", neighbours)
    local file, from = description.read(source.path, o.profile, source.checkout), origin_of(source)
    local connection <close> = cluster.connect(o)
    local applied, send = greet(connection)
    local profile = o.profile or next(file.wanted.profiles or {}) and file.profile
    if profile then check_target(o, connection, profile, applied.profile) end
    local author = o.author or native.user_name()
    local how = { is_forced = o.force, options = program.join({ "--origin", from.origin, "--author", author },
        { from.commit and "--commit=" .. from.commit },
        { from.modified and "--modified" }, { profile and "--values-of=" .. profile }) }
    local plan = plans.make(file, send, how)
    local has_changes = plan.lines[1] ~= nil
    local differs = has_changes or plan.drift[1] ~= nil
    local is_new_commit = from.commit and not from.modified and (from.commit ~= applied.commit or applied.modified)
    print_plan(plan, say)
    local is_tested = has_changes and not o.no_test and not o.exit_code
    if has_changes and not o.exit_code then
        applied = greet(connection) -- It must not be older than the plan.
        local is_own = applied.origin == from.origin and applied.author == (o.user or author)
        last_apply.check(o, source, from.commit, applied, is_own)
    end
    local is_compared = plan.transactions[1] and (o.compare or is_tested and compare.is_wanted(o))
    local ran = is_compared and {} or nil
    if is_tested then check(o, source, connection, plan, ran) end
    if has_changes and not o.exit_code and plan.transactions[1] and rehearsal_text.is_wanted(o) then
        rehearse(o, connection, plan, ran)
    end
    if is_compared then compare.inform(o, function() return comparison_of(plan, ran) end) end
    local are_bookings_checked = is_tested and booking_check.before(o, plan)
    local is_unrecorded = is_new_commit or applied.changed_since or not plan.same(plan.managed, plan.was_managed)
    if has_changes and not o.dry_run then
        confirm(o, connection, plan, printer.format == "table" and io.stdout or io.stderr)
        apply_unless_changed(connection, plan, plans.make(file, send, how), applied)
        if not are_bookings_checked then booking_check.after(plan) end
    elseif is_unrecorded and not o.dry_run then
        plan:apply() -- Only records the commit and what it sets.
    end
    local agreement = plan.unmentioned[1] and "What the file mentions is the same, but the cluster has more."
        or "No difference."
    say(not differs and agreement or has_changes and not o.dry_run and "Applied." or "Nothing was changed.")
    if printer.format ~= "table" then
        local list = host.json.list
        printer:print(host.json.encode { differs = differs, applied = has_changes and not o.dry_run,
            commit = from.commit, changes = list(plan.lines), scripts = list(plan.drift),
            unmentioned = list(plan.unmentioned) })
    end
    if plan.stays_different and not o.dry_run then return DIFFERS end
    return o.exit_code and differs and DIFFERS or program.DONE
end

---@param o Invocation
---@param folder string
function M.pull(o, folder)
    local connection <close> = cluster.connect(o)
    local _, send = greet(connection)
    require("features.apply.folders").pull(folder, send)
end

return M
