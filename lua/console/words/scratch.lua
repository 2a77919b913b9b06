--- The words that the console has only in a scratch copy. Each is a ConsoleWord.
local copies = require "console.scratch.copy"
local files = require "console.files"
local inventory = require "console.scratch.inventory"
local json = require("usher.house").json
local native = require "console.native"
local program = require "console.program"
local scripts = require "console.scratch.scripts"

local ACCESS = { public = true, client = true, operator = true, admin = true }
local STAFF_ACCESS = { door = "client", cashier = "operator", manager = "operator" }
local ROLES_MAX = 32

local function say(session, text, ...) session.printer:frame("out", text:format(...) .. "\n") end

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

---@type ConsoleWord[]
return {
    { name = "definitions",
        summary = "List the rules, prices, hooks, commands and wrappers that apply, or show the source of one",
        args = {
            { "name", "string", optional = true, help = "a definition, or its kind if a name follows" },
            { "more", "string", optional = true },
        },
        run = function(session, o, link)
            local copy, rows = link:need_copy(), json.list {}
            if o.args[1] then
                session.printer:frame("out", inventory.source(copy, inventory.find(copy, o.args)))
                return
            end
            for i, one in ipairs(inventory.list(copy)) do
                rows[i] = { kind = one.kind, name = one.name, owner = inventory.owner(one) }
            end
            session.printer:print(json.encode(rows), '["kind","name","owner"]')
        end },

    { name = "undefine", summary = "Remove a rule, price, hook, command or wrapper from the policy",
        args = {
            { "name", "string", help = "a definition, or its kind if a name follows" },
            { "more", "string", optional = true },
        },
        run = function(session, o, link)
            local copy = link:need_copy()
            local definition = inventory.find(copy, o.args)
            local _ <close> = copy:begin("undefine " .. table.concat(o.args, " "))
            copy:edit(inventory.without(copy, definition))
            say(session, "removed the %s %s", definition.kind, definition.name)
        end },

    { name = "as", summary = "Act as guest NAME, public, client, operator, admin, door, cashier or manager",
        args = {
            { "who", "string", help = "`guest`, an access level or a staff role" },
            { "role", "string", optional = true, many = true,
                help = "a role of the policy, or the guest's customer ID" },
        },
        run = function(_, o, link)
            local copy, who = link:need_copy(), o.args[1]
            if #o.args > ROLES_MAX + 1 then program.usage_error(o, "as got too many roles") end
            if who == "guest" and #o.args == 2 then
                copy.user = { name = "guest", access = "client", guest = o.args[2] }
            elseif ACCESS[who] or STAFF_ACCESS[who] then
                copy.user = { name = "test", access = STAFF_ACCESS[who] or who, roles = program.from(o.args, 2),
                    staff_role = STAFF_ACCESS[who] and who }
            else
                program.fail("BADARG", who == "guest" and "`as guest` takes one customer ID"
                    or ("`%s` is no access level or staff role"):format(who),
                    "for example: as guest ann, as cashier, or as client box-office")
            end
            link.role = table.concat(o.args, " "):gsub("%c", "?")
        end },

    { name = "pass", summary = "Let time pass; the copy's clock stands still otherwise",
        args = { { "duration", "string", help = "such as `15m`" } },
        run = function(session, o, link)
            local copy = link:need_copy()
            local _ <close> = copy:begin("pass " .. o.args[1])
            local expired = scripts.of(copy):pass(o.args[1])
            say(session, "it is now %s; %s expired", require("console.debugger.text").time(copy.now),
                program.counted(expired, "hold"))
        end },

    { name = "undo", summary = "Undo the latest command, statement or definition that changed something",
        run = function(session, _, link)
            local text = link:need_copy():undo() or program.fail("NOTFOUND", "there is nothing to undo")
            say(session, "undone: %s", text:match "%S[^\n]*")
        end },

    { name = "changes", summary = "Show the steps, and what they have changed in the state and the policy",
        run = function(session, _, link)
            session.printer:frame("out", require "console.scratch.differences"(link:need_copy()))
        end },

    { name = "load", summary = "Load a node script, whose hooks and timers then follow the copy",
        args = { { "file", "file", help = "the script" } },
        run = function(session, o, link)
            local copy = link:need_copy()
            local _ <close> = copy:begin("load " .. o.args[1])
            scripts.of(copy):load(require("console.scripts.file").read(o.args))
            say(session, "loaded %s", o.args[1])
        end },

    { name = "fire", summary = "Call the node scripts' handlers for a hook, such as leader",
        args = {
            { "hook", "string", help = "the hook's name" },
            { "json", "string", optional = true, help = "its payload" },
        },
        run = function(_, o, link)
            local copy = link:need_copy()
            local _ <close> = copy:begin("fire " .. o.args[1])
            scripts.of(copy):fire(o.args[1], o.args[2])
        end },

    { name = "debug", is_raw = true,
        summary = "Step through a command or the latest one, or through run, load, fire, pass or hooks COMMAND",
        args = { { "command", "string", optional = true, many = true, help = "a command line" } },
        run = function(_, o, link)
            local copy, script_target = link:need_copy(), require "console.debugger.script_target"
            local is_script = script_target.ACTIONS[o.args[1]] and not copy:definition(o.args[1])
            local target = is_script and script_target.on_copy(copy, o.args) or request_target(copy, o.args)
            local mode = native.terminal_mode()
            local _ <close> = setmetatable({}, { __close = function() native.restore_terminal(mode) end })
            if link.editor then native.restore_terminal(link.editor.shell_mode) end
            require "console.debugger.terminal"(require("console.debugger.session").new(target))
        end },

    { name = "explore", is_raw = true,
        summary = "Search the policy for loopholes, with the options of `policy explore`",
        options = require("console.projects.explore").OPTIONS,
        run = function(_, o, link)
            local policy = link:need_copy().files
            local folder, _ <close> = files.temporary_folder "usher-scratch-" -- It gets none of the state.
            for name, text in pairs(policy) do files.create(folder, name, text) end
            local status = native.run_usher(program.join({ "usher", "policy", "explore", folder }, o.args))
            link.explored = status == program.DONE and { files = policy, options = o.args } or nil
            return status == program.DONE
        end },

    { name = "save", summary = "Write the policy and a spec of what you tried, by default into the applied folder",
        args = { { "folder", "file", optional = true, help = "where to write them" } },
        run = function(_, o, link)
            local applied = link:need_copy().folder
            local target = o.args[1] or applied and applied.path or program.fail("BADARG", "usage: save FOLDER")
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
        end },

    { name = "apply", summary = "Apply the folder of an installation to the copy, or load it again",
        args = { { "folder", "file", optional = true, help = "the installation" } },
        run = function(session, o, link)
            local changes = require "console.scratch.installation"(link, o.args[1])
            say(session, "%s", changes[1] and table.concat(changes, "\n") or "No difference.")
        end },

    { name = "compare",
        summary = "Show what differs in the cluster now; a word is an event, seat, order, customer or key",
        args = { { "word", "string", optional = true, many = true, help = "what to compare" } },
        options = { { "all", "bool", help = "list every difference" } },
        run = function(session, o, link)
            session.printer:frame("out", require("console.scratch.past").compare(link:need_copy(), o.args, o.all))
        end },

    { name = "timeline", is_raw = true,
        summary = "Show the cluster's history of a seat (EVENT SEAT), order, customer, event, key or run",
        args = {
            { "subject", "string", help = "what kind of thing" },
            { "id", "string", many = true, help = "which one" },
        },
        run = function(session, o, link)
            session.printer.command = "timeline"
            session.printer:print(link.live:call(program.join({ "usher:timeline" }, o.args)))
        end },

    { name = "leave", summary = "Discard the copy, and return to the cluster",
        options = { { "discard", "bool", help = "also drop definitions that are not saved" } },
        run = function(session, o, link)
            if link:unsaved() and session.typed and not o.discard then
                program.fail("CONFLICT", "your definitions are not saved", "use `save FOLDER` or `leave --discard`")
            end
            link:close()
            session.scratch, session.connection = nil, link.live
        end },
}
