-- Labels: live
--- Webhooks and `commit` handlers get every sale, without a gap, while old and new nodes take turns as the leader.
--- Afterward, the feed lists them all.
local Copy = dofile "lua/features/feed/test_copy.lua"
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"
local shops = require "spec.support.shop"

local SCRIPT = [[on("commit", function(entry)
    if entry.missed then append("seen", "gap\n") end
    for _, change in ipairs(entry.changes) do append("seen", change.seat .. "\n") end
end)
on("restore", function() append("seen", "gap\n") end)]]

it("a rolling upgrade from version " .. releases.previous.version .. " delivers everything", function()
    local shop, dir, c = shops.start(), cluster.directory(), nil
    finally(function()
        if c then c:close() end
        shop.close()
        os.execute("rm -rf '" .. dir .. "'")
    end)
    files.write(dir .. "/seen.lua", SCRIPT)
    c = cluster.new { program = releases.previous.program,
        profile = shops.profile(shop.port) .. (", scripts = { %q }"):format(dir .. "/seen.lua") }
    recordings.wait_for_level(c, releases.previous.feature_level)
    c:must(1, "add-event", "1", "A 1-99")
    local orders, seats = {}, {}

    --- Sells a seat while the receiver is down, and lets the node `heir` deliver it.
    local function sell_and_hand_over(heir)
        shop.status = 503
        local attempts = #shop.requests
        seats[#seats + 1] = "A" .. #seats + 1
        orders[#seats] = shops.sell(c, #seats, #seats)[1]
        c:must(c:leader(), "give", orders[#seats], "bob")
        process.wait_for("an attempt", 30, function() return #shop.requests > attempts end)
        c:lead(heir)
        shop.status = 204
        c:must(heir, "webhooks", "--retry", "shop")
        shops.wait_for_orders(c, shop, orders)
    end

    for i = 1, 3 do
        assert.equal(0, c:stop(i))
        c.nodes[i].program = nil
        c:start(i)
        c:ready()
        sell_and_hand_over(i)
        sell_and_hand_over(i % 3 + 1)
    end
    recordings.wait_for_level(c, releases.current_level)
    local copy = Copy.new()
    local function read(...) return c:must(3, ...) end
    assert.same(orders, copy:follow(read, 2))
    c:must(1, "pay", orders[1], "100", "--method", "cash", "--overpay")
    sell_and_hand_over(2)
    assert.same({ orders[1], orders[#orders] }, copy:follow(read, 2))
    assert.is_nil(copy:difference(read))
    assert.equal(0, copy.resets)

    local ids = {}
    for _, request in ipairs(shop.requests) do
        local message, id = json.decode(request.body), request.headers["webhook-id"]
        local change = ("%s %s"):format(message.type, message.data.order)
        assert.not_equal("missed", message.type)
        assert.equal(ids[change] or id, id, change)
        assert.equal(ids[id] or change, change, id)
        ids[change], ids[id] = id, change
    end
    for i = 1, 3 do
        process.wait_for("the handler on node " .. i, 20, function()
            local seen, is_seen = {}, {}
            for seat in files.read(("%s/default/%s/files/seen"):format(c.dir, c.nodes[i].address)):gmatch "%w+" do
                if not is_seen[seat] then seen[#seen + 1], is_seen[seat] = seat, true end
            end
            return table.concat(seen, " ") == table.concat(seats, " "), table.concat(seen, " ")
        end)
    end
end)
