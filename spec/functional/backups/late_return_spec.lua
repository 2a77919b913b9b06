-- Labels: slow sanitized
--- Tests the return of the only node that has some sales, after the others were put back from an image and went on.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

describe("the node with the lost sales", function()
    local c

    local function shell(command, ...) assert(os.execute(("cd '%s' && "):format(c.dir) .. command:format(...))) end

    local function start(...)
        for _, i in ipairs { ... } do c:start(i) end
        c:ready()
    end

    local function await_archives(...)
        for _, i in ipairs { ... } do
            process.wait_for("the archive", 30, function()
                local status = c:must(i, "status")
                return status.archive.index == status.last
            end)
        end
    end

    local function kill_all() for i = 1, c.n do if c:running(i) then c:kill(i) end end end

    local function raise_term(term)
        while c:must(1, "status").term < term do c:lead(3 - c:leader()) end
    end

    local function sell(row, count)
        for seat = 1, count do c:must(1, "book", "1", "ann", row .. seat) end
        c:catch_up()
    end

    before_each(function()
        c = cluster.new { start = false, profile = "archive = ARCHIVE" }
        files.write(c.config, (files.read(c.config):gsub("ARCHIVE", ("{ dir = %q }"):format(c.dir .. "/archive"))))
        start(1, 2, 3)
        c:must(1, "add-event", "1", "A 1-20; B 1-20")
        c:catch_up()
        await_archives(1, 2, 3)
        kill_all()
        shell "mkdir image && cp -a default archive image"
    end)

    after_each(function() c:close() end)

    for _, case in ipairs {
        { "a shorter log of the same term", lost = 1, sold = 4, terms = 0 },
        { "a longer log of the same term", lost = 12, sold = 2, terms = 0 },
        { "a shorter log of an older term", lost = 2, sold = 4, terms = 1, is_quarantined = true },
        { "a longer log of an older term", lost = 12, sold = 2, terms = 1, is_quarantined = true },
        { "a snapshot of the same term", lost = 2, sold = 4, terms = 0, has_snapshot = true },
        { "a snapshot beyond the leader's log", lost = 12, sold = 1, terms = 0, has_snapshot = true },
        { "a snapshot of an older term", lost = 2, sold = 4, terms = 1, has_snapshot = true },
    } do
        it("closes the sales when it returns with " .. case[1], function()
            start(1, 2, 3)
            sell("A", case.lost)
            if case.has_snapshot then c:must(3, "snapshot") end
            await_archives(3)
            local term, away = c:must(3, "status").term, c.nodes[3].address
            if case.is_quarantined then
                c:kill(1)
                c:kill(2)
                c:stop(3) -- This stores its commit index.
            end
            kill_all()
            shell("for d in default archive; do rm -r image/$d/%s && mv $d/%s image/$d; done", away, away)
            shell "rm -r default archive && mv image/* ."
            start(1, 2)
            raise_term(term + case.terms)
            sell("B", case.sold)
            c:start(3)
            process.wait_for("the advice", 30, function()
                return select(2, c:run("doctor", "--at", c.nodes[1].address, "-w", "json"))
                    :find("`usher restore --put-back` on the machine of " .. away, 1, true)
            end)
            process.wait_for("the closure", 30, function() return c:must(1, "event", "1").status == "closed" end)
            process.wait_for("the quarantine", 30, function()
                return not case.is_quarantined or c:call(1, "doctor"):find(away .. " has quarantined itself", 1, true)
            end)
            await_archives(1, 2)

            local status, _, err
            process.wait_for("every node has stopped selling", 30, function()
                status, _, err = process.run { cluster.usher, "restore", "--put-back", "--yes", "--file", c.config,
            "--id", "2" }
                return not err:find "still sells", err
            end)
            assert.equal(0, status, err)
            assert.matches("Continues: ", err)
            kill_all()
            start(3)
            assert.same({}, c:must(3, "carry-over").conflicts)
            assert.equal(case.lost + case.sold, #c:must(3, "orders"))
        end)
    end
end)
