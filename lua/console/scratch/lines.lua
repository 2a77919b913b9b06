--- Recognizes the console's lines for a scratch copy and for saving (docs/program/console.md). A user's command or
--- variable wins over each of these names, and the prefix `usher:` always means ours.
local cluster = require "console.connection.cluster"
local home_folder = require "console.prompt.home_folder"
local program = require "console.program"
local subcommands = require "console.subcommands"

local M = {}

local KEPT_MAX = 1000
local LISTED = { "definitions", "undefine", "as", "pass", "undo", "changes", "load", "fire", "debug", "explore", "save",
    "apply", "compare", "timeline", "scratch", "leave" }
local EVERYWHERE = { apply = true, save = true, scratch = true, timeline = true }
local ABOUT = "`scratch` turns the console into a private copy of the cluster's state, for an admin.\n"
    .. "For an earlier state, add --at '2026-05-04 14:30' (in UTC), --at 2h (ago), --at INDEX or --before-run RUN.\n"
local HELP = [[
Commands, Lua and `run SCRIPT` run on the copy. A statement that uses `tx` runs as one transaction.
These change the copy's policy at once, and replace what has the same name:
  rule { name = "pairs", check = function(tx, ask) ... end }      rules.max_per_customer(4)
  command { name = "hello", run = function(tx, req) ... end }     local function helper() ... end
  policy { price = function(tx, ask, place) ... end, hooks = { booked = function(tx, order) ... end } }
]]

local SAVE_HELP = "save FILE.lua\nWrite the statements that have succeeded as a script\n"

local function asks_for_help(line) return line:find "^%s*%S+%s+%-%-help%s*$" or line:find "^%s*%S+%s+%?%s*$" end

local function verbs() return require "console.scratch.verbs" end

--- Keeps a statement that has succeeded on the cluster, for `save`.
---@param session ConsoleSession
---@param statement string
function M.remember(session, statement)
    if session.scratch or statement:find "^%s*$" or statement:find "^%s*[%a:]*save%s+[^%s=]" then return end
    session.done = session.done or {}
    if #session.done < KEPT_MAX then table.insert(session.done, statement) else session.has_forgotten = true end
end

local function is_users(session, name)
    local link = session.scratch
    if link then
        return link.copy and link.copy:definition(name) or link.script and link.script.variables[name] ~= nil
    end
    return program.try(session.query, session, ("do print(%s ~= nil) end"):format(name)) == "true\n"
        or cluster.defines(session.connection, name)
end

local function arguments_of(line, usage, least, most)
    local words, closed = home_folder.split(line)
    if not closed or #words - 1 < least or #words - 1 > most then program.fail("BADARG", "usage: " .. usage) end
    return program.from(words, 2)
end

local function run_verb(session, name, line)
    local verb = verbs()[name]
    -- From here on no line reaches the cluster, even if this one fails, because the next ones are meant for a copy.
    if not session.scratch then
        session.scratch = require("console.scratch.link").new(session.o, session.connection, verbs())
        session.scratch:discard "it could not be made"
        session.scratch.editor, session.connection = session.editor, session.scratch --[[@as Connection]]
    end
    return verb.run(session, session.scratch, arguments_of(line, verb.usage, verb.least or 0, verb.most or 0)) ~= false
end

--- Returns the help that the node cannot give.
local function help_of(link, topic)
    local definition = topic and link.copy and not link.copy.is_built_in[topic] and link.copy:definition(topic)
    if definition then return ("%s\n%s\n"):format(definition.usage, definition.summary or "") end
    local lines = { not topic and HELP or "" }
    for _, name in ipairs(LISTED) do
        local verb = verbs()[name]
        local usage = #verb.usage > 19 and ("%s\n%19s"):format(verb.usage, "") or verb.usage
        if not topic or topic == name then lines[#lines + 1] = ("%-19s %s\n"):format(usage, verb.summary) end
    end
    return lines[2] and table.concat(lines)
end

--- Tells whether a word is a command of the node or a subcommand, which a copy lacks.
local function needs_cluster(link, name)
    return name ~= "run" and (link.node_commands[name] or subcommands.find(name))
end

local function run_in_scratch(session, line, name, is_qualified)
    local link = session.scratch
    local help = asks_for_help(line) and help_of(link, name)
    if help and not help:find "^[^\n]*%[%-%-help" then return session.printer:frame("out", help) or true end
    if name == "exit" or name == "quit" or name == "history" or is_users(session, name) and not is_qualified then
        return nil
    end
    local scripts = link.copy and link.copy.scripts
    if scripts and scripts.commands[name] and not is_qualified then
        local words = arguments_of(line, name .. " ARG...", 0, math.huge)
        local _ <close> = link.copy:begin(line)
        return session.printer:print(scripts:call(program.join({ name }, words))) or true
    end
    if verbs()[name] then return run_verb(session, name, line) end
    if name == "help" then
        local text = help_of(link, line:match "help%s+(%S+)")
        return text and (session.printer:frame("out", text) or true)
    end
    if not is_users(session, name) and needs_cluster(link, name) then
        require("console.scratch.copy").refuse(("`%s`"):format(name))
    end
end

--- Returns the first word of a line and the rest, or nil if the line is Lua.
local function split_name(line)
    local name, rest = line:match "^%s*([%w_-]+)(.*)$"
    local is_lua = not name or rest:find "^%S" or rest:find "^%s*[=({[:,]" or rest:find "^%s*%.[%a_]"
    if not is_lua then return name, rest end
end

--- Tells whether a line starts with one of these commands.
---@param line string
---@param is_in_scratch boolean
---@return boolean
function M.is_command(line, is_in_scratch)
    local name = split_name((line:gsub("^%s*usher:", "")))
    return name == "scratch" or name == "save" or is_in_scratch and verbs()[name or ""] ~= nil
end

--- Returns the first word of a line, if it names a command that the console has only in a scratch copy.
---@param line string
---@return string?
function M.verb_of(line)
    local name = split_name((line:gsub("^%s*usher:", "")))
    for _, listed in ipairs(LISTED) do
        if listed == name and not EVERYWHERE[name] then return name end
    end
end

--- Runs a line if it is one of these, and tells whether it has succeeded. Returns nil for any other line.
---@param session ConsoleSession
---@param line string
---@return boolean?
function M.run(session, line)
    if session.scratch then
        session.scratch:watch()
        if line:find "^%s*%?%s*$" then line = "help" end
    end
    local plain, qualified = line:gsub("^%s*usher:", "")
    local name, rest = split_name(plain)
    if not name or not rest then return nil end
    if session.scratch then return run_in_scratch(session, plain, name, qualified > 0) end
    if name == "help" and rest:find "^%s+scratch%s*$" and not is_users(session, "scratch") then
        return session.printer:frame("out", ABOUT .. help_of {}) or true
    end
    if name ~= "scratch" and name ~= "save" or qualified == 0 and is_users(session, name) then return nil end
    if asks_for_help(plain) then
        return session.printer:frame("out", name == "save" and SAVE_HELP or ABOUT .. help_of {}) or true
    end
    if name == "scratch" then return run_verb(session, name, plain) end
    require "console.scratch.script_text"(session, arguments_of(plain, "save FILE.lua", 1, 1)[1])
    return true
end

return M
