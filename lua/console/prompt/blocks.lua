--- Divides a block of console input, such as a paste, into the commands and Lua statements that run one after another.
--- Statements that share a local variable run as one. It has no side effects.
local command_line = require "base.command_line"
local indentation = require "console.editor.indentation"
local lua_source = require "base.lua_source"

local M = {}

---@class BlockStatement
---@field text string As it was typed. The texts of a block, joined by newlines, are that block.
---@field line integer The number of its first line.
---@field kind "command"|"statement"|"expression"|"unfinished"|"invalid"
---@field code? string What runs instead of `text`, if statements were joined.
---@field problem? Problem Why its locals cannot reach the statements that use them.

---@alias CommandTest fun(line: string): any Tells whether a line is a command, and not Lua.

--- Returns what follows a leading `> FILE`, or nil if there is none.
local function without_redirection(text)
    local at = text:match "^%s*>>?%s*()%S"
    return at and text:sub((select(2, command_line.word_at(text, at))))
end
M.without_redirection = without_redirection

--- With the final newline, an unclosed quote is a mistake, and not a reason to wait for more.
local function kind_of(text)
    local code, forced = (without_redirection(text) or text):gsub("^%s*=", "")
    local _, as_statement = load(code .. "\n", "", "t")
    if not as_statement and forced == 0 then return "statement" end
    local _, as_expression = load("return " .. code .. "\n", "", "t")
    if not as_expression then return "expression" end
    local wants_more = as_expression:find "<eof>$" or forced == 0 and as_statement and as_statement:find "<eof>$"
    return wants_more and "unfinished" or "invalid"
end

--- Returns the position of the statement that a line such as `:upper()` or `- fee` continues, and their joint text.
local function continued(list, line)
    if kind_of(line) ~= "invalid" and not line:find "^%s*%-[^-]" and not line:find "^%s+{" then return nil end
    for at = #list, 1, -1 do
        if list[at].kind == "command" then return nil end
        line = list[at].text .. "\n" .. line
        if lua_source.without_comments(list[at].text):find "%S" then return kind_of(line) ~= "invalid" and at, line end
    end
end

