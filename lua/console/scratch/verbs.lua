--- The commands that the console has in a scratch copy.
local copies = require "console.scratch.copy"
local files = require "console.files"
local inventory = require "console.scratch.inventory"
local json = require("usher.house").json
local native = require "console.native"
local program = require "console.program"
local scripts = require "console.scratch.scripts"

---@class ScratchVerb
---@field usage string
---@field summary string
---@field least? integer The fewest arguments. The default is 0, also for `most`.
---@field most? number
--- A result of false means that it has failed.
---@field run fun(session: ConsoleSession, link: ScratchLink, args: string[]): boolean?

---@type table<string, ScratchVerb>
local verbs = {}

local ACCESS = { public = true, client = true, operator = true, admin = true }
local STAFF_ACCESS = { door = "client", cashier = "operator", manager = "operator" }
local ROLES_MAX = 32

local function say(session, text, ...) session.printer:frame("out", text:format(...) .. "\n") end

verbs.apply = { usage = "apply [FOLDER]", most = 1,
    summary = "Apply the folder of an installation to the copy, or load it again",
    run = function(session, link, args)
        local changes = require "console.scratch.installation"(link, args[1])
        say(session, "%s", changes[1] and table.concat(changes, "\n") or "No difference.")
    end }

verbs.scratch = { usage = "scratch [--at TIME|INDEX] [--before-run RUN] [FOLDER]", most = 5,
    summary = "Make a new copy of the present or an earlier state, and keep your definitions",
    run = function(session, link, args)
        local folder, about_moment = link:open(args)
        if folder or link.folder then verbs.apply.run(session, link, { folder }) end
        say(session, "This is a private copy, from which nothing reaches the cluster. Type `help`, or `leave`.")
        if about_moment then say(session, "%s", about_moment) end
    end }

verbs.compare = { usage = "compare [WORD...] [--all]", most = math.huge,
    summary = "Show what differs in the cluster now; a word is an event, seat, order, customer or key",
    run = function(session, link, args)
        session.printer:frame("out", require("console.scratch.past").compare(link:need_copy(), args))
    end }

verbs.timeline = { usage = "timeline SUBJECT ID", most = math.huge,
    summary = "Show the cluster's history of a seat (EVENT SEAT), order, customer, event, key or run",
    run = function(session, link, args)
        session.printer.command = "timeline"
        session.printer:print(link.live:call(program.join({ "usher:timeline" }, args)))
    end }

verbs.as = { usage = "as WHO [ROLE...]", least = 1, most = ROLES_MAX + 1,
    summary = "Act as guest NAME, public, client, operator, admin, door, cashier or manager",
    run = function(_, link, args)
        local copy, who = link:need_copy(), args[1]
        if who == "guest" and #args == 2 then
            copy.user = { name = "guest", access = "client", guest = args[2] }
        elseif ACCESS[who] or STAFF_ACCESS[who] then
            copy.user = { name = "test", access = STAFF_ACCESS[who] or who, roles = program.from(args, 2),
                staff_role = STAFF_ACCESS[who] and who }
        else
            program.fail("BADARG", who == "guest" and "`as guest` takes one customer ID" or ("`%s` is no access level "
                .. "or staff role"):format(who), "for example: as guest ann, as cashier, or as client box-office")
        end
        link.role = table.concat(args, " "):gsub("%c", "?")
    end }

verbs.pass = { usage = "pass DURATION", summary = "Let time pass; the copy's clock stands still otherwise",
    least = 1, most = 1,
    run = function(session, link, args)
        local copy = link:need_copy()
        local _ <close> = copy:begin("pass " .. args[1])
        local expired = scripts.of(copy):pass(args[1])
        say(session, "it is now %s; %s expired", require("console.debugger.text").time(copy.now),
            program.counted(expired, "hold"))
    end }

verbs.undo = { usage = "undo", summary = "Undo the latest command, statement or definition that changed something",
    run = function(session, link)
        local text = link:need_copy():undo() or program.fail("NOTFOUND", "there is nothing to undo")
        say(session, "undone: %s", text:match "%S[^\n]*")
    end }

verbs.changes = { usage = "changes", summary = "Show the steps, and what they have changed in the state and the policy",
    run = function(session, link)
        session.printer:frame("out", require "console.scratch.differences"(link:need_copy()))
    end }

verbs.load = { usage = "load FILE", summary = "Load a node script, whose hooks and timers then follow the copy",
    least = 1, most = 1,
    run = function(session, link, args)
        local copy = link:need_copy()
        local _ <close> = copy:begin("load " .. args[1])
        scripts.of(copy):load(require("console.scripts.file").read(args))
        say(session, "loaded %s", args[1])
    end }

