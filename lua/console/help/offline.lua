--- Provides `usher help`, the manual page and shell completion when no server is running. It runs the server's own
--- `help` and `complete` commands in this process, on the built-in command definitions.
local cluster = require "console.connection.cluster"
local command_line = require "base.command_line"
local formats = require "console.output.formats"
local forms = require "console.forms"
local host = require "base.host"
local listed = require "features.sessions.listed_commands"
local native = require "console.native"
local own_words = require "console.words"
local program = require "console.program"
local safe_text = require "base.safe_text"
local subcommands = require "console.subcommands"
local syntax = require "console.syntax"
local troff = require "console.help.troff"
local usage = require "console.help.usage"

local M = {}

--- Returns the definitions of the built-in commands, sorted by name.
---@return table[]
function M.commands() return require "console.command_definitions"() end

--- Loads the server's `help` or `complete` command so that it can run in this process. The command expects the server's
--- library `node` as an argument. It gets a stub instead, which knows only the command definitions.
local function load_command(commands, name)
    local by_name = {}
    for _, definition in ipairs(commands) do
        by_name[definition.name] = definition
        for _, alias in ipairs(definition.aliases or {}) do by_name[alias] = by_name[alias] or definition end
    end
    local node = {
        require = require,
        commands = function() return commands end,
        command = function(word) return by_name[word] end,
        may = function() return true end,
        complete = function() return nil end,
    }
    -- A stub for the global `usher`, on which every call returns nil.
    local nothing = setmetatable({}, { __index = function() return function() return nil end end })
    local globals = setmetatable({
        command = function(definition) return definition end,
        json = { list = function() return {} end },
        usher = nothing,
    }, { __index = _G })
    local source = assert(host.source("features/sessions/node/commands/" .. name))
    return assert(load(source, "=" .. name, "t", globals))(node)
end

--- Returns the help of a subcommand such as "policy" or "policy test", or nil.
local function usage_of(topic)
    local name, verb = topic:match "^(%S*)%s*(.*)$"
    local definition = subcommands.find(name)
    if not definition then return nil end
    local form, rest = subcommands.form_of(definition, { verb ~= "" and verb or nil })
    return not rest[1] and subcommands.help(form):gsub("\n$", "") or nil
end

