--- The words, numbers and times from which a comparison draws its requests. Those of the changed lines come first.
local clues_of = require("usher.house.explorer.clues").of
local collections = require "base.collections"
local core = require "usher.house.core"

local MINUTE_MS, HOUR_MS, DAY_MS = 60000, 3600000, 86400000
local NUMBERS_MAX, SPAN_NUMBERS_MAX = 60, 14
local OBJECTS = collections.set_of "ask tx req place seat order event row usher attributes codes counts settings user"

--- Values of one sort. `changed` has those of the changed lines, which `all` has too.
---@alias Pool { all: any[], changed: any[] }

---@class Terms
---@field clues Clues
---@field is_random boolean Whether the code mentions random numbers.
---@field reads_dates boolean Whether it mentions the start or the attributes of an event.
---@field reads_data boolean Whether it reads stored data.
---@field words Pool
---@field fields Pool What could be a field of metadata.
---@field attributes Pool
---@field roles Pool
---@field keys Pool The keys of stored data that the policies read, or their beginnings.
---@field numbers Pool
---@field values integer[] The numbers with their neighbours, and a few usual ones, in ascending order.
---@field spans integer[] The milliseconds that the numbers could mean, and a few usual ones.
---@field dates integer[] The midnights that begin and end the dates of the sources.

local function unique(...)
    local list, seen = {}, {}
    for _, value in ipairs(collections.join(...)) do
        if not seen[value] then seen[value], list[#list + 1] = true, value end
    end
    return list
end

local function numbers_in(clues)
    local list = {}
    for _, digits in ipairs(clues:all "%f[%w_](%d+)") do list[#list + 1] = math.tointeger(tonumber(digits)) end
    return list
end

--- Returns the fields that the code reads from anything but Usher's own objects, and the names in its strings of JSON.
local function fields_in(clues)
    local fields = {}
    for owner, name, after in clues.code:gmatch "([%w_]*)%)?%.([%a_][%w_]*)%f[^%w_]()" do
        local is_call = clues.code:find("^%s*[({\"]", after)
        if not (is_call or OBJECTS[owner] or name == "metadata") then table.insert(fields, name) end
    end
    return unique(fields, clues:all("%[[\"']([%a_][%w_-]*)[\"']%]", "['\\]\"([%a_][%w_-]*)\\?\""))
end

local function roles_in(clues)
    local roles = clues:all "roles%.([%a_][%w_]*)"
    for line in clues.code:gmatch "[^\n]+" do
        if line:find "role" or line:find "exempt" then collections.append(roles, clues_of { line }.words) end
    end
    return unique(roles)
end

local function keys_in(clues) return clues:all "tx:get[%s(]*[\"']([^\"'%%]+)" end

---@param changed string The changed lines of both versions.
---@param sources string[]
---@return Terms
return function(changed, sources)
    local clues, near = clues_of(sources), clues_of { changed }
    local function pool(find) return { changed = find(near), all = unique(find(near), find(clues)) } end
    local terms = { clues = clues, words = pool(function(of) return of.words end), fields = pool(fields_in),
        attributes = pool(function(of) return of.attributes end), roles = pool(roles_in), keys = pool(keys_in),
        numbers = pool(numbers_in), dates = {}, is_random = clues:mention "random",
        reads_dates = clues:mention("%.start", "attributes"), reads_data = clues:mention ":get%f[^%w_]" }
    if not clues:mention "metadata" then terms.fields = { all = {}, changed = {} } end
    local values = { 0, 1, 2, 3, 5, 10, 100, 1000, 100000 }
    local spans = { MINUTE_MS, 20 * MINUTE_MS, HOUR_MS, 5 * HOUR_MS, DAY_MS, 4 * DAY_MS, 20 * DAY_MS, 90 * DAY_MS,
        399 * DAY_MS, 800 * DAY_MS }
    for i, number in ipairs(terms.numbers.all) do
        if i <= NUMBERS_MAX and number < 1 << 40 then
            collections.append(values, { math.max(number - 1, 0), number, number + 1 })
        end
        if i <= SPAN_NUMBERS_MAX and number < 1000 then
            collections.append(spans, { number * MINUTE_MS, number * HOUR_MS, number * DAY_MS })
        end
    end
    for _, date in ipairs(unique(near.dates, clues.dates)) do
        local time = core.tzdata.parse(date)
        collections.append(terms.dates, time and { time.ms, time.ms + DAY_MS } or {})
    end
    terms.values, terms.spans = unique(values), unique(spans)
    table.sort(terms.values)
    return terms
end
