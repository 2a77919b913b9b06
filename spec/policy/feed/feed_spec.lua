--- What `feed` lists. The seasons check that for every command, and spec/functional/feed checks cursors on real nodes.
local Copy = require "features.feed.test_copy"
local test = require "usher.test"

local POLICY = [[return policy { price = function() return 1000 end,
    commands = { command { name = "drop", access = "admin", args = { { "order", "order" } },
        run = function(tx, req) tx:order_drop(req.order) return {} end },
    command { name = "peek", run = function(tx) return tx:feed(nil, 1) end },
    command { name = "versions", read = "local", args = { { "order", "order" } },
        run = function(_, req) return { seats = req.order.index, any = req.order.changed_index } end } } }]]

describe("the feed", function()
    local house, copy
    local function read(...) return house:run { ... } end
    local function book(seat) return house:run("book 1 ann --unpaid " .. seat).order end
    local function drop(id) house:play(("cancel %s\ndrop %s"):format(id, id)) end

    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: ........" }, events = { ["1"] = {}, ["2"] = {} } }
        copy = Copy.new()
    end)

    it("lists only the order that a request has changed", function()
        local id = book "A1"
        book "A2"
        copy:follow(read)
        assert.same({}, copy:follow(read))
        for _, line in ipairs { "pay %s 400 --method cash", "set-order %s --metadata '{\"car\":1}'", "give %s bob",
            "forget bob" } do
            house:grants(line:format(id))
            assert.same({ id }, copy:follow(read), line)
            assert.is_nil(copy:difference(read))
        end
    end)

    it("leaves `order.index` to the changes that it has always counted", function()
        local id = book "A1"
        house:grants "add-chart wider 'A 1-9'"
        local before = house:run("versions " .. id)
        local moved = house:run "set-event 1 --chart wider"
        local after = house:run("versions " .. id)
        assert.same({ before.seats, moved.index }, { after.seats, after.any })
    end)

    it("lists what is gone, unless it is back", function()
        local id = book "A1"
        copy:follow(read)
        drop(id)
        house:play "remove-event 1\nremove-event 2\nadd-event 2 'B 1-3'"
        assert.same({ { order = id }, { event = "1" } }, copy:read_page(read).removed)
        assert.is_nil(copy:difference(read))
    end)

    it("ends exact if orders change and go between its pages", function()
        local ids = {}
        for i = 1, 6 do ids[i] = book("A" .. i) end
        assert.equal(ids[2], copy:read_page(read, 4).orders[2].order)
        drop(ids[2])
        drop(ids[3])
        house:grants(("give %s bob"):format(ids[1]))
        assert.equal(ids[4], copy:read_page(read, 1).orders[1].order)
        copy:follow(read, 1)
        assert.is_nil(copy:difference(read))
        assert.equal(0, copy.resets)
    end)

    it("rejects a cursor that it has not written, and a call within a write", function()
        local cursor = house:run "feed".cursor
        for _, wrong in ipairs { "17", "undefined", cursor .. "-1", cursor:upper() .. "G", cursor:sub(2) } do
            house:refuses("feed " .. wrong, { code = "BADARG" })
        end
        house:refuses("feed --limit 0", { code = "BADARG" })
        house:refuses("peek", { code = "BADARG" })
    end)

    it("rejects a cursor that was cut short", function()
        local cursor = house:run "feed --limit 1".cursor
        for length = 1, #cursor - 1 do house:refuses("feed " .. cursor:sub(1, length), { code = "BADARG" }) end
    end)

    it("lets a list of orders continue after a deleted one", function()
        local ids = { book "A1", book "A2", book "A3" }
        drop(ids[1])
        drop(ids[2])
        for _, list in ipairs { "orders", "orders --event 1", "my-orders ann" } do
            assert.equal(ids[3], house:run(("%s --after %s"):format(list, ids[1]))[1].order)
            assert.equal(ids[3], house:run(("%s --after %s"):format(list, ids[2]))[1].order)
            house:refuses(list .. " --after NEVER", { code = "NOTFOUND" })
        end
    end)
end)
