-- Labels: slow
--- Replays the logs of generated seasons, and compares the results with what the seasons went through.
require "usher.test"
local core = require "usher.test.core"
local lines = require "features.past.lines"
local moves = require "usher.test.season.moves"
local parts = require "usher.test.season.parts"
local Random = require "usher.test.random"
local Season = require "usher.test.season.world"
local wording = require "features.past.wording"

local json, past = core.json, core.past
local SEEDS, TURNS, MOMENTS = tonumber(os.getenv "USHER_SEASONS" or "3"), 200, 20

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
    local text = past.replay(core.store(), log, { kind = kind, id = id })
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
    end)
end
