-- Labels: slow sanitized
--- Tests clusters and nodes whose data directory was put back from an earlier copy.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local stores = require "spec.support.store"

local function directory(c, i) return ("%s/default/%s"):format(c.dir, c.nodes[i].address) end

local function copy(from, to) assert(os.execute(("rm -rf '%s' && cp -a '%s' '%s'"):format(to, from, to))) end

local function doctor_row(c, check, pattern)
    return process.wait_for("doctor reports " .. pattern, 30, function()
        for _, row in ipairs(c:json(1, "doctor") or {}) do
            if row.check == check and row.text:find(pattern) then return row end
        end
        return nil, c:logs()
    end)
end

--- A cluster with an archive and a store. Its writes wait for the store's comparison however slow the machine is.
local Venue = {}
Venue.__index = Venue

local function open_venue(n, wait)
    local store = wait ~= false and stores.start() or nil
    local c = cluster.new { n = n, start = false,
        profile = ('master_key = %q, archive = ARCHIVE'):format(("k"):rep(32)) }
    local archive = ("{ dir = %q, offsite_wait = %q, alive_for = '8s' }")
        :format(c.dir .. "/archive", wait or "10m")
    files.write(c.config, (files.read(c.config):gsub("ARCHIVE", archive)))
    local v = setmetatable({ c = c, store = store }, Venue)
    v:start()
    c:ready()
    process.wait_for("the settings", 30, function() return not store or c:json(1, "settings-set", store:settings()) end)
    c:must(1, "add-event", "1", "A 1-9")
    v:upload()
    return v
end

function Venue:each(method) for i = 1, self.c.n do self.c[method](self.c, i) end end

function Venue:start() self:each "start" end

function Venue:upload()
    self.c:catch_up()
    for i = 1, self.c.n do
        process.wait_for("the copy", 30, function()
            if not self.c:running(i) then return true end
            if self.store then return self.c:json(i, "backup-offsite") end
            local status = self.c:must(i, "status")
            return status.archive.index == status.last
        end)
    end
end

--- Copies the disks of the running nodes, sells the seat A1, and then ends the nodes.
function Venue:sell_after_image()
    self:each "pause"
    for _, name in ipairs { "default", "archive" } do
        copy(self.c.dir .. "/" .. name, ("%s/%s-image"):format(self.c.dir, name))
    end
    self:each "resume"
    self.c:ready()
    self.c:must(1, "book", "1", "ann", "A1")
    self:upload()
    self:each "kill"
end

function Venue:put_back(...)
    for _, path in ipairs { ... } do
        copy(self.c.dir .. "/" .. path:gsub("^%a+", "%0-image"), self.c.dir .. "/" .. path)
    end
end

function Venue:close()
    self:each "kill"
    self.c:close()
    if self.store then self.store:close() end
end

local function run(...)
    local status, out, err = process.run({ cluster.usher, ... }, { env = stores.ENV })
    assert.equal(0, status, out .. err)
    return out .. err
end

--- Returns what the restore that a row of `doctor` advises would do.
local function dry_run(c, row)
    local first, id = row.advice:match "`usher restore %-%-put%-back` on the machine of ([^,]+)", 0
    for i, node in ipairs(c.nodes) do id = node.address == first and i - 1 or id end
    return run("restore", "--put-back", "--dry-run", "--file", c.config, "--id", tostring(id))
end

--- Checks that nothing is sold or destroyed, whatever the operator tries, and that the advised restore has the sale.
local function assert_noticed(v, contents)
    local c = v.c
    process.wait_for("the first response to a booking", 60, function()
        local response, message = c:call(1, "book", "1", "bob", "A1")
        assert(not response, "the cluster has sold the seat again")
        return message:find "^DENIED", message
    end)
    c:ready()
    local row = doctor_row(c, "restore", "put back from an image")
    assert.equal("error", row.status)
    assert.equal("error", c:must(1, "doctor", "--sales")[1].status)
    local commands = { { "reopen-sales" }, { "encrypt-again", "--check" } }
    if v.store then commands[3], commands[4] = { "backup-offsite" }, { "backup-verify", "--repair" } end
    for _, words in ipairs(commands) do
        assert.matches("^CONFLICT .*put back from an image", select(2, c:call(1, table.unpack(words))))
    end
    assert.matches("orders_live +1", dry_run(c, doctor_row(c, "restore", "put back from an image")))
    v:each "kill"
    assert.is_nil(contents and v.store:lost_since(contents))
