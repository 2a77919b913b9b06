-- Labels: slow whole
-- Tests tx:enqueue and the commands for jobs in process. spec/functional/jobs/jobs tests the leader's runner.
local test = require "usher.test"

local POLICY = [[
local function custom(name, args, run)
    return command { name = name, kind = "transaction", access = "client", summary = name, args = args, run = run }
end
return policy {
    name = "jobs",
    hooks = {
        take = function(tx, order)
            tx:enqueue("notify", { order = order.id })
            if order.customer == "mallory" then deny "not today" end
        end,
    },
    commands = {
        custom("add", { { "name", "string" }, { "options", "json", optional = true } }, function(tx, req)
            local id, new = tx:enqueue(req.name, nil, req.options and json.decode(req.options))
            return { id = id, new = new }
        end),
        custom("flood", { { "count", "int" }, { "bytes", "int", default = "0" } }, function(tx, req)
            local data = ("x"):rep(req.bytes)
            for _ = 1, req.count do tx:enqueue("flood", data) end
            return {}
        end),
    },
}]]

local OPERATOR = { user = { name = "olga", access = "operator" } }

describe("jobs", function()
    local house
    before_each(function() house = test.house { policy = POLICY, rows = { "A: ......" } } end)
    after_each(function() assert(house.store:check()) end)

    local function run(line, options)
        local response, rejection = house:run(line, options)
        return response or error(rejection.code .. " " .. rejection.message, 2)
    end
    local function code(line, options) return (select(2, house:run(line, options)) or {}).code end
    local function fail() error("the receiver is down", 0) end
    local function succeed() end
    local function counts()
        local out = {}
        for _, q in ipairs(run "jobs") do out[q.queue] = { q.waiting, q.failing, q.dead } end
        return out
    end

    it("are stored with their transaction, and deleted when they succeed", function()
        local order = run("book 1 ann A1").order
        local ran = house:run_jobs(succeed)
        assert.equal(1, #ran)
        assert.same({ "policy/notify", "notify", { order = order }, 1 },
            { ran[1].queue, ran[1].name, ran[1].data, ran[1].attempt })
        assert.same({}, counts())
    end)

    it("are not stored by a rejected request or a dry run", function()
        assert.equal("DENIED", code "book 1 mallory A1")
        run "book 1 ann A1 --dry-run"
        assert.same({}, house:jobs())
    end)

    it("have distinct IDs that sort in the order of enqueuing", function()
        run "flood 500"
        run "flood 500"
        local first, jobs = run("add later").id, house:jobs()
        assert.equal(1001, #jobs)
        for i = 2, #jobs do assert(jobs[i - 1].id < jobs[i].id) end
        assert.equal(first, jobs[1001].id)
        assert.matches("^" .. ("[0-9A-HJKMNP-TV-Z]"):rep(26) .. "$", first)
    end)

    it("wait for their time", function()
        run [[add a '{"delay":"10m"}']]
        run(([[add b '{"at":%d}']]):format(house.now + 300000))
        run [[add c '{"at":1}']]
        assert.equal("c", house:run_jobs(succeed)[1].name)
        house:pass "299s"
        assert.same({}, house:run_jobs(succeed))
        house:pass "1s"
        assert.equal("b", house:run_jobs(succeed)[1].name)
        house:pass "5m"
        assert.equal("a", house:run_jobs(succeed)[1].name)
    end)

    it("are deduplicated by key while they wait or fail, and not afterwards", function()
        local line = [[add a '{"key":"k","attempts":2}']]
        local id = run(line).id
        local function add() local response = run(line) return { response.id == id, response.new } end
        assert.same({ true, false }, add())
        assert.is_true(run([[add b '{"key":"k"}']]).new)
        house:run_jobs(fail)
        assert.same({ true, false }, add())
        house:pass "2s"
        house:run_jobs(fail)
        assert.same({ false, true }, add())
        run "jobs retry policy/a"
        assert.equal(2, #house:run_jobs(succeed))
        assert.same({ false, true }, add())
    end)

    it("back off up to ten minutes, keep their ID, and die after about a day", function()
        local id, start = run("add a").id, house.now
        for attempt = 1, 150 do
            local ran = house:run_jobs(fail)
            assert.same({ 1, id, attempt }, { #ran, ran[1].id, ran[1].attempt })
            local job = house:jobs()[1]
            assert.equal("the receiver is down", job.error)
            assert.equal(attempt < 150 and "failing" or "dead", job.state)
            if job.due_at then
                local expected = math.min(1000 << math.min(attempt - 1, 20), 600000)
                assert.near(expected, job.due_at - house.now, expected / 4)
                house.now = job.due_at
            end
        end
        assert.near(24, (house.now - start) / 3600000, 2)
        house:pass "30d"
        assert.same({}, house:run_jobs(succeed))
        assert.equal(1, run("jobs retry " .. id).changed)
        assert.equal(1, house:run_jobs(succeed)[1].attempt)
    end)

    it("fail if the handler returns nil and a message, and die if it gives up", function()
        run "add a"
        run "add b"
        house:run_jobs(function(job)
            if job.name == "a" then return nil, "bad \xff byte" end
            job:give_up "no such address"
        end)
        local jobs = house:jobs()
        assert.same({ "failing", "bad ", "dead", "no such address" },
            { jobs[1].state, jobs[1].error, jobs[2].state, jobs[2].error })
    end)

    it("can repeat later with the same data and key", function()
        local id = run([[enqueue poll '{"n":1}' --key k]]).id
        house:run_jobs(function(job) job:repeat_after "30s" end)
        local job = house:jobs()[1]
        assert.same({ { n = 1 }, "k", house.now + 30000, 1 }, { job.data, job.key, job.due_at, job.attempt })
        assert.not_equal(id, job.id)
    end)

    it("can be delayed and repeated by the longest duration", function()
        run "enqueue poll"
        house:run_jobs(function(job) job:repeat_after "3650d" end)
        run "enqueue poll --delay 3650d"
        local jobs, due_at = house:jobs(), house.now + 3650 * 86400000
        assert.same({ due_at, due_at }, { jobs[1].due_at, jobs[2].due_at })
    end)

    it("cannot repeat after a number without a unit", function()
        run "enqueue poll"
        house:run_jobs(function(job) job:repeat_after(30) end)
        assert.matches("takes a duration", house:jobs()[1].error)
    end)

    it("record a repeated outcome once", function()
        run "add a"
        local job = house:jobs()[1]
        house:finish_job(job, { error = "first" })
        house:finish_job(job, { error = "again" })
        assert.same({ 1, "first" }, { house:jobs()[1].failures, house:jobs()[1].error })
        house:finish_job(job)
        house:finish_job(job)
        assert.same({}, counts())
    end)

    it("are retried and dropped by ID, queue, owner and state", function()
        local id = run("enqueue crm/a").id
        for _, queue in ipairs { "crm/a", "crm/b --attempts 1", "crm2/a", "policy/a" } do run("enqueue " .. queue) end
        assert.equal("CONFLICT", code("jobs retry " .. id))
        house:run_jobs(fail)
        assert.equal(2, run("jobs retry crm --state failing", OPERATOR).changed)
        assert.same({ ["crm/a"] = { 2, 0, 0 }, ["crm/b"] = { 0, 0, 1 }, ["crm2/a"] = { 0, 1, 0 },
            ["policy/a"] = { 0, 1, 0 } }, counts())
        assert.equal("CONFLICT", code("jobs drop --state dead " .. id))
        assert.equal(1, run("jobs drop " .. id).changed)
        assert.equal("NOTFOUND", code("jobs drop " .. id))
        assert.equal("BADARG", code "jobs drop")
        assert.equal(1, run("jobs drop --state dead").changed)
        assert.equal(1, run("jobs drop crm").changed)
        assert.equal(1, run("jobs drop policy/a").changed)
        assert.same({ ["crm2/a"] = { 0, 1, 0 } }, counts())
    end)

    it("are listed and dropped in pages", function()
        for _ = 1, 21 do run "flood 1000" end
        run "add zzz"
        local line, seen, count = "jobs list --state waiting", {}, 0
        while line do
            local page = run(line)
            line = page[#page].more and table.remove(page).next
            for _, job in ipairs(page) do count, seen[job.id] = count + (seen[job.id] and 0 or 1), true end
        end
        assert.equal(21001, count)
        local first = run "jobs drop policy"
        assert.equal(20000, first.changed)
        local second = run(first.next)
        assert.same({ 1001 }, { second.changed, second.next })
    end)

    it("are paused by queue, by owner or all at once", function()
        for _, queue in ipairs { "crm/a", "crm/ab", "crm2/a" } do run("enqueue " .. queue) end
        local function due()
            local queues = {}
            for i, job in ipairs(house:jobs { due = true }) do queues[i] = job.queue end
            return table.concat(queues, " ")
        end
        for _, step in ipairs {
            { "pause crm/a", "crm/ab crm2/a" }, { "pause crm", "crm2/a" }, { "resume crm/a", "crm2/a" },
            { "pause", "" }, { "resume crm", "" }, { "pause crm2/a", "" }, { "resume", "crm/a crm/ab crm2/a" },
        } do
            run("jobs " .. step[1], OPERATOR)
            assert.equal(step[2], due(), step[1])
        end
    end)

    it("report a queue as late", function()
        run "add a"
        assert.equal("ok", run("jobs")[1].state)
        house:pass "6m"
        assert.equal("late", run("jobs")[1].state)
    end)

    it("show their data and key only to admins", function()
        local id = run([[enqueue mail '{"to":"ann@example.com"}' --key ann@example.com]]).id
        local listed = test.json.encode { run("jobs", OPERATOR), run("jobs list --state waiting", OPERATOR),
            run "keys" }
        assert.matches(id, listed)
        assert.not_matches("example", listed)
        for _, line in ipairs { "jobs show " .. id, "jobs drop " .. id, "enqueue mail", "finish-jobs []" } do
            assert.equal("NOPERM", code(line, OPERATOR), line)
        end
        assert.equal("NOPERM", code("jobs", { user = { access = "client" } }))
        assert.equal("ann@example.com", run("jobs show " .. id).data.to)
    end)

    it("of a plugin's user go only to that plugin's queues", function()
        local plugin = { user = { name = "plugin:crm", access = "client" } }
        assert.equal("crm/notify", run("enqueue notify", plugin).queue)
        assert.equal("BADARG", code("enqueue policy/notify", plugin))
    end)

    it("are limited per transaction and per owner, which leaves other owners unaffected", function()
        assert.equal("LIMIT", code "flood 1001")
        assert.equal("TOOBIG", code "flood 1 32767")
        assert.same({}, counts())
        for _ = 1, 16 do run "flood 512 32766" end -- This is exactly 256 MiB.
        local _, rejection = house:run "book 1 ann A1"
        assert.equal("LIMIT", rejection.code)
        assert.matches("job queue of 'policy' is full", rejection.message)
        run "enqueue crm/a 1"
        run "jobs drop policy"
        run "book 1 ann A1"
    end)

    it("of a plugin that floods its queue are stopped, and disabling it restores selling", function()
        house:install [[return plugin { name = "flood", hooks = { booked = function(tx)
            while true do tx:enqueue("again") end
        end }, jobs = { again = function() end } }]]
        local _, rejection = house:run "book 1 ann A1"
        assert.equal("LIMIT", rejection.code)
        assert.matches("flood/again: a transaction can enqueue at most 1000 jobs", rejection.message)
        run "change-plugin flood disable"
        run "book 1 ann A1"
        assert.same({ ["policy/notify"] = { 1, 0, 0 } }, counts())
    end)

    it("are limited to 64 names per owner at a time", function()
        for i = 1, 64 do run("add " .. ("n"):rep(62) .. i) end
        assert.equal("LIMIT", code "add another")
        run("add " .. ("n"):rep(62) .. 64)
        house:run_jobs(succeed)
        run "add another"
    end)

    it("reject invalid names and options", function()
        for _, line in ipairs {
            "add a/b", "add ''", "add " .. ("n"):rep(65), [[add a '{"at":1,"delay":"1s"}']], [[add a '{"key":""}']],
            [[add a '{"attempts":0}']], [[add a '{"at":9223372036854775807}']], "jobs pause 'a b'",
            "jobs list --state dead --after x", "finish-jobs {}", "finish-jobs [1]", [=[finish-jobs '[{"id":"x"}]']=],
        } do
            assert.equal("BADARG", code(line), line)
        end
        assert.matches("did you mean 'delay'", select(2, house:run [[add a '{"dely":1}']]).message)
    end)
end)
