--- Compares joining a waiting room and polling it with `GET /shop/events/ID`. The clients are spread over three nodes,
--- and each request comes from a new guest with a new address. Each client waits for its response, so 64 clients mostly
--- measure the time of a commit, and 256 measure how many joins the processors can handle.
---
---     ./dev bench joins [SECONDS] [ROUNDS] [BUILD_FOLDER]
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local node_cpu = require "tests.bench.node_cpu"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local results = require "tests.bench.results"
local json = require "cjson"

local seconds, rounds, build = arg[1] or "5", tonumber(arg[2] or 3), arg[3] or "build/release"
cluster.usher = build .. "/usher"

local CLIENTS = { 64, 256 }
local POLICY = [[local rules = require "usher.rules"
return policy {
    waiting_room = { opens = "2100-01-01T10:00:00Z", rate = 1000, active = 1000, claim = "2m", window = "15m" },
    rules = { rules.max_per_customer(4) },
    price = rules.price_zones { default = 4900 },
}]]

local function cpu_seconds(c)
    local own, kernel = node_cpu.seconds(c)
    return own + kernel
end

--- Requests a path for the given time, records the result as `name`, and returns the number of responses. With `body`,
--- the requests are POSTs.
local function measure(c, clients, name, path, body)
    name = ("%s, %d clients"):format(name, clients)
    local before, requests = cpu_seconds(c), 0
    local argv = { build .. "/bench_get", tostring(c.port), path, tostring(clients), seconds, tostring(c.n), body }
    results.lines_of(argv, function(r)
        results.record(name .. " /s", r.per_second)
        results.record(name .. " cpu us", (cpu_seconds(c) - before) * 1e6 / r.requests)
        requests = r.requests
    end)
    return requests
end

--- Measures one round on a new cluster.
local function round(c, clients)
    local rows = {}
    for i = 1, 200 do rows[i] = { row = ("R%d-"):format(i), seats = 100 } end
    c:must(1, "add-event", "1", json.encode(rows), "--currency", "EUR")
    process.wait_for("every node has the waiting room", 30, function()
        local deployed, why = c:json(1, "deploy-policy", POLICY)
        for i = 1, c.n do deployed = deployed and c.web:get(i, "/shop/waiting-room?event=1") == 200 end
        return deployed, why
    end)
    measure(c, clients, "event", "/shop/events/1")
    local joins = measure(c, clients, "joins", "/shop/join", '{"event":"1"}')
    assert(c:must(1, "waiting-room", "1", "--linearizable").joined >= joins, "joins are missing from the list")
    measure(c, clients, "polls", "/shop/waiting-room?event=1")
end

for _ = 1, rounds do
    for _, clients in ipairs(CLIENTS) do
        local c = plugin_cluster.new { web = 'proxies = { "127.0.0.1" }' }
        local ok, why = pcall(round, c, clients)
        c:close()
        assert(ok, why)
    end
end
results.print_medians()
for _, name in ipairs { "joins", "polls" } do
    for _, clients in ipairs(CLIENTS) do
        local suffix = (", %d clients"):format(clients)
        results.print_ratio(name .. " / GET /shop/events/ID" .. suffix, name .. suffix .. " /s",
            "event" .. suffix .. " /s")
    end
end
