--- Measures how much of the replicated state a guest's purchase of two seats keeps, on one node whose clock is moved
--- forward. It fails if a stage keeps more than LOADS allows.
---
---     ./dev bench state [PURCHASES...] [LOAD]
---
--- The default is 20,000 and 200,000 purchases, and all LOADS. The store reuses freed memory without returning it, so
--- the later figures are taken after a restart.
package.path = "./?.lua;" .. package.path
local card_provider = require "spec.shop.support.card_provider"
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"
local shim = require "spec.support.shim"
local json = require "cjson"
local socket = require "socket"

cluster.usher = os.getenv "USHER" or "build/release/usher"
local DATES, PAIRS_PER_ROW, DAY_SECONDS = 20, 50, 86400
local PRICES = { currency = "EUR", prices = { default = "35.00" }, fees = { { text = "Fee", amount = "1.50" } },
    taxes = { { text = "VAT", percent = 7, included = true } } }
local PROFILE = [[plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } },
    web = { listen = "localhost:%d", url = "http://localhost", proxies = { "127.0.0.1" }, guests = { share = 1 } }]]

-- Each stage has a day, and the most keys and bytes that each purchase still has then.
local LOADS = {
    { name = "test-pay", stages = { { 2, 2.06, 1200 } } },
    { name = "card", stages = { { 2, 1.17, 1200 }, { 402, 0, 800 } } },
    { name = "commands", stages = { { 2, 1.17, 1200 }, { 402, 0, 800 } } },
    -- The feed lists a deleted order for as long again as the order was kept.
    { name = "abandoned", abandon = true,
        stages = { { 2, 2.06, 1200 }, { 104, 0.04, 50, is_empty = true }, { 208, 0, 1, is_empty = true } } },
}

local function open_sales(c, load, row_count)
    local rows = {}
    for i = 1, row_count do rows[i] = { row = ("R%d-"):format(i), seats = 2 * PAIRS_PER_ROW } end
    local function day(n) return os.date("!%F", os.time() + (10 + n) * DAY_SECONDS) end
    c:must(1, "add-chart", "hall", json.encode(rows))
    c:must(1, "set-price-list", "show", json.encode(PRICES))
    c:must(1, "add-production", "show", "--title", "Show", "--chart", "hall", "--zone", "Europe/Berlin")
    c:must(1, "add-dates", "show", "--from", day(1), "--to", day(DATES), "--times", "19:30")
    c:must(1, "set-production", "show", "--status", "published")
    if load.name == "commands" then return end
    local plugin = load.name == "card" and card_provider(c.dir) or "test-pay"
    local status, out, err = c:run("plugin", "install", plugin, "--yes")
    assert(status == 0, out .. err)
    process.wait_for("the payment plugin runs", 20, function()
        return select(2, curl.new(c.port):get(1, "/x/test-pay/return/none")) == "There is no such payment."
    end)
end

local function buy_in_shop(c, rows, load)
    local status, _, err = process.run({ "node", "tests/bench/scenarios/state.mjs", json.encode {
        port = c.port, rows = rows, dates = DATES, abandon = load.abandon } }, { seconds = DAY_SECONDS })
    assert(status == 0, err)
end