end

for _, n in ipairs { 1, 3 } do
    describe(("a cluster of %d that is put back from an image"):format(n), function()
        local v

        after_each(function() v:close() end)

        it("closes sales because the store has later entries", function()
            v = open_venue(n)
            v:sell_after_image()
            v:put_back("default", "archive")
            local contents = v.store:contents()
            for _ = 1, 2 do
                v:start()
                assert_noticed(v, contents)
            end
        end)

        it("closes sales because an archive has later entries", function()
            v = open_venue(n, false)
            v:sell_after_image()
            v:put_back "default"
            v:start()
            assert_noticed(v)
        end)
    end)
end

describe("a single node that is put back", function()
    local v, c

    local function open(wait)
        v = open_venue(1, wait)
        c = v.c
    end

    after_each(function() v:close() end)

    it("is noticed although it has overtaken the store, and sells again once it is recovered", function()
        open()
        c:stop(1)
        v:start()
        c:ready()
        v:sell_after_image()
        v:put_back("default", "archive")
        local contents = v.store:contents()
        v.store:switch("denied", true)
        for round = 1, 2 do
            v:start()
            c:ready()
            for i = 1, 5 do c:must(1, "set", "key" .. i, tostring(round)) end
            v:each "kill"
        end
        v.store:switch("denied", false)
        v:start()
        assert_noticed(v, contents)

        local function files_of_old_cluster(id)
            return (v.store:objects():gsub("[^\n]*\n", function(line)
                return line:find(id, 1, true) and not line:find "/aside/" and line or ""
            end))
        end
        local id = next(contents):match "/%d+%-(%x+)%-%d+%-%d+%."
        local before = files_of_old_cluster(id)
        run("recover", directory(c, 1), "--address", c.nodes[1].address)
        v:start()
        c:ready()
        c:must(1, "reopen-sales")
        c:must(1, "book", "1", "bob", "A1")
        c:must(1, "backup-offsite")
        assert.equal(before, files_of_old_cluster(id))
    end)

    it("sells nothing while the sign of life from before its reboot is fresh", function()
        open()
        v:sell_after_image()
        v:put_back("default", "archive")
        local path = v.store:objects():match "%S+/alive/%S+"
        files.write(path, (files.read(path):gsub('"boot":%d+', '"boot":1'):gsub('"lasts_ms":%d+', '"lasts_ms":8000')
            :gsub('"at":%d+', '"at":' .. os.time() * 1000)))
        v:start()
        assert_noticed(v)
    end)

    it("takes no money that its archive would lack", function()
        open(false)
        files.write(c.dir .. "/policy.lua", "return policy { price = function() return 1000 end }")
        assert.equal(0, (c:run("policy", "deploy", c.dir .. "/policy.lua", "--yes")))
        local order = c:must(1, "book", "1", "eve", "A5", "--unpaid").order
        v:sell_after_image()
        v:put_back "default"
        for round = 1, 2 do
            v:start()
            process.wait_for("the refusal", 60, function()
                local response, message = c:call(1, "pay", order, "--method", "cash")
                assert(not response, "the node has accepted the payment")
                return message:find "^NOTREADY .*put back from an image", message
            end)
            for i = 1, 5 do c:must(1, "set", "key" .. i, tostring(round)) end
            assert.equal(1000, c:must(1, "order", order).balance)
            c:stop(1)
        end
    end)

    it("sells after its wait if the store hangs", function()
        open "1s"
        v:each "kill"
        v.store.process:pause()
        v:start()
        c:ready()
        c:must(1, "book", "1", "ann", "A1")
    end)

    it("is not suspected if only the archive is put back, and its later sales are restored", function()
        open()
        v:sell_after_image()
        v:put_back "archive"
        local contents = v.store:contents()
        v:start()
        c:ready()
        c:must(1, "book", "1", "bob", "A2")
        c:must(1, "backup-verify", "--repair")
        assert.is_nil(v.store:lost_since(contents))
        assert.matches("orders_live +2", run("restore", "--offsite", v.store.url, "--dry-run", "--file", c.config))
    end)
end)

