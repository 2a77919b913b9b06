-- Labels: slow sanitized
--- Tests that a node finds its data after its address or its position in the profile has changed.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

describe("a cluster whose profile changes", function()
    local c

    before_each(function()
        c = cluster.new()
        c:must(1, "add-event", "1", "A 1-9")
        c:must(1, "book", "1", "ann", "A1")
    end)
    after_each(function() c:close() end)

    local function edit(from, to) files.write(c.config, (files.read(c.config):gsub(from, to))) end
    local function directory(i) return c.dir .. "/default/" .. c.nodes[i].address end
    local function change(...) return process.run { cluster.usher, "change-addresses", "--file", c.config, ... } end

    --- Stops node i, gives it another address in the profile, and returns OLD=NEW.
    local function move(i, port)
        local node, old = c.nodes[i], c.nodes[i].address
        if c:running(i) then c:stop(i) end
        node.port = port or cluster.free_port()
        node.address = "localhost:" .. node.port
        edit(old, node.address)
        return old .. "=" .. node.address
    end

    local function assert_whole(booked, count)
        for i = 1, count or 3 do
            if not c:running(i) then c:start(i) end
        end
        for i = 1, count or 3 do
            process.wait_for("health", 60, function() return (c:json(i, "health") or {}).status == "ok", c:logs() end)
            assert.equal(booked, c:must(i, "event", "1", "--linearizable").counts.booked)
        end
    end

    it("refuses new addresses with the command that keeps everything, even if one node is behind", function()
        local id = c:must(1, "status").cluster
        c:stop(1)
        c:ready()
        c:must(2, "book", "1", "bob", "A2")
        local pairs_text = table.concat({ move(1), move(2), move(3) }, " ")
        local node = c:start(2).process
        assert.equal(1, node:wait(30))
        local advice = node:output():match "usher (change%-addresses.-)\n"
        assert.matches(pairs_text, advice, 1, true)
        for _ = 1, 2 do assert.equal(0, (process.run { "sh", "-c", cluster.usher .. " " .. advice })) end
        assert_whole(2)
        assert.equal(id, c:must(1, "status").cluster)
    end)

    it("advises all pairs although the peers file still has the old addresses, and corrects that file", function()
        local peers = require("luv").cwd() .. "/" .. c.dir .. "/peers"
        files.write(peers, c.nodes[2].address .. "\n" .. c.nodes[3].address .. "\n")
        for i = 2, 3 do
            c:stop(i)
            assert(os.rename(directory(i), c.dir .. "/elsewhere-" .. i))
        end
        local moves = { move(1), move(2), move(3) }
        edit("data =", ("peers_file = %q, data ="):format(peers))
        local node = c:start(1).process
        assert.equal(1, node:wait(30))
        assert.matches(table.concat(moves, " "), node:output(), 1, true)
        assert.equal(0, (change(table.unpack(moves))))
        assert.equal(c.nodes[2].address .. "\n" .. c.nodes[3].address .. "\n", files.read(peers))
    end)

    it("sends the new addresses with an old snapshot, and keeps them through a restart", function()
        c:must(1, "purge")
        assert.equal(0, (change(move(1), move(2), move(3))))
        assert_whole(1)
        c:stop(3)
        c:ready()
        c:start(3, "--rebuild")
        assert_whole(1)
        assert.matches("snapshot", c.nodes[3].process:output())
        for i = 1, 3 do c:stop(i) end
        assert.equal(0, (c:run("check", directory(1))))
        assert_whole(1)
    end)

    it("lets a node take the address of a removed one", function()
        c:lead(1)
        c:must(1, "remove-node", c.nodes[3].address)
        for i = 1, 3 do c:stop(i) end
        edit(', "' .. c.nodes[3].address .. '"', "")
        assert(os.rename(directory(3), c.dir .. "/removed"))
        assert.equal(0, (change(move(2, c.nodes[3].port))))
        assert_whole(1, 2)
    end)

    it("changes nothing for a running node or a wrong pair", function()
        local first, second = c.nodes[1].address, c.nodes[2].address
        c:stop(1)
        assert.matches("^CONFLICT", (select(3, change(first .. "=localhost:1"))))
        for i = 2, 3 do c:stop(i) end
        for pair, message in pairs { [first] = "is not OLD=NEW", [first .. "=NEW"] = "NEW",
            ["localhost:1=localhost:2"] = "localhost:1 is not a member",
            [first .. "=" .. second] = "belongs to another member" } do
            local status, _, err = change(pair)
            assert.not_equal(0, status)
            assert.matches(message, err, 1, true)
        end
        assert_whole(1)
    end)

    it("does not help a node on a new machine to found an empty cluster", function()
        local moves = { move(1), move(2), move(3) }
        c:start(1, "--data", c.dir .. "/new-machine")
        process.wait_for("the first node", 30, function() return c:call(1, "status") end)
        c:start(2)
        c:start(3, "--data", c.dir .. "/other-machine")
        assert.equal(1, c.nodes[2].process:wait(30), c:logs())
        assert.equal("founding", c:must(1, "status").role)
        c:stop(1)
        c:stop(3)
        assert.equal(0, (change(table.unpack(moves))))
        assert_whole(1)
    end)

    it("starts a machine's only node with its old --id, and lets the operator choose among several", function()
        for i = 1, 3 do c:stop(i) end
        edit('"' .. c.nodes[1].address .. '", ', "")
        local node = c:start(3).process
        assert.not_equal(0, node:wait(30))
        assert.matches("--id 1 for " .. c.nodes[3].address, node:output(), 1, true)
        assert(os.rename(directory(2), c.dir .. "/elsewhere"))
        for _, options in ipairs { {}, { "--data", directory(3) } } do
            c:start(3, table.unpack(options))
            process.wait_for("the node", 30, function() return #(c:json(3, "nodes") or {}) == 3, c:logs() end)
            c:stop(3)
        end
    end)
end)
