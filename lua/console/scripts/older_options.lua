--- Guesses from its text which options a script for a version before 0.8 has. These guesses must not change, because
--- released scripts depend on them (docs/reference/older-forms.md).
local gate = require "console.gate"
local lua_source = require "base.lua_source"
local native = require "console.native"
local program = require "console.program"

--- A pattern such as "%-%-limit (%d+)" also has several words.
local function is_message(text)
    return (text:find "%S%s+%S" or text:find("[-", 1, true)) and not text:find("%-%-", 1, true)
end

--- Returns the code of all files, without the comments and the messages.
---@param script ScriptFile
local function code_of(script)
    local parts = {}
    local function add(source)
        local at = 1
        for from, to, kind in lua_source.tokens(source) do
            if kind == "comment" or kind == "string" and is_message(source:sub(from + 1, to - 1)) then
                parts[#parts + 1], at = source:sub(at, from - 1), to + 1
            end
        end
        parts[#parts + 1] = source:sub(at)
    end
    add((script.text:gsub("^#[^\n]*", "")))
    for _, source in pairs(native.files(script.modules) or {}) do add(source) end
    return (table.concat(parts, "\n"):gsub("script%.dry_run", ""))
end

--- Returns whether the code spells out the option, or else has its name and a parser that removes the dashes.
local function has_option(code, option)
    code = code:gsub("%%%-", "-")
    if code:find("%f[%w_-]" .. option:gsub("%-", "%%-") .. "%f[^%w_-]") then return true end
    local has_parser = code:find("arguments", 1, true) or code:find "[\"']%^?%-%-[\"'(]"
    local name = option:match "^%-%-(.*)"
    return has_parser and name and code:find("[\"'.]" .. name:gsub("%-", "[_-]") .. "%f[^%w_-]")
end

--- Keeps a misplaced or misspelled option, such as --dry-run, from causing real writes. A script may have one of that
--- name itself.
---@param connection Connection
---@param line RunCommandLine
---@param script ScriptFile
return function(connection, line, script)
    local passed = line.passed or {}
    if not passed[1] or line.dry_run then return end
    local code = code_of(script)
    local is_forwarded = code:find "usher%.call%([^()]*unpack%(arg[,)]" -- The command rejects what it does not know.
    for _, option in ipairs(is_forwarded and {} or passed) do
        if not has_option(code, option) then line.unknown = line.unknown or option end
    end
    if not line.late then return end
    local is_own = code:find(line.late:match "%a+", 1, true) ~= nil
    line.misplaced = not is_own and line.late or nil
    program.note(("warning: %s after the script's name is only passed to the script; you may mean `usher run %s ...`")
        :format(line.late, line.late))
    if is_own and line.late ~= "--dry-run" or not gate.has_person() then return end
    if not gate.confirm(connection, "Run the script, with real writes?") then
        error({ text = "nothing was changed\n", status = program.FAILED }, 0)
    end
    line.misplaced, line.unknown = nil, line.unknown ~= line.late and line.unknown or nil
end
