-- Labels: slow
-- Long form: USHER_ORDERS=10000 USHER_KILLS=20 USHER_PAUSE=25
--- Kills the leader at random moments of a scheduled job. USHER_SEED draws other moments. USHER_PAUSE makes the last
--- three orders take this many seconds each, so that the last attempt outlasts the time limit of other jobs.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

local function setting(name, default) return tonumber(os.getenv(name) or default) end
local ORDERS, KILLS, PAUSE = setting("USHER_ORDERS", 400), setting("USHER_KILLS", 3), setting("USHER_PAUSE", 0)

local SELL = [[local rows, sales = {}, {}
    for i = 1, tonumber(arg[1]) do
        local row = (i - 1) // 100 + 1
        rows[row] = { row = "R" .. row .. "x", seats = 100 }
        sales[i] = { "book", "1", "c" .. i, rows[row].row .. (i - 1) % 100 + 1,
            "--set-price", 1000, "--method", "cash" }
    end
    assert(usher.add_event { "1", json.encode(rows), currency = "EUR" })
    assert(#require("usher.script").batch(sales) == 0)]]

--- It waits some orders after the moment of the kill, so that even a slow test finds it running.
local JOB = [[
    local script = require "usher.script"
    on_job("credit", function(job)
        for order in script.units("credit", usher.each("orders", { event = "1" })) do
            local number = tonumber(order.customer:sub(2))
            assert(usher.goodwill { order.id, order.price // 10, reason = "storm" })
            assert(usher.refund { order.id, order.price // 10, method = "cash" })
            while number > assert(usher.get "moment").value + 50 do sleep "200ms" end
            if number > %d - 3 then sleep(%d) end
        end
        assert(usher.set("attempt", job.attempt))
    end, { schedule = %q })]]

local COUNT = [[local right = 0
    for order in usher.each("orders", { event = "1", linearizable = true }) do
        if order.price == 900 and order.paid == 900 and (order.refund_owed or 0) == 0 then right = right + 1 end
    end
    print(right)]]

it("credits each order once, however often its leader is killed, and ends with its declaration", function()
    local dir = cluster.directory()
    files.write(dir .. "/job.lua", JOB:format(ORDERS, PAUSE, os.date("!%H:%M", os.time() + 12 * 3600)))
    local c = cluster.new { n = 3, profile = ("scripts = { %q }"):format(dir .. "/job.lua") }
    finally(function() c:close() end)
    local function run(text)
        files.write(dir .. "/script.lua", text)
        local status, out, err = c:run("run", "--yes", dir .. "/script.lua", tostring(ORDERS))
        assert(status == 0, err)
        return tonumber(out)
    end
    local function ask(...)
        local words = { ... }
        return process.wait_for(words[1], 60, function() return c:json(c:leader(), table.unpack(words)) end)
    end
    local function wait_for_run(is_reached)
        return process.wait_for("the job", 300, function()
            local row = ask("runs")[1]
            return row.script == "job policy/credit" and is_reached(row) and row
        end)
    end
    run(SELL)
    ask("set", "moment", "0")
    ask("enqueue", "credit", "--request", "once")
    math.randomseed(setting("USHER_SEED", 1))
    local stretch = (ORDERS - 60) // KILLS
    for kill = 1, KILLS do
        local moment = (kill - 1) * stretch + math.random(stretch)
        ask("set", "moment", tostring(moment))
        wait_for_run(function(row) return row.writes >= 2 * moment end)
        local leader = c:leader()
        c:kill(leader)
        c:start(leader)
        c:ready()
    end
    ask("set", "moment", tostring(ORDERS))
    assert.equal(2 * ORDERS + 1, wait_for_run(function(row) return row.outcome == "finished" end).writes)
    assert.equal(ORDERS, run(COUNT))
    if PAUSE > 0 then assert.equal(1, ask("get", "attempt").value) end

    files.write(dir .. "/job.lua", "")
    ask("scripts", "reload", "--cluster")
    process.wait_for("the schedule's end", 60, function()
        for _, entry in ipairs(ask("log", "--limit", "20")) do
            if (entry.what or ""):find "^schedule%-job.*%-%-end" then return true end
        end
    end)
end)
