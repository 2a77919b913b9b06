--- Formats any Lua value as readable text, including the values that JSON cannot represent: functions, cycles, and
--- tables with holes or mixed keys. It runs in the policy VM and in the script VM, whose `pairs` sorts keys.
local LINE_WIDTH = 72 -- A table that fits in this many columns stays on one line.
local DEPTH_MAX = 20
local VALUES_MAX = 10000 -- Limits the output, which can grow exponentially if tables share subtables.

local RESERVED = {}
for word in ([[and break do else elseif end false for function goto if in local nil not or repeat return then true
    until while]]):gmatch "%a+" do RESERVED[word] = true end

local ESCAPES = { ["\n"] = "\\n", ["\t"] = "\\t", ["\r"] = "\\r", ['"'] = '\\"', ["\\"] = "\\\\" }

local function escape(byte) return ESCAPES[byte] or ("\\x%02X"):format(byte:byte()) end

--- Returns a string as a Lua literal that is valid UTF-8 and has no control characters.
local function quoted(text)
    local to_escape = utf8.len(text) and '[%c"\\]' or '[%c"\\\128-\255]' -- In invalid UTF-8, also all non-ASCII bytes.
    return '"' .. text:gsub(to_escape, escape) .. '"'
end

local format_value

--- Returns the text of each entry of a table. The keys 1, 2, 3 and so on are omitted, as in a Lua list.
local function entries_of(state, value, path, depth)
    local entries, position = {}, 1
    for key, member in pairs(value) do
        if state.values >= VALUES_MAX then
            entries[#entries + 1] = "..."
            break
        end
        local is_name = type(key) == "string" and key:find "^[%a_][%w_]*$" and not RESERVED[key]
        local label = is_name and key or "[" .. format_value(state, key, path, depth + 1) .. "]"
        local text = format_value(state, member, path .. (is_name and "." or "") .. label, depth + 1)
        if key == position then position = position + 1 else text = label .. " = " .. text end
        entries[#entries + 1] = text
    end
    return entries
end

--- Formats a table, on one line if it fits. `path` is its position in the whole value, and state.open maps the
--- enclosing tables to their paths, so that cycles can be reported.
local function format_table(state, value, path, depth)
    if state.open[value] then return ("<cycle: %s>"):format(state.open[value]) end
    if depth >= DEPTH_MAX then return "{ ... }" end
    state.open[value] = path
    local entries = entries_of(state, value, path, depth)
    state.open[value] = nil
    if #entries == 0 then return "{}" end
    local line, indent = "{ " .. table.concat(entries, ", ") .. " }", ("  "):rep(depth)
    if #indent + #line <= LINE_WIDTH then return line end
    return "{\n  " .. indent .. table.concat(entries, ",\n  " .. indent) .. "\n" .. indent .. "}"
end

--- Formats a value of any type, and counts it toward the limit VALUES_MAX. `path` and `depth` say where the value is
--- nested in the outermost table.
function format_value(state, value, path, depth)
    local kind = type(value)
    state.values = state.values + 1
    if kind == "string" then return quoted(value) end
    if kind == "table" then return format_table(state, value, path, depth) end
    if kind == "function" or kind == "userdata" then return "<" .. tostring(value) .. ">" end
    return tostring(value)
end

--- Returns the value as text in Lua's table syntax. Anything that has no literal appears in angle brackets.
---@param value any
---@return string
return function(value) return format_value({ open = {}, values = 0 }, value, "value", 0) end