--- Returns the statements of a block, without joining any. A blank line is a statement too.
---@param text string
---@param is_command CommandTest
---@return BlockStatement[]
function M.split(text, is_command)
    local list, number = {}, 0
    for line in (text .. "\n"):gmatch "([^\n]*)\n" do
        local last = list[#list]
        number = number + 1
        if last and last.kind == "unfinished" then
            last.text = last.text .. "\n" .. line
            last.kind = kind_of(last.text)
        elseif is_command(without_redirection(line) or line) then
            list[#list + 1] = { text = line, line = number, kind = "command" }
        else
            local at, joint = continued(list, line)
            local statement = at and { text = joint, line = list[at].line } or { text = line, line = number }
            for i = #list, at or #list + 1, -1 do list[i] = nil end
            list[#list + 1], statement.kind = statement, kind_of(statement.text)
        end
    end
    return list
end

-- ---- Local variables -------------------------------------------------------------------------

local function as_lua(statement, form) return form:format((statement.text:gsub("^%s*=", ""))) end

--- Returns the names that a statement declares outside any block.
local function locals_of(text)
    local names, depth, state = {}, 0, nil
    text = lua_source.without_comments(text):gsub("<%s*%l+%s*>", "")
    for from, to, kind in lua_source.tokens(text) do
        local token = text:sub(from, to)
        if state == "before name" and kind == "name" then
            names[#names + 1], state = token, "after name"
        else
            local precedes_name = token == "local" and depth == 0 or state == "before name" or state and token == ","
            state = precedes_name and "before name" or nil
        end
        if indentation.OPENERS[token] then depth = depth + 1 end
        if indentation.CLOSERS[token] then depth = depth - 1 end
    end
    return names
end

--- Lua's compiler decides, since it knows fields, strings and inner variables of that name. The code does not run.
local function code_uses(code, name)
    local make = load(("local _ENV, %s return function(...) %s\nend"):format(name, code), "", "t")
    return make and (debug.getupvalue(make(), 1) == name or debug.getupvalue(make(), 2) == name)
end

local function uses(statement, name)
    local text = statement.text
    if not text:find(name, 1, true) then return false end
    local code = (without_redirection(text) or text):gsub("^%s*=", "")
    if code_uses(code, name) or code_uses("return " .. code, name) then return true end
    for at in text:gmatch "%s%$()" do
        if code_uses("return " .. (text:match("^%b()", at) or text:match("^%S*", at)), name) then return true end
    end
    return false
end

--- Returns, by the position of a statement, the last use of its locals.
local function last_uses(list)
    local declared_at, found = {}, {}
    for at, statement in ipairs(list) do
        for name, declaration in pairs(declared_at) do
            if uses(statement, name) then found[declaration] = { at = at, name = name } end
        end
        for _, name in ipairs(statement.kind == "statement" and locals_of(statement.text) or {}) do
            declared_at[name] = at
        end
    end
    return found
end

--- Returns the statements as one, or nil and the one that is not Lua. Values are shown as if each ran alone.
local function joined(list, first, last)
    local texts, codes = {}, {}
    for at = first, last do
        local statement, code = list[at], list[at].text
        if statement.kind == "command" or without_redirection(code) then return nil, statement end
        if at == last and load(as_lua(statement, "return %s"), "", "t") then
            code = as_lua(statement, "return %s")
        elseif statement.kind == "expression" then
            code = ("show(%s)"):format(lua_source.without_comments(as_lua(statement, "%s")):gsub(";%s*$", ""))
        end
        texts[#texts + 1], codes[#codes + 1] = statement.text, code:gsub("^%s*%(", ";%0")
    end
    return { text = table.concat(texts, "\n"), code = table.concat(codes, "\n"), line = list[first].line,
        kind = "statement" }
end

--- Returns the statements of a block as they run.
---@param text string
---@param is_command CommandTest
---@return BlockStatement[]
function M.statements(text, is_command)
    local list, result, first = M.split(text, is_command), {}, 1
    local used = last_uses(list)
    while list[first] do
        local at, last, name = first, first, nil
        while at <= last do
            if used[at] and used[at].at > last then last, name = used[at].at, used[at].name end
            at = at + 1
        end
        local whole, obstacle
        if last > first then whole, obstacle = joined(list, first, last) end
        list[first].problem = obstacle and { code = "BADARG", hint = "omit `local`",
            message = ("line %d uses the local `%s`, which ends before the command in line %d")
                :format(list[last].line, name, obstacle.line) }
        result[#result + 1], first = whole or list[first], (whole and last or first) + 1
    end
    return result
end

--- Tells whether Lua code defines a function, a rule or a command of this name.
---@param code string
---@param name string
---@return boolean
function M.defines(code, name)
    local pattern = name:gsub("%p", "%%%0")
    code = " " .. lua_source.without_comments(code)
    local is_named = code:find("%Wname%s*=%s*[\"']" .. pattern .. "[\"']")
    return (code:find("%sfunction%s+" .. pattern .. "%s*%(") or code:find("%s" .. pattern .. "%s*=%s*function%W")
        or is_named and (code:find "%srule%s*[{(]" or code:find "%scommand%s*[{(]")) ~= nil
end

--- Returns the positions of a statement and of those that declare the locals it needs.
local function with_locals(list, position)
    local is_needed = { [position] = true }
    for user = position, 2, -1 do
        local is_hidden = {}
        for at = is_needed[user] and user - 1 or 0, 1, -1 do
            for _, name in ipairs(list[at].kind == "statement" and locals_of(list[at].text) or {}) do
                if not is_hidden[name] and uses(list[user], name) then is_needed[at] = true end
                is_hidden[name] = true
            end
        end
    end
    return is_needed
end

--- Returns the last definition of `name` in a block, with the locals that it needs. What else runs with them as one
--- statement becomes a comment, because it may either fill one of those locals or book a seat.
---@param text string
---@param name string
---@param is_command CommandTest
---@return string?
function M.definition(text, name, is_command)
    local found, position
    for _, statement in ipairs(M.statements(text, is_command)) do
        local parts = M.split(statement.text, is_command)
        for at, part in ipairs(parts) do
            if part.kind ~= "command" and M.defines(part.text, name) then found, position = parts, at end
        end
    end
    if not found then return nil end
    if found[position].kind == "invalid" then return text end -- Nothing of this block has run.
    local is_needed, texts = with_locals(found, position), {}
    for at, part in ipairs(found) do
        local is_kept = is_needed[at] or not lua_source.without_comments(part.text):find "%S"
        texts[at] = is_kept and part.text or "-- " .. part.text:gsub("\n", "\n-- ")
    end
    return table.concat(texts, "\n")
end

return M