describe("a single node that is put back from an image that is older than a restore", function()
    local v, c, old_id

    local function restore(options)
        local argv = { cluster.usher, "restore", "--file", c.config }
        for word in options:gmatch "%S+" do argv[#argv + 1] = word end
        local status, out, err = process.run(argv, { env = stores.ENV })
        assert.equal(0, status, out .. err)
        return err
    end

    local function replace(options)
        v:each "kill"
        assert(os.execute(("rm -r '%s'"):format(directory(c, 1))))
        restore(options)
        v:start()
        c:ready()
    end

    --- Sells A1 in the first cluster, and A2 and A3 in two restored ones.
    local function sell_in_successors(is_last_state, wait)
        v = open_venue(1, wait)
        c, old_id = v.c, v.c:must(1, "status").cluster
        v:sell_after_image()
        for _, name in ipairs(is_last_state and { "default", "archive" } or {}) do
            copy(c.dir .. "/" .. name, ("%s/%s-image"):format(c.dir, name))
        end
        for _, seat in ipairs { "A2", "A3" } do
            replace(v.store and "--yes --offsite " .. v.store.url or "--until end")
            c:must(1, "jobs", "resume")
            c:must(1, "book", "1", "ann", seat)
            v:upload()
        end
        v:each "kill"
    end

    local function follow_advice()
        assert.matches("^run `usher restore %-%-put%-back`", doctor_row(c, "restore", "put back").advice)
        restore "--put-back --yes"
        v:start()
        assert.same({}, process.wait_for("carry-over", 30, function() return c:json(1, "carry-over") end).conflicts)
    end

    after_each(function() v:close() end)

    for _, is_last_state in ipairs { false, true } do
        local image = is_last_state and "its last state" or "an earlier state"

        it("gets the sales of the store's newest cluster and its own, from " .. image, function()
            sell_in_successors(is_last_state)
            v:put_back("default", "archive")
            v.store:switch("denied", true)
            v:start()
            c:ready()
            c:must(1, "book", "1", "bob", "A4")
            v:each "kill"
            v.store:switch("denied", false)
            v:start()
            follow_advice()
            assert.equal(4, #c:must(1, "orders"))
            assert.matches("Left out: [^\n]* 3 live orders[^\n]* this state has 1",
                restore(("--offsite %s --cluster %s --dry-run"):format(v.store.url, old_id)))
            c:must(1, "backup-offsite")
            replace("--offsite " .. v.store.url)
            assert.equal(4, #c:must(1, "orders"))
        end)

        it("gets the sales of the archive's newest cluster, from " .. image, function()
            sell_in_successors(is_last_state, false)
            v:put_back "default"
            v:start()
            follow_advice()
            assert.equal(3, #c:must(1, "orders"))
        end)
    end
end)

describe("a minority that is put back from an image", function()
    local v, c

    local function open(wait)
        v = open_venue(3, wait)
        c = v.c
        v:sell_after_image()
    end

    after_each(function() v:close() end)

    it("catches up without an alarm, with or without its archive", function()
        open()
        local address = c.nodes[3].address
        for round, paths in ipairs { { "default/" .. address }, { "default/" .. address, "archive/" .. address } } do
            v:put_back(table.unpack(paths))
            v:start()
            c:ready()
            v:upload()
            c:must(3, "backup-verify")
            c:must(3, "book", "1", "bob", "A" .. round + 1)
            v:upload() -- Or the next round may leave this sale on one node only, as in the next case.
            assert.not_matches("put back", c:logs())
            v:each "kill"
        end
    end)

    --- Starts nodes 1 and 3, which lack a sale that node 2 has.
    local function start_without_sale()
        v:start()
        c:ready()
        c:lead(2)
        c:kill(1)
        c:must(2, "book", "1", "bob", "A2")
        v:upload()
        v:each "kill"
        v:put_back("default/" .. c.nodes[3].address, "archive/" .. c.nodes[3].address)
        c:start(1)
        c:start(3)
        c:leader()
    end

    local function assert_advice_has_sale(then_do)
        c:start(2)
        local row = doctor_row(c, "restore", "put back from an image")
        assert.matches("^DENIED", select(2, c:call(1, "book", "1", "cy", "A2")))
        if then_do then then_do() end
        assert.matches("orders_live +2", dry_run(c, row))
        v:each "kill"
    end

    it("closes sales if it forms a majority with a node that has missed a sale", function()
        open()
        start_without_sale()
        assert_advice_has_sale()
    end)

    it("advises the history that has the sale if that majority has archived other entries beside it", function()
        open(false)
        start_without_sale()
        c:ready()
        for i = 1, 5 do c:must(1, "set", "key" .. i, "value") end
        v:upload()
        local backup = c.dir .. "/copy.usher"
        assert_advice_has_sale(function()
            -- Node 2 is quarantined if it had stored that the sale is committed. Otherwise it follows the leader.
            local commit = c:must(1, "status").commit
            local role = process.wait_for("node 2 takes a side", 30, function()
                local status = c:json(2, "status")
                return status and (status.role == "quarantined" or status.ready and status.applied >= commit)
                    and status.role
            end)
            if role == "quarantined" then c:kill(2) end
            c:catch_up()
            assert.equal(0, (c:run("backup", backup)))
        end)

        assert(os.execute(("cd '%s' && rm -r default archive/%s"):format(c.dir, c.nodes[2].address)))
        run("restore", backup, "--file", c.config)
        c:start(1)
        c:ready()
        assert.matches("data that was put back, and lacks", c:must(1, "carry-over").conflicts[1].text)
    end)
end)

describe("a follower that is put back from an image", function()
    local c

    local function start(options)
        c = cluster.new(options)
        c:must(1, "add-event", "1", "A 1-9")
    end

    --- Makes node i lose a booking that it has acknowledged.
    local function put_back(i, seat)
        c:stop(i)
        copy(directory(c, i), c.dir .. "/copy")
        c:start(i)
        c:ready()
        c:lead(1)
        c:must(1, "book", "1", "ann", seat)
        local status = c:must(1, "status")
        process.wait_for("the leader knows that it has the booking", 30, function()
            for _, member in ipairs(c:must(1, "nodes")) do
                if member.address == c.nodes[i].address then return (member.match or 0) >= status.last end
            end
        end)
        c:stop(i)
        copy(c.dir .. "/copy", directory(c, i))
        c:start(i)
    end

    after_each(function() c:close() end)

    for _, n in ipairs { 2, 3 } do
        it(("catches up in a cluster of %d"):format(n), function()
            start { n = n }
            put_back(n, "A1")
            process.wait_for("it has the booking", 30, function()
                return (c:json(n, "seats", "1") or { taken = {} }).taken.A1, c:logs()
            end)
        end)
    end
end)

it("a first node that is put back from the time when it was alone only catches up", function()
    local c = cluster.new()
    finally(function() c:close() end)
    c:must(1, "add-event", "1", "A 1-9")
    c:lead(1)
    for i = 2, 3 do c:must(1, "remove-node", c.nodes[i].address) end
    c:stop(1)
    copy(directory(c, 1), c.dir .. "/copy")
    c:start(1)
    c:leader()
    for i = 2, 3 do c:must(1, "add-node", c.nodes[i].address) end
    c:ready()
    c:must(2, "book", "1", "ann", "A1")
    c:catch_up()
    c:stop(1)
    copy(c.dir .. "/copy", directory(c, 1))
    c:start(1)
    process.wait_for("the first response to a booking", 60, function()
        local response, message = c:call(1, "book", "1", "bea", "A1")
        assert(not response, "the node has sold the seat again")
        return message:find "^TAKEN", message
    end)
end)
