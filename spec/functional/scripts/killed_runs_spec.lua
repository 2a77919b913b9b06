-- Labels: slow
-- Long form: USHER_ORDERS=10000 USHER_KILLS=50
--- Kills a script's client, its node or the leader at random moments, and lets two users resume its run.
--- USHER_ORDERS=10000 USHER_KILLS=50 gives the full form, and USHER_SEED other moments.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"

local function setting(name, default) return tonumber(os.getenv(name) or default) end
local ORDERS, KILLS, SEED = setting("USHER_ORDERS", 600), setting("USHER_KILLS", 4), setting("USHER_SEED", 1)

local SELL = [[
    local rows, sales = {}, {}
    for i = 1, tonumber(arg[1]) do
        local row = (i - 1) // 100 + 1
        rows[row] = { row = "R" .. row .. "x", seats = 100 }
        sales[i] = { "book", "1", "c" .. i, rows[row].row .. (i - 1) % 100 + 1,
            "--set-price", 1000 + i, "--method", "cash" }
    end
    assert(usher.add_event { "1", json.encode(rows), currency = "EUR" })
    local failure = require("usher.script").batch(sales)[1]
    assert(not failure, failure and failure.message)]]

--- It announces the moment for the kill, and goes on for some orders, so that even a slow test finds it running.
local CREDIT = [[
    local script = require "usher.script"
    local moment = tonumber(assert(usher.get { "moment", linearizable = true }).value)
    for order in script.units("credit", usher.each("orders", { event = "1" })) do
        local amount, number = order.price // 10, tonumber(order.customer:sub(2))
        assert(usher.goodwill { order.id, amount, reason = "storm" })
        if number >= moment then print "now" end
        if number >= moment + 100 then error "the kill has not ended this attempt" end
        assert(usher.refund { order.id, amount, method = "cash" })
    end]]

local COUNT = [[
    local right = 0
    for order in usher.each("orders", { event = "1", linearizable = true }) do
        local price = 1000 + tonumber(order.customer:sub(2))
        price = price - price // 10
        if order.price == price and order.paid == price and (order.refund_owed or 0) == 0 then right = right + 1 end
    end
    print(right)]]

it("credits each order exactly once, however its run is killed", function()
    local c = cluster.new { start = false, profile = [[users = { ann = { password = "secret", access = "operator" },
        bob = { password = "secret", access = "operator" } }]] }
    finally(function() c:close() end)
    local addresses = {}
    for address in c:addresses():gmatch "[^,]+" do addresses[#addresses + 1] = address end
    local function env(node)
        return { USHER_ADDR = addresses[node] or c:addresses(), USHER_PASSWORD = "secret" }
    end
    local function try(node, ...)
        local status, out, err = process.run({ cluster.usher, "--user", "ann", "-w", "json", ... }, { env = env(node) })
        return status == 0 and (out == "" or json.decode(out)), err
    end
    local function wait(node, ...)
        local words = { ... }
        return process.wait_for(words[1], 60, function() return try(node, table.unpack(words)) end)
    end
    local function file(name, text)
        cluster.write(c.dir .. "/" .. name, text)
        return c.dir .. "/" .. name
    end
    local function leader()
        for node = 1, 3 do
            if wait(node, "status").role == "leader" then return node end
        end
    end
    for node = 1, 3 do c:start(node) end
    wait(0, "record-run", "mark")
    assert(try(0, "run", "--yes", file("sell.lua", SELL), tostring(ORDERS)))

    local credit, attempts, resume = file("credit.lua", CREDIT), 0, nil
    local function start(user)
        local node, words = math.random(3), { cluster.usher, "run", "--yes", "--user", user, credit }
        if resume then table.insert(words, 3, resume) end
        attempts = attempts + 1
        return { node = node,
            client = process.start(words, { env = env(node), out = ("%s/%d.out"):format(c.dir, attempts) }) }
    end
    math.randomseed(SEED)
    local stretch = (ORDERS - 101) // KILLS
    for kill = 1, KILLS + 1 do
        wait(0, "set", "moment", tostring(kill > KILLS and ORDERS + 1 or (kill - 1) * stretch + math.random(stretch)))
        for node = 1, 3 do wait(node, "events") end
        local leading = process.wait_for("a leader", 60, leader)
        local both = { start "ann", resume and start "bob" }
        local victim = kill <= KILLS and process.wait_for("the moment", 120, function()
            for _, attempt in ipairs(both) do
                if attempt.client:output():find "%f[%w]now\n" then return attempt end
            end
            return nil, both[1].client:output()
        end)
        local node = victim and ({ false, victim.node, leading })[kill % 3 + 1]
        if node then
            c:kill(node)
            c:start(node)
        elseif victim then
            victim.client:kill()
        end
        for _, attempt in ipairs(both) do attempt.client:wait(120) end
        resume = resume or ("--resume=%d"):format(wait(0, "runs")[1].run)
    end
    local run = wait(0, "runs")[1]
    assert.same({ "finished", 2 * ORDERS }, { run.outcome, run.writes })
    assert.equal(ORDERS, assert(try(0, "run", file("count.lua", COUNT))))
end)
