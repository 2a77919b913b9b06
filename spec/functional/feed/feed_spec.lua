--- Tests which cursors of the feed stay valid on real nodes.
local Copy = dofile "lua/features/feed/test_copy.lua"
local cluster = require "spec.support.cluster"
local members = require "spec.support.members"
local process = require "spec.support.process"

local function reader(c, i) return function(...) return c:must(i, ...) end end

local function shell(...)
    local status, out, err = process.run { ... }
    assert(status == 0, out .. err)
    return out
end

local function assert_exact(copy, read, resets)
    copy:follow(read, 2)
    assert.is_nil(copy:difference(read))
    assert.equal(resets, copy.resets)
end

describe("a cursor of the feed", function()
    it("survives a failover and a restart, and gets the same pages from a node that joined by snapshot", function()
        local c, copy = cluster.new(), Copy.new()
        finally(function() c:close() end)
        c:must(1, "deploy-policy", "return policy { price = function() return 900 end }")
        c:must(1, "add-event", "1", "A 1-9")
        c:must(1, "add-event", "2", "A 1-9")
        local paid_later = c:must(1, "book", "1", "ann", "A1", "--unpaid").order
        assert_exact(copy, reader(c, 1), 0)
        local first_cursor, old = copy.cursor, c:leader()
        c:kill(old)
        local new = c:leader()
        c:must(new, "pay", paid_later, "900", "--method", "cash")
        c:must(new, "book", "1", "bob", "A2")
        c:must(new, "remove-event", "2")
        c:start(old)
        c:ready()
        assert_exact(copy, reader(c, old), 0)

        c:must(new, "purge") -- No node has the log any more.
        local four = members.another(c)
        c:start(four)
        members.must(c, new, "add-node", c.nodes[four].address)
        process.wait_for("equal pages", 30, function()
            local cursor = first_cursor
            repeat
                local page = c:must(new, "feed", cursor, "--limit", "1")
                local other = c:must(four, "feed", cursor, "--limit", "1")
                if page.index ~= other.index then return false end
                assert.same(page, other)
                assert.is_false(page.reset)
                cursor = page.cursor
            until not page.more
            return true
        end)
    end)

    describe("on a single node", function()
        local c, copy, read, data
        local function restart(between)
            c:stop(1)
            if between then between() end
            c:start(1)
            c:ready()
        end
        local function sell(first, last)
            for seat = first, last do c:must(1, "book", "1", "ann", "A" .. seat) end
        end

        before_each(function()
            c, copy = cluster.new { n = 1 }, Copy.new()
            read, data = reader(c, 1), ("%s/default/%s"):format(c.dir, c.nodes[1].address)
            c:must(1, "add-event", "1", "A 1-30")
            sell(1, 2)
        end)
        after_each(function() c:close() end)

        it("is reset by a put-back that loses what the copy has, even once the log is as long again", function()
            local early = Copy.new()
            early:follow(read)
            restart(function() shell("cp", "-a", data, c.dir .. "/image") end)
            sell(3, 4)
            assert_exact(copy, read, 0)
            restart(function()
                shell("rm", "-r", data)
                shell("cp", "-a", c.dir .. "/image", data)
            end)
            assert.is_true(c:must(1, "feed", copy.cursor).reset)
            sell(5, 12)
            assert_exact(copy, read, 1)
            assert_exact(early, read, 0)
        end)

        it("is reset by a restore", function()
            assert.equal(0, (c:run("backup", c.dir .. "/all.usher")))
            sell(3, 4)
            assert_exact(copy, read, 0)
            restart(function()
                shell("rm", "-r", data)
                local status, _, err = c:run("restore", c.dir .. "/all.usher", "--file", c.config)
                assert(status == 0, err)
            end)
            assert_exact(copy, read, 1)
            local order = next(copy.orders) -- Its index is now further back than a stamp can reach.
            c:must(1, "pay", order, "100", "--method", "cash", "--overpay")
            assert.same({ order }, copy:follow(read))
            restart()
            assert_exact(copy, read, 1)
        end)
    end)

    it("gets the orders that `keep_ended` deletes, and is reset once that is forgotten", function()
        local c, copy, late = cluster.new { n = 1, profile = 'keep_ended = "1s"' }, Copy.new(), Copy.new()
        finally(function() c:close() end)
        local read = reader(c, 1)
        c:must(1, "add-event", "1", "A 1-3")
        local order = c:must(1, "hold", "1", "ann", "A1").order
        late:follow(read)
        c:must(1, "release", order)
        process.wait_for("the removal is forgotten", 30, function()
            c:must(1, "set", "tick", tostring(process.now())) -- The leader tidies up with each write.
            copy:follow(read)
            return c:must(1, "feed", late.cursor).reset
        end)
        assert.same({}, copy.orders)
        assert_exact(copy, read, 0)
        assert_exact(late, read, 1)
    end)
end)
