--- Finds out whether a Lua statement has ended with `return`. A node runs each statement as a chunk of its own and does
--- not report that, so the console lets the statement say it.
local lua_source = require "base.lua_source"

local M = {}

local MARK = "--usher:returned"
local OPENERS = { ["do"] = true, ["function"] = true, ["if"] = true, ["repeat"] = true }

--- Returns the positions of the guards, which are the `return`s in a statement such as `if`, and that of a `return`
--- outside any statement. Those in functions do not count.
---@param code string
---@return integer[] guards, integer? final
function M.find(code)
    local guards, final, open, functions = {}, nil, {}, 0
    if not (code:find("return", 1, true) and load(code, "", "t")) then return guards end
    for from, to in lua_source.tokens(code) do
        local token = code:sub(from, to)
        if OPENERS[token] then
            table.insert(open, token)
            if token == "function" then functions = functions + 1 end
        elseif token == "end" or token == "until" then
            if table.remove(open) == "function" then functions = functions - 1 end
        elseif token == "return" and functions == 0 then
            if open[1] then table.insert(guards, from) else final = from end
        end
    end
    return guards, final
end

--- Returns the code to send for a statement. If one of its guards returns, `running.has_returned` is set.
---@param code string
---@param running RunningStatement
---@param hooks ConnectionHooks They are modified.
---@return string
function M.watch(code, running, hooks)
    local guards, on_frame = M.find(code), assert(hooks.on_frame)
    if not guards[1] then return code end
    for i = #guards, 1, -1 do
        code = ("%sprint(%q) %s"):format(code:sub(1, guards[i] - 1), MARK, code:sub(guards[i]))
    end
    function hooks.on_frame(kind, text, columns)
        local is_mark = kind == "out" and text == MARK .. "\n"
        if is_mark then running.has_returned = true else on_frame(kind, text, columns) end
    end
    return code
end

return M
