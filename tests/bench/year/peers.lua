--- Restarts Redis and Tarantool from a snapshot of the year. Like Usher, they have events by ID and by start, taken
--- seats, orders by ID, by customer and by event, and a ledger. Unlike Usher, they verify only checksums.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local resp = require "spec.support.resp"
local uv = require "luv"

local M = {}

local TARANTOOL, SECONDS_MAX = uv.cwd() .. "/build/tarantool/usr/bin/tarantool", 1800

local FILL_REDIS = [[
for e = 0, year.events - 1 do
    local event = year.event(e)
    redis.call("HSET", "event:" .. event.id, "title", event.title, "route", event.route, "start", event.start)
    redis.call("ZADD", "starts", event.start, event.id)
end
for o = 0, year.orders - 1 do
    local order = year.order(o)
    local id, lines = year.booking(o, order)
    redis.call("HSET", "order:" .. id, "event", order.event, "customer", order.customer, "status", "booked", "entry", o,
        "seats", table.concat(order.seats, " "), "price", year.price, "at", order.paid_at, "metadata", order.metadata)
    redis.call("HSET", "seats:" .. order.event, order.seats[1], id, order.seats[2], id)
    redis.call("RPUSH", "customer:" .. order.customer, id)
    redis.call("RPUSH", "ledger", cmsgpack.pack(id, order.paid_at, year.price, "EUR", "card", order.reference, lines))
end
return 1]]

local RUN_TARANTOOL = [[
box.cfg { memtx_memory = 2 ^ 28 + year.orders * 2000, wal_mode = "none" }
if box.space.orders then return require("log").info("it has %d orders", box.space.orders:len()) end
local function space(name, ...)
    local new = box.schema.space.create(name)
    for i, parts in ipairs { ... } do new:create_index("by" .. i, { parts = parts, unique = i == 1 }) end
    return new
end
local events, seats = space("events", { 1, "string" }, { 2, "unsigned" }), space("seats", { 1, "string", 2, "string" })
local orders = space("orders", { 1, "string" }, { 2, "string" }, { 3, "string" })
local ledger = space("ledger", { 1, "unsigned" })
for e = 0, year.events - 1 do
    local event = year.event(e)
    events:insert { event.id, event.start, event.title, event.route }
end
for o = 0, year.orders - 1 do
    local order = year.order(o)
    local id, lines = year.booking(o, order)
    orders:insert { id, order.event, order.customer, "booked", o, order.seats, year.price, order.paid_at,
        order.metadata }
    for _, seat in ipairs(order.seats) do seats:insert { order.event, seat, id } end
    ledger:insert { o, id, order.paid_at, year.price, "EUR", "card", order.reference, lines }
end
box.snapshot()
os.exit(0)]]

local function with_year(year, code)
    return ("local year = (function() %s end)()(%d, %d, %d)\n%s")
        :format(files.read "tests/bench/year/data.lua", year.events, year.orders, os.time(), code)
end

--- Starts a server, and waits until it has logged `ready`. Closing the result kills it.
local function start(argv, dir, ready)
    os.remove(dir .. "/log")
    local began, server = process.now(), process.start(argv, { cwd = dir, out = dir .. "/log" })
    process.wait_for(argv[1] .. " starts", SECONDS_MAX, function()
        assert(not server:ended(), server:output())
        return server:output():find(ready)
    end)
    return setmetatable({ pid = server.pid, began = began }, { __close = function()
        server:kill()
        server:wait(60)
    end })
end

local function fill_redis(year, argv, dir, port)
    local _ <close> = start(argv, dir, "Ready to accept")
    local client = assert(resp.connect(port, SECONDS_MAX))
    assert(client:call("EVAL", with_year(year, FILL_REDIS), "0"))
    assert(client:call "SAVE")
end

---@alias RestartReport fun(figure: string, pid: integer, began: number)

---@param dir string An existing folder.
---@param report RestartReport
function M.redis(year, dir, report)
    local port = cluster.free_port()
    local argv = { "redis-server", "--bind", "127.0.0.1", "--port", tostring(port), "--save", "" }
    fill_redis(year, argv, dir, port)
    local server <close> = start(argv, dir, "Ready to accept")
    report("restart of Redis", server.pid, server.began)
    assert(tonumber((assert(resp.connect(port)):call("LLEN", "ledger"))) == year.orders)
end

---@param dir string An existing folder.
---@param report RestartReport
function M.tarantool(year, dir, report)
    if not uv.fs_stat(TARANTOOL) then return io.stderr:write "Tarantool is not available on this system\n" end
    files.write(dir .. "/year.lua", with_year(year, RUN_TARANTOOL))
    local status, _, problem = process.run({ TARANTOOL, "year.lua" }, { cwd = dir, seconds = SECONDS_MAX })
    assert(status == 0, problem)
    local server <close> = start({ TARANTOOL, "year.lua" }, dir, ("it has %d orders"):format(year.orders))
    report("restart of Tarantool", server.pid, server.began)
end

return M
