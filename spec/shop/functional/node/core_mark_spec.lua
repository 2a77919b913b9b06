-- Labels: slow
--- Tests that usher-core uses only clusters in which the full program has never run, and what it serves at /.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local members = require "spec.support.members"
local process = require "spec.support.process"

local CORE = os.getenv "USHER_CORE" or cluster.usher .. "-core"
local REFUSAL = "usher%-core cannot use .*run `usher` instead"

describe("usher-core", function()
    local c
    local function create(program)
        c = cluster.new { n = 1, program = program }
        c:must(1, "add-event", "1", '[{"row":"A","seats":5}]')
    end
    local function start(i, program)
        c.nodes[i].program = program
        c:start(i)
    end
    local function restart(program)
        if c:running(1) then c:stop(1) end
        start(1, program)
    end
    local function assert_refuses(i)
        assert.are_not.equal(0, c.nodes[i].process:wait(60))
        assert.matches(REFUSAL, c.nodes[i].process:output())
    end
    after_each(function() c:close() end)

    it("says at / what it is, and links to the descriptions of its API", function()
        local web = curl.new(cluster.free_port())
        c = cluster.new { n = 1, program = CORE, profile = ('web = { listen = "localhost:%d" }'):format(web.port) }
        local status, page = web:get(1, "/")
        assert.equal(200, status)
        assert.matches("seat reservation", page)
        for _, name in ipairs { "openapi.json", "llms.txt" } do
            assert.truthy(page:find('href="' .. name .. '"', 1, true), page)
            assert.equal(200, (web:get(1, "/" .. name)))
        end
        assert.equal(404, (web:get(1, "/other")))
    end)

    it("keeps its own data until the full program has run on it", function()
        create(CORE)
        assert.matches("the core alone", (select(2, process.run { CORE, "version" })))
        c:must(1, "snapshot")
        for seat, program in ipairs { CORE, cluster.usher } do
            restart(program)
            c:ready()
            c:must(1, "book", "1", "ann", "A" .. seat)
        end
        restart(CORE) -- The snapshot still has the mark, and the log removes it.
        assert_refuses(1)
        restart(cluster.usher)
        c:ready()
        assert.same({ A1 = "booked", A2 = "booked" }, c:must(1, "seats", "1").taken)
        c:must(1, "snapshot")
        restart(CORE)
        assert_refuses(1)
    end)

    it("restores and recovers only its own data", function()
        for _, program in ipairs { CORE, cluster.usher } do
            if program ~= CORE then c:close() end
            create(program)
            local file = c.dir .. "/backup"
            assert.equal(0, (c:run("backup", file)))
            c:stop(1)
            local status, _, err = process.run { CORE, "restore", file, "--file", c.config, "--data", c.dir .. "/new" }
            assert.equal(program == CORE and 0 or 1, status, err)
            assert.equal(program ~= CORE, err:find(REFUSAL) ~= nil, err)
            _, _, err = process.run { CORE, "recover", ("%s/default/%s"):format(c.dir, c.nodes[1].address), "--yes" }
            assert.matches(program == CORE and "the majority is not lost" or REFUSAL, err)
        end
    end)

    it("is not added to a full cluster", function()
        create()
        assert.equal(0, c:stop(1))
        restart(CORE)
        assert_refuses(1)
        restart(cluster.usher)
        c:ready()
        start(members.another(c), CORE)
        local _, why = members.ask(c, 1, "add-node", c.nodes[2].address)
        assert.matches("^CONFLICT .* runs usher%-core", why)
    end)

    it("adds its own kind, and the full program only by force, because that stops it", function()
        create(CORE)
        start(members.another(c), CORE)
        members.must(c, 1, "add-node", c.nodes[2].address)
        c:must(1, "book", "1", "ann", "A1")
        start(members.another(c), cluster.usher)
        process.wait_for("the dry run objects", 30, function()
            local _, why = members.ask(c, 2, "add-node", c.nodes[3].address, "--dry-run")
            return why and why:find "^CONFLICT .* runs usher%-core"
        end)
        assert.is_false(members.must(c, 2, "add-node", c.nodes[3].address, "--dry-run", "--force")[2].serves)
        for _, words in ipairs { { "add-node" }, { "replace-node", c.nodes[2].address } } do
            words[#words + 1] = c.nodes[3].address
            assert.matches("^CONFLICT the cluster would stop.* runs usher%-core",
                (select(2, members.ask(c, 1, table.unpack(words)))))
        end
        c:must(1, "book", "1", "ann", "A2")
        members.ask(c, 1, "add-node", c.nodes[3].address, "--force") -- The node may stop before it responds.
        assert_refuses(1)
        assert_refuses(2)
        restart(cluster.usher)
        c:ready()
        assert.same({ A1 = "booked", A2 = "booked" }, c:must(3, "seats", "1", "--linearizable").taken)
    end)
end)
