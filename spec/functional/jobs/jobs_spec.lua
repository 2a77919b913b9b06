-- Labels: slow
--- Tests how the leader runs durable jobs, with a policy that enqueues them and a node script that handles them.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"
local json = require "cjson"

local POLICY = [[
return policy { name = "jobs", hooks = { take = function(tx, order) tx:enqueue("notify", { order = order.id }) end } }]]

local SCRIPT = [[
local function post(job, v)
    local response = assert(http { url = "%s/" .. job.name, body = { id = job.id, attempt = job.attempt, data = v } })
    assert(response.status < 300, "the receiver responded with " .. response.status)
end
on_job("notify", function(job) post(job, assert(usher.order { job.data.order }).customer) end)
on_job("post", function(job) post(job, job.data) end)
on_job("hang", function(job) post(job) sleep "1h" end)
on_job("spin", function() while true do end end)
on_job("count-down", function(job)
    post(job, job.data)
    if job.data > 1 then assert(usher.enqueue { "count-down", job.data - 1 }) else job:give_up "reached the end" end
end)
on_job("where", function(job) post(job, assert(usher.status()).role) end, { where = "any" })
]]

describe("jobs on a cluster", function()
    local c, server, dir, web
    local function accept() return 204 end
    setup(function()
        server, dir, web = receiver.start(accept), cluster.directory(), cluster.free_port(3)
        files.write(dir .. "/policy.lua", POLICY)
        files.write(dir .. "/jobs.lua", SCRIPT:format(server.url))
        c = cluster.new { profile = ("policy = %q, scripts = { %q }, outgoing = { %q }, web = { listen = %q }"):format(
            dir .. "/policy.lua", dir .. "/jobs.lua", server.url, "localhost:" .. web) }
        process.wait_for("the cluster accepts jobs", 20, function() return c:call(1, "jobs", "resume") end)
        c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
    end)
    teardown(function()
        c:close()
        server.close()
        os.execute(("rm -r '%s'"):format(dir))
    end)
    before_each(function()
        c:must(1, "jobs", "drop", "policy")
        server.requests, server.answer = {}, accept
    end)

    --- Waits until the receiver has `count` requests for jobs with this name, and returns their bodies.
    local function received(name, count)
        return process.wait_for(("%d requests for %s"):format(count, name), 30, function()
            local bodies = {}
            for _, request in ipairs(server.requests) do
                if request.path == "/" .. name then bodies[#bodies + 1] = json.decode(request.body) end
            end
            return #bodies >= count and bodies
        end)
    end

    local function wait_for_queue(what, check)
        return process.wait_for(what, 30, function() return check(c:must(1, "jobs")[1]) end)
    end

    local function wait_until_empty() wait_for_queue("all jobs are done", function(queue) return not queue end) end

    --- Waits until `doctor` on node i warns about jobs with a text that contains `text`.
    local function wait_for_warning(i, text)
        process.wait_for("doctor reports: " .. text, 30, function()
            for _, row in ipairs(c:must(i, "doctor")) do
                if row.check == "jobs" and row.status == "warn" and row.text:find(text, 1, true) then return true end
            end
        end)
    end

    it("run once for each booking, but not for a dry run or a rehearsal", function()
        c:must(c:follower(), "book", "1", "ann", "A1")
        c:must(1, "book", "1", "bob", "A2", "--dry-run")
        received("notify", 1)
        local status, _, err = c:run("policy", "rehearse", dir .. "/policy.lua")
        assert.equal(0, status, err)
        c:must(1, "book", "1", "cat", "A3")
        received("notify", 2)
        wait_until_empty()
        local bodies = received("notify", 2)
        assert.same({ 2, "ann", "cat" }, { #bodies, bodies[1].data, bodies[2].data })
    end)

    it("are retried with the same ID, and show up in doctor and the metrics while they fail", function()
        server.answer = function() return 503 end
        local id = c:must(1, "enqueue", "post", '"x"').id
        wait_for_warning(c:follower(), "the receiver responded with 503")
        process.wait_for("the metrics show the failure", 30, function() -- Each leader counts its own attempts.
            local _, metrics = curl.new(web):get(c:leader(), "/metrics")
            return metrics:find('usher_jobs{queue="policy/post",state="failing"} 1', 1, true)
                and metrics:find 'usher_job_attempts_total{outcome="failed"} [1-9]', metrics
        end)
        server.answer = accept
        wait_until_empty()
        for attempt, body in ipairs(received("post", 2)) do assert.same({ id, attempt }, { body.id, body.attempt }) end
    end)

    it("run on a follower if any node may run them", function()
        process.wait_for("a follower runs a job", 30, function() -- The leader runs it while the followers are slow.
            server.requests = {}
            c:must(1, "enqueue", "where")
            return received("where", 1)[1].data == "follower"
        end)
        wait_until_empty()
    end)

    it("start at their time", function()
        local start = process.now()
        c:must(1, "enqueue", "post", '"later"', "--delay", "500ms")
        received("post", 1)
        assert(server.requests[1].at - start >= 0.49)
    end)

    it("can enqueue further jobs and give up", function()
        c:must(1, "enqueue", "count-down", "3")
        wait_for_warning(1, "has 1 dead jobs, 0 waiting: reached the end")
        assert.equal(3, #received("count-down", 3))
        c:must(1, "jobs", "retry")
        assert.equal(1, received("count-down", 4)[4].data)
    end)

    it("wait while they are paused or have no handler", function()
        c:must(1, "jobs", "pause", "policy/post")
        c:must(1, "enqueue", "post", "1")
        c:must(1, "enqueue", "new-name", "2")
        c:must(1, "book", "1", "dan", "A4")
        received("notify", 1)
        wait_for_warning(1, "policy/post is paused")
        wait_for_warning(2, "policy/new-name has no handler")
        assert.equal(1, #server.requests)
        c:must(1, "jobs", "resume")
        files.write(dir .. "/jobs.lua", SCRIPT:format(server.url) .. 'on_job("new-name", post)')
        for i = 1, 3 do c:must(i, "scripts", "reload") end
        received("post", 1)
        received("new-name", 1)
        wait_until_empty() -- The reload can interrupt a job, whose repeat must not reach the next test.
    end)

    it("of a disabled plugin wait until it is enabled", function()
        local source = ([[return plugin { name = "crm", needs = { http = true },
            jobs = { sync = function(_, job) assert(http { url = "%s/sync", body = { id = job.id } }) end } }]])
        c:must(1, "install-plugin", json.encode { ["plugin.lua"] = source:format(server.url) }, "--yes")
        plugin_cluster.logged(c, c:leader(), "crm is running")
        c:must(1, "change-plugin", "crm", "disable")
        plugin_cluster.logged(c, c:leader(), "crm has stopped") -- A node unloads a plugin shortly after the commit.
        local id = c:must(1, "enqueue", "crm/sync").id
        c:must(1, "enqueue", "post", "1")
        received("post", 1)
        wait_for_warning(c:leader(), "crm/sync has no handler")
        for _, request in ipairs(server.requests) do assert.not_equal("/sync", request.path) end
        assert.equal(0, c:must(1, "jobs", "show", id).failures)
        c:must(1, "change-plugin", "crm", "enable")
        assert.equal(id, received("sync", 1)[1].id)
        wait_until_empty()
    end)

    it("reject a second handler for the same name", function()
        files.write(dir .. "/jobs.lua", SCRIPT:format(server.url) .. 'on_job("post", print)')
        local _, message = c:call(1, "scripts", "reload")
        files.write(dir .. "/jobs.lua", SCRIPT:format(server.url))
        assert.matches("the job 'post' already has a handler at .*jobs.lua:6", message)
    end)

    it("that hang or loop hold up neither other jobs nor bookings", function()
        for _ = 1, 12 do c:must(1, "enqueue", "hang") end
        c:must(1, "enqueue", "spin", "--attempts", "1")
        received("hang", 8)
        c:must(1, "book", "1", "eve", "A5")
        received("notify", 1)
        local dead = process.wait_for("the loop is stopped", 60, function()
            return c:must(1, "jobs", "list", "--state", "dead")[1]
        end)
        assert.matches("instruction budget", dead.error)
        assert.equal(8, #received("hang", 8))
        -- A reload interrupts the running jobs, which start again without a failure.
        c:must(c:leader(), "scripts", "reload")
        assert.equal(1, received("hang", 16)[16].attempt)
        c:must(1, "jobs", "drop", "policy")
        c:must(c:leader(), "scripts", "reload")
    end)

    it("that were running on a killed leader run again with the same ID", function()
        server.answer = function() end
        local id, leader = c:must(1, "enqueue", "post", "1").id, c:leader()
        received("post", 1)
        server.answer = accept
        c:kill(leader)
        assert.equal(id, received("post", 2)[2].id)
        c:start(leader)
        c:ready()
        wait_until_empty()
    end)
end)

describe("jobs in a backup", function()
    it("are restored with their IDs, and later IDs never contain a log index of the old cluster", function()
        local c = cluster.new { n = 1 }
        finally(function() c:close() end)
        local function enqueue() return c:json(1, "enqueue", "a", "--not-before", "2999-01-01") end
        local kept, file = process.wait_for("the cluster accepts jobs", 20, enqueue).id, c.dir .. "/backup"
        assert.equal(0, (c:run("backup", file)))
        local previous = enqueue().id
        for _ = 1, 2 do
            c:stop(1)
            os.execute(("rm -r '%s'/default*"):format(c.dir))
            local status, _, err = c:run("restore", file, "--id", "0", "--file", c.config)
            assert.equal(0, status, err)
            c:start(1)
            c:ready()
            local id = enqueue().id
            assert(id:sub(1, 19) > previous:sub(1, 19)) -- The rest of an ID is random.
            local jobs = c:must(1, "jobs", "list", "--state", "waiting")
            assert.same({ 2, kept, id }, { #jobs, jobs[1].id, jobs[2].id })
            previous = id
        end
    end)
end)
