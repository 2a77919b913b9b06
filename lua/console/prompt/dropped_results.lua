--- Tells from a statement's code whether it looks at the result of a command.
local bytecode = require "checker.bytecode"

local M = {}

local LOADS = require("base.collections").set_of "MOVE GETUPVAL GETTABLE GETI SELF CLOSURE CALL"

local function compile(text)
    local code = text:gsub("^%s*=", "")
    return bytecode.compile("return " .. code) or bytecode.compile(code)
end

---@param f Prototype
local function reads_global(f, name)
    for _, instruction in ipairs(f.code) do
        if instruction.op == "GETTABUP" and f.constants[instruction.c + 1].value == name then return true end
    end
    for _, inner in ipairs(f.functions) do
        if reads_global(inner, name) then return true end
    end
    return false
end

---@param text string A statement.
---@param name string A global variable.
---@return boolean
function M.reads(text, name)
    local main = compile(text)
    return main ~= nil and reads_global(main, name)
end

--- Notes in `found` what becomes of the results of the call at `position`.
local function judge(text, f, position, found)
    local call, following = f.code[position], f.code[position + 1]
    local results = call.c - 1
    if results < 0 then return end -- They all go to a function such as `assert`.
    local is_read, global = results > 0, nil
    if results == 1 and following.op == "SETTABUP" and following.c == call.a and not following.k then
        global = f.constants[following.b + 1].value
        is_read = global:find "^_" or M.reads(text, global)
    elseif results == 1 then
        for _, variable in ipairs(f.locals) do
            if variable.from == position + 1 and variable.name:find "^%a" then
                is_read = select(2, text:gsub("%f[%w_]" .. variable.name .. "%f[^%w_]", "")) > 1
            end
        end
    end
    if is_read then found.is_read = true elseif global then found.global = global else found.is_dropped = true end
end

---@param f Prototype
local function find_calls(text, f, field, found)
    local names = {} -- By register.
    for position, instruction in ipairs(f.code) do
        local op, a = instruction.op, instruction.a
        if op == "CALL" and (names[a] == "usher." .. field or names[a] == "usher.call") then
            judge(text, f, position, found)
        end
        if op == "GETTABUP" then
            names[a] = f.constants[instruction.c + 1].value
        elseif op == "GETFIELD" then
            names[a] = names[instruction.b] == "usher" and "usher." .. f.constants[instruction.c + 1].value or nil
        elseif LOADS[op] then
            names[a] = nil
        end
    end
    for _, inner in ipairs(f.functions) do find_calls(text, inner, field, found) end
    return found
end

--- Tells whether a statement calls a command, and nowhere looks at its result.
---@param text string
---@param command string
---@return boolean is_unread
---@return string? global The variable in which a later statement can still look at it.
function M.find(text, command)
    local main = compile(text)
    local found = main and find_calls(text, main, (command:gsub("^usher:", ""):gsub("%-", "_")), {}) or {}
    if found.is_read or not (found.is_dropped or found.global) then return false end
    return true, not found.is_dropped and found.global or nil
end

return M
