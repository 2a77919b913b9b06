--- Adds what only the client knows to the node's completions: the console's words, subcommands and topics of the help.
local command_line = require "base.command_line"
local join = require("base.collections").join
local line_help = require "console.prompt.line_help"
local request_words = require "base.request_words"
local subcommands = require "console.subcommands"
local usage = require "console.help.usage"
local words = require "console.words"

--- Returns the names that can follow `before`, which is "" at the start of a line.
local function names(before, is_in_scratch)
    local forms, items = words.all(is_in_scratch), {}
    for _, definition in ipairs(before == "" and not is_in_scratch and subcommands.all() or {}) do
        forms[#forms + 1] = definition.in_console and definition
    end
    for _, form in ipairs(forms) do
        local start, text = form.name:match "^(.-) ?(%S+)$"
        items[#items + 1] = start == before and { text = text, help = form.summary } or nil
    end
    return items
end

--- Returns the candidates, whether the last word is a path, and whether the node's candidates are wrong here.
local function candidates(line, typed, connection)
    local is_in_scratch = connection.verbs
    local word, rest = words.named(line, is_in_scratch)
    local command, definition = line_help.command_of(line), subcommands.find(typed[1])
    if #typed == 1 then return names("", is_in_scratch) end
    if #typed == 2 and typed[1] == "help" then
        return join(require("console.help.topics").completions(typed[2]), names("", is_in_scratch))
    end
    local is_ours = (not command or command.since) and not words.continues_lua(line:match "^%s*%S+(.*)")
    if is_ours and word and rest ~= "" then
        local items, is_path = usage.candidates(word, (command_line.up_to_cursor(rest)))
        return items, is_path, items[1] ~= nil
    elseif is_ours and definition and definition.in_console then
        local items, is_path = subcommands.candidates(definition, { table.unpack(typed, 2) })
        return items, is_path, items[1] ~= nil
    end
    local before, option, last = request_words.at_cursor(typed)
    local matched = command and request_words.read(command, before) or {}
    local columns = command and require("console.output_options").candidates(command, matched, last, connection)
    for _, item in ipairs(columns or {}) do item.text = option .. item.text end
    if columns then return columns end
    return #typed == 2 and names(typed[1]) or {}, (matched.open or matched.next or {}).type == "file"
end

---@param answer { from: integer, items: table[], hint: string? } The node's.
---@param line string Up to the cursor.
---@param connection Connection
---@return TabAnswer
return function(answer, line, connection)
    local typed, from = command_line.up_to_cursor(line)
    local own, is_path, replaces = candidates(line, typed, connection)
    local items, seen, last = join(not replaces and answer.from == from and answer.items or {}), {}, line:sub(from + 1)
    for _, item in ipairs(items) do seen[item.text] = true end
    for _, item in ipairs(own) do
        if item.text:sub(1, #last) == last and not seen[item.text] then
            items[#items + 1], seen[item.text] = item, true
        end
    end
    if items[1] then answer = { from = from, items = items } end
    local path_from = is_path and from + #select(2, request_words.at_cursor(typed)) or nil
    return { from = answer.from, items = answer.items, hint = answer.hint, path_from = path_from }
end
