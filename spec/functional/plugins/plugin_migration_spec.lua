-- Labels: slow
-- Long form: USHER_RECORDS=100000
--- Migrates a plugin's records under load while the leader is killed. USHER_RECORDS sets their number.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local json = require "cjson"

local RECORDS = tonumber(os.getenv "USHER_RECORDS" or 20000)
local IN_FLIGHT = 4
local FAILOVER = { NOQUORUM = true, NOTREADY = true, UNKNOWN = true }

-- Each booking reads and changes a record, in the shape that its version of the plugin expects.
local PLUGIN = [[
return plugin { name = "club", records = { member = { indexes = { "number" } } }, %s
    hooks = { booked = function(tx, order)
        local member = tx:records "member":find { number = tonumber(order.customer) }[1]
        member.FIELD = member.FIELD + STEP
        tx:records "member":put(member.id, member)
    end },
    commands = { command { name = "fill", args = { { "first", "int" }, { "last", "int" } }, run = function(tx, req)
        for i = req.first, req.last do tx:records "member":put("m" .. i, { number = i, euros = 1 }) end
        return {}
    end } },
}]]
local MIGRATION = [[data_version = 2, migrations = { [2] = { records = { member = function(member)
    member.cents, member.euros = member.euros * 100, nil
    return member
end } } },]]

local function bundle(migration, field, step)
    local source = PLUGIN:format(migration):gsub("%u+", { FIELD = field, STEP = step })
    return json.encode { ["plugin.lua"] = source }
end

it("migrates records while bookings change them and leaders are killed, and loses none", function()
    local c = cluster.new()
    finally(function() c:close() end)
    c:must(1, "add-event", "1", '{"areas":[{"name":"FLOOR","capacity":1000000}]}')
    process.wait_for("the plugin is installed", 30, function()
        return c:call(1, "install-plugin", bundle("", "euros", "1"), "--yes")
    end)
    process.wait_for("its command is known", 30, function() return c:call(1, "fill", 1, 1) end)
    for first = 1, RECORDS, 250 do c:must(1, "fill", first, math.min(first + 249, RECORDS)) end

    local bookings, count = {}, 0
    --- Sends several bookings to each node at once, and calls `meanwhile`. Like any client, it repeats a booking under
    --- its request ID if a failover has hidden the outcome. Any other error fails the test.
    local function book(meanwhile)
        local clients, sent = {}, {}
        for node = 1, 3 do
            clients[node] = process.wait_for("a connection", 60, function() return c:connect(node, 60) end)
            for _ = 1, IN_FLIGHT do
                local number = math.random(RECORDS)
                count, bookings[number] = count + 1, (bookings[number] or 0) + 1
                sent[#sent + 1] = { "book", "1", number, "FLOOR*1", "--request", "b" .. count, node = node }
                clients[node]:send(table.unpack(sent[#sent]))
            end
        end
        if meanwhile then meanwhile() end
        for _, words in ipairs(sent) do
            local order, why = clients[words.node]:receive(60)
            process.wait_for("a booking", 60, function()
                if order then return true end
                assert(not why:find "^%u+ " or FAILOVER[why:match "^%u+"], why)
                order, why = c:call(words.node, table.unpack(words))
                return order, why
            end)
        end
        for _, client in ipairs(clients) do client:close() end
    end

    --- The migration runs only while the test lets it, so that it cannot end before the leaders are killed.
    local function jobs(action)
        process.wait_for("jobs " .. action, 60, function() return c:call(c:leader(), "jobs", action, "club") end)
    end

    math.randomseed(1)
    jobs "pause"
    book()
    book(function() c:must(1, "install-plugin", bundle(MIGRATION, "cents", "100"), "--yes") end)
    for _ = 1, 2 do
        local leader = c:leader()
        book(function()
            jobs "resume"
            local goal = c:must(leader, "status").applied + 3 * IN_FLIGHT + 6 -- More entries than the bookings make.
            process.wait_for("some steps", 60, function() return c:must(leader, "status").applied >= goal end)
            assert.is_true(c:must(leader, "plugins", "club").migrating)
            c:kill(leader)
            jobs "pause"
            c:start(leader)
        end)
    end
    jobs "resume"
    process.wait_for("the migration ends", 600, function()
        book()
        return (c:json(1, "plugins", "club") or {}).data_version == 2
    end)
    assert.equal(count, c:must(1, "event", "1", "--linearizable").area_counts.booked)

    local seen, after = 0, nil
    repeat
        local page = c:must(1, "plugin-records", "club", "member", "--by=number", "--limit=500",
            after and "--after=" .. after or "--from=0")
        for _, member in ipairs(page.records) do
            seen = seen + 1
            assert.same({ id = "m" .. seen, number = seen, cents = 100 + 100 * (bookings[seen] or 0) }, member)
        end
        after = page.after
    until not after
    assert.equal(RECORDS, seen)
end)
