-- Labels: slow sanitized
--- Tests `usher restore --put-back` on machines that each have their own disk, and what waits for missing changes.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local stores = require "spec.support.store"

local PROFILE = [[return { default = { nodes = { %s }, data = "%s", master_key = ("k"):rep(32),
    archive = { dir = "%s/archive", offsite_wait = "10m", alive_for = "4s" } } }]]

local c, store

local function shell(command, ...) assert(os.execute(("cd '%s' && "):format(c.dir) .. command:format(...))) end

local function profile(i) return ("%s/profile-%d.lua"):format(c.dir, i) end

local function start(...)
    for _, i in ipairs { ... } do
        c.config = profile(i)
        c:start(i)
    end
    for _, i in ipairs { ... } do -- The command treats a node that does not listen yet as a stopped one.
        process.wait_for("the node listens", 60, function() return c:call(i, "status") end)
    end
end

local function save(...)
    c:catch_up()
    for _, i in ipairs { ... } do
        process.wait_for("the backup", 60, function()
            if store then return c:json(i, "backup-offsite") end
            local status = c:must(i, "status")
            return status.archive.index == status.last
        end)
    end
end

local function open(has_store, ...)
    c, store = cluster.new { n = select("#", ...), start = false }, has_store and stores.start() or nil
    for i = 1, c.n do
        local disk = ("%s/disk-%d"):format(c.dir, i)
        files.write(profile(i), PROFILE:format(c:addresses():gsub("[^,]+", '"%0"'), disk, disk))
    end
    start(...)
    c:ready()
    process.wait_for("the settings", 30, function() return not store or c:json(1, "settings-set", store:settings()) end)
    save(...) -- The histories must share an entry after the first full backup, or nothing shows where they part.
    for _, event in ipairs { "1", "2" } do c:must(1, "add-event", event, "A 1-9") end
    save(...)
end

local function take_image(i, folder)
    c:pause(i)
    shell("mkdir -p image-%d && cp -a disk-%d/%s image-%d", i, i, folder or "*", i)
    c:resume(i)
end

local function put_back(...)
    for _, i in ipairs { ... } do c:kill(i) end
    for _, i in ipairs { ... } do shell("rm -r disk-%d && cp -a image-%d disk-%d", i, i, i) end
end

local function sell(...) for _, seat in ipairs { ... } do c:must(1, "book", "1", "ann", seat) end end

