--- Implements `save FILE` in an ordinary console, which writes the statements that have succeeded as a client script.
local command_line = require "base.command_line"
local files = require "console.files"
local host = require "base.host"
local line_help = require "console.prompt.line_help"
local local_lines = require "console.prompt.local_lines"
local line_values = require "console.prompt.line_values"
local literal = require "console.scratch.literal"
local lua_source = require "base.lua_source"
local native = require "console.native"
local output_options = require "console.output_options"
local program = require "console.program"
local request_words = require "base.request_words"
local returns = require "console.prompt.returns"
local tokens_of = require "console.scratch.tokens"

-- These describe the console itself, or never end.
local NOT_FOR_SCRIPTS = { help = true, history = true, exit = true, watch = true, monitor = true, backup = true }

local HEADER = [[
-- Saved from the console. Try it with `usher run --dry-run %s`.

-- Shows a result and keeps it in `_`, as the console does. A rejection ends the script.
local function run_step(value, message, code, hint)
    if value == nil and code then error({ message = message, code = code, hint = hint }, 0) end
    if value == nil then return end
    show(value)
    %s
end
]]
local WORDS = [[

-- Returns the arguments of a command. An order, an event or a seat stands for its ID, and a list for its elements.
local function as_words(...)
    local all = {}
    for i = 1, select("#", ...) do
        local one = select(i, ...)
        if one == nil then error(("argument %d is nil"):format(i), 2) end
        for _, value in ipairs(type(one) == "table" and one[1] and one or { one }) do
            all[#all + 1] = type(value) == "table" and (value.order or value.seat or value.event) or value
        end
    end
    return table.unpack(all)
end
]]
local TEXT = [[

local function as_text(value) return type(value) == "table" and json.encode(value) or value end
]]
local LEFT_OUT = [[

-- Stands for a list that the console has sorted or filtered. Replace its call with Lua that selects those rows.
local function left_out(line)
    local function fail()
        error(("this needs the rows of `%s`; select them in Lua, in place of left_out"):format(line), 2)
    end
    return setmetatable({ fail = fail }, { __index = fail, __len = fail, __pairs = fail })
end
]]

--- Returns the words of a command line, each with the text that was typed for it.
local function words_of(line)
    local words, sources, at = {}, {}, line:find "%S"
    while at do
        local word, after = command_line.word_at(line, at)
        after = line:match("^%$%b()()%f[%s\0]", at) or after
        words[#words + 1], sources[#sources + 1] = word, line:sub(at, after - 1)
        at = line:find("%S", after)
    end
    return words, sources
end

local function command_code(script, definition, line)
    line = output_options.format_of_line(definition, line, script.typed)
    local words, sources = words_of((output_options.from_line(definition, line)))
    local arguments, parts, has_values = {}, {}, false
    for _, value in ipairs(request_words.values(definition, words)) do arguments[value.position] = value.argument end
    for i = 2, #words do
        local argument, source = arguments[i] or {}, sources[i]
        local expression, variable = line_values.expression(source, argument, script.typed)
        if expression and (not variable or variable:find "^_%d?$" or script.variables[variable]) then
            local takes_json = argument.type == "json" or argument.type == "string" and not argument.many
            has_values = has_values or not takes_json
            parts[#parts + 1] = takes_json and ("as_text(%s)"):format(expression) or expression
        elseif source:find "^@[^@]" and native.file_kind(words[i]:sub(2)) then
            table.insert(script.arguments, "@" .. program.shell_word(words[i]:sub(2)))
            parts[#parts + 1] = ("arg[%d]"):format(#script.arguments)
        elseif words[i - 1] == "--request" then -- With the same ID, a later run would do nothing.
            parts[#parts] = nil
        elseif not words[i]:find "^%-%-request=" then
            parts[#parts + 1] = literal(source:find "^@@" and words[i]:sub(2) or words[i])
        end
    end
    local name, list = words[1]:lower(), table.concat(parts, ", ")
    local field = name:gsub("-", "_")
    if has_values then list = "as_words(" .. list .. ")" end
    -- `usher.set` would store the typed JSON as text.
    if name:find "^%a[^_]*$" and lua_source.is_name(field) and field ~= "call" and field ~= "set" then
        return ("run_step(usher.%s(%s))"):format(field, list)
    end
    return ("run_step(usher.call(%s%s))"):format(literal(name), list ~= "" and ", " .. list or "")
end

local function lua_code(script, text)
    local code = text:gsub("^=%s*", "")
    for name in pairs(tokens_of.variables(code)) do script.variables[name] = true end
    local newline = code:find "%-%-[^\n]*$" and "\n" or ""
    local tokens = tokens_of.of(code)
    if not tokens[1] then return code end
    if code:find "^usher%s*[\"'(]" then return code end
    if load("return " .. code, "", "t") then return ("run_step(%s%s)"):format(code:gsub(";$", ""), newline) end
    -- At the prompt, a final `return` only shows its values, and a local variable ends with its statement.
    local _, final = returns.find(code)
    if final then
        local values = lua_source.without_comments(code:sub(final + #"return")):match "^%s*(.-)[%s;]*$"
        code = ("%srun_step(%s)"):format(code:sub(1, final - 1), values)
    end
    for _, token in ipairs(tokens) do
        if token.text == "local" and token.depth == 0 then return ("do\n%s\nend"):format(code) end
    end
    return code:find "^%(" and ";" .. code or code
end

--- Names what a command's line says about its output, which a script cannot repeat.
local function output_left_out(script, definition, statement, line)
    local parts = { select(2, output_options.from_line(definition, line)).columns and "--columns" or nil }
    if select(2, output_options.format_of_line(definition, line, script.typed)) then table.insert(parts, "-w") end
    if line_help.redirection(statement) then table.insert(parts, "> FILE") end
    return parts[1] and ("`%s` of `%s`"):format(table.concat(parts, "` and `"), definition.name)
end

--- Returns a statement as code, or nil if it does not belong into a script. The second result names what is left out,
--- unless that only concerns the console.
local function code_of(script, statement)
    local text = (select(2, line_help.redirection(statement)) or statement):match "^%s*(.-)%s*$"
    local definition, word, first = line_help.command_of(text), require("console.words").find(text), text:match "^%S*"
    local is_users = word and (definition and not definition.since or not word.patterns and script.variables[first])
    local action = word and not is_users and word.name or line_help.as_help(text)
    if action or text == "" or definition and NOT_FOR_SCRIPTS[definition.name] or text:find "%s%-%-follow%f[%s\0]" then
        return nil, (action == "run" or first == "backup") and first or nil
    end
    if local_lines.subcommand(text) then return nil, first end
    if not line_help.keep(text) then return nil, "a statement that may contain a password or a secret" end
    if definition and select(2, output_options.from_line(definition, text)).query then
        -- The next statements must not take other rows for its result.
        return ("_ = left_out(%s)\n_1, _2, _3 = _, nil, nil"):format(literal(text)),
            ("`%s` with --sort, --filter or --day, so a statement that uses its rows fails until you replace "
            .. "`left_out` in the file"):format(first)
    end
    if definition then
        return command_code(script, definition, text), output_left_out(script, definition, statement, text)
    end
    local is_lua = load(text, "", "t") or load("return " .. text:gsub("^=", ""), "", "t")
    if is_lua then return lua_code(script, text) end
    return nil, first
end

---@param session ConsoleSession
---@param path string
return function(session, path)
    if session.has_forgotten then
        program.fail("TOOBIG", ("the console keeps only %d statements for `save`"):format(#session.done))
    elseif native.file_kind(path) then
        program.fail("CONFLICT", path .. " exists already", "save to a new file; nothing was written")
    end
    line_help.define(host.json.decode(session.connection:definitions()))
    local script, lines, notes = { typed = session.typed, variables = {}, arguments = {} }, {}, {}
    for _, statement in ipairs(session.done or {}) do
        local code, left_out = code_of(script, statement)
        lines[#lines + 1], notes[#notes + 1] = code, left_out
    end
    if not lines[1] then program.fail("NOTFOUND", "no command or Lua statement has succeeded yet") end
    local body = table.concat(lines, "\n") .. "\n"
    local used = tokens_of.variables(body)
    local run = table.concat({ program.shell_word(path), table.unpack(script.arguments) }, " ")
    if script.arguments[1] then
        body = ("assert(arg[%d], %s)\n%s"):format(#script.arguments, literal("usage: usher run " .. run), body)
    end
    local has_history = used._1 or used._2 or used._3
    if has_history then body = "_1, _2, _3 = nil, nil, nil\n" .. body end
    local keep = has_history and "_, _1, _2, _3 = value, value, _1, _2" or "_ = value"
    local text = HEADER:format(run, keep)
    if used.as_words then text = text .. WORDS end
    if used.as_text then text = text .. TEXT end
    if used.left_out then text = text .. LEFT_OUT end
    local folder, name = path:match "^(.*)/([^/]*)$"
    files.create(folder or ".", name or path, text .. "\n" .. body)
    for _, note in ipairs(notes) do program.note("the script leaves out " .. note) end
    program.say(("Wrote %s to %s. Try it with `usher run --dry-run %s`.")
        :format(program.counted(#lines, "statement"), path, run))
end
