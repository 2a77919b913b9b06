--- Writes an example as lines for a spec of the new policy. They assert what differs, so they fail under the old one.
local collections = require "base.collections"
local core = require "usher.house.core"
local notation = require "usher.house.explorer.notation"
local sequences = require "usher.house.sequences"

local M = {}

local json = core.json
local CHART_BYTES_MAX, COLUMNS = 2000, 74 -- The report indents the lines by five more.
local UNITS = { { 86400000, "d" }, { 3600000, "h" }, { 60000, "m" }, { 1000, "s" }, { 1, "ms" } }

--- Returns a duration, such as "1d 3h".
---@param ms integer
---@return string
function M.span(ms)
    local parts = {}
    for _, unit in ipairs(UNITS) do
        if ms >= unit[1] then parts[#parts + 1], ms = ms // unit[1] .. unit[2], ms % unit[1] end
    end
    return table.concat(parts, " ")
end

--- Returns a user as the line `as` of a script names them.
---@param user? table
---@return string
function M.sender(user)
    if not user then return "admin" end
    if user.guest then return "guest " .. user.guest end
    return table.concat({ user.access, table.unpack(user.roles or {}) }, " ")
end

local function clock_text(ms) return os.date("!%Y-%m-%d %H:%M", ms // 1000) end

local function lua_text(text)
    if text:find '"' and not text:find "]]" and not text:find "]$" then return "[[" .. text .. "]]" end
    return ("%q"):format(text)
end

local function key_text(key) return tostring(key):find "^%a[%w_]*$" and key or ("[%q]"):format(key) end

--- Returns plain data as Lua after `lead`, with a line for each member of a table that does not fit on one.
local function folded(indent, lead, value)
    local line = indent .. lead .. notation.literal(value)
    if #line < COLUMNS or type(value) ~= "table" then return line end
    local lines, inner = { indent .. lead .. "{" }, indent .. "    "
    for _, key in ipairs(collections.sorted_keys(value)) do
        table.insert(lines, folded(inner, math.type(key) and "" or key_text(key) .. " = ", value[key]) .. ",")
    end
    return ("%s\n%s}"):format(table.concat(lines, "\n"), indent)
end

local function charts_text(charts)
    local text = notation.literal(charts)
    if #text <= CHART_BYTES_MAX then return ("    charts = %s,"):format(text) end
    local files = {}
    for i, id in ipairs(collections.sorted_keys(charts)) do
        files[i] = ('[%q] = io.open(%q):read "a"'):format(id, id .. ".json")
    end
    return ("    -- From `usher -w json chart ID`:\n    charts = { %s },"):format(table.concat(files, ", "))
end

--- Returns the statement that makes an example's house.
---@param example Example
---@return string
function M.house(example)
    local house, lines = collections.copy(example.search.venue.house), { "local house = test.house {" }
    house.seed = example.seed ~= 1 and example.seed or nil
    for _, key in ipairs { "rows", "areas", "charts", "events", "orders", "kv", "now", "seed", "plugins" } do
        if key == "charts" and house.charts then
            table.insert(lines, charts_text(house.charts))
        elseif house[key] then
            table.insert(lines, folded("    ", key .. " = ", house[key]) .. ",")
        end
    end
    return table.concat(lines, "\n") .. "\n}"
end

local function time_statement(ms)
    if ms % 60000 == 0 then return ('house:at "%s"'):format(clock_text(ms)) end
    return ("house:at(%d) -- %s after %s"):format(ms, M.span(ms % 60000), clock_text(ms))
end

--- Returns a call with a command line and what to expect of it.
local function expecting(method, line, want)
    local text = ("%s(%s, %s)"):format(method, line, notation.literal(want))
    return #text <= COLUMNS and text or ("%s(%s,\n%s)"):format(method, line, folded("    ", "", want))
end

--- Returns the parts of the new policy's rejection that tell it from what the old one did.
---@param example Example
local function rejection_of(example)
    local old, new = example.old, example.new
    if old.ok or old.text ~= new.text then return { code = new.text } end
    if old.message ~= new.message then return { message = new.message } end
    return { hint = (new.hint:gsub(";? ?possible: [^;]*", ""):gsub(";? ?rule [^;]* of policy %d+", "")) }
end

--- Returns the assertion that a field of a response has a value, or that it or the table around it is missing.
local function field_assertion(call, example)
    local value, path = json.decode(example.new.text), ""
    for key in example.difference.name:gmatch "[^.]+" do
        if type(value) ~= "table" then break end
        local index = math.tointeger(tonumber(key)) or key
        value, path = value[index], path .. key_text(index):gsub("^%a", ".%0")
    end
    if value == json.null or type(value) == "table" then return nil end
    return ("local response = %s\nassert.same(%s, response%s)"):format(call, notation.literal(value), path)
end

--- Returns the assertion about what a step has left behind, or else a comment that says what to check.
---@param example Example
local function state_assertion(example)
    local difference = example.difference
    local name, value = difference.name, difference.new
    local has_order = (name .. (value or "")):find "%$%d"
    if difference.kind == "data" and not has_order and not name:find "^\1" then
        return ("assert.same(%s, house:get %s)"):format(notation.literal(value and json.decode(value)), lua_text(name))
    end
    if difference.kind == "message" and not has_order and example.moves[#example.moves].words then
        local emits = {}
        for i, one in ipairs(example.new.emits) do emits[i] = { name = one.name, data = json.decode(one.json) } end
        return ("%s, house:emitted())"):format(folded("", "assert.same(", emits))
    end
    return (("-- Check here that %s is %s."):format(name, value or "not there"):gsub("%c", ""))
end

--- Returns the statements that send the last step, and expect what the new policy does.
---@param example Example
local function last_statements(example)
    local step, difference = example.moves[#example.moves], example.difference
    if step.at then return time_statement(step.at) .. "\n" .. state_assertion(example) end
    local user, line = step.user, lua_text(notation.line(step.words))
    local sender = user and { access = user.access, roles = user.roles, guest = user.guest }
    local house = sender and "house:as " .. notation.literal(sender) or "house"
    if example.percent then return ("%s:run %s"):format(house, line) end
    if not example.new.ok then return expecting(house .. ":refuses", line, rejection_of(example)) end
    local call, name, value = ("%s:grants %s"):format(house, line), difference.name, difference.new
    if difference.kind == "decision" then return call end
    if not difference.is_in_response or (value or ""):find "%$%d" then
        return call .. "\n" .. state_assertion(example)
    end
    if value and name:find "^[%a_]+$" then
        return expecting(house .. ":grants", line, { [name] = name == "seats" and value or json.decode(value) })
    end
    return field_assertion(call, example) or call .. "\n" .. state_assertion(example)
end

--- Returns the statements that play an example in its house.
---@param example Example
---@return string
function M.steps(example)
    local out, lines, has_senders = {}, {}, false
    local function flush()
        if not has_senders then
            for _, line in ipairs(lines) do line.sender = nil end
        end
        if lines[1] then out[#out + 1] = sequences.statement(sequences.script(lines)):sub(3):gsub("\n  ", "\n") end
        lines, has_senders = {}, false
    end
    if example.is_mixed then out[#out + 1] = "-- The house starts with the old policy." end
    for i = 1, #example.moves - 1 do
        local step = example.moves[i]
        if step.at then
            flush()
            out[#out + 1] = time_statement(step.at)
        else
            lines[#lines + 1] = { text = notation.line(step.words), sender = M.sender(step.user) }
            has_senders = has_senders or step.user ~= nil
        end
    end
    flush()
    if example.is_mixed then out[#out + 1] = 'house:deploy "policy.lua"' end
    out[#out + 1] = last_statements(example)
    return table.concat(out, "\n")
end

return M
