--- Tests the erasure of a person whose orders do not fit into one step.
local json = require "cjson"
local test = require "usher.test"

local ANN, COUNT = "ann@example.org", 350

-- The hook uses up a step's share of the budget.
local POLICY = [[return policy { hooks = { forget = function() for _ = 1, 1100000 do end end },
    commands = { command { name = "hash", args = { { "text", "string" } },
        run = function(_, req) return { hash = require("features.erasures.erasures").hash(req.text) } end } } }]]

describe("an erasure of many orders", function()
    local house
    before_each(function() house = test.house { policy = POLICY, areas = { FLOOR = 9000 } } end)
    after_each(function() assert(house.store:check()) end)

    local function book(count, customer, metadata)
        for _ = 1, count do house:grants { "book", "1", customer, "FLOOR*1", "--metadata", json.encode(metadata) } end
    end

    local function orders_of(customer) return #house:grants { "orders", "--customer", customer } end

    local function erasures() return json.encode { { kind = "email", hash = house:grants { "hash", ANN }.hash } } end

    it("takes several steps, which give all of a customer's orders one anonymous ID", function()
        book(1, "ann", { email = ANN })
        local first = house.last
        book(COUNT, "ann", { note = "no address" })
        local response = house:grants { "erase-step", erasures(), "--order", first, "--pace", '{"token":1}' }
        local steps, erased = 1, response.orders
        while response.rest do
            local pace = json.encode { token = 1, work = response.rest[1] }
            response = house:grants { "erase-step", erasures(), "--pace", pace }
            steps, erased = steps + 1, erased + response.orders
        end
        assert.is_true(steps > 1)
        assert.equal(COUNT + 1, erased)
        assert.equal(COUNT + 1, orders_of(house:grants { "order", first }.customer))
        assert.equal(0, orders_of "ann")
    end)

    it("tells a retry what the first attempt has erased", function()
        book(3, "ann", { email = ANN })
        local words = { "erase-step", erasures(), "--order", house.last, "--pace", '{"token":7}', "--request", "r1" }
        local function send()
            return json.decode((select(2, house:raw(words, { name = "test", remembers_requests = true }))))
        end
        assert.equal(3, send().orders)
        local again = send()
        assert.same({ true, 3 }, { again.already, again.orders })
    end)
end)
