--- The command `help`, which lists the commands and explains how to use each.
local node = ...
local listed = node.require "features.sessions.listed_commands"
local outline = node.require "features.sessions.command_outline"

--- Returns an aligned table of a command's arguments, with their types and help.
local function argument_lines(definition)
    local lines, width = {}, 0
    for _, argument in ipairs(definition.args) do width = math.max(width, #argument.name) end
    for _, argument in ipairs(definition.args) do
        local name = (argument.option and "--" or "") .. argument.name
        -- The last column is "CHOICES: HELP". Either part may be missing.
        local about = { argument.choices and table.concat(argument.choices, ", ") }
        about[#about + 1] = argument.help
        local name_width = width + #"--" -- Leave space for an option's prefix.
        local layout = "  %-" .. name_width .. "s  %-9s %s"
        lines[#lines + 1] = layout:format(name, argument.type, table.concat(about, ": "))
    end
    return table.concat(lines, "\n")
end

-- Returns a sentence that lists the standard options of a read command or a write command. Returns nil for a command
-- that runs on the node instead of as a transaction.
local function common_options(definition)
    if definition.kind == "node" then return nil end
    if definition.read then
        return "Every read also accepts --linearizable, --min-index N and --local."
    end
    return "Every write also accepts --request ID (makes retries safe) and --dry-run (changes nothing)."
end

local function columns_option(definition)
    local facts = node.require("base.console_declarations").command(definition.name)
    local rows = node.require("console.output.declared_types").rows_of(definition.response or "")
    local may_read = definition.read or definition.read_only or facts.reads or facts.adds_dry_run
    if not (rows and may_read) then return nil end
    for _, argument in ipairs(definition.args) do
        if argument.option and argument.name == "columns" then return nil end
    end
    return "The shell and the console also accept --columns, --sort and --filter; see `help filter`."
end

local TEXT_WIDTH = 78

-- Breaks each paragraph of a text into lines of at most TEXT_WIDTH bytes.
local function wrap(text)
    return (text:gsub("[^\n]+", function(paragraph)
        local lines = {}
        for word in paragraph:gmatch "%S+" do
            if #lines > 0 and #lines[#lines] + 1 + #word <= TEXT_WIDTH then
                lines[#lines] = lines[#lines] .. " " .. word
            else
                lines[#lines + 1] = word
            end
        end
        return table.concat(lines, "\n")
    end))
end

--- Returns the full help text of one command.
local function help_one(definition)
    local parts = { definition.usage, definition.summary }
    if #definition.args > 0 then parts[#parts + 1] = argument_lines(definition) end
    if definition.description then parts[#parts + 1] = "\n" .. wrap(definition.description) .. "\n" end
    parts[#parts + 1] = common_options(definition)
    parts[#parts + 1] = columns_option(definition)
    parts[#parts + 1] = "access: " .. definition.access
    if (definition.example or "") ~= "" then parts[#parts + 1] = "example: " .. definition.example end
    return table.concat(parts, "\n")
end

--- Returns one summary line for each command in a group. Returns nil if there are none.
local function help_group(group)
    local lines = {}
    for _, definition in ipairs(node.commands()) do
        if definition.group == group and (definition.audience or "people") == "people" then
            lines[#lines + 1] = ("%-16s %s"):format(definition.name, definition.summary)
        end
    end
    return #lines > 0 and table.concat(lines, "\n") or nil
end

-- The order in which `help all` lists the groups of a part.
local GROUPS = { "events", "orders", "values", "policy", "cluster", "scripts", "session" }

--- Returns the text that lists the command names by part and group.
local function help_all()
    local sections = outline(listed(node.commands()), GROUPS)
    local lines = {}
    for i, section in ipairs(sections) do
        if i == 1 or section.part ~= sections[i - 1].part then
            lines[#lines + 1] = ("%sCommands of the %s:"):format(i == 1 and "" or "\n",
                section.part or "policy, plugins and scripts")
        end
        local names = {}
        for k, definition in ipairs(section.commands) do names[k] = definition.name end
        lines[#lines + 1] = ("%-10s %s"):format(section.group, table.concat(names, " "))
    end
    return table.concat(lines, "\n") .. "\n\n`help NAME` describes a command."
end

local FIRST_BOOKING = [[
To add an event with two rows of ten seats, and book two of them:
  add-event 1 'A 1-10; B 1-10' --currency EUR
  book 1 ann A1 A2

]]

-- The commands of the first screen, whose texts come from their definitions.
local COMMON = { "add-event", "events", "seats", "hold", "confirm", "book", "cancel", "orders", "search", "policy",
    "status", "doctor" }

local FURTHER = [[
help NAME    a command, a Lua function, a hook, a rule or a configuration key
help WORDS   search all of those, as in `help refund money`
help TOPIC   all, console, scratch, lua, rules, hooks, tx, profile
help GROUP   %s
Any line of the console that is not a command is Lua. See also `usher --help`.]]
local GROUPS_WIDTH = TEXT_WIDTH - #"help GROUP   "

--- Returns the first screen.
local function overview()
    local lines, groups, seen = {}, {}, {}
    for _, name in ipairs(COMMON) do
        local definition = node.command(name)
        lines[#lines + 1] = definition and ("%-12s %s"):format(name, definition.summary)
    end
    for _, definition in ipairs(listed(node.commands())) do
        local group = definition.group or "other"
        if not seen[group] and not node.command(group) then groups[#groups + 1], seen[group] = group, true end
    end
    table.sort(groups)
    local names = table.concat(groups, ", ")
    if #names > GROUPS_WIDTH then names = (names:sub(1, GROUPS_WIDTH - 3):match "^.*, " or "") .. "..." end
    return FIRST_BOOKING .. table.concat(lines, "\n") .. "\n\n" .. FURTHER:format(names)
end

-- Help topics that are not commands.
local TOPICS = {
    console = [[
Tab                  complete the current word
Up, Down             browse the history; PageUp, PageDown: only matching lines; Ctrl-R: search it
Home, End            move to the start or end of the line; Ctrl-Left, Ctrl-Right: move by word
Ctrl-W, Ctrl-U       delete the previous word, or the whole line
Ctrl-C               discard the line, or stop the running statement
Ctrl-D, exit         leave the console; the node keeps running
COMMAND ?            show the command's help
@FILE                use the file's text as an argument; write @@ for a literal @
= EXPRESSION         evaluate Lua (see `help lua`); _ is the last result, and _2 and _3 came before it
$NAME, $(EXPRESSION) use a Lua value as an argument, as in `cancel $_.order`
COMMAND > FILE       write the output to a file; `> FILE LINE` works for any line
LIST --columns A,B   choose the columns of a list
LIST --sort -A --filter 'B>0'
                     sort a list, and select its rows
backup FILE, policy deploy|test|check|diff|debug PATH
                     these use files on your machine
See also `help columns`, `help filter`, `help pager`, `help consolerc` and `help completion`.]],
    lua = [[
usher.hold { event = "1", customer = "ann", seats = { "A1" } }
                     call a command (write _ for -); returns the response, or nil, message, code
usher.call(NAME, WORD...)
                     call a command with its arguments as on the command line
usher.each("orders", { event = "1" })
                     iterate over a list of any length: for order in usher.each(...) do ... end
print(...), show(value), exit(status)
                     print text, print a table, or exit; a script's arguments are arg[1], ...
json.encode, json.decode, time, date, now, sleep
                     JSON, dates and waiting
on, every, check, append, log.info, command
                     for node scripts: hooks, timers, checks, files, logging and new commands
help show, help exit()
                     describe a function; add () if a command has the same name]],
}

--- Returns nil and the details of the error for an unknown help topic. The error suggests a similar topic if there is
--- one.
local function unknown(topic)
    -- The client looks up names such as `web.listen`.
    local near = not topic:find "%." and node.require "features.sessions.nearest_command"(topic, node.commands())
    return nil, ("there is no command or group `%s`"):format(topic), "NOTFOUND",
        near and ("did you mean `%s`?"):format(near) or "`help all` lists all commands"
end

--- Returns the commands, groups and help topics that start with `prefix`.
local function complete(_, prefix)
    local list, seen = {}, {}
    for _, definition in ipairs(listed(node.commands())) do
        for _, name in ipairs { definition.name, definition.group or "other" } do
            if name:sub(1, #prefix) == prefix and not seen[name] then
                seen[name] = true
                list[#list + 1] = name
            end
        end
    end
    for name in pairs(TOPICS) do list[#list + 1] = name end
    list[#list + 1] = "all"
    return list
end

return command {
    name = "help", kind = "node", group = "session", access = "public",
    since = "0.1.0", response = "string", in_dry_run = "run",
    summary = "Show help for a command or a topic",
    example = "help hold",
    description = [[Without an argument, shows how to make a first booking, and the common commands. `help all` lists
        all commands by part and group, including those of the policy and of node scripts. The command line and the
        console also describe Lua functions, hooks, rules and configuration keys, and search for any other words.
        `usher help` also works without a running node, and then knows only the built-in commands.]],
    args = {
        { "topic", "string", selects = true, means = "topic", optional = true, complete = complete,
            help = "a command, a group, `all`, `console` or `lua`" },
    },
    errors = { NOTFOUND = "There is no such command, group or topic." },
    run = function(_, req)
        if not req.topic then return overview() end
        local definition = node.command(req.topic:lower())
        if definition then return help_one(definition) end
        local group = help_group(req.topic:lower())
        if group then return group end
        if req.topic:lower() == "all" then return help_all() end
        if TOPICS[req.topic:lower()] then return TOPICS[req.topic:lower()] end
        return unknown(req.topic)
    end,
}
