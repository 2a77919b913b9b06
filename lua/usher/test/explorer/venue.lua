--- Builds a small venue for a policy. The words of its source are tried as ticket types, codes, categories and
--- rulesets, and those that change the outcome of a purchase are kept.
local core = require "usher.test.core"
local houses = require "usher.test.house"

local M = {}

---@class Venue
---@field house HouseOptions
---@field setup (string|string[])[] Commands that an admin runs before the search.
---@field events string[]
---@field types string[]
---@field codes string[]
---@field sizes integer[] The sizes of parties above 2 at which a price or a rule changes.
---@field size_of table<string, integer> The same, for a ticket type or a code that has such a size of its own.
---@field start_ms integer When the first date begins.

local NOW, DAY_MS, NONSENSE = 1767225600000, 86400000, "qqzz"
local LEADS_DAYS = { 10, 3, 1, 25, 50, 100 }
local PARTY_MAX, KINDS_MAX, WORDS_MAX, SEATS = 12, 3, 300, 6
local CLIENT = { name = "test", access = "client" }

--- Returns the strings and the names of fields in the sources, each once.
local function words_in(sources)
    local seen, words = {}, {}
    for _, source in ipairs(sources) do
        local code = source:gsub("%-%-[^\n]*", "")
        for _, pattern in ipairs { "[\"']([%a][%w_-]*)[\"']", "[{,]%s*([%a][%w_]*)%s*=", "%.(%u[%w_]*)" } do
            for word in code:gmatch(pattern) do
                if not seen[word] and #word <= 32 and #words < WORDS_MAX then
                    seen[word], words[#words + 1] = true, word
                end
            end
        end
    end
    return words, seen
end

local function dates(start_ms, rules)
    local events = {}
    for i = 1, 2 do
        events[tostring(i)] = { currency = "EUR", rules = i == 2 and rules or nil, attributes = { title = "Play",
            start = os.date("!%Y-%m-%d %H:%M", (start_ms + (i - 1) * DAY_MS) // 1000), price = i * 3000 } }
    end
    return events
end

--- Returns the price or the rejection of each party, as text. A party is a list of arguments for `book`.
local function outcomes(house, parties)
    local out = {}
    for i, party in ipairs(parties) do
        local line = { "book", house.first_event or "1", "ann", "--dry-run", table.unpack(party) }
        local ok, result, _, _, fields = house:raw(line, CLIENT)
        out[i] = ok and tostring(core.json.decode(result).price) or result .. (fields:match '"rule":"[^"]*"' or "")
    end
    return table.concat(out, " ")
end

local function party(row, size, kind, ...)
    local words = { ... }
    for i = 1, size do words[#words + 1] = ("%s%d%s"):format(row, i, kind and "=" .. kind or "") end
    return words
end

--- Returns up to KINDS_MAX words whose outcome differs from that of nonsense and from each other's.
local function telling(words, outcome_of)
    local seen, found = { [outcome_of(NONSENSE, 0)] = true }, {}
    for i, word in ipairs(words) do
        local outcome = outcome_of(word, i)
        if outcome and not seen[outcome] and #found < KINDS_MAX then seen[outcome], found[#found + 1] = true, word end
    end
    return found
end

--- Returns a house with a row "Rn" in the category of each word, and the row "R0" in one that the policy cannot know.
local function probing_house(options, words, start_ms)
    local rows = { "A: " .. ("."):rep(PARTY_MAX + 2), ("R0x %s: ......"):format(NONSENSE) }
    for i, word in ipairs(words) do rows[#rows + 1] = ("R%dx %s: ......"):format(i, word) end
    return houses.new { policy = options.policy, plugins = options.plugins, kv = options.kv, rows = rows,
        now = options.now, events = dates(start_ms) }
end

local function sells(house, row)
    for _, size in ipairs { 1, 2, 4 } do
        if tonumber(outcomes(house, { party(row, size) })) then return true end
    end
end

local function sells_anything(house, words)
    for i = 0, #words do
        if sells(house, ("R%dx"):format(i)) then return true end
    end
end

local function find_rows(options, words, has_word, seats)
    local house, start_ms
    for _, days in ipairs(LEADS_DAYS) do
        start_ms = (house and house.start or NOW) + days * DAY_MS + 19 * 3600000
        house = probing_house(options, words, start_ms)
        if sells_anything(house, words) then break end
    end
    local categories = telling(words, function(_, i)
        local row = ("R%dx"):format(i)
        return outcomes(house, { party(row, 1), party(row, 2), party(row, 6) })
    end)
    if sells(house, "R0x") or not categories[1] then
        table.insert(categories, 1, "default")
    end
    local rows = { ("A %s: %s"):format(categories[1], ("."):rep(seats)) }
    local named = has_word.A and 2 or 0 -- A policy that names a row needs that row, and another.
    for i = 2, 4 do named = has_word[string.char(64 + i)] and i or named end
    for i = 2, math.max(#categories, named) do
        rows[i] = ("%s %s: ..."):format(string.char(64 + i), categories[i] or categories[1])
    end
    return rows, start_ms, categories[1]
end

--- Returns the sizes at which a party's price per ticket or its rejection differs from that of one fewer.
local function find_sizes(house, row, ...)
    local sizes, last = {}, nil
    for size = 2, PARTY_MAX do
        local outcome = outcomes(house, { party(row, size, ...) })
        local price, smaller = tonumber(outcome), tonumber(outcomes(house, { party(row, size - 1, ...) }))
        local kind = price and smaller and price - smaller or price and "sold" or outcome
        if size > 2 and kind ~= last and price then
            sizes[#sizes + 1] = sizes[#sizes] ~= size - 1 and size or nil
        elseif size > 3 and smaller and not price and not outcome:find "^NOTFOUND" and sizes[#sizes] ~= size - 1 then
            sizes[#sizes + 1] = size - 1 -- The largest party.
        end
        last = kind
    end
    return { table.unpack(sizes, 1, math.min(#sizes, 2)) }
end

local function find_types(house, words, rows)
    return telling(words, function(word)
        local parties = {}
        for _, row in ipairs(rows) do
            local mixed = party(row.name, math.min(#row, 4), word)
            mixed[1] = row[1].label
            local first = row[1].label .. "=" .. word
            table.move({ { first }, { first, row[2] and row[2].label }, mixed, party(row.name, #row, word) }, 1, 4,
                #parties + 1, parties)
        end
        return outcomes(house, parties)
    end)
end

local function find_codes(house, words, rows, types)
    return telling(words, function(word)
        local parties = {}
        for _, row in ipairs(rows) do
            for _, size in ipairs { 1, math.min(#row, 2), math.min(#row, 4), #row } do
                parties[#parties + 1] = party(row.name, size, nil, "--code", word)
            end
            for _, kind in ipairs(types) do parties[#parties + 1] = party(row.name, 1, kind, "--code", word) end
        end
        return outcomes(house, parties)
    end)
end

--- Returns a ruleset of the policy for the second date, if it has one.
local function find_ruleset(house, words)
    for _, word in ipairs(words) do
        if house:raw { "set-event", "2", "--rules", word, "--dry-run" } then return word end
    end
end

---@param options ExploreOptions
---@param sources string[] The code of the policy and of the plugins that are not shipped.
---@return Venue
function M.new(options, sources)
    local words, has_word = words_in(sources)
    local house = { policy = options.policy, plugins = options.plugins, kv = options.kv, now = options.now,
        rows = options.rows, areas = options.areas, charts = options.charts, events = options.events }
    local venue = { house = house, setup = options.setup or {}, sizes = options.sizes, size_of = {} }
    local rows, category
    rows, venue.start_ms, category = find_rows(options, words, has_word, SEATS)
    if not (house.rows or house.charts) then
        local long = houses.new { policy = options.policy, plugins = options.plugins, kv = options.kv,
            now = options.now,
            rows = { ("A %s: %s"):format(category, ("."):rep(PARTY_MAX + 2)) }, events = dates(venue.start_ms) }
        local first_row = { long:rows()[1] }
        local types = options.types or find_types(long, words, first_row)
        venue.sizes = venue.sizes or find_sizes(long, "A")
        local largest = venue.sizes[#venue.sizes] or 0
        local function note_size(word, ...) -- A type or a code may have a minimum of its own.
            for _, size in ipairs(find_sizes(long, "A", ...)) do
                local is_new = size ~= venue.sizes[1] and size ~= venue.sizes[2]
                venue.size_of[word] = venue.size_of[word] or is_new and size or nil
            end
            largest = math.max(largest, venue.size_of[word] or 0)
        end
        for _, kind in ipairs(types) do note_size(kind, kind) end
        for _, code in ipairs(options.codes or find_codes(long, words, first_row, types)) do
            note_size(code, nil, "--code", code)
        end
        if largest >= SEATS - 1 then rows[1] = ("A %s: %s"):format(category, ("."):rep(largest + 2)) end
        local source = table.concat(sources)
        if source:find "accessible" or source:find "companion" then
            rows[#rows + 1] = ("W %s: wc"):format(category)
        end
        house.rows, house.events = rows, house.events or dates(venue.start_ms, find_ruleset(long, words))
    end
    house.events = house.events or dates(venue.start_ms)

    local built = require("usher.test.explorer.world").house_of(venue)
    venue.events = {}
    for i, event in ipairs(built:grants "usher:events") do
        venue.events[i] = event.event
        if i == 1 then venue.start_ms = event.starts_at or venue.start_ms end
    end
    if not venue.events[1] then error("the set-up creates no event", 0) end
    rows, built.first_event = built:rows(venue.events[1]), venue.events[1]
    for _, name in ipairs((built:run { "usher:prices", venue.events[1] } or {}).types or {}) do
        table.insert(words, 1, type(name) == "table" and name.type or name)
    end
    venue.types = options.types or find_types(built, words, rows)
    venue.codes = options.codes or find_codes(built, words, rows, venue.types)
    venue.sizes = venue.sizes or rows[1] and find_sizes(built, rows[1].name) or {}
    return venue
end

return M
