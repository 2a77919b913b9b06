-- Long form: USHER_SEATINGS=10000
local seating = dofile((debug.getinfo(1, "S").source:sub(2):gsub("_spec%.lua$", ".lua")))

local CASES = tonumber(os.getenv "USHER_SEATINGS" or 1000)

local function block(first, size)
    local labels = {}
    for i = 1, size do labels[i] = "A" .. first + i - 1 end
    return table.concat(labels, " ")
end

--- Tries all seatings, from the best for the seniors to the worst, and returns the first that uses no seat twice.
local function exhaustive(parties, seats)
    local party, taken = parties[#seats + 1], " " .. table.concat(seats, " ") .. " "
    if not party then return seats end
    for rank = 1, #party.wishes + 1 do
        local option, fits = party.wishes[rank] or party.own or "", true
        for seat in option:gmatch "%S+" do fits = fits and not taken:find(" " .. seat .. " ") end
        seats[#seats + 1] = option
        if fits and exhaustive(parties, seats) then return seats end
        seats[#seats] = nil
    end
end

local function random_parties()
    local parties, length, largest = {}, 0, math.random(3)
    for i = 1, math.random(2, 9) do
        local size = math.random(largest)
        table.insert(parties, math.random(i),
            { size = size, wishes = {}, own = math.random(15) > 1 and block(length + 1, size) or nil })
        length = length + size + math.random(5) // 5
    end
    for _, party in ipairs(parties) do
        for rank = 1, math.min(3, math.random(0, 7)) do
            party.wishes[rank] = block(math.random(length - party.size + 1), party.size)
        end
    end
    return parties
end

describe("the seating", function()
    it("equals the result of an exhaustive search", function()
        for seed = 1, CASES do
            math.randomseed(seed)
            local parties = random_parties()
            assert.same({ exhaustive(parties, {}), 0 }, { seating.solve(parties) }, "seed " .. seed)
        end
    end)

    it("turns a ring of 10,000 couples, unless one of them wants to stay", function()
        local parties = {}
        for i = 1, 10000 do parties[i] = { own = block(2 * i, 2), wishes = { block(2 * (i % 10000 + 1), 2) } } end
        for i, seats in ipairs((seating.solve(parties))) do assert(seats == parties[i].wishes[1]) end
        parties[5000].wishes = {}
        for i, seats in ipairs((seating.solve(parties))) do assert(seats == parties[i].own) end
    end)

    it("seats everybody even if its searches reach their limit", function()
        local parties, taken = {}, {}
        math.randomseed(1)
        for i = 1, 500 do
            parties[i] = { own = block(2 * i, 2), wishes = {} }
            for rank = 1, 3 do parties[i].wishes[rank] = block(math.random(2, 1000), 2) end
        end
        local seats, undecided = seating.solve(parties)
        assert.is_true(undecided > 0)
        for seat in table.concat(seats, " "):gmatch "%d+" do taken[seat - 1] = assert(not taken[seat - 1]) end
        assert.equal(1000, #taken)
    end)

    it("gives seats that two parties call their own to the senior", function()
        assert.same({ "A1", "" }, (seating.solve { { own = "A1", wishes = {} }, { own = "A1 A2", wishes = {} } }))
    end)
end)
