--- The words that the console handles itself, on a cluster and in a scratch copy. Each is a ConsoleWord.
local formats = require "console.output.formats"
local program = require "console.program"
local words = require "console.words"

local SWITCH = { "on", "off" }

local SCRATCH_HELP = [[
Commands, Lua and `run SCRIPT` run on the copy. A statement that uses `tx` runs as one transaction.
These change the copy's policy at once, and replace what has the same name:
  rule { name = "pairs", check = function(tx, ask) ... end }      rules.max_per_customer(4)
  command { name = "hello", run = function(tx, req) ... end }     local function helper() ... end
  policy { price = function(tx, ask, place) ... end, hooks = { booked = function(tx, order) ... end } }
]]

local function leave(session) session.leave = true end

---@type ConsoleWord[]
return {
    { name = "edit", summary = "Open a statement or a file in your editor", -- typed_session.lua runs it.
        description = "A statement then waits at the prompt for Enter. A file runs when you have saved it, "
            .. "and a `.lua` file that does more than define functions runs as with `run`.",
        args = { { "what", "file", optional = true, meta = "NAME|FILE",
            help = "a function that was typed, or a file. The default is the last block" } } },

    { name = "expand", summary = "Show all fields of the last list",
        args = { { "value", "string", optional = true, help = "only the rows with this ID or other value" } },
        run = function(session, o) session.printer:expand_last(o.args[1]) end },

    { name = "history", patterns = { "^%s*%d*%s*$" }, is_reserved = true, summary = "Show the last lines",
        args = { { "n", "int", optional = true, help = "how many" } },
        run = function(session, o)
            local editor = session.editor or program.fail("BADARG", "`history` only works in the console at a terminal")
            editor:print_history(program.integer(o.args[1]))
        end },

    { name = "timing", patterns = { "^%s+%a+%s*$" }, summary = "Show how long each line takes",
        args = { { "switch", SWITCH, help = "whether to show it" } },
        run = function(session, o) session.timing = o.args[1] == "on" end },

    { name = "set output", patterns = { "^%s*%S*%s*$" }, is_reserved = true, summary = "Choose the output format",
        args = { { "format", formats.NAMES, help = "the format, as for `-w`" } },
        run = function(session, o)
            session.printer.format = o.args[1]
            if session.printer.on_terminal then program.say("the output format is now " .. o.args[1]) end
        end },

    { name = "read-only", is_guard = true, summary = "Refuse every write, also from Lua",
        args = { { "switch", SWITCH, optional = true, help = "the default is `on`" } },
        run = function(session, o) require("console.prompt.read_only").switch(session, o.args[1]) end },

    setmetatable({ patterns = { "^%s+[^%s=(%[:,%-]", "^%s+%-%-%a" }, is_raw = true, example = false,
        run = function(session, o) return session:run_script(o.args) end },
        { __index = require("console.scripts.options").FORM }) --[[@as ConsoleWord]],

    { name = "save", summary = "Write the statements that have succeeded as a script",
        args = { { "file", "file", meta = "FILE.lua", help = "a new file" } },
        run = function(session, o) require "console.scratch.script_text"(session, o.args[1]) end },

    { name = "scratch", is_guard = true, summary = "Try commands and rules on a private copy of the state",
        description = "Turns an admin's console into a copy of the present or an earlier state. In a copy, it makes a "
            .. "new one and keeps your definitions.",
        args = { { "folder", "file", optional = true, help = "an installation to apply to the copy" } },
        options = {
            { "at", "string", meta = "TIME|INDEX",
                help = "an earlier moment: `'2026-05-04 14:30'` in UTC, `2h` ago, or a log index from `timeline`" },
            { "before-run", "string", meta = "RUN", help = "the moment before this run of a script" },
        },
        more_help = function()
            return SCRATCH_HELP .. require("console.help.usage").list(words.of "scratch", "")
        end,
        -- From here on no line reaches the cluster, even if this one fails, because the next ones are meant for a copy.
        begin = function(session)
            if session.scratch then return end
            local link = require("console.scratch.link").new(session.o, session.connection)
            link:discard "it could not be made"
            link.editor, session.scratch, session.connection = session.editor, link, link --[[@as Connection]]
        end,
        run = function(session, o, link)
            local about_moment = link:open(o)
            link:add_helpers(session.helpers or {})
            if o.args[1] or link.folder then assert(words.named("apply", true)).run(session, o, link) end
            session.printer:frame("out",
                "This is a private copy, from which nothing reaches the cluster. Type `help`, or `leave`.\n")
            if about_moment then session.printer:frame("out", about_moment .. "\n") end
        end },

    { name = "exit", patterns = { "^%s*$" }, is_reserved = true, summary = "Leave the console", run = leave },
    { name = "quit", patterns = { "^%s*$" }, is_reserved = true, summary = "The same as `exit`", run = leave },
}
