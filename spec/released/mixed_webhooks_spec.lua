-- Labels: live
--- A new leader continues the webhooks of the old one by their numbers, so both versions must count alike until the
--- feature level rises.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local shops = require "spec.support.shop"
local release = require("spec.support.released").previous

it("webhooks of a new chart have the numbers of version " .. release.version .. " at its feature level", function()
    local shop = shops.start()
    local c = cluster.new { n = 1, program = release.program, profile = shops.profile(shop.port) }
    finally(function()
        c:close()
        shop.close()
    end)

    --- Renames a booked seat and cancels another order in one log entry. Returns that entry's messages, by number.
    local function messages_of(event)
        c:must(1, "add-event", event, "old")
        c:must(1, "book", event, "ann", "A1")
        local bob, client = c:must(1, "book", event, "bob", "A2").order, c:connect(1)
        assert(client:call "multi")
        assert(client:call("set-event", event, "--chart", "new"))
        assert(client:call("cancel", bob))
        assert(client:call "exec")
        client:close()
        return process.wait_for("the cancellation is reported", 20, function()
            local entries = {}
            for _, request in ipairs(shop.requests) do
                local index, number = request.headers["webhook-id"]:match "_(%d+)_(%d+)$"
                local message = json.decode(request.body)
                entries[index] = entries[index] or {}
                entries[index][number] = message.type
                if message.type == "order.cancelled" and message.data.order == bob then return entries[index] end
            end
        end)
    end

    recordings.wait_for_level(c, release.feature_level)
    c:must(1, "feature-level", "hold")
    c:must(1, "add-chart", "old", '[{"row":"A","seats":[{"label":"A1"},{"label":"A2"}]}]')
    c:must(1, "add-chart", "new", '[{"row":"A","seats":[{"label":"N1"},{"label":"A2"}]}]')
    local expected = messages_of "1"
    assert.equal(0, c:stop(1))
    c.nodes[1].program = nil
    c:start(1)
    c:ready()
    assert.same(expected, messages_of "2")
end)
