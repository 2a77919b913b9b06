--- Writes the result of a comparison: each example in words and as lines for a spec, and what remains unknown.
local changes = require "usher.test.compare.changes"
local collections = require "base.collections"
local notation = require "usher.test.explorer.notation"
local sequences = require "usher.test.sequences"

local M = {}

local VALUE_BYTES_MAX, CHART_BYTES_MAX, LINE_BYTES_MAX = 200, 2000, 110
local UNITS = { { 86400000, "d" }, { 3600000, "h" }, { 60000, "m" }, { 1000, "s" }, { 1, "ms" } }
local DECISIONS = { accepted = "Now accepted", rejected = "Now rejected", fails = "Now fails with an error" }
local HEADINGS = { money = "Another amount", response = "Another response", order = "Another change of an order",
    data = "Other stored data", job = "Other jobs", message = "Other messages to scripts",
    event = "Another change of an event", wording = "Only other wording" }

local function span_text(ms)
    local parts = {}
    for _, unit in ipairs(UNITS) do
        if ms >= unit[1] then parts[#parts + 1], ms = ms // unit[1] .. unit[2], ms % unit[1] end
    end
    return table.concat(parts, " ")
end

local function clock_text(ms) return os.date("!%Y-%m-%d %H:%M", ms // 1000) end

local function lua_text(text)
    if text:find '"' and not text:find "]]" and not text:find "]$" then return "[[" .. text .. "]]" end
    return ("%q"):format(text)
end

local function sender_of(user)
    if not user then return "admin" end
    if user.guest then return "guest " .. user.guest end
    return table.concat({ user.access, table.unpack(user.roles or {}) }, " ")
end

local function time_statement(ms)
    if ms % 60000 == 0 then return ('house:at "%s"'):format(clock_text(ms)) end
    return ("house:at(%d) -- %s after %s"):format(ms, span_text(ms % 60000), clock_text(ms))
end

--- Returns the statement that sends the last step, and expects what the new policy does.
---@param example Example
local function last_statement(example)
    local step, new = example.moves[#example.moves], example.new
    if step.at then return time_statement(step.at) end
    local user, line = step.user, lua_text(notation.line(step.words))
    local sender = user and { access = user.access, roles = user.roles, guest = user.guest }
    local house = sender and "house:as " .. notation.literal(sender) or "house"
    if example.percent then return ("%s:run %s"):format(house, line) end
    if not new.ok then return ('%s:refuses(%s, { code = "%s" })'):format(house, line, new.text) end
    local name, value = example.difference.name, example.difference.new
    if example.difference.kind == "money" and name:find "^%a+$" and value then
        return ("%s:grants(%s, { %s = %s })"):format(house, line, name, value)
    end
    return ("%s:grants %s"):format(house, line)
end

--- Returns the options of a house as Lua.
---@param example Example
local function house_statement(example)
    local house, parts = example.search.venue.house, {}
    for _, key in ipairs { "rows", "areas", "charts", "events", "orders", "kv", "now", "plugins" } do
        local text = house[key] and notation.literal(house[key])
        if key == "charts" and text and #text > CHART_BYTES_MAX then
            local charts = {}
            for i, id in ipairs(collections.sorted_keys(house.charts)) do
                charts[i] = ('[%q] = io.open(%q):read "a"'):format(id, id .. ".json")
            end
            text = ("{ %s }, -- from `usher -w json chart ID`"):format(table.concat(charts, ", "))
        end
        if key == "events" and text and #text > LINE_BYTES_MAX and not house.events[1] then
            local events = {}
            for i, id in ipairs(collections.sorted_keys(house.events)) do
                events[i] = ("        %s,\n"):format(notation.literal { [id] = house.events[id] }:sub(3, -3))
            end
            text = "{\n" .. table.concat(events) .. "    }"
        end
        parts[#parts + 1] = text and ("    %s = %s%s\n"):format(key, text, text:find "`$" and "" or ",") or nil
    end
    return "local house = test.house {\n" .. table.concat(parts) .. "}"
end

---@param example Example
---@param house string The statement that makes the house, or a comment.
local function spec_lines(example, house)
    local out, lines, has_senders = { house }, {}, false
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
            lines[#lines + 1] = { text = notation.line(step.words), sender = sender_of(step.user) }
            has_senders = has_senders or step.user ~= nil
        end
    end
    flush()
    if example.is_mixed then out[#out + 1] = 'house:deploy "policy.lua"' end
    out[#out + 1] = last_statement(example)
    return table.concat(out, "\n")
end

local function shortened(text)
    if #text <= VALUE_BYTES_MAX then return text end
    return text:sub(1, VALUE_BYTES_MAX):gsub("[\xc0-\xff][\x80-\xbf]*$", "") .. "..."
end

---@param example Example
---@param side "old"|"new"
local function outcome_text(example, side)
    local difference, outcome = example.difference, example[side]
    if example.percent then
        return ("%s is %s in about %d%% of such requests"):format(difference.name, difference.old or "not there",
            example.percent[side])
    elseif not outcome.ok then
        return shortened(outcome.text .. " " .. outcome.message .. (outcome.hint ~= "" and "; " .. outcome.hint or ""))
    elseif difference.kind == "decision" then
        return "accepted"
    end
    local value = difference[side]
    if value and difference.name:find "_at$" and (tonumber(value) or 0) > example.now then
        return ("%s is %s later"):format(difference.name, span_text(math.tointeger(tonumber(value)) - example.now))
    end
    return shortened(("%s is %s"):format(difference.name, value or "not there"))
end

--- Returns when the last step happens, if the example lets time pass.
---@param example Example
local function time_text(example)
    local has_waited, event = false, nil
    for _, step in ipairs(example.moves) do
        has_waited = has_waited or step.at
        for _, one in ipairs(step.words and example.events or {}) do
            if one.event == step.words[2] and math.type(one.starts_at) then event = one end
        end
    end
    if not has_waited then return "" end
    local left = event and event.starts_at - example.now
    if left == 0 then return (", at the start of %s"):format(event.event) end
    if left and left > 0 then return (", %s before the start of %s"):format(span_text(left), event.event) end
    return (", %s later"):format(span_text(example.now - example.search.start[3].now))
end

---@param example Example
local function request_text(example)
    local moves, earlier = example.moves, {}
    for i = 1, #moves - 1 do earlier[#earlier + 1] = moves[i].words end
    local last = moves[#moves]
    local text = last.words and ("`%s`"):format(shortened(notation.line(last.words))) or "time passes"
    if last.user then text = text .. " as " .. sender_of(last.user) end
    if earlier[2] then
        text = ("%s after %d other requests"):format(text, #earlier)
    elseif earlier[1] then
        text = ("%s after `%s`"):format(text, shortened(notation.line(earlier[1])))
    end
    return text .. time_text(example)
end

local function example_text(example, number, first_with)
    local difference, house = example.difference, house_statement(example)
    local heading = difference.kind == "decision" and DECISIONS[difference.new] or HEADINGS[difference.kind]
    local out = { ("%d. %s: %s"):format(number, example.percent and "Other odds" or heading, request_text(example)),
        "   before: " .. outcome_text(example, "old"), "   now:    " .. outcome_text(example, "new") }
    if example.causes[1] then out[#out + 1] = "   cause:  " .. changes.places(example.causes) end
    local verbs, last = collections.copy(example.verbs), example.moves[#example.moves]
    verbs[last.words and last.words[1] or "time"] = nil
    if next(verbs) then out[#out + 1] = "   also:   " .. table.concat(collections.sorted_keys(verbs), ", ") end
    example.spec = spec_lines(example, house)
    local earlier = first_with[house]
    local shown = earlier and spec_lines(example, ("-- In the house of example %d:"):format(earlier))
    first_with[house] = first_with[house] or number
    return table.concat(out, "\n") .. "\n\n     " .. (shown or example.spec):gsub("\n", "\n     ") .. "\n"
end

local function summary(result)
    local compared = ("compared: %d requests under both policies, in the venues of %s"):format(result.steps,
        table.concat(result.origins, ", "):gsub(", ([^,]*)$", " and %1"))
    if not result.origins[1] then return "compared: nothing, because no venue could be set up" end
    for _, example in ipairs(result.examples) do
        if example.difference.kind ~= "wording" then return compared .. "; they differ" end
    end
    return compared .. (result.examples[1] and "; no decision differed, but some wording did" or "; none differed")
end

--- Returns the report, and gives each example its `spec`.
---@param result CompareResult
---@return string
function M.text(result)
    if result.is_same_code then return "compared: the code is the same, apart from comments and white space\n" end
    local out, first_with = { summary(result) }, {}
    for i, example in ipairs(result.examples) do
        out[#out + 1] = (i == 1 and "\n" or "") .. example_text(example, i, first_with)
    end
    local function add(is_wanted, text, ...) out[#out + 1] = is_wanted and text:format(...) or nil end
    add(result.more > 0, "Further differences, which are not shown: %d.", result.more)
    add(result.unexplained[1], "Changed, but no difference was found: %s. That is no proof that there is none.",
        changes.places(result.unexplained))
    add(result.never_ran[1],
        "Changed, but never ran: %s. Write a spec that gets there, and the comparison starts from it.",
        changes.places(result.never_ran))
    add(result.has_chance, "Some outcomes differed only as random numbers do, and are not counted.")
    add(result.origins[1] and not result.sells,
        "Neither policy accepted any booking. Describe a suitable house in a spec.")
    add(result.is_cut,
        "Stopped early, to end within ten seconds. `usher policy diff --moves N` has no time limit.")
    add(true, "Left out: %s.", table.concat(result.left_out, "; "))
    return table.concat(out, "\n") .. "\n"
end

return M
