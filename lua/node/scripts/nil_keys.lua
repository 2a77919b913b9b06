--- Remembers the keys to which a table's constructor has given nil. Lua keeps no trace of them, so `{ event = x }` is
--- compiled as `(note({ event = x }, "event"))`. The table and the line numbers stay the same.

local M = {}

--- The key of `note` among the globals. No variable can have this name.
M.GLOBAL = "(nil keys)"

--- The set of those keys, for each table that has any. Of the unnamed values, only the last one counts. Tables share
--- these sets. Only look tables up here, because `next` and `pairs` would sort them all.
---@type table<table, table<string|integer, true>>
M.of = setmetatable({}, { __mode = "k" })

--- For each result of `script.arguments`, the declared names that the user has left out. Those are nil on purpose.
---@type table<any, table<string, true>>
M.left_out = setmetatable({}, { __mode = "k" })

local NONE = {}
local MEMBERS_MAX = 16 -- Of one constructor. Each takes three of a function's 255 registers.

local lists = setmetatable({}, { __index = function(known, text)
    local keys = {}
    for key in text:gmatch "%S+" do keys[#keys + 1] = key:find "^%d+$" and tonumber(key) or key end
    known[text] = keys
    return keys
end })

--- For each set, the sets that have one more key.
local larger = { [NONE] = {} }

local function with_key(set, key)
    if not larger[set][key] then
        local new = { [key] = true }
        for old in pairs(set) do new[old] = true end
        larger[set][key], larger[new] = new, {}
    end
    return larger[set][key]
end

local function with_nil_keys(set, built, names)
    local keys = lists[names]
    for i = 1, #keys do
        if built[keys[i]] == nil then set = with_key(set, keys[i]) end
    end
    return set
end

---@param built table
---@param names string The keys with computed values, separated by spaces.
---@param ... any For each field that is written as in `event = request.event`, its key, that table and its member.
---@return table built
function M.note(built, names, ...)
    local set = with_nil_keys(NONE, built, names)
    for i = 1, select("#", ...), 3 do
        local key, owner, member = select(i, ...)
        if built[key] == nil and not (M.left_out[owner] or NONE)[member] then set = with_key(set, key) end
    end
    if set ~= NONE then M.of[built] = set end
    return built
end

local QUOTED_KEY = "^%s*[\"']([%a_][%w_]*)[\"']%s*]"
local OPENS = { ["{"] = true, ["("] = true, ["["] = true, ["function"] = true, ["do"] = true, ["if"] = true }
local CLOSES = { ["}"] = true, [")"] = true, ["]"] = true, ["end"] = true }

--- Ends a constructor's `field`, which lists the tokens outside further brackets. A value that ends with a literal, as
--- `x or nil` does, is never nil by mistake.
local function end_field(constructor)
    local field = constructor.field
    local is_member = #field == 5 and field[2] == "=" and field[4] == "." and (field[1] .. field[3]):find "^[%w_]+$"
    if is_member and field.is_computed and #constructor.members < MEMBERS_MAX then
        table.insert(constructor.members, (", %q, %s, %q"):format(field[1], field[3], field[5]))
    elseif field[2] == "=" and field[1] ~= "[" then
        if field.is_computed then table.insert(constructor.keys, field[1]) end
    elseif field[1] == "[" then
        if field.is_computed then constructor.keys[#constructor.keys + 1] = field.quoted end
    elseif field[1] then
        constructor.count = constructor.count + 1
        constructor.last = field.is_computed and field[#field - 1] ~= "unpack" and constructor.count or nil
    end
    constructor.field = {}
end

--- Returns the code with the calls of `note`, or nil if it needs none.
---@param source string It must compile.
---@return string?
function M.rewritten(source)
    local parts, copied, open, is_changed = {}, 0, {}, false
    local previous -- What the last token has ended.
    local function copy_through(position) parts[#parts + 1], copied = source:sub(copied + 1, position), position end
    for from, to, kind in require("base.lua_source").tokens(source) do
        local text, inner = source:sub(from, to), open[#open]
        if text == "_ENV" and not source:find("^%s*[.[]", to + 1) then return nil end -- It may replace the globals.
        if inner and (text == "," or text == ";" or text == "}") then
            end_field(inner)
        elseif inner and kind ~= "comment" then
            local field = inner.field
            local is_argument = field.is_computed and (kind == "string" or text == "{")
            if text == "[" and not field[1] then field.quoted = source:match(QUOTED_KEY, to + 1) end
            field[#field + 1], field.is_computed = text, kind == "name" or text == "(" or text == "[" or is_argument
        end
        if OPENS[text] then
            if text == "(" and previous == "wrapped" then parts[#parts + 1] = ";" end -- It starts a statement.
            if text == "{" then copy_through(from - 1) end
            open[#open + 1] = text == "{" and { after = #parts, keys = {}, count = 0, field = {},
                members = {}, is_argument = previous == "callable" }
            previous = nil
        elseif CLOSES[text] and table.remove(open) and (inner.keys[1] or inner.members[1] or inner.last) then
            inner.keys[#inner.keys + 1], is_changed = inner.last, true
            parts[inner.after] = parts[inner.after] .. ("(_ENV[%q]("):format(M.GLOBAL)
            copy_through(to)
            parts[#parts + 1] = (", %q%s))"):format(table.concat(inner.keys, " "), table.concat(inner.members))
            previous = inner.is_argument and "callable" or "wrapped"
        elseif kind ~= "comment" then
            previous = (kind == "name" or kind == "string" or text:find "^[])}]") and "callable"
        end
    end
    copy_through(#source)
    return is_changed and table.concat(parts) or nil
end

return M
