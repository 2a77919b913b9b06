local Random = require "usher.house.random"
local sequences = require "usher.house.sequences"

--- The moves are numbers, and the state is the largest so far. The law breaks when a 3 follows one of at least 50.
local function play(largest, move) return math.max(largest, move), move == 3 and largest >= 50 and {} or nil end
local function replay(moves) return sequences.replay(0, moves, play) end

local function search()
    local random = Random.new(1)
    return (sequences.walk(0, 10000, function() return random:int(1, 99) end, play))
end

describe("a random search", function()
    it("ends with the move that breaks a law, or when the caller ends it", function()
        assert.same({ 3, 60, 1, 3 }, replay { 3, 60, 1, 3, 7 }.moves)
        assert.is_nil(replay { 3, 60 })
        local _, moves = sequences.walk(0, 9, function(try) return try % 2 == 0 and try or nil end,
            function(sum, move) return sum + move < 10 and sum + move or nil end)
        assert.same({ 2, 4, 6 }, moves)
    end)

    it("removes and simplifies moves", function()
        local function smaller(finding, i) return { finding.moves[i] > 0 and finding.moves[i] - 1 or nil } end
        assert.is_true(#search().moves > 10)
        assert.same({ 50, 3 }, sequences.shrink(search(), { replay = replay, simpler = smaller }).moves)
    end)

    it("stops shrinking after the given number of replays", function()
        local count, found = 0, search()
        assert.equal(found, sequences.shrink(found, { replays_max = 5, replay = function() count = count + 1 end }))
        assert.equal(5, count)
    end)

    it("lets the caller say what remains without a move", function()
        local function without(_, i) return { { 1 }, i == 2 and { 77, 3 } or nil } end
        assert.same({ 77, 3 }, sequences.shrink(replay { 60, 1, 3 }, { replay = replay, without = without }).moves)
    end)

    it("writes a statement that names each change of the sender", function()
        local script = sequences.script { { text = "a", sender = "client" }, { text = "pass 1m" },
            { text = "b", sender = "client" }, { text = "c", sender = "admin" } }
        assert.equal("  house:play [[\n    as client\n    a\n    pass 1m\n    b\n    as admin\n    c\n  ]]",
            sequences.statement(script))
    end)
end)
