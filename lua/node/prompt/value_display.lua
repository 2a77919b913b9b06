--- Decides how the console displays a Lua value. The client's rows and columns suit responses and flat data. A value
--- that they would misrepresent is sent in Lua's syntax too (the frame `lua` in docs/reference/resp.md).
local any_next = require("base.codecs").any_next
local inspect = require "base.inspect"

local M = {}

-- What rows and columns lose of a value. DETAIL is such as the quotes of "1", or an empty field.
local NOTHING, DETAIL, STRUCTURE, CONTENT = 0, 1, 2, 3

local TIME_MIN = 1e11 -- The client may show a larger number as a time.

local LISTS_WAITING_MAX = 16
local WEAK_VALUES = { __mode = "v" }

local responses = setmetatable({}, { __mode = "k" })

--- The rows of the latest lists, which are not yet in `responses`. Adding them costs the collector much time, and most
--- are soon gone.
---@type table[][]
local waiting = {}

local function note_oldest_rows()
    for _, row in any_next, table.remove(waiting, 1) do responses[row] = true end
end

--- Remembers a response and its rows, which keep the layout that they have after a command.
---@param response any
function M.note_response(response)
    if type(response) ~= "table" then return end
    responses[response] = true
    if response[1] == nil then return end
    local rows, type = setmetatable({}, WEAK_VALUES), type
    for i, row in ipairs(response) do
        if type(row) == "table" then rows[i] = row end
    end
    waiting[#waiting + 1] = rows
    if #waiting > LISTS_WAITING_MAX then note_oldest_rows() end
end

--- JSON sees only a table's own entries, and a read-only library such as `math` has none.
local function hides_content(value)
    local meta = getmetatable(value)
    if meta == false then
        local iterate, state, start = pairs(value)
        return any_next(value) == nil and iterate(state, start) ~= nil
    end
    return type(meta) == "table" and (rawget(meta, "__pairs") or rawget(meta, "__tostring") and not any_next(value))
end

--- The client leaves out or adds fields if it takes a table for one of these responses.
local function resembles_response(value)
    return rawget(value, "order") or rawget(value, "orders") or rawget(value, "counts") or rawget(value, "more")
        or rawget(value, "free")
end

local function is_ambiguous(text, in_cell)
    return text == "" or tonumber(text) or text == "true" or text == "false" or text == "nil"
        or text:find(in_cell and "[%c =]" or "%c")
end

--- `room` is the number of levels of tables that the layout still tells apart. The last is a cell.
local function loss_of(value, room)
    if type(value) == "string" then return is_ambiguous(value, room < 1) and DETAIL or NOTHING end
    if type(value) == "number" then
        return (tonumber(tostring(value)) ~= value or room < 3 and value > TIME_MIN) and DETAIL or NOTHING
    end
    if type(value) ~= "table" or responses[value] and room > 1 then return NOTHING end
    if hides_content(value) then return CONTENT end
    if room == 0 and rawget(value, "event") and (rawget(value, "seat") or rawget(value, "area")) then return NOTHING end
    local loss = room < 1 and STRUCTURE or (any_next(value) == nil or resembles_response(value)) and DETAIL or NOTHING
    local records, others = 0, 0
    for key, member in any_next, value do
        local is_record = type(key) == "number" and type(member) == "table" and type(any_next(member)) == "string"
        if is_record then records = records + 1 else others = others + 1 end
        -- The records of a list are rows, and each of their fields has a cell.
        loss = math.max(loss, loss_of(member, is_record and room == 3 and 2 or math.min(room, 2) - 1))
    end
    if records > 0 and others > 0 then return math.max(loss, STRUCTURE) end
    return room == 3 and type(rawget(value, 1)) == "table" and records == 0 and math.max(loss, DETAIL) or loss
end

--- Returns the frame `lua` for a value, or nil if the frame `value` will do.
---@param value any
---@param encoded? string The value as JSON, if it has that form.
---@param is_result? boolean Whether a statement has returned the value. Whoever calls `show` wants rows and columns.
---@return string?
function M.frame(value, encoded, is_result)
    local loss = CONTENT
    if encoded and type(value) == "string" then
        loss = (value == "" or value:find "[^%C\n\t]") and not value:find "^\u{FEFF}" and DETAIL or NOTHING
    elseif encoded then
        while waiting[1] do note_oldest_rows() end
        loss = loss_of(value, 3)
    end
    if not encoded then return json.encode { text = inspect(value) } end
    if loss < (is_result and DETAIL or STRUCTURE) then return nil end
    -- The encoder has limited the size, but the frame may exceed its limits.
    local fits, frame = pcall(json.encode,
        { text = inspect(value, loss ~= CONTENT and math.huge or nil), json = encoded,
            piped = loss == CONTENT or is_result and loss == STRUCTURE })
    return fits and frame or nil
end

return M
