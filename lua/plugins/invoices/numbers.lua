-- Numbers the documents. After a restore or a purge, the plugin cannot know which numbers have been issued, so it
-- begins a new series. A series is named by its `base`: 0, or the second of that restore or purge in milliseconds. The
-- key last/BASE counts its documents, and a document's `serial` is the base plus its position.
local time = require "usher.time"

local M = {}

local function key_of(base) return ("last/%013d"):format(base) end

local function current_base(tx) return (tx:restored_at() or 0) // 1000 * 1000 end

local function printed(tx, base, position)
    local at = base > 0 and time.date(base)
    return ("%s-%s%06d"):format(tx.plugin.settings.prefix,
        at and ("%s-%s-"):format(at.date:gsub("%D", ""), (at.time:gsub("%D", ""))) or "", position)
end

--- Returns the ID of a document's record.
---@param serial integer
---@return string
function M.id(serial) return ("%09d"):format(serial) end

--- Returns the number that the next document gets.
---@param tx Tx
---@return string number, integer serial
function M.upcoming(tx)
    local base = current_base(tx)
    local position = (tx:get(key_of(base)) or 0) + 1
    return printed(tx, base, position), base + position
end

---@param tx Tx
---@return string number, integer serial
function M.take(tx)
    local base, number, serial = current_base(tx), M.upcoming(tx)
    tx:set(key_of(base), serial - base)
    return number, serial
end

--- Returns the serial of a number that someone has typed, or 0.
---@param text string
---@return integer
function M.serial_of(text)
    local day, hour, position = text:sub(-40):match "(%d%d%d%d%d%d%d%d)%-(%d%d%d%d%d%d)%-(%d+)%s*$"
    if not day then return math.tointeger(tonumber(text:sub(-40):match "(%d+)%s*$" or "0")) or 0 end
    local is_time, base = pcall(time.ms, day:gsub("(....)(..)", "%1-%2-") .. " " .. hour:gsub("(..)(..)", "%1:%2:"))
    return is_time and math.tointeger(base + tonumber(position)) or 0
end

local function compact(text) return (text:upper():gsub("[^A-Z0-9]+", "")) end

--- Returns the documents whose whole numbers are in a text. Banks drop and add separators, so only the end of a run of
--- digits tells where a number may end. The stored number decides, because the prefix may have changed.
---@param text string
---@param get fun(serial: integer): InvoiceDocument?
---@return InvoiceDocument[]
function M.quoted_in(text, get)
    local found, seen, before = {}, {}, ""
    for piece in (text .. " "):gmatch "%D*%d*" do
        before = (before .. compact(piece)):sub(-200)
        local digits = piece:find "%d$" and before:sub(-21):match "%d*$" or ""
        for _, width in ipairs { 6, 7, 20, 21 } do -- A position has 6 or 7 digits, and the time of a restore 14.
            local tail = #digits >= width and digits:sub(-width)
            local serial = tail and M.serial_of(width > 7 and tail:gsub("(........)(......)", "%1-%2-", 1) or tail)
            local document = serial and not seen[serial] and get(serial)
            local number = document and compact(document.number)
            if serial and number and before:sub(-#number) == number then
                found[#found + 1], seen[serial] = document, true
            end
        end
    end
    return found
end

--- Returns the last serial of a series. `carry-over` can leave the series' count short of its documents.
local function last_serial(tx, serial)
    local step = 1
    while step > 0 do
        local exists = tx:records "document":get(M.id(serial + step))
        serial, step = exists and serial + step or serial, exists and 2 * step or step // 2
    end
    return serial
end

--- Returns up to `count` serials that have been issued, from `newest` backward.
---@param tx Tx
---@param newest? integer
---@param count integer
---@return integer[]
function M.latest(tx, newest, count)
    local serials, keys = {}, tx:keys "last/"
    for i = #keys, 1, -1 do
        local base = tonumber(keys[i]:match "%d+", 10)
        for serial = math.min(last_serial(tx, base + tx:get(keys[i])), newest or math.maxinteger), base + 1, -1 do
            if #serials == count then return serials end
            serials[#serials + 1] = serial
        end
    end
    return serials
end

return M
