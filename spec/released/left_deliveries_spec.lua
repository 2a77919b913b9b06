--- This version delivers what a release had not delivered yet: commits that wait for a handler, and the messages after
--- a webhook's checkpoint.
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"
local shops = require "spec.support.shop"

local function start(c)
    c:start(1)
    c:ready(60)
    recordings.wait_for_level(c, releases.current_level)
end

-- A cursor belongs to the script's path, so that must be the same in every run.
local SCRIPT = "spec/released/notes_commits.lua"

local function describe_commits(release)
    local function noted(c)
        local keys = {}
        for i, key in ipairs(c:must(1, "keys", "noted/")) do keys[i] = (key.key or key):match "/(.*)" end
        return table.concat(keys, " ")
    end
    local function await(c, expected)
        process.wait_for("the handler notes " .. expected, 60, function() return noted(c) == expected, noted(c) end)
    end

    it("commits that wait for a handler arrive without a gap", function()
        local options = { profile = ("scripts = { %q }"):format(SCRIPT), start = false }
        local c = recordings.upgraded(release, "commits", options, function(old)
            old:must(1, "add-event", "1", "A 1-9")
            old:must(1, "book", "1", "ann", "A1")
            await(old, "A1")
            old:must(1, "set", "stall", "yes")
            for seat = 2, 4 do old:must(1, "book", "1", "ann", "A" .. seat) end
            old:must(1, "snapshot") -- The next start does not apply these entries again.
            return noted(old)
        end)
        finally(function() c:close() end)
        -- The path stays as it is written only if the node starts in the profile's folder.
        assert.equal(0, (process.run { "cp", "--parents", SCRIPT, c.dir }))
        c.cwd = c.dir
        start(c)
        c:must(1, "book", "1", "ann", "A5")
        assert.equal("A1", noted(c))
        c:must(1, "set", "stall", "no")
        await(c, "A1 A2 A3 A4 A5")
    end)
end

local function describe_webhook(release)
    --- Returns the seat of each request about a booking, with its ID.
    local function bookings(shop)
        local seats, ids = {}, {}
        for _, request in ipairs(shop.requests) do
            local message = json.decode(request.body)
            assert.not_matches("missed", message.type)
            if message.type == "order.booked" then
                local seat = message.data.seats[1].seat
                seats[#seats + 1], ids[seat] = request.taken and seat or nil, request.headers["webhook-id"]
            end
        end
        return table.concat(seats, " "), ids
    end

    it("a webhook continues at its checkpoint, and a repeated message keeps its ID", function()
        local shop = shops.start()
        local c
        finally(function()
            if c then c:close() end
            shop.close()
        end)
        local options = { profile = shops.profile(shop.port), start = false }
        c = recordings.upgraded(release, "webhook", options, function(old)
            old:must(1, "add-event", "1", "A 1-9")
            local index = old:must(1, "book", "1", "ann", "A1").index
            process.wait_for("the checkpoint", 60, function()
                local saved = old:json(1, "get", "webhooks/shop")
                return saved and saved.value.index >= index
            end)
            shop.status = 503
            for seat = 2, 3 do old:must(1, "book", "1", "ann", "A" .. seat) end
            local id = process.wait_for("an attempt", 60, function() return select(2, bookings(shop)).A2 end)
            old:must(1, "snapshot")
            files.write(old.dir .. "/tried", id) -- It differs in each run, so it cannot be the scene's result.
            return true
        end)
        local tried = files.read(c.dir .. "/tried")
        shop.requests, shop.status = {}, 204
        start(c)
        c:must(1, "book", "1", "ann", "A4")
        process.wait_for("the messages", 60, function() return bookings(shop):find "A4", (bookings(shop)) end)
        local seats, ids = bookings(shop)
        assert.same({ "A2 A3 A4", tried }, { seats, ids.A2 })
    end)
end

for _, release in ipairs(releases.since(8)) do
    describe("of version " .. release.version .. ",", function()
        describe_commits(release)
        describe_webhook(release)
    end)
end
