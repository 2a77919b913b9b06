-- Labels: slow sanitized
--- A plugin that loops, exhausts its memory or floods the node is stopped, and everything else keeps working.
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local shared = require "spec.functional.plugins.plugin_faults_setup"

local flood, wait_for_tasks, assert_others_work = shared.flood, shared.wait_for_tasks, shared.assert_others_work

describe("a faulty plugin", function()
    local c, web, server
    setup(function() c, web, server = shared.open() end)
    teardown(shared.close)
    before_each(shared.begin_case)
    after_each(shared.end_case)

    it("is stopped at its budget, even if it catches the error or cannot be interrupted", function()
        for _, path in ipairs { "/spin", "/catch", "/sort" } do
            local limit = path == "/spin" and "instruction budget" or "took more than %d+ ms"
            assert.equal(500, (web:get(1, "/x/faulty" .. path, "-m", "120")))
            plugin_cluster.doctor_row(c, 1, path .. " failed .*faulty/plugin.lua:%d+: .* " .. limit)
        end
        c:must(1, "enqueue", "faulty/sort")
        plugin_cluster.logged(c, 1, "faulty/sort: attempt 1")
        c:must(1, "jobs", "drop", "faulty")
        assert_others_work()
    end)

    it("is restarted after it exhausts its memory", function()
        assert.equal(500, (web:get(1, "/x/faulty/grow")))
        plugin_cluster.logged(c, 1, "the plugin exceeded its memory limit of 64 MiB")
        assert_others_work()
        process.wait_for("the plugin restarts", 20, function()
            return select(2, web:get(1, "/x/faulty/hoard")) == "0"
        end)
        plugin_cluster.doctor_row(c, 1, "faulty: it was restarted")
    end)

    it("gets one share of the node's time, however many of its tasks loop", function()
        flood("/spin", 300)
        c:must(1, "enqueue", "faulty/spin")
        wait_for_tasks(301)
        local function instructions()
            local sum = 0
            for _, task in ipairs(c:must(1, "ps")) do sum = sum + task.instructions end
            return sum
        end
        local began = process.now()
        local before, used = instructions(), 0
        process.wait_for("the tasks run", 60, function()
            used = instructions() - before
            return used > 1e8
        end)
        local seconds = process.now() - began
        assert_others_work()
        c:must(1, "jobs", "drop", "faulty")
        -- An instruction is charged at least 2 ns, and the share is a quarter of the time, after a burst of 20 ms.
        -- A slow machine can only stay further below that.
        assert.is_true(used * 2e-9 < seconds / 4 + 0.025, ("%d instructions in %.2f s"):format(used, seconds))
    end)

    it("cannot flood the log", function()
        assert.equal(204, (web:get(1, "/x/faulty/chatter")))
        plugin_cluster.logged(c, 1, "the plugin logs too much")
        assert.truthy(select(2, c.nodes[1].process:output():gsub("chatter %d", "")) < 5000)
    end)

    it("cannot use up the outgoing requests of the node", function()
        flood("/call?url=" .. server.url .. "/silent", 100)
        wait_for_tasks(64)
        assert.equal("BUSY", (select(2, web:get(1, "/x/faulty/call?url=" .. server.url))))
        assert_others_work()
        local script = c.dir .. "/call.lua"
        require("spec.support.files").write(script, ("assert(http { url = %q })"):format(server.url))
        assert.equal(0, (c:run("run", script)))
    end)
end)
