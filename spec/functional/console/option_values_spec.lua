--- Tests command lines in which an empty variable has left an option without its value.
local cluster = require "spec.support.cluster"

describe("an option without its value", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-event", "1", "A 1-8")
    end)
    teardown(function() c:close() end)

    local function refusal(...)
        local status, out, err = c:run(...)
        assert.not_equal(0, status, out)
        return err
    end

    it("does not take the next option of a cluster's command", function()
        assert.matches("--key needs a value", refusal("enqueue", "a", "--key", "--dry-run"), 1, true)
        assert.matches("--key needs a value", refusal("usher:enqueue", "a", "--key", "--delay=1h"), 1, true)
        assert.matches("--key needs a value", refusal("enqueue", "--key", "-w", "json", "a", "1"), 1, true)
        assert.matches("--key needs a value", refusal("console", "-c", "enqueue a --key --dry-run"), 1, true)
        assert.same({}, c:must(1, "jobs"))
    end)

    it("does not take the next option of a subcommand", function()
        for _, line in ipairs { { "apply", "--yes" }, { "policy", "deploy", "lua/policy/cinema", "--no-test" },
            { "policy", "rollback" }, { "plugin", "install", "usher:none", "--yes" } } do
            table.move({ "--author", "--dry-run" }, 1, 2, #line + 1, line)
            assert.matches("--author needs a value", refusal(table.unpack(line)), 1, true)
        end
        assert.matches("--user needs a value", refusal("close-event", "1", "--user", "--dry-run"), 1, true)
    end)

    it("leaves text that looks like an option possible", function()
        assert.equal(0, (c:run("enqueue", "a", "--key=--dry-run")))
        assert.equal(0, (c:run("enqueue", "a", "--key", "--no-option")))
        assert.equal(0, (c:run("console", "-c", "enqueue a --key '--delay'")))
        c:must(1, "enqueue", "a", "--key", "--attempts")
        assert.equal(4, #c:must(1, "jobs", "list", "policy/a", "--state", "waiting"))
    end)

    it("does not come from an option that the shell takes for its own, because each has another name", function()
        assert.equal(0, (c:run("enqueue", "later", "--not-before", "2099-01-01T10:00:00Z")))
        local jobs = c:must(1, "jobs", "list", "policy/later", "--state", "waiting")
        assert.equal(4070944800000, jobs[1].due_at)
        assert.equal(0, (c:run("people", "logout", "root", "--profile-user")))
    end)

    it("is refused for --at, and a repeated one is noted", function()
        assert.matches("--at is empty", refusal("close-event", "1", "--at", ""), 1, true)
        assert.equal("open", c:must(1, "event", "1").status)
        local status, _, err = c:run("event", "1", "--at", "", "--at", c:addresses())
        assert.equal(0, status)
        assert.matches("--at is given twice", err, 1, true)
    end)
end)
