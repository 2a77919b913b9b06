-- Fills in the texts of words.lua.
local time = require "usher.time"
local translated = require "usher.words"
local words = require "words"

local M = {}

--- Returns a text in all languages.
---@param key string
---@param values table<string, any>
---@return table<string, string>
function M.label(key, values) return translated.fill(words[key], values) end

---@param language? string A tag such as "de-AT".
---@param key string
---@param values? table<string, any>
---@return string
function M.text(language, key, values) return translated.say(words[key], language, values) end

---@param label table<string, string>
---@param language? string
---@return string
function M.pick(label, language) return translated.say(label, language) end

--- Rejects the request in the language of the order's buyer.
---@param order Order
---@param code string
---@param key string
---@param values? table<string, any>
---@return any
function M.reject(order, code, key, values)
    return deny { code = code, message = M.text((order.contact or {}).language, key, values) }
end

--- Formats a time in the event's zone, as in "2027-05-01 19:30".
---@param ms integer
---@param event? Event
---@return string
function M.time(ms, event)
    local date = time.date(ms, event and event.time_zone)
    return ("%d-%02d-%02d %s"):format(date.year, date.month, date.day, date.time:sub(1, 5))
end

--- Returns an event's title and start in all languages.
---@param event Event
---@return table<string, string>
function M.event(event)
    local title, label = tostring(event.attributes.title or event.id), {}
    for language in pairs(words.date) do
        local start = event.starts_at and time.localized(event.starts_at, event.time_zone, language, true)
        label[language] = start and ("%s, %s"):format(title, start) or title
    end
    return label
end

--- Splits a text, or all texts of a list, at spaces and commas.
---@param given? string|string[]
---@return string[]
function M.split(given)
    local list, text = {}, type(given) == "table" and table.concat(given, " ") or tostring(given or "")
    for word in text:gmatch "[^%s,]+" do list[#list + 1] = word end
    return list
end

--- Returns labels of seats or areas as people write them: "Main_Stand-A1" becomes "Main Stand A1".
---@param labels string Separated by spaces.
---@return string
function M.places(labels)
    if not labels:find "_" then return labels end
    return (labels:gsub(" ", ", "):gsub("%-(%a+%d)", " %1"):gsub("_", " "))
end

return M
