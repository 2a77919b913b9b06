--- Tests that `usher.each` visits each row once, whatever its loop changes.
local files = require "spec.support.files"
local test = require "usher.test"

local COUNT, FIRST, HOUR = 1100, 4102444800000, 3600000

-- `visit` gets each row and its position, and `key` is the field that tells rows apart.
local LOOP = [[
local seen, count = {}, 0
for row in usher.each(%s) do
    assert(not seen[row.%s], "a row came twice")
    seen[row.%s], count = true, count + 1
    %s
end
print(count)]]

describe("usher.each", function()
    local house, path
    before_each(function()
        path = os.tmpname()
        house = test.house { rows = { "A: .." }, areas = { FLOOR = 5000 } }
    end)
    after_each(function() os.remove(path) end)

    local function visited(list, key, body)
        files.write(path, LOOP:format(list, key, key, body))
        local run = house:run_script(path)
        assert.equal(0, run.status, run.message)
        return tonumber(run.output)
    end

    local function add_sailings()
        house:grants "add-chart boat 'A 1-2'"
        for i = 1, COUNT do
            house:grants { "add-event", "s" .. i, "boat", "--attributes",
                ('{"start":%d,"route":"r7"}'):format(FIRST + i * HOUR) }
        end
    end

    local SAILINGS = '"events", { where = "route=r7" }'
    local MOVE = "assert(usher.set_event { row.event, merge = { start = row.starts_at + %d } })"

    it("visits events that the loop postpones, brings forward or removes", function()
        add_sailings()
        assert.equal(COUNT, visited(SAILINGS, "event", MOVE:format(24 * HOUR)))
        assert.equal(COUNT, visited(SAILINGS, "event", MOVE:format(2000 * HOUR)))
        assert.equal(COUNT, visited(SAILINGS, "event", MOVE:format(-2000 * HOUR)))
        assert.equal(1050, visited('"events", { where = "route=r7", limit = 1050 }', "event", MOVE:format(HOUR)))
        assert.equal(COUNT, visited(SAILINGS, "event", "assert(usher.remove_event(row.event))"))
    end)

    it("visits the customers that the loop takes off a waiting list", function()
        house:grants "add-event gig 'A 1-2'"
        house:grants "book gig ann A1 A2"
        for i = 1, COUNT do house:grants(("wait gig fan%d 2"):format(i)) end
        assert.equal(COUNT, visited('"waits", { "gig" }', "customer",
            'assert(not require("usher.script").batch({ { "unwait", "gig", row.customer } })[1])'))
    end)

    it("shows orders as they are, even if the loop has written long before", function()
        for i = 1, 3100 do house:grants(("hold 1 c%d FLOOR*1"):format(i)) end
        assert.equal(3099, visited('"orders", { status = "held" }', "order",
            ('if count <= 2 then assert(usher.release(count == 1 and row.order or %q)) end'):format(house.last)))
    end)
end)
