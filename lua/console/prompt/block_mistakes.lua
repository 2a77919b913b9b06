--- Finds what would stop a block halfway and can be known before any of it runs.
local blocks = require "console.prompt.blocks"
local command_line = require "base.command_line"
local did_you_mean = require "base.did_you_mean"
local line_help = require "console.prompt.line_help"
local local_lines = require "console.prompt.local_lines"
local lua_source = require "base.lua_source"
local option_mistakes = require "console.prompt.option_mistakes"
local shell_habits = require "console.prompt.shell_habits"
local words = require "console.words"

local function has_open_quote(line)
    local is_for_node = line_help.command_of(line) and not local_lines.subcommand(line)
    return not select(2, (is_for_node and command_line.split or local_lines.split)(line))
end

--- New commands come from an admin's commands, and from the console's words and subcommands.
local function may_add_commands(line)
    local definition = line_help.command_of(line)
    return not definition or definition.access == "admin" or local_lines.subcommand(line) ~= nil
end

--- Returns the first word of a line that is no Lua, but has the form of a command.
local function command_word(line)
    local word = line:match "^%s*([%w_:-]+) +[^%s=(][^\n]*$" or line:match "^%s*([%w_:-]+)%s*$"
    return not lua_source.KEYWORDS[word] and word or nil
end

local function at_line(statement, problem)
    if problem then problem.message = ("line %d: %s"):format(statement.line, problem.message) end
    return problem
end

local function unknown_command(statement, word)
    if word == "usher" then
        return at_line(statement, { code = "BADARG", message = "commands have no leading `usher` in the console" })
    end
    local near = did_you_mean.nearest(word, line_help.commands())
    return { code = "NOTFOUND", message = ("line %d: there is no command `%s`"):format(statement.line, word),
        hint = near and ("did you mean `%s`?"):format(near) }
end

local function syntax_error(statement, code)
    local _, message = load(("\n"):rep(statement.line - 1) .. code:gsub("^%s*=", "return "), "=console", "t")
    return message and { code = "BADARG", message = message }
end

local function has_no_break_space(line)
    local bare = line:gsub('%b""', ""):gsub("%b''", "")
    return bare:find "\u{A0}" or bare:find "\u{202F}"
end

--- Returns the mistake of text from a shell script or a mail. Lua would take `# tonight` for a length.
local function pasting_mistake(statement)
    local text = statement.text
    if text:find "^%s*#+[%s!]" or text:find "^%s*#+$" then
        return { code = "BADARG", message = "`#` does not start a comment in the console",
            hint = "start a comment with --; for a length, put no space after #" }
    end
    if (statement.kind == "command" or statement.kind == "invalid") and has_no_break_space(text) then
        return { code = "BADARG", message = "this has a no-break space, as a mail or a web page writes it",
            hint = "type the spaces again; if it belongs to a value, put that in quotes" }
    end
end

local function starts_copy(line) return (words.find(line) or {}).name == "scratch" end

--- A single statement cannot run halfway, so the node reports its mistakes.
local function first_of_several(statements, is_in_copy)
    local earlier, is_open = "", is_in_copy
    for _, statement in ipairs(statements) do
        local line = blocks.without_redirection(statement.text) or statement.text
        local word, mistake = statement.kind == "invalid" and command_word(line), nil
        if statement.kind == "command" then
            local open_quote = has_open_quote(line)
                and { code = "BADARG", message = "a quote or bracket is not closed" }
            mistake = open_quote or shell_habits.mistake(line)
            if not (mistake or is_in_copy) then mistake = option_mistakes(line) end
            mistake = at_line(statement, mistake)
            is_open, is_in_copy = is_open or may_add_commands(line), is_in_copy or starts_copy(line)
        elseif word then
            local may_exist = is_open or earlier:find(word, 1, true) -- Lua may have deployed it.
            mistake = not may_exist and unknown_command(statement, word)
        elseif statement.kind == "invalid" or statement.kind == "unfinished" or statement.code then
            mistake = syntax_error(statement, statement.code or line)
        elseif not is_open then
            mistake = statement.problem
        end
        if mistake then return mistake end
        if statement.kind == "statement" then earlier = earlier .. line end
    end
    return nil
end

--- Returns the first mistake, or nil.
---@param statements BlockStatement[]
---@param is_in_copy boolean In a scratch copy, any statement may define commands and keep locals.
---@return Problem?
return function(statements, is_in_copy)
    for _, statement in ipairs(statements) do
        local mistake = at_line(statement, pasting_mistake(statement))
        if mistake then return mistake end
    end
    return statements[2] and first_of_several(statements, is_in_copy)
end