--- Stores orders and attempts like those of the load `card` in a fraction of its time, by sending only the writes.
local function buy_with_commands(c, rows)
    local link, replies = assert(c:connect(1, 120)), {}
    -- `pad` has as many bytes as the plugin's name in the two ledger entries, which have no user here.
    local metadata = '{"name":"%s","email":"%s","consent":true,"pad":"' .. ("-"):rep(21) .. '"}'
    local function for_each_pair(words)
        for pair = 1, PAIRS_PER_ROW do assert(link:send(words(replies[pair], pair))) end
        for pair = 1, PAIRS_PER_ROW do replies[pair] = json.decode((assert(link:receive()))) end
    end
    for batch = 0, rows * DATES - 1 do
        local event, row = "show-" .. batch % DATES + 1, ("R%d-"):format(batch // DATES + 1)
        local function buyer(pair) return batch * PAIRS_PER_ROW + pair end
        local function contact(pair) return "Buyer " .. buyer(pair), ("buyer%d@example.org"):format(buyer(pair)) end
        for_each_pair(function(_, pair)
            return "hold", event, ("guest-%032x"):format(buyer(pair)), row .. 2 * pair - 1, row .. 2 * pair,
                "--metadata", metadata:format(contact(pair))
        end)
        for_each_pair(function(held, pair)
            local name, email = contact(pair)
            return "set-contact", held.order, "--name", name, "--email", email
        end)
        for_each_pair(function(held) return "start-payment", held.order, "--provider", "test-pay" end)
        for_each_pair(function(open)
            return "set-payment", open.payment, "--reference", open.payment .. ("c"):rep(40),
                "--data", '{"outcome":"paid","test":false}'
        end)
        for_each_pair(function(open) return "settle", open.payment, 7300, "EUR", "--reference", open.payment .. "p" end)
    end
    link:close()
end

local function counts(c)
    local client = assert(c:connect(1, 120))
    local response = assert(client:call "snapshot")
    client:close()
    return json.decode(response).counts
end

local function counts_after_restart(c)
    counts(c) -- The previous snapshot may have begun before the last deletions.
    c:stop(1)
    c:start(1)
    c:ready(120)
    return counts(c)
end

local is_too_large = false

local function measure(c, load, purchases)
    local rows = purchases // (DATES * PAIRS_PER_ROW)
    open_sales(c, load, rows)
    local before = counts(c)
    local function report(moment, now)
        local function each(name) return (now[name] - before[name]) / purchases end
        print(("%-9s %6d %-8s %4.0f bytes, %.2f keys, %.2f results"):format(load.name, purchases, moment,
            each "bytes", each "kv", each "results"))
        return each "bytes"
    end
    local buy = load.name == "commands" and buy_with_commands or buy_in_shop
    buy(c, rows, load)
    report("at once", counts(c))
    for _, stage in ipairs(load.stages) do
        local ahead, is_empty = stage[1] * DAY_SECONDS, stage.is_empty
        process.wait_for("the leftovers have expired", 120 + purchases / 100, function()
            ahead = ahead + 60 -- The leader deletes some leftovers once a minute.
            c:faults(1, ("clock %d wall\n"):format(ahead))
            c:must(1, "set", "clock", tostring(ahead))
            socket.sleep(purchases / 20000)
            local now = counts(c)
            return now.kv - before.kv <= stage[2] * purchases + 5 and (now.results < 100 or load.abandon)
                and (not is_empty or now.orders_live + now.orders_ended == 0 and now.results < 100), json.encode(now)
        end)
        local kept = counts_after_restart(c)
        local bytes = report("day " .. stage[1], kept)
        assert(kept.orders_live == (load.abandon and 0 or purchases), "the orders are not as expected")
        is_too_large = is_too_large or bytes > stage[3]
    end
end

local sizes, only = {}, nil
for _, word in ipairs(arg) do
    if word:find "^%d+000$" then sizes[#sizes + 1] = tonumber(word) else only = word end
end
local has_run = false
for _, purchases in ipairs(sizes[1] and sizes or { 20000, 200000 }) do
    for _, load in ipairs(LOADS) do
        if load.name == (only or load.name) then
            local port = cluster.free_port()
            local c = shim.new { n = 1, profile = PROFILE:format(port) }
            c.port, has_run = port, true
            local ok, problem = pcall(measure, c, load, purchases)
            shim.close(c)
            assert(ok, problem)
        end
    end
end
assert(has_run, "give multiples of 1000, and at most one of test-pay, card, commands and abandoned")
assert(not is_too_large, "the state is too large")
