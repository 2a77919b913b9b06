-- Labels: slow
--- Staging copies, clones and their promotion. The generated disasters add payments and mails.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local machines = require "spec.support.machines"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"
local stores = require "spec.support.store"
local terminal = require "spec.support.terminal"

describe("a copy", function()
    local store, crm, live, node, recovery_key, staging

    local function new_machine()
        local m = machines.new(1, cluster.free_port())
        for name, value in pairs(stores.ENV) do m.env[name] = value end
        files.write(m.root .. "/key", recovery_key or "")
        return m
    end

    local function init_copy(m, ...) return (m:init("--copy", store.url, "--recovery-key", "../key", ...)) end

    local function edit_profile(m, from, to)
        files.write(m.dir .. "/config.lua", (files.read(m.dir .. "/config.lua"):gsub(from, to)))
    end

    local function start(m, ...)
        local child = m:start("node", "--id", "0", "--no-console", ...)
        process.wait_for("the node", 60, function() return m:run("events", "--linearizable") == 0, child:output() end)
        return child
    end

    local function sell(seat)
        live:must("book", "1", "ann@example.org", seat, "--metadata", '{"name":"Ann Quimby"}')
        live:must "backup-offsite"
    end

    local function promote(m) return (select(2, m:run "promote")) end

    --- Copies the stopped original to a machine with another address.
    local function clone_live()
        local clone = new_machine()
        assert.equal(0, (process.run { "cp", "-aT", live.dir, clone.dir }))
        for _, key in ipairs { "dir", "address", "web" } do
            edit_profile(clone, live[key]:gsub("%p", "%%%0"), clone[key])
        end
        return clone
    end

    local function request(m)
        files.write(m.dir .. "/call.lua", ("local r, _, code = http { url = %q }; return code or r.status")
            :format(crm.url .. "/script"))
        return select(2, m:run("run", "call.lua"))
    end

    setup(function()
        store, live, crm = stores.start(), new_machine(), receiver.start(function() return 200 end)
        recovery_key = live:init():match(("%w%w%w%w"):rep(8, "%-"))
        live:stop()
        edit_profile(live, "archive = ([^\n]*),", ('archive = { dir = %%1, alive_for = "6s", offsite_wait = "60s" }, '
            .. "outgoing = { %q }, webhooks = { crm = { url = %q, secret = %q } },")
            :format(crm.url, crm.url, "whsec_" .. ("k"):rep(32)))
        node = start(live)
        live:must("add-event", "1", "A 1-50")
        live:must("settings-set", store:settings())
        sell "A1"
    end)
    teardown(function()
        machines.close()
        crm:close()
        store:close()
    end)

    it("is made and refreshed by one command, which never replaces live data", function()
        staging = new_machine()
        -- A node in another container can have the same command line.
        local namesake = process.start { "python3", "-c", "import time; time.sleep(3600)",
            "usher", "node", "--id", "0", "--file", staging.dir .. "/config.lua" }
        finally(function() namesake:kill() end)
        assert.matches("Restored 1 order.*This copy is at", init_copy(staging))
        assert.is_true(staging:must "status".copy)
        staging:must("book", "1", "tester", "A50")
        sell "A2"
        files.write(staging.root .. "/key", (select(2, live:run("config", "recovery-key")):match(("%w+"):rep(8, "%-"))))
        assert.matches("another recovery key", init_copy(staging))
        assert.truthy(staging:must("seats", "1").taken.A50)
        assert.matches("Restored 2 orders.*This copy is at", (staging:init("--copy", store.url)))
        assert.same({ A1 = "booked", A2 = "booked" }, staging:must("seats", "1").taken)
        assert.matches("^CONFLICT .*not the profile of a staging copy", init_copy(live))
        assert.equal(0, staging.children[1]:wait(30))
        assert.matches("was stopped, perhaps by a refresh", staging.children[1]:output())
        assert.falsy(namesake:ended())
    end)

    it("or a server from `init` ends with its node, and founds no empty cluster without its data", function()
        local m = new_machine()
        local _, init = m:init()
        process.wait_for("the peers file", 30, function() return pcall(files.read, m.dir .. "/peers/list") end)
        init:signal "sigterm"
        assert.equal(0, init:wait(60))
        assert.equal(0, (process.run { "flock", "-n", ("%s/data/default/%s/lock"):format(m.dir, m.address), "true" }))
        assert(os.rename(m.dir .. "/data", m.dir .. "/unmounted"))
        assert.matches("^CONFLICT .*no data.*usher restore %-%-offsite", select(2, m:run("node", "--id", "0")))
        assert.matches("^CONFLICT .*usher restore %-%-offsite http", (m:init("--restore", store.url)))
    end)

    it("gets no advice that is meant for a live cluster", function()
        assert.not_matches("more nodes", select(2, staging:run "doctor"))
        assert.matches("^CONFLICT .*is a copy", select(2, staging:run("settings-test-mail", "ann@example.org")))
        assert.matches("^CONFLICT .*is a copy", select(2, staging:run "alarms-test"))
    end)

    it("behind a proxy lets a machine join, and has one node again after a refresh", function()
        local first, second = new_machine(), machines.new(2, cluster.free_port())
        local function make() return init_copy(first, "staging.usher.test", "--dir", ".", "--proxy", "127.0.0.1") end
        assert.matches("This copy is at", make())
        local token = select(2, first:run "join-token"):match "%-%-join (%S+)"
        assert.matches("has joined.*proxy", (second:init("--join", token, "--dir", ".")))
        assert.is_true(second:must("status", "--at", second.address).copy)
        process.wait_for("the peers file", 30, function()
            local exists, text = pcall(files.read, first.dir .. "/peers/list")
            return exists and text ~= ""
        end)
        assert.matches("several nodes.*refresh it", promote(first))
        assert.matches("has one node.*This copy is at", make())
        first:must("book", "1", "tester", "A50")
        first:stop()
        second:stop()
    end)

    it("can leave out the contact details, also when it is refreshed, and is then never promoted", function()
        local m = new_machine()
        files.write(live.dir .. "/policy.lua", "return policy { price = function() return 1000 end }")
        assert.equal(0, live:run("policy", "deploy", "policy.lua"))
        live:must("book", "1", "bob", "A20", "--method", "transfer", "--reference", "from ann@example.org, May")
        live:must("set", "note", "ask ann@example.org")
        live:must "backup-offsite"
        for _, options in ipairs { { "--no-contacts" }, {} } do
            assert.matches("This copy is at", init_copy(m, table.unpack(options)))
            assert.equal(3, #m:must "orders")
            assert.matches("from %*+, May", select(2, m:run("ledger", "-w", "json")))
            assert.equal("", (select(2, process.run { "grep", "-rlE", "Quimby|ann@example", m.dir })))
        end
        assert.matches("^CONFLICT .*lacks the contact details", select(2, m:run("promote", "--force")))
        assert.matches("^CONFLICT", select(2, live:run("drop-contacts-step", "begin")))
        m:stop()
    end)

    it("is made and refreshed from a backup file, and keeps its data if the file is unusable", function()
        local m, file = new_machine(), live.dir .. "/monday.usher"
        assert.equal(0, (live:run("backup", file)))
        assert.matches("needs the recovery key", (m:init("--copy", file)))
        assert.matches("This copy is at", (m:init("--copy", file, "--recovery-key", "../key", "--no-contacts")))
        m:must("book", "1", "tester", "A50")
        assert.matches("tuesday.usher", (m:init("--copy", "tuesday.usher")))
        assert.equal(4, #m:must "orders")
        assert.matches("Restored 3 orders.*This copy is at", (m:init("--copy", file)))
        assert.equal(3, #m:must "orders")
        assert.equal("", (select(2, process.run { "grep", "-rlE", "Quimby|ann@example", m.dir })))
        m:stop()
    end)

    it("is recognized in a cloned machine, even if that starts just before its original", function()
        live:stop()
        local clone = clone_live()
        assert.equal(0, (clone:run("recover", "data/default/" .. live.address, "--address", clone.address)))
        start(clone)
        clone:must "backup-offsite"
        node = start(live)
        process.wait_for("the verdict", 60, function() return clone:must "status".copy end)
        process.wait_for("the clone", 60, function() return clone:run("book", "1", "tester", "A49") == 0 end)
        assert.matches("NOPERM", request(clone))
        assert.matches("NOPERM", select(2, clone:run("webhooks", "--test", "crm")))
        assert.matches("200", request(live))
        sell "A3"
        process.wait_for("the webhook", 30, function() return crm.requests[#crm.requests].body:find "A3" end)
        clone:stop()
        for _, received in ipairs(crm.requests) do assert.not_matches("tester", received.body) end
    end)

    it("is recognized in a clone with new addresses, which is not promoted once the original has sold more", function()
        live:stop()
        local clone = clone_live()
        assert.equal(0, (clone:run("change-addresses", live.address .. "=" .. clone.address)))
        node = start(live)
        sell "A4"
        start(clone)
        process.wait_for("the decision", 60, function() return clone:must "status".copy end)
        assert.matches("NOPERM", request(clone))
        live:stop()
        assert.matches("CONFLICT this copy lacks changes.*usher restore %-%-offsite", promote(clone))
        clone:stop()
    end)

    it("is not promoted while it lacks a sale or a change of seats, even of a cluster restored since", function()
        assert(os.rename(live.dir .. "/data/default", live.dir .. "/data/old"))
        assert.equal(0, (live:run("restore", "--yes", "--offsite", store.url)))
        start(live)
        assert.matches("restorable +warn", select(2, live:run "doctor"))
        live:must("jobs", "resume")
        local order = live:must("book", "1", "bob", "A9").order
        live:must "backup-offsite"
        live:stop()
        for seat = 40, 47 do staging:must("book", "1", "tester", "A" .. seat) end -- Its ledger is now the longer one.
        assert.matches("CONFLICT this copy lacks changes.*refresh the copy", promote(staging))
        assert.matches("This copy is at", (staging:init("--copy", store.url)))
        start(live)
        live:must("move", order, "A9", "A10")
        live:must "backup-offsite"
        live:stop()
        assert.matches("CONFLICT this copy lacks changes", promote(staging))
        edit_profile(staging, "login =", ("webhooks = { crm = { url = %q, secret = %q } }, %%0")
            :format(crm.url .. "/staging", "whsec_" .. ("k"):rep(32)))
        assert.matches("This copy is at.*usher invite", (staging:init("--copy", store.url)))
        staging:must("book", "1", "tester", "A50")
        node = start(live)
        live:must "backup-offsite"
    end)

    it("is promoted only once the original is gone, which then closes if it returns", function()
        local profile = files.read(staging.dir .. "/config.lua")
        local folder = staging:must "status".archive.folder
        local function folders() return (select(2, process.run { "ls", folder:match "^(.*)/" })) end
        local before = folders()
        assert.matches("CONFLICT the original still runs.*%-%-force", select(2, staging:run "promote"))
        assert.equal(before, folders())
        assert.equal(profile, files.read(staging.dir .. "/config.lua"))
        assert.is_true(staging:must "status".copy)
        node:kill()
        node:wait(30)
        for _, received in ipairs(crm.requests) do assert.not_matches("%f[%w]A50%f[%W]", received.body) end
        assert.matches("is live now.*`web.url`", select(2, staging:run "promote"))
        assert.equal(1000, staging:must("book", "1", "cy", "A33", "--method", "cash").price)
        process.wait_for("the webhook", 60, function() return crm.requests[#crm.requests].body:find "A33" end)
        assert.is_nil(staging:must "status".copy)
        assert.equal("booked", staging:must("seats", "1").taken.A10)
        staging:must "backup-offsite"
        assert.matches("live already", select(2, staging:run "promote"))
        start(live)
        process.wait_for("the closing", 30, function() return live:must("event", "1").status == "closed" end)
        assert.matches("NOPERM", request(live))
    end)
end)

describe("data without a store that starts in another place", function()
    it("makes a terminal ask, and is a copy until it is promoted", function()
        local c = cluster.new { n = 1 }
        local t
        finally(function()
            if t then t:close() end
            c:close()
        end)
        local file = ("%s/default/%s/machine"):format(c.dir, c.nodes[1].address)
        process.wait_for("the file", 30, function() return process.run { "test", "-s", file } == 0 end)
        c:stop(1)
        files.write(file, "1\n")
        t = terminal.start({ machines.usher, "node", "--id", "0", "--file", c.config }, { dir = c.dir })
        local function expect(pattern)
            process.wait_for(pattern, 60, function() return t:screen():find(pattern), t:screen() end)
        end
        expect "Type moved or copied:"
        t:line "yes"
        t:line "copied"
        expect "COPY node0%(leader%)"
        t:line "forget ann"
        expect "Cluster: default at %S+ %(a staging copy%)\nThis will erase"
        t:line "n"
        expect "nothing was done"
        assert.matches("is live now", (select(2, c:run "promote")))
        expect "\nnode0%(leader%)"
    end)
end)

describe("the option --copy", function()
    local c
    local children = {}
    setup(function() c = cluster.new { n = 3 } end)
    teardown(function()
        for _, child in ipairs(children) do
            child:kill()
            child:wait(30)
        end
        c:close()
    end)

    local function await_copy(i, is_copy)
        process.wait_for("node " .. i, 60, function()
            local status = c:json(i, "status")
            return status and status.ready and status.copy == is_copy
        end)
    end

    it("of `node` makes each node a copy, and one `promote` makes them all live", function()
        c:must(1, "add-event", "1", "A 1-5")
        for i = 1, 3 do c:stop(i) end
        for i = 1, 3 do
            children[i] = process.start({ machines.usher, "node", "--id", tostring(i - 1), "--file", c.config, "--copy",
                "--no-console" }, { out = ("%s/copy-%d.log"):format(c.dir, i) })
        end
        for i = 1, 3 do await_copy(i, true) end
        assert.matches("is live now", (select(2, c:run "promote")))
        for i = 1, 3 do await_copy(i, nil) end
    end)

    it("keeps a member away from the live ones, until it is promoted too", function()
        children[3]:kill()
        children[3]:wait(30)
        children[3] = process.start({ machines.usher, "node", "--id", "2", "--file", c.config, "--copy" },
            { out = c.dir .. "/member.log" })
        process.wait_for("the refusal", 60, function() return children[3]:output():find "is a copy, and" end)
        assert.equal("", c:must(3, "status").leader)
        assert.matches("is live now", (select(2, c:run("promote", "--force", "--at", c.nodes[3].address))))
        await_copy(3, nil)
    end)

    it("is advised to a member's clone at another address, which the others refuse", function()
        local m, old = machines.new(1, cluster.free_port()), c.nodes[3].address
        finally(machines.close)
        children[3]:pause()
        assert.equal(0, (process.run { "cp", "-a", c.dir .. "/default/" .. old, m.dir .. "/data" }))
        children[3]:resume()
        files.write(m.dir .. "/config.lua", ("return { default = { nodes = { %q }, web = { listen = %q } } }")
            :format(m.address, m.web))
        assert.equal(0, (m:run("change-addresses", old .. "=" .. m.address, "--data", "data")))
        local clone = m:start("node", "--id", "0", "--data", "data")
        process.wait_for("the refusal", 60, function()
            return clone:output():find "has the data of the member", clone:output()
        end)
    end)

    it("of `init` needs no key for a plain backup", function()
        local m = machines.new(1, cluster.free_port())
        local backup = m.root .. "/sunday.usher"
        finally(machines.close)
        assert.equal(0, (c:run("backup", backup)))
        assert.matches("This copy is at", (m:init("--copy", backup)))
        assert.is_true(m:must "status".copy)
    end)

    it("of `restore` makes a copy, which takes no node that would count as live", function()
        local backup, spare = c.dir .. "/monday.usher", cluster.new { n = 1, start = false }
        finally(function() spare:close() end)
        assert.equal(0, (c:run("backup", backup)))
        for _, option in ipairs { "--no-contacts", "--cpoy" } do
            local status, _, err = process.run { machines.usher, "restore", backup, option, "--file", spare.config }
            assert.equal(2, status)
            assert.matches("restore has no option " .. option, err, 1, true)
        end
        assert.equal(0, (process.run { machines.usher, "restore", backup, "--copy", "--file", spare.config }))
        spare:start(1)
        spare:ready()
        assert.is_true(spare:must(1, "status").copy)
        assert.matches("is a copy.*after `usher promote`", select(3, spare:run("add-node", c.nodes[1].address)))
        assert.matches("is live now", (select(2, spare:run "promote")))
        assert.is_nil(spare:must(1, "status").copy)
    end)
end)
