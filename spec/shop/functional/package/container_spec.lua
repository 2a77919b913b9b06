-- Labels: slow
--- The scripts and profiles of contrib/container, on free ports and without a container.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local process = require "spec.support.process"
local uv = require "luv"

describe("the image", function()
    local dir, web, options, child

    before_each(function()
        dir, web = uv.fs_realpath(cluster.directory()), curl.new(cluster.free_port())
        assert(uv.fs_symlink(uv.fs_realpath(cluster.usher), dir .. "/usher"))
        for _, name in ipairs { "start", "health" } do
            assert(uv.fs_copyfile("contrib/container/" .. name, dir .. "/" .. name))
        end
        options = { cwd = dir, seconds = 180, env = { PATH = dir .. ":" .. os.getenv "PATH", USHER_ADDR = "",
            USHER_HEALTH_URL = web:address(1, "/readyz") } }
    end)
    after_each(function()
        child:signal "sigint"
        local status, out = child:wait(60), child:output()
        process.run { "rm", "-r", dir }
        assert.equal(0, status, out)
    end)

    --- Runs the entry point with a profile that is cut down to one node on loopback, with its data in `dir`.
    local function start(profile, ...)
        files.write(dir .. "/" .. profile, (files.read("contrib/container/" .. profile)
            :gsub("nodes = %b{}", ('nodes = { "localhost:%d" }'):format(cluster.free_port()))
            :gsub("/var/lib/usher", function() return dir end)
            :gsub('listen = "[*0.]+:8000"', ('listen = "localhost:%d"'):format(web.port))))
        child = process.start({ dir .. "/start", ... }, { cwd = dir, env = options.env, out = dir .. "/out" })
    end

    local function run(script, ...) return (process.run({ dir .. "/" .. script, ... }, options)) end

    local function shows_theatre()
        return select(2, process.run { "curl", "-fsS", web:address(1, "/shop/events") }):find "tempest" ~= nil
    end

    it("runs the demo without a terminal, with an open shop and a login for the staff", function()
        assert.equal(1, run "health")
        start("demo.lua", "demo")
        process.wait_for("the demo", 180, function() return child:output():find "run until", child:output() end)
        assert.equal(0, run "health")
        assert.is_true(shows_theatre())
        assert.equal(401, (web:get(1, "/x/mail/box")))
        assert.equal(200, (web:get(1, "/x/mail/box", "-u", "admin:" .. child:output():match "password (%x+)")))
        assert.equal(0, run("start", "drain", "--yes", "--file", "demo.lua"))
        assert.equal(1, run "health")
    end)

    it("adds the theatre to the nodes of the compose file, but only as a demo", function()
        local env = options.env
        env.USHER_SECRET, env.USHER_PASSWORD, env.USHER_DEMO_NODE = ("5e"):rep(16), "curtain up", "1"
        start("config.lua", "node", "--id", "0", "--no-console")
        process.wait_for("the node", 60, function() return run "health" == 0, child:output() end)
        env.USHER_DEMO_NODE = nil
        assert.equal(1, run("start", "demo", "--no-nodes", "--user", "admin"))
        assert.is_false(shows_theatre())
        env.USHER_DEMO_NODE = "1"
        local status, _, err = process.run({ dir .. "/start", "demo", "--no-nodes", "--user", "admin" }, options)
        assert.equal(0, status, err)
        process.wait_for("the theatre", 60, shows_theatre)
    end)
end)
