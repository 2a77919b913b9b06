--- Runs one line of a console session, which is either a command or Lua (docs/program/console.md).
local command_line = require "base.command_line"
local nil_keys = require "node.scripts.nil_keys"
local reject = require("base.errors").reject
local request_words = require "base.request_words"
local set_of = require("base.collections").set_of

--- What src/script/tasks/script_session.c provides for a line.
---@class ConsoleLine
---@field text string
---@field request string The request ID for a transaction that has none, or "".
---@field again boolean Whether the line was sent again after a lost connection.
---@field variables table The session's globals.
---@field globals table The VM's globals, which `variables` can hide.
---@field runtime table lua/node/scripts/runtime.lua
---@field chunks table The functions of src/sandbox/chunks.h.
---@field compile fun(code: string, variables: table): function?, string
---@field find_command fun(name: string): exists: boolean, is_transaction: boolean
---@field nearest_command fun(name: string): string?
---@field end_incomplete fun() Ends the task, and tells the client that more lines may complete the statement.
---@field needs_confirmation fun(): boolean Whether the running task is a line whose client confirms its writes.
---@field ask_client fun(kind: string, json: string): table? Only for such a line.

local LONE_KEYWORDS = set_of "nil true false break return do repeat"
local KEYWORDS = set_of "break do else elseif end false for function goto if local nil not repeat return then true \z
    until while"

--- A line may have megabytes, for which one pattern match would take too long.
local function trim(text)
    local first, last = text:find "%S" or #text + 1, #text
    while last > first and text:find("^%s", last) do last = last - 1 end
    return text:sub(first, last)
end

--- Returns the function that stores a result in `_`, and keeps the last three in `_1` to `_3`.
---@param line ConsoleLine
local function remembering(line)
    local globals = line.globals
    return function(value)
        globals._1, globals._2, globals._3 = value, globals._1, globals._2
        line.variables._ = value
    end
end

--- Replaces the latest result with the rows that the client has sorted or filtered (console/prompt/line_lists.lua).
---@param line ConsoleLine
local function replace_result(line, text)
    local require_builtin = line.runtime.require_builtin
    local value = require_builtin("node.scripts.order_fields").adapt(line.globals.json.decode(text))
    require_builtin("node.prompt.value_display").note_response(value)
    line.globals._1, line.variables._ = value, value
end

--- A line that was sent again may already have run, so it needs a request ID.
---@param line ConsoleLine
local function reject_repetition(line)
    if not line.again then return end
    reject("UNKNOWN", "the connection was lost while this was running: it may have run fully, partly or not at all",
        "check the result before you run it again")
end

-- ---- Commands --------------------------------------------------------------------------------

--- A command starts with its name, and does not continue like Lua. After a blank, a bracket may start a JSON list.
---@param line ConsoleLine
local function is_command(line, text)
    local name = text:match "^usher:[%w_-]*" or text:match "^[%w_-]+"
    if not name or not line.find_command(name) then return false end
    return text:find('^%s+%[[{["]', #name + 1) or not text:find("^%s*[=([.:,]", #name + 1)
end

local function split(text)
    if text:find("\0", 1, true) then
        reject("BADARG", "the line contains a zero byte", "remove it; arguments cannot contain zero bytes")
    end
    local words, closed, starts = command_line.split(text)
    if not closed then
        reject("BADARG", text:find("^[{[]", starts[#starts]) and "a { or [ is not closed" or "a quote is not closed",
            'write \\" for a literal quote')
    end
    return words, starts
end

---@param line ConsoleLine
local function command_words(line, text)
    local words, starts = split(text)
    local definition = text:find "%s[-\xE2]" and line.runtime.definition(words[1])
    local function is_quoted(position) return not text:find("^[-\xE2]", starts[position]) end
    if definition then
        local message, hint = request_words.swallowed_option(definition, words, is_quoted)
        if message then reject("BADARG", message, hint) end
    end
    if request_words.find_option(words, "--request") then return words end
    local _, is_transaction = line.find_command(words[1])
    if is_transaction and line.request ~= "" then
        return table.move(words, 2, #words, 4, { words[1], "--request", line.request })
    end
    reject_repetition(line)
    return words
end

-- ---- Lua -------------------------------------------------------------------------------------

---@param line ConsoleLine
local function is_variable(line, name) return rawget(line.variables, name) ~= nil or line.globals[name] ~= nil end

---@param line ConsoleLine
local function reject_word(line, word)
    local nearest = line.nearest_command(word)
    reject("NOTFOUND", ("there is no command or variable `%s`"):format(word),
        nearest and ("did you mean `%s`?"):format(nearest) or "`help all` lists the commands")
end

--- Raises an error if `text`, which has the syntax error `problem`, looks like a misspelled command.
---@param line ConsoleLine
local function reject_misspelling(line, text, problem)
    local word = text:match "^[%w_-]+"
    if not word or KEYWORDS[word] or is_variable(line, word) or text:find(" = ", 1, true) then return end
    if word == text then reject_word(line, word) end
    local nearest = text:find("^%s+[^%s=([.:,+*/<>~%%^]", #word + 1) and line.nearest_command(word)
    if not nearest then return end
    reject("NOTFOUND", ("there is no command `%s`"):format(word),
        ("did you mean `%s`? (as Lua: %s)"):format(nearest, problem))
end

---@param line ConsoleLine
local function compile_noting_nils(line, code)
    local chunk, problem = line.compile(code, line.variables)
    local noting = chunk and line.variables[nil_keys.GLOBAL] and code:find("{", 1, true) and nil_keys.rewritten(code)
    return noting and line.compile(noting, line.variables) or chunk, problem
end

--- Compiles `text` as an expression if possible, and otherwise as a statement. After `=` it must be an expression.
---@param line ConsoleLine
local function compile(line, text)
    -- To Lua, the options in `scrach --at 2h` are a comment.
    local word = text:match "^([%a_][%w_]*)[%s;]*$" or text:match "^([%a_][%w_]*)[ \t;]*%-%-[^[\n][^\n]*$"
    local is_keyword = LONE_KEYWORDS[word] or word ~= text and KEYWORDS[word]
    if word and not is_keyword and not is_variable(line, word) then reject_word(line, word) end
    local expression = text:match "^=%s*(.*)"
    local chunk, problem = compile_noting_nils(line, "return " .. (expression or text))
    if not chunk and not expression then chunk, problem = compile_noting_nils(line, text) end
    if chunk then return chunk end
    if problem:sub(-#"<eof>") == "<eof>" then line.end_incomplete() end
    reject_misspelling(line, text, problem)
    reject("BADARG", problem, "this is a Lua syntax error")
end

--- The tail calls keep this file out of the user's tracebacks.
---@param line ConsoleLine
return function(line)
    if line.text:find "^%-%-usher:modules" then
        return line.runtime.require_builtin("node.scripts.modules").add_to_console(line)
    end
    local switch = line.text:match "^%-%-usher:read%-only (%a+)$"
    if switch then return line.runtime.set_read_only(switch) end
    local result_at = line.text:match "^%-%-usher:result ()"
    if result_at then
        local stop = line.text:find("\n", result_at, true) or 0 -- A console of 0.9.0 adds a second line.
        return replace_result(line, line.text:sub(result_at, stop - 1))
    end
    local text = trim(line.text)
    if is_command(line, text) then
        return line.runtime.command(remembering(line), table.unpack(command_words(line, text)))
    end
    reject_repetition(line)
    local chunk = compile(line, text)
    if line.needs_confirmation and line.needs_confirmation() then line.runtime.guard_writes(line) end
    return line.runtime.statement(chunk, remembering(line))
end
