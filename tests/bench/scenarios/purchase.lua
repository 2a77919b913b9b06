--- Measures what a venue runs, on three nodes with 64 clients over HTTP. Each purchase has two seats. With a
--- COMMIT, that version takes turns with this one.
---
---     ./dev bench purchase [SECONDS] [ROUNDS] [BUILD_FOLDER] [COMMIT]
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local node_cpu = require "tests.bench.node_cpu"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local json = require "cjson"

local seconds, rounds = tonumber(arg[1] or 4), tonumber(arg[2] or 3)
local programs = { (arg[3] or "build/release") .. "/usher", arg[4] and require "tests.bench.build_release"(arg[4]) }

local ROWS, DATES = 200, 24
local PRICES = { currency = "EUR", prices = { default = "35.00" }, fees = { { text = "Fee", amount = "1.50" } },
    types = { { name = "Child", prices = { default = "15.00" } } }, codes = { { code = "SPRING", percent = 10 } },
    taxes = { { text = "VAT", percent = 7, included = true } } }
local POLICY = [[local rules = require "usher.rules"
local front_row = rule { name = "front-row", message = "SEAT is reserved for members",
    seat = function(_, ask, seat) return seat.row.name ~= "A" or ask.codes.MEMBER == true end }
return policy { rules = { rules.max_per_customer(6), front_row },
    price = rules.price_zones { default = { 1200, child = 800 } } }]]
local PROFILE = [[plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } },
    mail = { relay = "smtp://127.0.0.1:%d", from = "tickets@venue.example", tls = "none" }]]

local LOADS = {
    { name = "a program books, with a Lua rule", client = "program" },
    { name = "a program books from a production", client = "program", plugins = {} },
    { name = "a guest holds, pays and fetches the tickets", client = "guest", plugins = { "test-pay" } },
    { name = "the same, and the tickets are mailed", client = "guest", plugins = { "test-pay", "mail" }, mail = true },
}

--- Adds the events show-1 and so on. A load with `plugins` buys from a production with a price list.
local function open_sales(c, load)
    local rows = {}
    for i = 1, ROWS do rows[i] = { row = ("R%d-"):format(i), seats = 100 } end
    c:must(1, "add-chart", "hall", json.encode(rows))
    c:must(1, "deploy-policy", POLICY)
    process.wait_for("the cluster has all features", 60, function() return c:must(1, "status").feature_level >= 3 end)
    if not load.plugins then
        for i = 1, DATES do c:must(1, "add-event", "show-" .. i, "hall", "--currency", "EUR") end
        return
    end
    c:must(1, "set-price-list", "show", json.encode(PRICES))
    c:must(1, "add-production", "show", "--title", "Show", "--chart", "hall", "--zone", "Europe/Berlin")
    c:must(1, "add-dates", "show", "--from", "2099-03-01", "--to", "2099-03-" .. DATES, "--times", "19:30")
    c:must(1, "set-production", "show", "--status", "published")
    for _, name in ipairs(load.plugins) do
        local status, out, err = c:run("plugin", "install", "usher:" .. name, "--yes")
        assert(status == 0, out .. err)
    end
    if load.client == "program" then return end
    process.wait_for("the payment plugin runs", 20, function()
        return select(2, c.web:get(c:leader(), "/x/test-pay/return/none")) == "There is no such payment."
    end)
end

--- Returns the purchases per second, and for each the leader's CPU time in microseconds and the bytes of state.
local function measure(c, load, relay_port)
    open_sales(c, load)
    local key, leader = c:must(1, "key", "create", "shop", "--access", "client").key, c:leader()
    local admin_key = c:must(1, "key", "create", "metrics", "--access", "admin").key
    local pid = c.nodes[leader].process.pid
    local function state_bytes()
        local _, metrics = c.web:get(leader, "/metrics", "-H", "Authorization: Bearer " .. admin_key)
        return tonumber(metrics:match "\nusher_state_bytes (%S+)")
    end
    local bytes, before = state_bytes(), node_cpu.process_seconds(pid)
    local status, out, err = process.run({ "node", "tests/bench/scenarios/purchase.mjs", json.encode {
        client = load.client, port = c.port + leader - 1, key = key, seconds = seconds, rows = ROWS, dates = DATES,
        relayPort = load.mail and relay_port } }, { seconds = seconds + 200 })
    assert(status == 0, err)
    local result = json.decode(out)
    return { rate = result.purchases / result.seconds,
        cpu_us = (node_cpu.process_seconds(pid) - before) * 1e6 / result.purchases,
        bytes = (state_bytes() - bytes) / result.purchases }
end

--- Returns the median, the lowest and the highest of `value(round)`.
local function spread(value)
    local values = {}
    for round = 1, rounds do values[round] = value(round) end
    table.sort(values)
    return values[(rounds + 1) // 2], values[1], values[rounds]
end

local function run(program, load)
    cluster.usher = program
    local relay_port = cluster.free_port()
    local c = plugin_cluster.new { profile = PROFILE:format(relay_port),
        web = 'url = "http://localhost", proxies = { "127.0.0.1" }, guests = { share = 0.25 }' }
    local ok, figures = pcall(measure, c, load, relay_port)
    c:close()
    return assert(ok and figures, figures)
end

for _, load in ipairs(LOADS) do
    local results = { {}, {} }
    for round = 1, rounds do
        for turn = 1, #programs do
            local i = (turn + round) % #programs + 1
            results[i][round] = run(programs[i], load)
        end
    end
    for i = 1, #programs do
        local function figure(name) return spread(function(round) return results[i][round][name] end) end
        local rate, lowest, highest = figure "rate"
        print(("%-44s %6.0f/s (%.0f to %.0f), leader %5.0f us, %4.0f bytes"):format(i == 1 and load.name or
            "  at " .. arg[4], rate, lowest, highest, figure "cpu_us", (figure "bytes")))
    end
    if programs[2] then
        print(("  ratio %.2f (%.2f to %.2f)"):format(
            spread(function(round) return results[1][round].rate / results[2][round].rate end)))
    end
end
