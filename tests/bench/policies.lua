--- Measures bookings under a realistic policy, which has a limit per customer, the README's Lua rule, a price and a
--- fee. It compares them with an empty round trip, with the default policy, and with the same work in Redis and Valkey
--- (redis_functions.lua) and in Tarantool (tarantool_node.lua).
local assert = require "luassert"
local cluster = require "spec.support.cluster"
local json = require "cjson"
local loads = require "tests.bench.loads"
local redis_peer = require "tests.bench.redis_peer"
local resp = require "spec.support.resp"
local results = require "tests.bench.results"
local tarantool_peer = require "tests.bench.tarantool_peer"

local M = {}

M.SOURCE = [[local rules = require "usher.rules"
local front_row = rule { name = "front-row", message = "SEAT is reserved for members",
    seat = function(_, ask, seat) return seat.row.name ~= "A" or ask.codes.MEMBER == true end }
return policy { rules = { rules.max_per_customer(6), front_row }, price = rules.price_zones { default = 2500 },
    charges = { { text = "Fee", per = "ticket", price = 150 } } }]]

local PRICED, DEFAULT, EMPTY = ", rules, price and fee", ", default policy", ", empty round trip"
local TARANTOOL = "Tarantool, "

--- Calls `work` with a new cluster that has the given policy, or else the default policy.
local function with_cluster(source, work)
    local c = cluster.new {}
    local _ <close> = setmetatable({}, { __close = function() c:close() end })
    if source then c:must(c:leader(), "deploy-policy", source) end
    work(c)
end

--- Sends a booking, and returns its error code, or the order without the fields that differ between any two systems.
local function outcome(client, command, words)
    local argv = { table.unpack(command) }
    for word in words:gmatch "%S+" do argv[#argv + 1] = word end
    local text, why = client:call(table.unpack(argv))
    if not text then return why:match "^%u+" end
    local order = json.decode(text)
    order.order, order.booked_at, order.index = type(order.order), type(order.booked_at), type(order.index)
    return order
end

local function verify_beside(redis_name)
    with_cluster(M.SOURCE, function(c)
        local redis <close> = redis_peer.start(redis_name)
        local tarantool <close> = tarantool_peer.is_available() and tarantool_peer.start()
        local leader = c:leader()
        c:must(leader, "add-chart", "hall", '[{"row":"A","seats":10},{"row":"B","seats":10}]')
        c:must(leader, "add-event", "show", "hall")
        local usher, peer = c:connect(leader), resp.connect(redis.port)
        for _, step in ipairs { { "ann B1", 2650 }, { "ann B2 B3 B4 B5", 10600 }, { "ann B6 B7", "LIMIT" },
            { "ann B6", 2650 }, { "ann B7", "LIMIT" }, { "bob B6", "TAKEN" }, { "bob B7", 2650 },
            { "bob A1", "DENIED" } } do
            local ours = outcome(usher, { "book" }, "show " .. step[1])
            assert.equal(step[2], type(ours) == "table" and ours.price or ours, step[1])
            assert.same(ours, outcome(peer, { "FCALL", "sell", "1" }, "show " .. step[1]), step[1])
            if tarantool then assert.same(ours, outcome(tarantool, { "sell" }, "show " .. step[1]), step[1]) end
        end
        usher:close()
        peer:close()
    end)
end

--- Raises an error unless Usher and its peers reject the same bookings, and return the same orders for the others.
function M.verify()
    for _, name in ipairs(redis_peer.names()) do verify_beside(name) end
end

--- Measures each system once, starting without data, and records the results.
---@param seconds integer The duration of each measurement.
function M.round(seconds)
    for _, case in ipairs { loads.CLIENTS, loads.BATCHES } do
        loads.redis(case[1] .. PRICED, case, seconds, "sell")
        if tarantool_peer.is_available() then loads.tarantool(TARANTOOL .. case[1] .. PRICED, case, seconds) end
        with_cluster(M.SOURCE, function(c) loads.usher(case[1] .. PRICED, c, case, seconds) end)
        with_cluster(nil, function(c)
            loads.ping(case[1] .. EMPTY, c, case, seconds)
            loads.usher(case[1] .. DEFAULT, c, case, seconds)
        end)
    end
end

--- Prints the ratios of the recorded rounds.
function M.print_ratios()
    local clients, batches = loads.CLIENTS[1] .. PRICED .. " /s", loads.BATCHES[1] .. PRICED .. " /s"
    loads.print_redis_ratios("rules, price and fee, 64 clients", loads.CLIENTS[1] .. PRICED)
    loads.print_redis_ratios("rules, price and fee, batches", loads.BATCHES[1] .. PRICED)
    results.print_ratio("rules, price and fee, 64 clients: usher / Tarantool", clients, TARANTOOL .. clients)
    results.print_ratio("rules, price and fee, batches: usher / Tarantool", batches, TARANTOOL .. batches)
    for _, case in ipairs { loads.CLIENTS, loads.BATCHES } do
        for _, limit in ipairs { DEFAULT, EMPTY } do
            results.print_ratio(("%s%s / %s"):format(case[1], PRICED, limit:sub(3)), case[1] .. PRICED .. " /s",
                case[1] .. limit .. " /s")
        end
    end
    print(tarantool_peer.is_available()
        and "Usher waits for the disks of two of its three nodes. Tarantool's three nodes wait only for the leader's."
        or "Tarantool was not measured, because build/tarantool lacks Debian's package.")
    if not redis_peer.names()[2] then print "Valkey was not measured, because the PATH has no valkey-server." end
end

return M