verbs.fire = { usage = "fire HOOK [JSON]", summary = "Call the node scripts' handlers for a hook, such as leader",
    least = 1, most = 2,
    run = function(_, link, args)
        local copy = link:need_copy()
        local _ <close> = copy:begin("fire " .. args[1])
        scripts.of(copy):fire(args[1], args[2])
    end }

---@param copy ScratchCopy
local function request_target(copy, args)
    local debugger = require "console.debugger.session"
    local request = args[1] and { words = args, user = copy.user, mark = copy.store:mark(), now = copy.now }
        or copy.last or program.fail("BADARG", "there is no command to debug", "name one: debug book 1 ann A1")
    local target = { owner = copy.vm, sources = debugger.sources(copies.bundle(copy.files), copy.store:plugins(true)),
        description = { "Command: " .. require("console.debugger.text").command(request.words) } }
    function target.run() -- This runs in a child process, so the copy does not change.
        copy.store:undo(request.mark)
        return debugger.outcome(copy.store:run(copy.vm, request.words, request.now, request.user))
    end
    return target
end

verbs.debug = { usage = "debug [COMMAND...]", most = math.huge,
    summary = "Step through a command or the latest one, or through run, load, fire, pass or hooks COMMAND",
    run = function(_, link, args)
        local copy, script_target = link:need_copy(), require "console.debugger.script_target"
        local is_script = script_target.ACTIONS[args[1]] and not copy:definition(args[1])
        local target = is_script and script_target.on_copy(copy, args) or request_target(copy, args)
        local mode = native.terminal_mode()
        local _ <close> = setmetatable({}, { __close = function() native.restore_terminal(mode) end })
        if link.editor then native.restore_terminal(link.editor.shell_mode) end
        require "console.debugger.terminal"(require("console.debugger.session").new(target))
    end }

verbs.explore = { usage = "explore [OPTION...]", most = math.huge,
    summary = "Search the policy for loopholes, with the options of `policy explore`",
    run = function(_, link, args)
        local policy = link:need_copy().files
        local folder, _ <close> = files.temporary_folder "usher-scratch-" -- It gets code only, and none of the state.
        for name, text in pairs(policy) do files.create(folder, name, text) end
        local status = native.run_usher(program.join({ "usher", "policy", "explore", folder }, args))
        link.explored = status == program.DONE and { files = policy, options = args } or nil
        return status == program.DONE
    end }

verbs.definitions = { usage = "definitions [NAME]", most = 2,
    summary = "List the rules, prices, hooks, commands and wrappers that apply, or show the source of one",
    run = function(session, link, args)
        local copy, rows = link:need_copy(), json.list {}
        if args[1] then
            session.printer:frame("out", inventory.source(copy, inventory.find(copy, args)))
            return
        end
        for i, one in ipairs(inventory.list(copy)) do
            rows[i] = { kind = one.kind, name = one.name, owner = inventory.owner(one) }
        end
        session.printer:print(json.encode(rows), '["kind","name","owner"]')
    end }

verbs.undefine = { usage = "undefine NAME", summary = "Remove a rule, price, hook, command or wrapper from the policy",
    least = 1, most = 2,
    run = function(session, link, args)
        local copy = link:need_copy()
        local definition = inventory.find(copy, args)
        local _ <close> = copy:begin("undefine " .. table.concat(args, " "))
        copy:edit(inventory.without(copy, definition))
        say(session, "removed the %s %s", definition.kind, definition.name)
    end }

verbs.save = { usage = "save [FOLDER]", most = 1,
    summary = "Write the policy and a spec of what you tried, by default into the applied folder",
    run = function(_, link, args)
        local applied = link:need_copy().folder
        local target = args[1] or applied and applied.path or program.fail("BADARG", "usage: save FOLDER")
        local path = native.absolute_path(target)
        if applied and applied.policy
            and (path == native.absolute_path(applied.path) or path == native.absolute_path(applied.policy)) then
            for _, note in ipairs(require "console.scratch.saving"(link, applied.policy, applied)) do
                program.note(note)
            end
            return program.say(("To deploy it, type `leave` and then `apply %s`."):format(applied.path))
        end
        for _, note in ipairs(require "console.scratch.saving"(link, target)) do program.note(note) end
        program.say(("To deploy it, type `leave` and then `policy deploy %s --expect %d`.")
            :format(target, link:need_copy().version))
    end }

verbs.leave = { usage = "leave [--discard]", summary = "Discard the copy, and return to the cluster", most = 1,
    run = function(session, link, args)
        if args[1] and args[1] ~= "--discard" then program.fail("BADARG", "usage: " .. verbs.leave.usage) end
        if link:unsaved() and session.typed and not args[1] then
            program.fail("CONFLICT", "your definitions are not saved", "use `save FOLDER` or `leave --discard`")
        end
        link:close()
        session.scratch, session.connection = nil, link.live
    end }

return verbs
