--- Lists the Redis client libraries under test. Each has a small program that uses the library as its manual does, with
--- default settings.
---
--- A program is run with the arguments SCENARIO NAME PORT... The scenarios are:
---   talk       Holds seats in row NAME of event 1, and prints the lines `connect PONG`, `hold held`,
---              `conflict TAKEN`, `pipeline held held` and `transaction held held`.
---   subscribe  Prints `subscribed`, and then the seat of the first change of event 1.
---   again      Holds the best seat for customer NAME eight times, and prints one line for each. It retries with
---              the same request ID until it gets a response.
---   plain      Like `again`, but as user `desk` and without request IDs. The library retries automatically.
---   sentinel   Like `again`, but the ports are given to the library as Redis Sentinel addresses.
local process = require "spec.support.process"

local HERE = "spec/support/clients/"
local NODE = { NODE_PATH = os.getenv("USHER_NODE_MODULES") or "build/clients/node_modules" }
local PYTHON = os.getenv("USHER_PYTHON") or "/usr/bin/python3"
local BUILT = "build/clients/"
local GO = { GO111MODULE = "off", GOPATH = "/usr/share/gocode",
    GOCACHE = require("luv").cwd() .. "/" .. BUILT .. "go-cache" }

local M = {
    { name = "redis-py", who = "py", argv = { PYTHON, HERE .. "redis_py.py" },
        there = { PYTHON, "-c", "import redis" }, sentinel = true,
        transaction = "held TAKEN held" },
    { name = "redis-rb", who = "rb", argv = { "ruby", HERE .. "redis_rb.rb" },
        there = { "ruby", "-rredis", "-e", "" }, sentinel = true,
        resends = true },
    { name = "Predis", who = "php", argv = { "php", HERE .. "predis.php" },
        there = { "php", "-r", "require 'Predis/Autoloader.php';" } },
    { name = "Redis.pm", who = "pl", argv = { "perl", HERE .. "redis_perl.pl" },
        there = { "perl", "-MRedis", "-e", "" } },
    { name = "ioredis", who = "io", argv = { "node", HERE .. "ioredis.js" }, env = NODE,
        there = { "node", "-e", "require('ioredis')" }, sentinel = true, resends = true,
        transaction = "held TAKEN held" },
    { name = "node-redis", who = "node", argv = { "node", HERE .. "node_redis.js" }, env = NODE,
        there = { "node", "-e", "require('redis')" } },
    { name = "Valkey GLIDE", who = "glide", argv = { "node", HERE .. "glide.js" }, env = NODE,
        there = { "node", "-e", "require('@valkey/valkey-glide')" } },
    { name = "iovalkey", who = "iov", argv = { "node", HERE .. "ioredis.js" },
        env = { NODE_PATH = NODE.NODE_PATH, LIBRARY = "iovalkey" }, there = { "node", "-e", "require('iovalkey')" },
        sentinel = true, resends = true, transaction = "held TAKEN held" },
    { name = "phpredis", who = "pecl", argv = { "php", HERE .. "phpredis.php" },
        there = { "php", "-r", "new Redis();" } },
    { name = "Redis::Fast", who = "fast", argv = { "perl", HERE .. "redis_perl.pl" },
        env = { LIBRARY = "Redis::Fast" }, there = { "perl", "-MRedis::Fast", "-e", "" } },
    { name = "redis-py asyncio", who = "aio", argv = { PYTHON, HERE .. "redis_asyncio.py" },
        there = { PYTHON, "-c", "import redis.asyncio" } },
    { name = "hiredis", who = "c", argv = { BUILT .. "hiredis" },
        there = { "cc", "-o", BUILT .. "hiredis", HERE .. "hiredis.c", "-lhiredis" } },
    { name = "Redigo", who = "redigo", argv = { BUILT .. "redigo" }, env = GO,
        there = { "go", "build", "-o", BUILT .. "redigo", HERE .. "redigo.go" } },
}

--- Returns whether the library is installed, and the reason if it is not. For compiled languages, this also builds the
--- program.
---@return boolean, string?
function M.installed(client)
    os.execute("mkdir -p " .. BUILT)
    local ok, status, _, err = pcall(process.run, client.there, { env = client.env, seconds = 300 })
    return ok and status == 0, ok and err or status
end

--- Starts a library's program and returns the process. Its `output()` has the printed lines.
function M.start(client, dir, scenario, name, ...)
    local argv = table.move(client.argv, 1, #client.argv, 1, {})
    for _, word in ipairs { scenario, name, ... } do argv[#argv + 1] = tostring(word) end
    local out = ("%s/%s-%s"):format(dir, client.who, name)
    return process.start(argv, { out = out .. ".out", err = out .. ".err", env = client.env })
end

return M
