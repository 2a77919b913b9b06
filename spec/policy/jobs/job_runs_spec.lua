--- Tests that the next attempt of a scheduled job resumes the last one.
local test = require "usher.test"

local CREDIT = [[for order in %s do
    assert(usher.goodwill { order.id, order.price // 10, reason = "late" })
    if job.attempt == 1 and order.customer == "bob" then error "interrupted" end
end]]
local PLAIN = CREDIT:format 'usher.each("orders", { event = "1" })'
local UNITS = CREDIT:format 'script.units("credit", usher.each("orders", { event = "1" }))'

describe("a scheduled job", function()
    local house
    local function open(options)
        options.rows, options.policy = { "A: ..." }, "return policy { price = function() return 1000 end }"
        house = test.house(options)
        for i, name in ipairs { "ann", "bob", "cy" } do house:grants { "book", "1", name, "A" .. i } end
    end
    local function with_script(body, options)
        open {}
        house:script(([[local script = require "usher.script"
            on_job("night", function(job) %s end, %s)]]):format(body, options or '{ schedule = "03:00" }'))
        house:grants "enqueue night"
    end
    local function prices()
        local list = {}
        for i, order in ipairs(house:grants "orders --event 1") do list[i] = order.price end
        return list
    end

    for name, body in pairs { ["with units"] = UNITS, ["without units"] = PLAIN } do
        it("repeats no write " .. name .. ", and the next job starts afresh", function()
            with_script('assert(usher.set("started", now())) ' .. body)
            assert.matches("interrupted", house:run_jobs()[1].error)
            assert.equal("failed", house:grants("runs")[1].outcome)
            assert.is_nil(house:advance("5s")[1].error)
            assert.same({ 900, 900, 900 }, prices())
            local run = house:grants("runs")[1]
            assert.same({ "job policy/night", "finished", 4 }, { run.script, run.outcome, run.writes })
            house:grants "enqueue night"
            house:advance "5s"
            assert.same({ 810, 810, 810 }, prices())
        end)
    end

    it("resumes in a plugin, whose notes only an admin can read", function()
        open { plugins = { ([[local script = require "usher.script"
            return plugin { name = "p", needs = { commands = { "orders", "goodwill" } },
                jobs = { night = { schedule = "03:00", run = function(ctx, job)
                    ctx:set("started", now()) ctx:set("attempt", job.attempt) %s
                end } } }]]):format((UNITS:gsub(" do\n", ' do ctx:set("n", (ctx:get "n" or 0) + 1)\n'))) } }
        house:grants "enqueue p/night"
        assert.matches("interrupted", house:run_jobs()[1].error)
        local _, refusal = house:run("run-progress 1 note", { user = { name = "eve", access = "operator" } })
        assert.equal("NOPERM", refusal.code)
        assert.is_nil(house:advance("5s")[1].error)
        assert.same({ { 900, 900, 900 }, 3 }, { prices(), house:run("plugin-get p n").value })
    end)

    it("keeps its run for as long as it can be retried", function()
        with_script((UNITS:gsub("error", "return job:give_up")))
        house:run_jobs()
        for _ = 1, 3 do house:pass "8d" end
        assert.equal("failed", house:grants("runs 1")[1].outcome)
        house:grants "jobs drop policy/night"
        house:pass "8d"
        house:refuses("runs 1", { code = "NOTFOUND" })
    end)

    it("stops at its limit", function()
        with_script("script.limit { money = 100 } " .. UNITS)
        assert.matches("limit of 100", house:advance("5s")[2].error)
        assert.same({ 900, 1000, 1000 }, prices())
    end)

    it("is the only kind of job that is a run", function()
        with_script(PLAIN, "{}")
        house:advance "5s"
        assert.same({ { 810, 810, 900 }, {} }, { prices(), house:grants "runs" })
        with_script(UNITS, "{}")
        assert.matches(":2: script.units works only", house:run_jobs()[1].error)
    end)
end)
