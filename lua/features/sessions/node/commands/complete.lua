--- The command `complete`, which lists the candidates for the last word of a command line. Candidates are read with the
--- user's own access level, so completion reveals nothing that the user could not otherwise see.
local node = ...
local kinds = node.require "base.argument_kinds"
local listed = node.require "features.sessions.listed_commands"
local request_words = node.require "base.request_words"

local CANDIDATES_MAX = 2000 -- More candidates than this are of no use.

local function starts(text, prefix) return text:sub(1, #prefix) == prefix end

local Items = {}
Items.__index = Items

local function new_items(prefix) return setmetatable({ list = json.list(), prefix = prefix, seen = {} }, Items) end

--- Adds a completion candidate if it matches the typed prefix and is not listed yet. `open` is true if the candidate is
--- only the start of a word, as in "FLOOR*".
function Items:add(text, help, open)
    text = tostring(text)
    if starts(text, self.prefix) and not self.seen[text] and #self.list < CANDIDATES_MAX then
        self.seen[text] = true
        self.list[#self.list + 1] = { text = text, help = help, open = open }
    end
end

-- ---- The values of an argument ------------------------------------------------------------

--- Returns the first word of each argument that the line has, by the argument's kind. Of a comma-separated list, it has
--- the first element.
local function given_of(line, prefix)
    local given = { prefix = prefix }
    for i, item in ipairs(line.items) do
        local is_repeated = i > 1 and line.items[i - 1].argument == item.argument
        local kind = item.argument and not (item.is_bare or is_repeated) and kinds.of(item.argument)
        if kind and not (item.option and given[kind]) then given[kind] = item.text:match "^[^,]+" end
    end
    return given
end

--- Returns the part of a word for tickets that is already complete, and the argument whose values can follow it. The
--- word has the form [EVENT:]SEAT[..SEAT][=TYPE] or COUNT=TYPE. Sets the event in `given` if the word names it.
local function rest_of_tickets(argument, given)
    local event = given.prefix:match "^([^:]+):"
    local typed, range = given.prefix:match "^[^=]+=", given.prefix:match "^.+%.%."
    given.event = event or given.event
    if typed then return typed, { type = "ticket_type" } end
    if range then return range, given.order and argument or { type = "seat" } end -- Any seat can end a range.
    return event and event .. ":" or "", argument
end

--- Adds the possible values of an argument to the completion candidates `items`, if the user may run the command.
local function candidates(command, argument, line, items)
    if not node.may(command.name) then return end
    local function call(name, ...)
        -- The `complete` function of a node command is in this VM.
        if name == "complete-argument" and command.kind == "node" then return node.complete(...) end
        return (usher.call(name, ...))
    end
    local given, kind, lead_in, rest = given_of(line, items.prefix), kinds.of(argument), "", argument
    local is_tickets = kind == "seat" or kind == "party" or kind == "int" -- A count can have a type too.
    if is_tickets and not argument.complete then lead_in, rest = rest_of_tickets(argument, given) end
    for _, value in ipairs(kinds.values(command, rest, call, given)) do
        items:add(lead_in .. value.text, value.help, value.open)
    end
    if (argument.default or "") ~= "" then items:add(argument.default, "default") end
end

--- Returns a one-line hint with an argument's name, type and help.
local function describe(argument)
    local name = argument.option and "--" .. argument.name or argument.name
    return ("%s: %s%s"):format(name, argument.type, argument.help and ", " .. argument.help or "")
end

-- The options that every transaction command accepts.
local TRANSACTION_OPTIONS = {
    { name = "request", type = "string", option = true, help = "an ID that makes retries safe" },
    { name = "dry-run", type = "bool", option = true, help = "show what would happen, without changing anything" },
}

--- Adds the options that the command still accepts to the completion candidates. An option that the line already has is
--- left out, unless it can be repeated.
local function complete_options(command, line, items)
    local function add(argument)
        if argument.option and (argument.many or not line.options["--" .. argument.name:gsub("_", "-")]) then
            items:add("--" .. argument.name, argument.help)
        end
    end
    for _, argument in ipairs(command.args) do add(argument) end
    if command.kind == "transaction" then
        for _, argument in ipairs(TRANSACTION_OPTIONS) do add(argument) end
    end
end

--- Adds the command names to the completion candidates, and the aliases too once something has been typed.
local function complete_command(items)
    for _, definition in ipairs(listed(node.commands())) do items:add(definition.name, definition.summary) end
    for _, definition in ipairs(items.prefix ~= "" and listed(node.commands()) or {}) do
        for _, alias in ipairs(definition.aliases or {}) do items:add(alias, "the same as " .. definition.name) end
    end
end

--- Completes the last word of a command line. Returns a table with the candidates (`items`), the position of the word
--- (`from`), and an optional `hint`.
local function complete(text)
    local typed, from = node.require("base.command_line").up_to_cursor(text)
    local words, option, last = request_words.at_cursor(typed)
    local items = new_items(last)
    local answer = { from = from, items = items.list }
    if #words == 0 then
        complete_command(items)
        return answer
    end
    local command = node.command(words[1]:lower())
    if not command then return answer end
    if command.name == "help" and option == "" then
        complete_command(items)
        for _, definition in ipairs(listed(node.commands())) do items:add(definition.group or "other", "a group") end
        for _, topic in ipairs(node.complete("help", "topic", items.prefix) or {}) do items:add(topic) end
        return answer
    end
    local line = request_words.read(command, words)
    local argument = line.open -- The option whose value is being typed, if any.
    if option ~= "" and not argument then return answer end
    if not (argument or line.literal_from) and starts(last, "-") then
        complete_options(command, line, items)
        return answer
    end
    argument = argument or line.next
    if argument then
        answer.hint = describe(argument)
        -- If the argument takes several values, do not suggest those that the line already has.
        if argument.many then
            for i = 1, #line.given do items.seen[line.given[i]] = true end
        end
        candidates(command, argument, line, items)
        for _, item in ipairs(items.list) do item.text = option .. item.text end
    elseif last == "" and not line.literal_from then
        complete_options(command, line, items)
        answer.hint = "no more arguments are needed"
    end
    return answer
end

return command {
    name = "complete", kind = "node", group = "session", access = "public",
    since = "0.1.0", secret = true, response = "Completions",
    summary = "List the completions for a console line",
    example = "complete 'hold 1 ann A'",
    description = [[Returns what the console offers when you press Tab: commands, options, events, seats, orders and so
        on. The result includes only what the user is allowed to see.]],
    args = { { "line", "string", means = "text", help = "the line up to the cursor" } },
    run = function(_, req) return complete(req.line) end,
}
