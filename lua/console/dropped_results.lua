--- Finds calls that report a failure only in their results, and whose results the code drops.
--- Only copies of the programs of version 0.4.0 require this file. The current ones use console/check/mistakes.lua.
local lua_source = require "base.lua_source"

local BEFORE_EXPRESSION = {}
for word in ("and elseif function if in not or return until while"):gmatch "%S+" do BEFORE_EXPRESSION[word] = true end

--- Returns whether a call that follows the text `before` is a statement of its own.
local function starts_statement(before)
    local code = before:gsub("%-%-[^\n]*", "")
    local word = code:match "([%w_]+)%s*$"
    return word and not BEFORE_EXPRESSION[word] or code:find "[%]});\"']%s*$" ~= nil
end

--- Returns one warning for each such call.
---@param files table<string, string>
---@return string[]
return function(files)
    local hints = {}
    for _, call in ipairs { "(usher%.[%w_]+) *[{(\"']", "(http) *{", "(mail) *{" } do
        lua_source.search(hints, files, "%f[%w_]" .. call, function(name, _, _, before)
            return starts_statement(before) and ("a failure of %s goes unnoticed: use assert(...)"):format(name)
        end)
    end
    return hints
end