--- Returns the definitions of a cluster's commands for people. Only `complete` tells which those are.
---@param connection Connection
---@return table[]
function M.listed_on(connection)
    local is_listed, definitions = {}, {}
    for _, item in ipairs(host.json.decode(connection:call { "usher:complete", "" }).items) do
        is_listed[item.text] = true
    end
    for _, definition in ipairs(host.json.decode(connection:call { "usher:commands" })) do
        definitions[#definitions + 1] = is_listed[definition.name] and definition or nil
    end
    return definitions
end

--- Returns the help for what a node does not know: a subcommand, a Lua name, a configuration key, or words to search
--- for. If there is none, it raises `problem`, the node's error, with any suggestion that it lacks.
---@param topic string
---@param read_definitions fun(): table[]
---@param problem Problem
---@return string
function M.beyond_commands(topic, read_definitions, problem)
    local topics = require "console.help.topics"
    local of_word = not subcommands.find(topic) and own_words.help(topic)
    if of_word then return of_word:sub(1, -2) end
    local text, page = usage_of(topic:match "^usher (.+)$" or topic), topics.about(topic)
    if text or page then return text and page and text .. "\n\n" .. page or text or page or "" end
    local definitions = read_definitions()
    local found = topics.search(topic, definitions)
    if found then return found end
    if topic:find "%s" then program.fail("NOTFOUND", ("no help has any of the words `%s`"):format(topic)) end
    local near = not require("features.sessions.nearest_command")(topic, definitions) and topics.nearest(topic)
    problem.hint = near and ("did you mean `%s`?"):format(near) or problem.hint
    error(problem)
end

--- Returns the text of `help TOPIC`, or raises NOTFOUND.
---@param topic string|nil
---@return string
function M.help(topic)
    local definitions = M.commands()
    local text, message, code, hint = load_command(definitions, "help").run(nil, { topic = topic })
    local preface = text and require("console.help.topics").preface(topic)
    if preface then return preface .. "\n" .. text end
    return text or M.beyond_commands(topic or "", function() return definitions end,
        { code = code, message = message, hint = hint })
end

local function ask_node(o, line)
    local connection <close> = cluster.connect(o, cluster.PROBE_MS)
    return host.json.decode(connection:call { "complete", line })
end

--- Returns the candidates for the last of `words`. For a path it returns none, so that the shell offers its files.
local function candidates(words)
    local o, last = {}, table.remove(words)
    if words[#words] == "-w" then
        return usage.candidates({ summary = "", args = { { "format", formats.NAMES } } }, { last })
    end
    local own = program.try(syntax.take_client_options, o, words)
    if not own then return {} end -- The last word is the value of one of those.
    local definition, items = subcommands.find(((own[1] or ""):gsub("^usher:", ""))), {}
    if definition then
        local is_path
        items, is_path = subcommands.candidates(definition, program.join(program.from(own, 2), { last }), true)
        if items[1] or is_path and not definition.takes then return items end
    elseif last:find "^%-" then
        items = usage.candidates({ summary = "" }, program.join(words, { last }), forms.CLIENT_OPTIONS)
    end
    for _, one in ipairs(own[1] and {} or subcommands.all()) do
        items[#items + 1] = { text = one.name, help = one.summary }
    end
    for i, word in ipairs(own) do own[i] = program.shell_word(word) end
    local line = table.concat(program.join(own, { last }), " ")
    o.user = nil -- Tab must not ask for a password.
    local answer = program.try(ask_node, o, line) or load_command(M.commands(), "complete").run(nil, { line = line })
    return definition and last:find "^%-" and own[2] and {} or program.join(answer.items, items)
end

--- Returns the shell completions for `line`, one per line, each followed by a tab and its description.
---@param line string the text after `usher `, up to the cursor
---@return string
function M.complete(line)
    local words, lines, seen = command_line.up_to_cursor(line), {}, {}
    local last = words[#words]
    for _, item in ipairs((candidates(words))) do
        if item.text:sub(1, #last) == last and not seen[item.text] then
            lines[#lines + 1], seen[item.text] = item.text .. "\t" .. safe_text.line(item.help or "", " "), true
        end
    end
    return table.concat(lines, "\n")
end

-- ---- The manual page ------------------------------------------------------------------------

--- Formats a command's help as a troff entry for the manual page.
local function command_entry(help, definition)
    local text = help.run(nil, { topic = definition.name })
    local line, summary, rest = text:match("^([^\n]*)\n([^\n]*)\n(.*)$")
    -- .TP starts a list entry, .B prints its title in bold, and \: allows a line break.
    return (".TP\n.B %s\n%s\n%s")
        :format(troff.escaped(line):gsub("|", "|\\:"), troff.escaped(summary), troff.block(rest))
end

--- Returns the manual page as troff text.
function M.manual()
    local commands = M.commands()
    local help = load_command(commands, "help")
    local out = {
        (".TH USHER 1 \"\" \"usher %s\"\n.nh\n.ad l"):format(native.version), -- No hyphens and no justification.
        ".SH NAME\nusher \\- seat reservation node, its console and its clients",
        ".SH SYNOPSIS\n" .. troff.block(subcommands.help()) .. "\n.SH SUBCOMMANDS",
    }
    for _, form in ipairs(subcommands.forms()) do
        out[#out + 1] = (".SS usher %s\n%s"):format(troff.escaped(form.name), troff.block(usage.help(form, true)))
    end
    out[#out + 1] = ".SH COMMANDS\nType a command after\n.B usher\nor in the console, or send it from any Redis client."
    for _, definition in ipairs(listed(commands)) do out[#out + 1] = command_entry(help, definition) end
    for _, place in ipairs { { "prompt", "THE CONSOLE" }, { "scratch", "A SCRATCH COPY" } } do
        out[#out + 1] = (".SH WORDS OF %s\n%s"):format(place[2], troff.block(usage.list(own_words.of(place[1]), "")))
    end
    out[#out + 1] = ".SH FILES\n.I ./config.lua\nor\n.I /etc/usher/config.lua\n" ..
        "defines the profiles. If neither file exists, the profile\n.B default\nhas three nodes on localhost."
    out[#out + 1] = ".SH ENVIRONMENT\n" ..
        ".TP\n.B USHER_ADDR\nThe nodes to connect to, unless \\-\\-at or \\-\\-config is given.\n" ..
        ".TP\n.B USHER_PASSWORD\nThe password for \\-\\-user.\n" ..
        ".TP\n.B USHER_PASSWORD_FILE\nA file whose first line is the password, used if USHER_PASSWORD is not set."
    out[#out + 1] = ".SH EXIT STATUS\n0: success; 1: rejected or failed; 2: usage error."
    return table.concat(out, "\n")
end

return M
