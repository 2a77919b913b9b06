--- Lets a configuration file's comparisons and lookups be watched, for which Lua has no metamethod that a text or nil
--- would call. `a == b` is compiled as `a | LEFT == RIGHT | b`, because `|` is the operator that binds just more
--- tightly, and `t[k]` as `t[key(k)]`. The line numbers stay the same. This is frozen, like
--- missing_values.lua: rewrite no other operator.
local lua_source = require "base.lua_source"

local M = {}

--- The key of the watcher among the globals. No variable can have this name.
M.GLOBAL = "(watcher)"

local NAME = "usher_operator_watcher"
local REPLACEMENTS = {
    ["=="] = (" | %s.left == %s.right | "):format(NAME, NAME),
    ["~="] = (" | %s.left ~= %s.right | "):format(NAME, NAME),
    ["["] = ("[%s.key("):format(NAME),
    ["]"] = ")]",
}

--- Returns the code that calls the watcher, or nil if it has nothing to watch.
---@param source string It must compile.
---@return string?
function M.rewritten(source)
    if not (source:find "[=~]=" or source:find "%[") then return nil end
    local parts, copied = { ("local %s = _ENV[%q];"):format(NAME, M.GLOBAL) }, 0
    for from, to in lua_source.tokens(source) do
        local replacement = REPLACEMENTS[source:sub(from, to)]
        if replacement then parts[#parts + 1], copied = source:sub(copied + 1, from - 1) .. replacement, to end
    end
    return table.concat(parts) .. source:sub(copied + 1)
end

--- Returns the watcher for one run of the file.
---@param is_equal fun(a: any, b: any): boolean? Decides a comparison, or returns nil to leave that to Lua.
---@param on_key fun(key: any)
---@return table
function M.watcher(is_equal, on_key)
    local open, depth = {}, 0 -- The left sides of the comparisons whose right side is being evaluated.
    local function take_left(a)
        depth = depth + 1
        open[depth] = a
        return a
    end
    local function take_right(_, b)
        local a = open[depth]
        depth = depth - 1
        local outcome = is_equal(a, b)
        if outcome == nil then return b end
        if outcome then return a end
        return {}
    end
    local function key(k)
        on_key(k)
        return k
    end
    local left, right = setmetatable({}, { __bor = take_left }), setmetatable({}, { __bor = take_right })
    return { left = left, right = right, key = key }
end

return M
