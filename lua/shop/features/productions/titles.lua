--- Finds events by a part of their title. Many events share few titles, so a search reads the titles, and lets the
--- index find the events of those that match.
local codecs = require "base.codecs"

local M = {}

local TITLES_MAX = 2000 -- With more, the caller reads the events page by page.
local CHOICES_MAX = 64 -- The longest list in `where`.

---@param event Event
---@return string
function M.of(event) return tostring(event.attributes.title or event.attributes.name or "") end

--- Returns the values of an attribute that `is_wanted` accepts, or nil if there are too many.
local function wanted_values(tx, attribute, is_wanted)
    local all, wanted = tx:attribute_values(attribute, TITLES_MAX + 1), {}
    if #all > TITLES_MAX then return nil end
    for _, encoded in ipairs(all) do
        local value = tostring(json.decode(encoded))
        if is_wanted(value) then wanted[#wanted + 1] = value end
        if #wanted > CHOICES_MAX then return nil end
    end
    return wanted
end

--- Prepares a search for the events whose title contains `text`, whatever the case and accents, or that have this ID.
---@param tx Tx
---@param text string
---@return fun(event: Event): boolean matches
---@return table<string, string[]>? where For `tx:events_by_start`. It includes every match, and may include others.
function M.search(tx, text)
    local folded, named = codecs.fold(text), tx:event(text)
    local named_title = named and M.of(named)
    local function contains(title) return codecs.fold(title):find(folded, 1, true) ~= nil end
    local function matches(event) return event.id == text or contains(M.of(event)) end
    if folded == "" or named_title == "" then return matches end -- An event without a title matches.

    local function is_wanted(title) return title == named_title or contains(title) end
    local titles, names = wanted_values(tx, "title", is_wanted), wanted_values(tx, "name", is_wanted)
    if not (titles and names) or titles[1] and names[1] then return matches end
    return matches, names[1] and { name = names } or { title = titles }
end

return M
