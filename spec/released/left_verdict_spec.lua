--- A release's verdict that its cluster has been replaced still holds after an upgrade, without the store that showed
--- it.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"
local stores = require "spec.support.store"

local PROFILE = [[master_key = %q, archive = { dir = "ARCHIVE", alive_for = "8s" }]]

local function shell(...) assert.equal(0, (process.run { ... })) end

local function place_archive(c)
    files.write(c.config, (files.read(c.config):gsub("ARCHIVE", c.dir .. "/archive")))
end

local function await(c, pattern, ...)
    local words = { ... }
    process.wait_for(pattern, 60, function()
        local response, why = c:call(1, table.unpack(words))
        return (response or why):find(pattern), response or why
    end)
end

local function promote(c, ...)
    local status, out, err = process.run({ c.nodes[1].program or cluster.usher, "promote", "--file", c.config, ... },
        { env = { USHER_ADDR = c:addresses() }, seconds = 120 })
    assert.equal(0, status, out .. err)
end

--- Starts a clone that has the node's address in its data, as an identical container does.
local function start_twin(old)
    local twin, address = cluster.new { n = 1, start = false, program = old.nodes[1].program }, old.nodes[1].address
    twin.env = old.env
    old.nodes[1].process:pause()
    shell("cp", "-a", old.dir .. "/default", old.dir .. "/archive", twin.dir)
    old.nodes[1].process:resume()
    assert(os.remove(("%s/default/%s/machine"):format(twin.dir, address)))
    files.write(twin.config, (files.read(old.config):gsub(old.dir:gsub("%p", "%%%0"), twin.dir)
        :gsub("master_key", ("listen = %q, %%0"):format(twin.nodes[1].address))))
    twin:start(1)
    return twin
end

local function be_replaced(old)
    assert.equal(0, old:stop(1))
    place_archive(old)
    old:start(1)
    old:ready()
    local store = stores.start()
    old:must(1, "add-event", "1", "A 1-9")
    old:must(1, "settings-set", store:settings())
    old:must(1, "book", "1", "ann", "A1")
    await(old, '"index"', "backup-offsite")
    local twin = start_twin(old)
    await(twin, "CONFLICT .*clone", "health")
    promote(twin)
    await(old, '"status":"closed"', "event", "1")
    old:must(1, "settings-set", store:settings "http://localhost:9/gone")
    twin:close()
    store:close()
    return json.decode(files.read(("%s/default/%s/standing"):format(old.dir, old.nodes[1].address))).verdict
end

for _, release in ipairs(releases.since(8)) do
    it(("a cluster that version %s found replaced stays so until it is promoted"):format(release.version), function()
        local options = { profile = PROFILE:format(("k"):rep(32)), start = false }
        local c, verdict = recordings.upgraded(release, "replaced", options, be_replaced)
        finally(function() c:close() end)
        assert.equal("replaced", verdict)
        place_archive(c)
        c:start(1)
        c:ready(60)
        await(c, '"check":"restore","status":"error"', "doctor")
        assert.is_nil((c:call(1, "book", "1", "bob", "A2")))
        assert.is_nil((c:call(1, "reopen-sales")))
        promote(c, "--force")
        c:must(1, "reopen-sales")
        c:must(1, "book", "1", "bob", "A2")
        assert.same({ A1 = "booked", A2 = "booked" }, c:must(1, "seats", "1").taken)
    end)
end
