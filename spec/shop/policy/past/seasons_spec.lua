-- Labels: slow
-- Long form: USHER_SEASONS=6
--- Replays the logs of generated seasons, and compares the results with what the seasons went through.
require "usher.test"
local core = require "usher.house.core"
local lines = require "features.past.lines"
local moves = require "usher.house.season.moves"
local parts = require "usher.house.season.parts"
local Random = require "usher.house.random"
local Season = require "usher.house.season.world"
local sorted_keys = require("base.collections").sorted_keys
local wording = require "features.past.wording"

local json, past = core.json, core.past
local SEEDS, TURNS, MOMENTS, RUNS = tonumber(os.getenv "USHER_SEASONS" or "1"), 200, 20, 25
local STRIDE = os.getenv "USHER_SEASONS" and 1 or 5 -- By default, every fifth subject of each kind is compared.
local HEAD_BYTES = 28 -- Of a log entry.

local function new_season()
    local new_store = core.store
    local _ <close> = setmetatable({}, { __close = function() core.store = new_store end })
    function core.store(...)
        local store = new_store(...)
        past.log(store)
        return store
    end
    return Season.new { parts = parts.all(), laws = {} }
end

--- Returns the log, and the digest and index after each move.
local function play(seed)
    local season, moments = new_season(), {}
    for move in moves.generator(season, Random.new(seed), { turns = TURNS }) do
        season:play(move)
        moments[#moments + 1] = { past.digest(season.house.store) }
    end
    return past.log(season.house.store), moments
end

local function varint(text, at)
    local byte = text:byte(at)
    if byte < 128 then return byte, at + 1 end
    local rest, after = varint(text, at + 1)
    return byte & 127 | rest << 7, after
end

local function note(list, index) list[#list + 1] = list[#list] ~= index and index or nil end

local function note_order(changed, id, order, index)
    local names = { "order " .. id, "customer " .. order.customer }
    for _, name in ipairs(names) do
        changed[name] = changed[name] or {}
        note(changed[name], index)
    end
end

--- Compares the whole state before and after each entry. Returns the entries that have changed something, by
--- "order ID" and "customer ID".
local function changing_entries(log)
    local before, after, changed, at = core.store(), core.store(), {}, 1
    while at <= #log do
        local index, length_at = varint(log, at)
        local length, data_at = varint(log, length_at)
        local entry = log:sub(at, data_at + length - 1)
        past.replay(after, entry, {})
        for line in past.differences(before, after):gmatch "[^\n]+" do
            local change = json.decode(line)
            for _, order in pairs(change.kind == "order" and { old = change.before, new = change.after } or {}) do
                note_order(changed, change.id, order, index)
            end
        end
        past.replay(before, entry, {})
        at = data_at + length
    end
    return changed
end

local function timeline(log, kind, id)
    local indexes, state = {}, nil
    local text = past.timeline(core.store(), log, { kind = kind, id = id })
    for _, step in ipairs((lines.read(text:gmatch "[^\n]+", json.decode))) do
        for _, change in ipairs(step.changes) do
            note(indexes, step.index)
            assert.is_string(wording.subject(change) .. (wording.change(change, json.encode) or ""))
            if kind == "order" then assert.same(state, change.before) end
            state = change.after
        end
    end
    return indexes
end

local function encoded(number)
    return number < 128 and string.char(number) or string.char(number & 127 | 128) .. encoded(number >> 7)
end

local function sized(text) return encoded(#text) .. text end

--- A season runs no scripts, so this gives each entry's first transaction to one of RUNS runs. It sets the run's key
--- and deletes it again, which keeps the digests. docs/internals/storage-formats.md has the format.
local function with_runs(log)
    local entries, at = {}, 1
    while at <= #log do
        local index, length_at = varint(log, at)
        local length, data_at = varint(log, length_at)
        local data, key = log:sub(data_at, data_at + length - 1), sized("\1run-head:" .. index % RUNS + 1)
        local _, field = varint(data, HEAD_BYTES + 1)
        for _ = 1, 4 do
            local bytes, text_at = varint(data, field)
            field = text_at + bytes
        end
        local bytes, effects_at = varint(data, field)
        local mark = "\14\3" .. key .. sized "1" .. "\14\1" .. key
        local request = "\0" .. sized "tom" .. sized "work" .. sized("\1" .. sized "work") .. sized ""
        entries[#entries + 1] = encoded(index)
            .. sized(data:sub(1, HEAD_BYTES) .. request .. encoded(bytes + #mark) .. mark .. data:sub(effects_at))
        at = data_at + length
    end
    return table.concat(entries)
end

--- Returns a query for each run, and for everything that a run has changed, but only for some internal keys.
local function all_queries(log)
    local queries = {}
    local function add(kind, id, seat)
        queries[("%s %s %s"):format(kind, id, seat)] = { kind = kind, id = id, seat = seat }
    end
    for run = 1, RUNS do
        queries["run " .. run] = { kind = "run", run = run }
        for line in past.replay(core.store(), log, queries["run " .. run]):gmatch '{"line":"change"[^\n]+' do
            local change = json.decode(line)
            local order = change.kind == "order" and change.after or {}
            if change.id and change.kind ~= "chart" and (change.id:byte() ~= 1 or run <= 2) then
                add(change.kind, change.id, change.seat)
            end
            if order.customer then add("customer", order.customer) end
            for _, seat in ipairs(order.seats or {}) do add("seat", seat.event, seat.seat) end
        end
    end
    return queries
end

--- An excerpt has other serial numbers in its ledger, so this counts them in the order of their appearance.
local function renumbered(text)
    local numbers, count = {}, 0
    return (text:gsub('"ledger":%d+', function(serial)
        if not numbers[serial] then numbers[serial], count = count, count + 1 end
        return numbers[serial]
    end))
end

for seed = 1, SEEDS do
    describe("the past of season " .. seed, function()
        local log, moments
        setup(function() log, moments = play(seed) end)

        it("has at a random index the digest that the season had there", function()
            math.randomseed(seed)
            for _ = 1, MOMENTS do
                local digest, index = table.unpack(moments[math.random(#moments)])
                local store = core.store()
                past.replay(store, log, { until_index = index })
                assert.equal(digest, (past.digest(store)))
            end
        end)

        it("lists for each order and customer exactly the entries that changed it", function()
            local count = 0
            for name, indexes in pairs(changing_entries(log)) do
                assert.same(indexes, timeline(log, name:match "(%S+) (.*)"), name)
                count = count + #indexes
            end
            assert.is_true(count > 50, count)
        end)

        it("has for each kind of subject the timeline of a full replay, also from a snapshot", function()
            local marked, middle, kinds = with_runs(log), core.store(), {}
            past.replay(middle, log, { until_index = moments[#moments // 2][2] })
            local queries = all_queries(marked)
            for _, name in ipairs(sorted_keys(queries)) do
                local query = queries[name]
                kinds[query.kind] = (kinds[query.kind] or -1) + 1
                for _, store in ipairs(kinds[query.kind] % STRIDE == 0 and { core.store(), middle } or {}) do
                    local text, is_whole = past.timeline(store, marked, query)
                    assert.equal(renumbered(past.timeline(store, marked, query, true)), renumbered(text), name)
                    assert.is_false(is_whole, name)
                end
            end
            assert.same({ "customer", "event", "key", "order", "run", "seat" }, sorted_keys(kinds))
        end)
    end)
end
