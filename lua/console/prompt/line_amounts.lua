--- Applies console/typed_amounts.lua to a line of the console.
local command_line = require "base.command_line"
local line_help = require "console.prompt.line_help"
local native = require "console.native"
local program = require "console.program"
local typed_amounts = require "console.typed_amounts"

local M = {}

--- Returns what runs a read for the client itself, in the scratch copy if one is open.
---@param session ConsoleSession
---@return AmountLookup
function M.lookup_of(session)
    if not session.scratch then return session.connection end
    return { call = function(_, words)
        local copy = session.scratch:need_copy()
        local ok, result, message, hint = copy.store:run(copy.vm, words, copy.now, copy.user)
        return ok and result or program.fail(result, message, hint)
    end }
end

--- Replaces the words of a line that have no quotes. `new_words` has a list for each old word, with an entry for each
--- time that it occurs.
local function replaced(line, new_words)
    local seen = {}
    local words, _, starts = command_line.split(line)
    local parts, at = {}, 1
    for position, word in ipairs(words) do
        local from = starts[position]
        if new_words[word] and line:sub(from, from + #word - 1) == word then
            seen[word] = (seen[word] or 0) + 1
            parts[#parts + 1] = line:sub(at, from - 1) .. (new_words[word][seen[word]] or word)
            at = from + #word
        end
    end
    return table.concat(parts) .. line:sub(at)
end

--- Converts the decimal amounts of a line, or raises a Problem. The values of `$` and `@FILE` arguments are in quotes
--- by now, so only a word without quotes is converted.
---@param session ConsoleSession
---@param line string With the values of those arguments.
---@return string line
---@return (fun(typed: string): string)? repeat_on Makes the same changes in the line as it was typed.
function M.convert(session, line)
    local definition = typed_amounts.may_have(line) and session:knows_commands(true) and line_help.command_of(line)
    if not definition then return line end
    local words, _, starts = command_line.split(line)
    local function is_literal(position)
        return line:sub(starts[position], starts[position] + #words[position] - 1) == words[position]
    end
    local changed, new_words = typed_amounts.convert(definition, words, M.lookup_of(session), is_literal), {}
    if not next(changed) then return line end
    for position, word in ipairs(words) do
        if is_literal(position) then
            new_words[word] = new_words[word] or {}
            table.insert(new_words[word], changed[position] or word)
        end
    end
    return replaced(line, new_words), function(typed) return replaced(typed, new_words) end
end

--- At a terminal, prints the amounts of a line that has succeeded.
---@param session ConsoleSession
---@param line string As it was sent.
function M.say(session, line)
    local may_have_amount = native.is_terminal(io.stderr) and line:find "%d"
    local definition = may_have_amount and session:knows_commands() and line_help.command_of(line)
    local note = definition and typed_amounts.note(definition, (command_line.split(line)), M.lookup_of(session))
    if note then program.note(note) end
end

return M