local function taken(i)
    local seats = {}
    for seat in pairs(c:must(i, "seats", "1", "--linearizable").taken) do seats[#seats + 1] = seat end
    table.sort(seats)
    return table.concat(seats, " ")
end

local function advice()
    return process.wait_for("the advice", 60, function()
        for _, row in ipairs(c:json(1, "doctor") or {}) do
            if row.check == "restore" and row.status == "error" then return row.advice end
        end
        return nil, c:logs()
    end)
end

--- It gets neither the store's address nor its key.
local function go_back(i, ...)
    local status, out, err = process.run({ cluster.usher, "restore", "--put-back", "--yes", "--file", profile(i), ... },
        { seconds = 120 })
    return out .. err, status
end

local function must_go_back(i, ...)
    local said, status = go_back(i, ...)
    assert(status == 0, said)
    c.nodes[i].process:wait(60)
    start(i)
    return said
end

local function refused_start()
    return (select(3, process.run { cluster.usher, "node", "--id", "0", "--file", profile(1), "--no-console" }))
end

--- Returns the number of conflicts, once the node has carried over by itself.
local function await_carry_over(i)
    return process.wait_for("the node carries over", 60, function()
        return (c:json(i, "restore-status") or {}).conflicts, c:logs()
    end)
end

local function assert_nothing_resumes(pattern)
    for _, words in ipairs { { "reopen-sales" }, { "jobs", "resume" } } do
        assert.matches("^CONFLICT .*" .. pattern, select(2, c:call(1, table.unpack(words))))
    end
end

local function resume(i)
    c:must(i, "jobs", "resume")
    c:must(i, "reopen-sales")
end

after_each(function()
    for i = 1, c.n do c:kill(i) end
    c:close()
    if store then store:close() end
end)

describe("one machine", function()
    before_each(function() open(true, 1) end)

    it("gets all that the store has from a file backup whose archive was copied after its data", function()
        assert.matches("nothing to do", (go_back(1)))
        take_image(1, "default")
        sell "A1"
        save(1)
        take_image(1, "archive")
        sell("A2", "A3")
        save(1)
        put_back(1)
        start(1)
        assert.matches("^run `usher restore %-%-put%-back`;", advice())
        assert.equal("", select(2, process.run { "find", c.dir .. "/disk-1/archive", "-name", "*.put-back-*" }))
        assert_nothing_resumes "put back"

        store:switch("denied", true)
        local refusal, status = go_back(1)
        assert.equal(1, status)
        assert.matches("store may have later sales", refusal)
        assert.matches("Overruled.*Continues[^\n]* 1 live order", (go_back(1, "--force", "--dry-run")))
        store:switch("denied", false)
        assert.matches("Continues[^\n]* 3 live orders", (go_back(1, "--dry-run")))
        assert.is_true(c:running(1))

        c:stop(1) -- An interrupted run has got this far.
        local directory = "disk-1/default/" .. c.nodes[1].address
        shell("mv %s disk-1/moved && mkdir -p %s.restoring/part && touch %s.way-back", directory, directory, directory)
        assert.matches("`usher restore --put-back` was interrupted", refused_start(), 1, true)
        assert.equal(0, select(2, go_back(1)))
        assert.matches("nothing to do", (go_back(1)))
        start(1)
        assert.equal(0, await_carry_over(1))
        resume(1)
        assert.equal("A1 A2 A3", taken(1))
    end)

    it("resumes nothing until the sales and commands since the put-back are decided", function()
        take_image(1)
        sell("A1", "A2")
        save(1)
        put_back(1)
        store:switch("denied", true)
        start(1)
        c:ready()
        sell("A2", "A3")
        c:must(1, "cancel-event", "2", "--now")
        store:switch("denied", false)
        advice()
        assert.matches("Carries over: cancel%-orders 2, book", must_go_back(1))
        assert.equal(2, await_carry_over(1))
        assert_nothing_resumes "called off event 2"
        assert.equal("A1 A2 A3", taken(1))
        local seat, commands = table.unpack(c:must(1, "carry-over").conflicts)
        assert.same({ "seat-taken", "commands" }, { seat.kind, commands.kind })
        c:must(1, "carry-over", "--refund", seat.subject)
        assert_nothing_resumes "called off event 2"
        assert.same({}, c:must(1, "carry-over", "--keep", "commands").conflicts)
        resume(1)
        save(1)
        assert.same({}, c:must(1, "carry-over").conflicts)

        c:kill(1) -- If the data is lost later, what was set aside is no replacement.
        shell("rm -r disk-1/default/%s", c.nodes[1].address)
        assert.matches("`usher restore --until end`", refused_start(), 1, true)
    end)

    it("names a cancelled date that was overruled, and never takes that history again", function()
        take_image(1)
        c:must(1, "cancel-event", "2", "--now")
        sell("A1", "A2", "A3")
        save(1)
        put_back(1)
        start(1)
        advice()
        assert.equal(0, (process.run { cluster.usher, "promote", "--force", "--file", profile(1) }))
        assert_nothing_resumes "called off event 2"
        c:must(1, "carry-over", "--abandon")
        resume(1)
        sell "A9"
        save(1)
        put_back(1)
        start(1)
        advice()
        must_go_back(1)
        assert.equal(0, await_carry_over(1))
        assert.equal("A9", taken(1))
    end)

    it("founds no second cluster beside one that runs", function()
        local other = cluster.new { n = 1, start = false }
        finally(function() other:close() end)
        files.write(other.config, PROFILE:format(('"%s"'):format(other:addresses()), other.dir, other.dir))
        local _, _, err = process.run({ cluster.usher, "restore", "--put-back", "--yes", "--file", other.config,
            "--offsite", store.url }, { env = stores.ENV })
        assert.matches("still runs at " .. c.nodes[1].address, err, 1, true)
        assert.matches("nothing was changed", err)
    end)
end)

it("a stopped node lacks a sale although its log is longer, and its data stays behind its link", function()
    open(false, 1)
    local link = "disk-1/default/" .. c.nodes[1].address
    take_image(1, "default")
    sell "A1"
    local last = c:must(1, "status").last
    c:stop(1)
    assert.matches("nothing to do", (go_back(1)))
    shell("rm -r %s && mv image-1/default/* volume && mkdir volume/lost+found && ln -s ../../volume %s", link, link)
    repeat
        start(1)
        advice()
        local is_longer = c:must(1, "status").last > last
        c:stop(1)
    until is_longer
    assert.matches("Continues[^\n]* 1 live order", must_go_back(1))
    assert.equal(0, await_carry_over(1))
    assert.equal("A1", taken(1))
    shell("test -L %s && test -f volume/identity && test -d volume/lost+found", link)
    shell "test -f volume/put-back-*/identity"
end)

describe("a snapshot with memory whose archive is on another disk", function()
    --- A second process stands in for the time after the snapshot.
    local function go_back_after(...)
        local twin, address = cluster.new { n = 1, start = false }, c.nodes[1].address
        finally(function() twin:close() end)
        c:pause(1)
        shell("mkdir twin && cp -a disk-1/default twin && rm twin/default/%s/machine", address)
        local text = PROFILE:format(("%q"):format(address), c.dir .. "/twin", c.dir .. "/disk-1")
        files.write(twin.config, (text:gsub("data =", ("listen = %q, %%0"):format(twin:addresses()))))
        twin:start(1)
        for _, seat in ipairs { ... } do
            process.wait_for("a sale", 60, function() return twin:json(1, "book", "1", "bob", seat) end)
        end
        process.wait_for("the archive", 60, function()
            local status = twin:json(1, "status")
            return status and status.ready and status.archive.index == status.last
        end)
        twin:kill(1)
    end

    before_each(function() open(false, 1) end)

    for name, crashes in pairs { ["that runs on"] = false, ["that crashes at once"] = true } do
        it("is a put-back, and loses no sale of a node " .. name, function()
            go_back_after("A1", "A2")
            local client = assert(c:connect(1))
            client:send("book", "1", "ann", "A3")
            c:resume(1)
            local expected = client:receive() and "A1 A2 A3" or "A1 A2" -- The node may find the archive first.
            client:close()
            if crashes then
                c:kill(1)
                start(1)
            end
            advice()
            assert.matches("Continues[^\n]* 2 live orders", must_go_back(1))
            assert.equal(0, await_carry_over(1))
            resume(1)
            assert.equal(expected, taken(1))
        end)
    end

    it("needs no step if nothing was sold", function()
        sell "A1" -- The archive may not have it yet.
        go_back_after()
        c:resume(1)
        sell "A2"
        save(1)
        sell "A3"
        c:stop(1)
        local _, report = process.run { cluster.usher, "restore", "--until", "end", "--dry-run", "--file", profile(1) }
        assert.matches("orders_live +3", report)
        start(1)
        assert.matches("nothing to do", (go_back(1)))
    end)
end)

it("the machine that `doctor` has named goes first after all nodes were stopped", function()
    open(true, 1, 2, 3)
    for i = 1, 3 do take_image(i) end
    sell "A1"
    save(1, 2, 3)
    put_back(1, 2, 3)
    start(1, 2)
    local named = advice():match "machine of ([^,]+)"
    process.wait_for("the history aside", 60, function()
        return select(2, c:call(1, "backup-offsite")) and store:objects():find "/aside/put%-back%S+%.log/"
    end)
    for i = 1, 2 do c:stop(i) end
    assert.matches(named .. " goes first", (go_back(3)), 1, true) -- Only the store can tell that machine.
end)

describe("three machines without a store", function()
    --- Only machine 3 remembers A1 and A2, and the others have then sold A3.
    before_each(function()
        open(false, 1, 2, 3)
        for i = 1, 2 do take_image(i) end
        sell("A1", "A2")
        save(3)
        c:kill(3)
        put_back(1, 2)
        start(1, 2)
        c:ready()
        sell "A3"
        save(1, 2)
    end)

    it("run the same line, and get the sales of all their archives", function()
        start(3)
        assert.matches("`usher restore --put-back` on the machine of " .. c.nodes[3].address, advice(), 1, true)
        process.wait_for("all have noticed", 60, function()
            return not (c:must(2, "put-back-step").serves or c:must(3, "put-back-step").serves)
        end)
        assert.matches(c.nodes[3].address .. " goes first", (go_back(1)), 1, true)
        local said, status = go_back(3)
        assert(status == 0, said)
        assert.matches("goes first", (go_back(2))) -- The new cluster does not run yet.
        start(3)
        assert(await_carry_over(3) == 0, c:call(3, "carry-over"))
        for i = 1, 2 do c:stop(i) end
        start(1)
        process.wait_for("the advice without a leader", 60, function()
            local report = c:call(1, "doctor") or ""
            return report:find("`usher restore --put-back` has run on its machine", 1, true), report
        end)
        start(2)
        for i = 1, 2 do -- The first joins while the second still runs the old cluster.
            assert.matches("Joins", must_go_back(i))
            process.wait_for("a voter", 60, function() return (c:json(3, "health") or {}).voters == i + 1, c:logs() end)
        end
        assert.matches("nothing to do", (go_back(1)))
        resume(1)
        assert.equal("A1 A2 A3", taken(2))
    end)

    it("list the changes of each history, and ask, if no node has found the put-back", function()
        c:kill(2)
        c:kill(1)
        shell("cp -a disk-1/archive/* disk-3/archive")
        assert.matches("may have gone first", (go_back(3)))
        local said, status = go_back(3, "--force")
        assert.equal(1, status)
        assert.matches("own changes: book [^\n]*%(2 times%)", said)
        must_go_back(3, "--force", "--history", c.nodes[3].address)
        assert.equal(1, await_carry_over(3))
        assert.matches("no folder of " .. c.nodes[2].address, c:must(3, "carry-over").conflicts[1].text, 1, true)
        assert.same({}, c:must(3, "carry-over", "--keep", "archive").conflicts)
        assert.equal("A1 A2 A3", taken(3))
    end)
end)
