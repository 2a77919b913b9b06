--- Runs the lines that the console handles without the node: its own words, and what a scratch copy adds or lacks.
local cluster = require "console.connection.cluster"
local home_folder = require "console.prompt.home_folder"
local line_help = require "console.prompt.line_help"
local lua_source = require "base.lua_source"
local program = require "console.program"
local subcommands = require "console.subcommands"
local syntax = require "console.syntax"
local words = require "console.words"

local M = {}

local KEPT_MAX = 1000

--- Keeps a statement that has succeeded on the cluster, for `save`.
---@param session ConsoleSession
---@param statement string
function M.remember(session, statement)
    if session.scratch or statement:find "^%s*$" or statement:find "^%s*[%a:]*save%s+[^%s=]" then return end
    session.done = session.done or {}
    if #session.done < KEPT_MAX then table.insert(session.done, statement) else session.has_forgotten = true end
end

local function is_command(session, name)
    local link = session.scratch
    if link then return link.copy and link.copy:definition(name) end
    return cluster.defines(session.connection, name)
end

local function is_variable(session, name)
    local link = session.scratch
    if link then return link.script and link.script.variables[name] ~= nil end
    return lua_source.is_name(name)
        and program.try(session.query, session, ("do print(%s ~= nil) end"):format(name)) == "true\n"
end

--- Like `words.find`, unless the user has taken the name.
---@param session ConsoleSession
---@param line string
---@return ConsoleWord?, string, boolean?
function M.find(session, line)
    local word, rest, wants_help = words.find(line, session.scratch)
    local may_be_users = word and not word.is_reserved and not line:find "^%s*usher:"
    local is_users = word and may_be_users
        and (not word.patterns and is_variable(session, word.name) or is_command(session, word.name))
    if word and is_users and word.is_guard and not (wants_help or session.scratch) then
        local message = ("`%s` is your own variable or command here, and protects nothing"):format(word.name)
        local hint = ("the console's word is `usher:%s`"):format(word.name)
        if not session.typed and not rest:find "%S" and is_variable(session, word.name) then
            program.fail("CONFLICT", message, hint)
        end
        program.note(("warning: %s; %s"):format(message, hint))
    end
    return not is_users and word or nil, rest, wants_help
end

--- Tells whether a line is an expression such as `apply + 1`, which starts with a variable that has the name of a
--- subcommand. An option, a path or a text after the name is an argument, although Lua could read it too.
---@param session ConsoleSession
---@param line string
---@return boolean
function M.is_expression(session, line)
    local name, rest = line:match "^%s*(%a+)%s+(%S.*)$"
    if not (name and subcommands.find(name) and load("return " .. line, "", "t")) then return false end
    local is_argument = rest:find "^%-%-" or rest:find "^[./][%w_]" or rest:find "^[\"'({[]"
    return not is_argument and is_variable(session, name) or false
end

--- Parses what follows a word's name, or raises a Problem.
---@param word ConsoleWord
---@param rest string
---@return Invocation
function M.parse(word, rest)
    local args, closed = home_folder.split(not word.is_raw and rest:match "^(%s+%a+);%s*$" or rest)
    if not closed then program.usage_error({ form = word }, "a quote or bracket is not closed") end
    return word.is_raw and { args = args } or syntax.parse(word, args)
end

--- Returns the answer to a request for help that the node cannot give.
local function help_for(session, line)
    local topic, copy = line_help.topic(line_help.as_help(line) or line), session.scratch and session.scratch.copy
    if session.scratch and (line:find "^%s*help%s*$" or line:find "^%s*%?%s*$") then topic = "scratch" end
    local definition = topic and copy and not copy.is_built_in[topic] and copy:definition(topic)
    if definition then return ("%s\n%s\n"):format(definition.usage, definition.summary or "") end
    local word, _, wants_help = M.find(session, topic and topic .. " ?" or "")
    return word and wants_help and words.help(word.name, session.scratch)
end

--- Runs a command of a node script that the copy has loaded, and refuses one that needs the cluster.
local function run_in_scratch(session, link, line)
    local plain, prefixes = line:gsub("^%s*usher:", "")
    local name, rest = plain:match "^%s*([%w_-]+)(.*)$"
    if not name or words.continues_lua(rest) or is_command(session, name) or is_variable(session, name) then return end
    local scripts = link.copy and link.copy.scripts
    if scripts and scripts.commands[name] and prefixes == 0 then
        local o = M.parse({ name = name, summary = "", is_raw = true }, rest)
        local _ <close> = link.copy:begin(line)
        return session.printer:print(scripts:call(program.join({ name }, o.args))) or true
    end
    local is_here = name == "help" or words.named(plain, true)
    if not is_here and (link.node_commands[name] or subcommands.find(name)) then
        require("console.scratch.copy").refuse(("`%s`"):format(name))
    end
end

--- Runs a line if it is one of these, and tells whether it has succeeded. Returns nil for any other line.
---@param session ConsoleSession
---@param line string
---@return boolean?
function M.run(session, line)
    if session.scratch then session.scratch:watch() end
    local help = help_for(session, line) ---@type string|false|nil
    if not help and session.scratch and run_in_scratch(session, session.scratch, line) then return true end
    local word, rest, wants_help = M.find(session, line)
    help = help or word and wants_help and words.help(word.name, session.scratch)
    if help then return session.printer:frame("out", help) or true end
    if not (word and word.run) then return nil end
    if word.begin then word.begin(session) end
    return word.run(session, M.parse(word, rest), session.scratch) ~= false
end

--- Returns a hint for a line that has failed because it is no command here, or nil.
---@param line string
---@return string?
function M.misplaced(line)
    if line_help.command_of(line) or line:find "^%s*%a+%s*[(,{]" then return nil end
    local name = (line:match "^%s*([%a-]+)%s+[^=%s]" or line:match "^%s*([%a-]+)%s*$" or ""):lower()
    if name == "auth" then return "log in from the shell: usher console --user NAME" end
    for _, word in ipairs(words.all()) do -- The node suggests only its own commands.
        if word.name == name then return "usage: " .. require("console.help.usage").line(word, true) end
        local is_near = #word.name > 5 and #name <= #word.name + 1
            and require("base.codecs").distance(name, word.name) == 1
        if is_near then return ("did you mean `%s`?"):format(word.name) end
    end
    return subcommands.find(name) and ("run this in the shell: usher %s ..."):format(name)
end

return M
