--- Tests the jobs that have a schedule.
local files = require "spec.support.files"
local test = require "usher.test"

local function ms(text) return require("usher.time").ms(text) end

local function script(schedule, body)
    return ('on_job("night", function(job) %s end, { schedule = %q })'):format(body or "", schedule)
end

local function house_at(time, text, options)
    options = options or {}
    options.rows, options.now = { "A: .." }, ms(time)
    local house = test.house(options)
    if text then house:script(text) end
    return house
end

local function times(attempts)
    local list = {}
    for i, job in ipairs(attempts) do list[i] = os.date("!%m-%d %H:%M", job.due_at // 1000) end
    return list
end

describe("a scheduled job", function()
    it("runs once a night, also when the clocks change", function()
        assert.same({ "03-29 01:30", "03-30 01:30", "03-31 00:30" },
            times(house_at("2031-03-28 12:00", script "02:30 Europe/Berlin"):advance "72h"))
        assert.same({ "10-25 00:30", "10-26 00:30", "10-27 01:30" },
            times(house_at("2031-10-24 12:00", script "02:30 Europe/Berlin"):advance "72h"))
    end)

    it("runs on its weekdays", function()
        local house = house_at("2031-01-01 12:00", script "Sat-Mon, wed 7:30 Asia/Tokyo")
        assert.same({ "01-03 22:30", "01-04 22:30", "01-05 22:30", "01-07 22:30" }, times(house:advance "7d"))
    end)

    it("runs once after a downtime, for the latest night", function()
        local house = house_at("2031-01-01 12:00", script "03:00")
        house:pass "3d"
        local attempts = house:advance "1h"
        assert.equal(1, #attempts)
        assert.same({ date = "2031-01-04", time = ms "2031-01-04 03:00", missed = 2 }, attempts[1].data)
    end)

    it("outlives a dead job, and can be run by hand", function()
        local house = house_at("2031-01-01 12:00", script("03:00", "job:give_up 'no'"))
        assert.equal(2, #house:advance "48h")
        house:grants "enqueue night"
        assert.equal("2031-01-03", house:run_jobs()[1].data.date)
    end)

    it("keeps a due night when its schedule changes, and adds none for the change", function()
        local house = house_at "2031-01-01 12:00"
        house:grants "schedule-job night 03:00"
        house:grants "schedule-job night 11:00"
        assert.same({}, house:jobs())
        house:pass "24h"
        for _ = 1, 2 do house:grants "schedule-job night 04:00" end
        assert.equal(1, #house:jobs())
        assert.equal(ms "2031-01-02 11:00", house:jobs()[1].data.time)
    end)

    it("makes up for nothing when it has ended and is declared again", function()
        local house = house_at "2031-01-01 12:00"
        house:grants "schedule-job night 03:00"
        house:grants "schedule-job night 03:00 --end"
        house:pass "48h"
        assert.equal(ms "2031-01-04 03:00", house:grants("schedule-job night 03:00").due_at)
        assert.same({}, house:jobs())
    end)

    it("takes whole names of days", function()
        local house = house_at("2031-01-01 12:00", script "Saturday-Sunday, monday 7:30 Europe/London")
        assert.same({ "01-04 07:30", "01-05 07:30", "01-06 07:30" }, times(house:advance "7d"))
    end)

    it("runs once for a date when it is moved, and counts a date that it skips", function()
        local house = house_at "2031-01-01 01:00"
        local function schedule(time, then_pass)
            house:grants("schedule-job night " .. time)
            house:pass(then_pass)
            house:grants("schedule-job night " .. time)
            local jobs = house:jobs()
            return { #jobs, jobs[#jobs].data.date, jobs[#jobs].data.missed }
        end
        assert.same({ 1, "2031-01-01", 0 }, schedule("03:00", "9h"))
        assert.same({ 1, "2031-01-01", 0 }, schedule("18:00", "24h"))
        assert.same({ 2, "2031-01-03", 1 }, schedule("03:00", "24h"))
        assert.same({ 3, "2031-01-04", 0 }, schedule("03:00", "24h"))
    end)

    it("of a plugin runs while that is enabled", function()
        local house = house_at("2031-01-01 12:00", nil, { plugins = { [[return plugin { name = "p",
            jobs = { night = { schedule = "03:00",
                run = function(ctx, job) ctx:set("day", job.data.date) end } } }]] } })
        assert.same({ "01-02 03:00" }, times(house:advance "24h"))
        assert.equal("2031-01-02", house:run("plugin-get p day").value)
        house:grants "change-plugin p disable"
        house:advance "48h"
        assert.same({}, house:jobs())
    end)

    it("of a plugin that is installed again waits for its next time", function()
        local text = [[return plugin { name = "p",
            jobs = { night = { schedule = "03:00", run = function() end } } }]]
        local house = house_at("2031-01-01 12:00", nil, { plugins = { text } })
        house:advance "1m"
        house:grants "change-plugin p remove"
        house:pass "3d"
        house:install(text)
        assert.same({ "01-05 03:00" }, times(house:advance "24h"))
    end)

    it("needs a valid schedule", function()
        local house = house_at "2031-01-01 12:00"
        for _, text in ipairs { "", "3", "24:00", "03:60", "03:000", "3:00pm", "Mo 03:00", "Mon, 03:00", "03:00 Berlin",
            "24h at 03:00", "0 3 * * *" } do
            assert.error_matches(function() house:script(script(text)) end, "script:1: on_job: schedule: ")
        end
        assert.error_matches(function()
            house_at("2031-01-01 12:00", nil,
                { plugins = { 'return plugin { name = "p", jobs = { a = { schedule = 3, run = function() end } } }' } })
        end, "jobs.a.schedule: write a time")
    end)

    it("is due within eight days, or is rejected, whatever the text", function()
        local house, accepted = house_at "2031-03-28 12:00", 0
        local parts = { { "", "Sun ", "fri-tue ", ",", "-", "%" }, { "0", "2", "23", "99", "" }, { ":", ":", " " },
            { "00", "59", "7" }, { "", " Pacific/Kiritimati", " Pacific/Pago_Pago", " ..", " a b" } }
        math.randomseed(1)
        for _ = 1, 500 do
            local text = ""
            for _, choices in ipairs(parts) do text = text .. choices[math.random(#choices)] end
            local response, rejection = house:run { "schedule-job", "--", "night", text }
            assert(response and response.due_at > house.now and response.due_at < house.now + 8 * 86400000
                or rejection.code == "BADARG", text)
            accepted = accepted + (response and 1 or 0)
        end
        assert(accepted > 10)
    end)

    describe("in the guide", function()
        local guide = files.read "docs/program/node-scripts.md"
        local spec = guide:match "\n%-%- nightly_spec%.lua\n(.-)```":gsub('"nightly.lua"', "(example)")
        local example = guide:match "\n%-%- nightly%.lua\n(.-)```"
        assert(load("local example = ... " .. spec, "=guide", "t", _ENV))(example)
    end)
end)
