--- This version goes on with what a release has left: unfinished runs, schedules, an applied folder and staging
--- copies. Each case judges the data by using it, so the way in which this version stores it may change.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"
local uv = require "luv"

local HOUR, DAY = 3600, 86400

--- Runs a client in the cluster's folder, checks its exit status, and returns all its output.
local function run(c, program, expected, ...)
    local status, out, err = process.run({ uv.fs_realpath(program), ... },
        { cwd = c.dir, env = { USHER_ADDR = c:addresses() }, seconds = 120 })
    assert.equal(expected, status, out .. err)
    return out .. err
end

local function edit(path, old, new)
    local text, count = files.read(path):gsub(old, new)
    assert(count > 0, path .. " lacks " .. old)
    files.write(path, text)
end

-- ---- Runs ----

--- It waits between the two writes of the order whose customer is stored under "stall". The second amount comes from
--- the element, a read and a response, which the first write has outdated.
local CREDIT = [[usher "0.7"
local script = require "usher.script"
assert(usher.goodwill { assert(usher.orders { event = "2" })[1].id, 7, reason = "storm" })
for order in script.units("credit", usher.each("orders", { event = arg[1], status = "booked" })) do
    local price = assert(usher.order(order.id)).price
    local credited = assert(usher.goodwill { order.id, order.price // 10, reason = "storm" })
    while (usher.get "stall" or {}).value == order.customer do sleep "20ms" end
    assert(usher.goodwill { order.id, (order.price + price + credited.price) // 100, reason = "storm" })
end]]
local CREDITED = 1000 - 100 - 29

local function prices(c)
    local list = {}
    for _, event in ipairs { "1", "2" } do
        for _, order in ipairs(c:must(1, "orders", "--event", event)) do list[order.customer] = order.price end
    end
    return list
end

local function describe_run(release)
    local HALF_DONE = { ann = CREDITED, bob = 900, cid = 1000, zoe = 993 }

    local function interrupt(old)
        for _, event in ipairs { "1", "2" } do old:must(1, "add-event", event, "A 1-9", "--currency", "EUR") end
        for seat, customer in ipairs { "ann", "bob", "cid", "zoe" } do
            old:must(1, "book", customer == "zoe" and "2" or "1", customer, "A" .. seat, "--set-price", "1000",
                "--method", "cash")
        end
        old:must(1, "set", "stall", "bob")
        files.write(old.dir .. "/credit.lua", CREDIT)
        local client = process.start({ uv.fs_realpath(release.program), "run", "--max-writes", "6", "credit.lua", "1" },
            { cwd = old.dir, env = { USHER_ADDR = old:addresses() }, out = old.dir .. "/client.log" })
        process.wait_for("the run waits", 60, function() return prices(old).bob == 900, client:output() end)
        client:kill()
        client:wait(10)
        process.wait_for("the script ends", 30, function() return not old:tasks(1, "credit.lua")[1] end)
        old:must(1, "set", "stall", "nobody")
        return old:must(1, "runs")[1].run
    end

    it("an unfinished run is resumed within its limit, and makes no write twice", function()
        local c, id = recordings.upgraded(release, "run", {}, interrupt)
        finally(function() c:close() end)
        local function listed()
            local rows = c:must(1, "runs")
            return { #rows, rows[1].run, rows[1].script, rows[1].writes, rows[1].outcome }
        end
        local function resume(expected, ...)
            local words = { "--resume", ("%d"):format(id), ... }
            table.move({ "credit.lua", "1" }, 1, 2, #words + 1, words)
            return run(c, cluster.usher, expected, "run", table.unpack(words))
        end
        assert.same({ 1, id, "credit.lua 1", 4, "unfinished" }, listed())
        assert.matches("CONFLICT .*%-%-resume", run(c, cluster.usher, 1, "run", "credit.lua", "1"))
        assert.same(HALF_DONE, prices(c))

        assert.matches("LIMIT", resume(1))
        assert.same({ ann = CREDITED, bob = CREDITED, cid = 900, zoe = 993 }, prices(c))
        resume(0, "--max-writes", "7")
        resume(0)
        assert.same({ ann = CREDITED, bob = CREDITED, cid = CREDITED, zoe = 993 }, prices(c))
        assert.same({ 1, id, "credit.lua 1", 7, "finished" }, listed())
    end)
end

-- ---- Schedules ----

-- A job may be attempted twice, so each night is told from a second job of that night by the job's ID.
local NIGHTLY_SCRIPT = [[usher "0.7"
on_job("night", function(job)
    assert(usher.set(("done/%s missed %d/%s"):format(job.data.date, job.data.missed, job.id), "1"))
end, { schedule = "03:00 Europe/Berlin" })]]
local NIGHTLY_PLUGIN = [[return plugin { name = "nightly", usher = "0.7", jobs = { night = { schedule = "02:00",
    run = function(ctx, job)
        ctx:set(("done/%s missed %d/%s"):format(job.data.date, job.data.missed, job.id), 1)
    end } } }]]

local function await_schedules(c, next_date)
    process.wait_for("both schedules are next due on " .. next_date, 60, function()
        local count, rows = 0, c:must(1, "doctor")
        for _, row in ipairs(rows) do
            local is_next = row.check == "schedules" and row.text:match "next due.-(%d+%-%d+%-%d+)" == next_date
            count = count + (is_next and row.status == "ok" and 1 or 0)
        end
        return count == 2 and not c:must(1, "jobs")[1], json.encode(rows)
    end)
end

local function assert_nights(c, expected)
    for _, keys in ipairs { c:must(1, "keys", "done/"), c:must(1, "plugin-keys", "nightly", "done/").keys } do
        local nights = {}
        for i, key in ipairs(keys) do nights[i] = (type(key) == "table" and key.key or key):match "^done/(.*)/" end
        assert.same(expected, nights)
    end
end

local function describe_schedules(release)
    local FIRST = "2026-01-15 missed 0"
    local c

    before_each(function()
        local script = cluster.directory() .. "/nightly.lua"
        files.write(script, NIGHTLY_SCRIPT)
        c = recordings.upgraded(release, "schedules", { profile = ("scripts = { %q }"):format(script), start = false },
            function(old)
                old:must(1, "install-plugin", json.encode { ["plugin.lua"] = NIGHTLY_PLUGIN }, "--yes")
                await_schedules(old, "2026-01-15")
                old.pass(15 * HOUR)
                await_schedules(old, "2026-01-16")
                assert_nights(old, { FIRST })
                return true
            end)
    end)
    after_each(function() c:close() end)

    local function start()
        c:start(1)
        c:ready(60)
        recordings.wait_for_level(c, releases.current_level)
    end

    it("keeps its next date, and runs once on it", function()
        start()
        await_schedules(c, "2026-01-16")
        assert_nights(c, { FIRST })
        c.pass(DAY)
        await_schedules(c, "2026-01-17")
        assert_nights(c, { FIRST, "2026-01-16 missed 0" })
    end)

    it("runs once for the dates that pass during the upgrade", function()
        c.pass(2 * DAY)
        start()
        await_schedules(c, "2026-01-18")
        assert_nights(c, { FIRST, "2026-01-17 missed 1" })
    end)
end

--- It waits between the two writes of the order whose customer is stored under "stall".
local CREDITING_JOB = [[usher "0.8"
local script = require "usher.script"
on_job("credit", function()
    for order in script.units("credit", usher.each("orders", { event = "1" })) do
        assert(usher.goodwill { order.id, order.price // 10, reason = "storm" })
        while (usher.get "stall" or {}).value == order.customer do sleep "20ms" end
        assert(usher.goodwill { order.id, order.price // 100, reason = "storm" })
    end
end, { schedule = "03:00" })]]

local function describe_scheduled_run(release)
    it("an unfinished scheduled run is resumed by its next attempt, and makes no write twice", function()
        local script = cluster.directory() .. "/credit.lua"
        files.write(script, CREDITING_JOB)
        local options = { profile = ("scripts = { %q }"):format(script) }
        local c, seen = recordings.upgraded(release, "scheduled-run", options, function(old)
            for _, event in ipairs { "1", "2" } do old:must(1, "add-event", event, "A 1-9", "--currency", "EUR") end
            for seat, customer in ipairs { "ann", "bob", "cid" } do
                old:must(1, "book", "1", customer, "A" .. seat, "--set-price", "1000", "--method", "cash")
            end
            old:must(1, "set", "stall", "bob")
            old:must(1, "enqueue", "credit")
            process.wait_for("the run waits", 60, function() return prices(old).bob == 900, old:logs() end)
            return prices(old)
        end)
        finally(function() c:close() end)
        assert.same({ ann = 890, bob = 900, cid = 1000 }, seen)
        c:must(1, "set", "stall", "nobody")
        c.pass(HOUR) -- The interrupted attempt may have to expire first.
        process.wait_for("the run ends", 60, function() return c:must(1, "runs")[1].outcome == "finished", c:logs() end)
        local rows = c:must(1, "runs")
        assert.same({ 1, 6 }, { #rows, rows[1].writes })
        assert.same({ ann = 890, bob = 890, cid = 890 }, prices(c))
    end)
end

-- ---- Applied folders ----

local FEE_PLUGIN = [[return plugin { usher = "0.7", name = "%s", settings = { fee = { "int", default = 0 } },
    price = function(tx, _, _, price) return price + tx.plugin.settings.fee end }]]
local SITE = {
    ["installation.lua"] = [[return {
    policy = { source = "policy", settings = { fare = 1000 } },
    plugins = {
        bags = { source = "bags", settings = { fee = 200 } },
        tolls = { source = "tolls", settings = { fee = 30 } },
    },
    charts = { coach = "coach.txt" },
    settings = { ["mail.from"] = "tickets@venue.example", ["mail.relay"] = "smtp://localhost:9" },
}]],
    ["policy/policy.lua"] = [[local settings = require("usher.settings").declare { fare = { "int", default = 1 } }
return policy { usher = "0.7", price = function() return settings.fare end }]],
    ["bags/plugin.lua"] = FEE_PLUGIN:format "bags",
    ["tolls/plugin.lua"] = FEE_PLUGIN:format "tolls",
    ["coach.txt"] = "A 1-9\n",
}

local function git(c, ...)
    local status, out, err = process.run { "git", "-C", c.dir .. "/site", "-c", "user.name=Ann", "-c",
        "user.email=ann@example.org", ... }
    assert.equal(0, status, err)
    return (out:gsub("\n", ""))
end

local function describe_applied_folder(release)
    local function apply_site(old)
        for path, text in pairs(SITE) do
            path = old.dir .. "/site/" .. path
            assert.equal(0, (process.run { "mkdir", "-p", path:match "(.*)/" }))
            files.write(path, text)
        end
        git(old, "init", "--template=")
        git(old, "add", ".")
        git(old, "commit", "-m", "Fares")
        run(old, release.program, 0, "apply", "site", "--yes")
        old:must(1, "add-event", "trip", "coach")
        return old:must(1, "book", "trip", "ann", "A1").price
    end

    it("an applied folder has no drift, and its next version undoes what it no longer has", function()
        local c, price = recordings.upgraded(release, "applied", {}, apply_site)
        finally(function() c:close() end)
        local function apply(expected, ...) return run(c, cluster.usher, expected, "apply", "site", ...) end
        local function assert_applied()
            local applied = c:must(1, "applied")
            assert.equal(git(c, "rev-parse", "HEAD"), applied.commit)
            assert.is_falsy(applied.changed_since)
            apply(0, "--dry-run", "--exit-code")
        end
        assert_applied()
        local policies = #c:must(1, "policies")
        apply(0, "--yes")
        assert.equal(policies, #c:must(1, "policies"))
        assert.same({ 1230, 1230 }, { price, c:must(1, "book", "trip", "bob", "A2").price })

        -- Only the record of the last `apply` says that the folder has set the plugin `tolls` and the fee for bags.
        local file = c.dir .. "/site/installation.lua"
        edit(file, "fare = 1000", "fare = 5000")
        edit(file, ", settings = { fee = 200 }", "")
        edit(file, " *tolls = %b{},\n", "")
        git(c, "commit", "-am", "New fares")
        apply(3, "--dry-run", "--exit-code")
        apply(0, "--yes")
        assert.equal(5000, c:must(1, "book", "trip", "cid", "A3").price)
        assert_applied()
    end)
end

-- ---- Staging copies ----

--- Sends a command with the login of the cluster's profile. Returns the response, or nil and the output.
local function ask(c, name, ...)
    local status, out, err = process.run({ c.nodes[1].program or cluster.usher, name, "--file", c.config, "-w", "json",
        ... }, { env = { USHER_ADDR = "" }, seconds = 120 })
    if status ~= 0 then return nil, out .. err end
    return select(2, pcall(json.decode, out))
end

local function start_copy(c)
    c:start(1)
    process.wait_for("the copy", 60, function() return ask(c, "events", "--linearizable"), c:logs() end)
end

--- Sells a seat, and stops the original. Returns the path of its backup.
local function back_up(old, release)
    old:must(1, "add-event", "1", "A 1-9")
    old:must(1, "book", "1", "ann", "A1")
    run(old, release.program, 0, "backup", "monday.usher")
    assert.equal(0, old:stop(1))
    return old.dir .. "/monday.usher"
end

--- Leaves a sale in the copy, and returns whether the release calls it a copy.
local function test_on_copy(old)
    start_copy(old)
    assert(ask(old, "book", "1", "tester", "A2"))
    return assert(ask(old, "status")).copy
end

local function check_copy(c, crm)
    local call = c.dir .. "/call.lua"
    files.write(call, ("local _, _, code = http { url = %q }; assert(not code, code)"):format(crm.url .. "/script"))
    for _, seat in ipairs { "A3", "A4" } do -- The second start reads what this version has made of the files.
        start_copy(c)
        process.wait_for("the level rises", 60, function()
            return assert(ask(c, "status")).feature_level == releases.current_level
        end)
        assert.is_true(ask(c, "status").copy)
        assert(ask(c, "book", "1", "tester", seat))
        assert.matches("NOPERM", select(2, ask(c, "run", call)))
        assert.equal(0, c:stop(1))
    end
    start_copy(c)
    assert.same({}, crm.requests)

    -- Nothing but being a copy has held the requests back.
    assert(ask(c, "promote", "--force")) -- There is no store that knows the original.
    assert.is_nil(ask(c, "status").copy)
    assert(ask(c, "jobs", "resume"))
    assert(ask(c, "run", call))
    assert.is_true(#crm.requests > 0)
    assert.same({ A1 = "booked", A2 = "booked", A3 = "booked", A4 = "booked" }, ask(c, "seats", "1").taken)
end

local function describe_copies(release)
    local c, crm, outgoing, is_copy
    before_each(function()
        c, crm = nil, receiver.start(function() return 200 end)
        outgoing = ("outgoing = { %q },"):format(crm.url)
    end)
    after_each(function()
        crm.close()
        if c then c:close() end
    end)

    it("from `restore --copy` stays a copy, and sends nothing until it is promoted", function()
        local webhook = ("webhooks = { crm = { url = %q, secret = %q } }"):format(crm.url, "whsec_" .. ("k"):rep(32))
        local options = { profile = outgoing .. webhook, start = false }
        c, is_copy = recordings.upgraded(release, "restored-copy", options, function(old)
            local backup = back_up(old, release)
            assert.equal(0, (process.run { "rm", "-r", old.dir .. "/default" }))
            local status, _, err = process.run { release.program, "restore", backup, "--copy", "--file", old.config }
            assert.equal(0, status, err)
            crm.requests = {} -- Those of the original.
            return test_on_copy(old)
        end)
        assert.is_true(is_copy)
        check_copy(c, crm)
        c:must(1, "book", "1", "bob", "A5")
        process.wait_for("the webhook", 60, function() return crm.requests[#crm.requests].body:find '"A5"' end)
    end)

    it("from `init --copy` stays a copy, and sends nothing until it is promoted", function()
        local web = "localhost:" .. cluster.free_port()
        --- Returns what differs in each run of this case, by the words that replace it in the recorded profile.
        local function places(of) return { FOLDER = uv.fs_realpath(of.dir), WEB = web, CRM = crm.url } end
        c, is_copy = recordings.upgraded(release, "init-copy", { start = false }, function(old)
            local original, folder = old.config, old.dir .. "/staging"
            local init = process.start({ release.program, "init", "--copy", back_up(old, release), "--dir", folder,
                "--address", old.nodes[1].address, "--web", web }, { env = old.env(), out = old.dir .. "/init.log" })
            process.wait_for("init", 120, function() return init:output():find "runs until", init:output() end)
            init:signal "sigint"
            init:wait(30)
            old.config = folder .. "/config.lua"
            edit(old.config, "login =", outgoing .. "\n%0")
            local seen = test_on_copy(old)
            assert.equal(0, old:stop(1))
            for word, text in pairs(places(old)) do edit(old.config, text:gsub("%p", "%%%0") .. "%f[^%w]", word) end
            old.config = original
            start_copy(old) -- A scene ends with a running node.
            return seen
        end)
        assert.is_true(is_copy)
        c.config = c.dir .. "/staging/config.lua"
        edit(c.config, "%f[%w]%u+%f[%W]", places(c))
        check_copy(c, crm)
    end)
end

for _, release in ipairs(releases.since(7)) do
    describe("of version " .. release.version .. ",", function()
        describe_run(release)
        describe("a schedule", function() describe_schedules(release) end)
        if release.feature_level >= 8 then describe_scheduled_run(release) end
        describe_applied_folder(release)
        describe("a staging copy", function() describe_copies(release) end)
    end)
end
