-- Labels: slow
--- Plays twenty nights of scheduled jobs on three nodes with moved clocks: ten around each change of the clocks.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local HOUR, DAY = 3600, 86400
-- Berlin's clocks skip 02:30 on the first of these days, and repeat it on the second.
local CHANGES = { ["2091-03-25"] = 3825619200, ["2091-10-28"] = 3844368000 }
-- What happens in each night. The clocks change in the fifth.
local NIGHTS = { "calm", "leader dies", "down", "dies in the job", "leader dies", "transfer", "stays down", "down",
    "calm", "leader dies" }

local PROFILE = 'scripts = { %q }, web = { listen = "localhost:%d", shop = { time_zone = "Europe/Berlin" } }'

local SCRIPT = [[on_job("night", function(job)
    while usher.get "stall" do sleep "20ms" end
    assert(usher.set(("done/%s/%d/%s"):format(job.data.date, job.data.missed, job.id), "1"))
end, { schedule = "02:30 Europe/Berlin" })]]

local PLUGIN = [[return plugin { name = "p", jobs = { night = { schedule = "02:30",
    run = function(ctx, job) ctx:set(("done/%s/%d/%s"):format(job.data.date, job.data.missed, job.id), 1) end } } }]]

local function set_clocks(c, time)
    local ahead = time - os.time()
    for i = 1, 3 do c:faults(i, ("clock %d wall"):format(ahead)) end
end

local function start_all(c)
    for i = 1, 3 do
        if not c:running(i) then c:start(i) end
    end
    c:ready()
end

local function wait_for_doctor(c, pattern)
    process.wait_for(pattern, 20, function()
        local count, texts = 0, ""
        for _, row in ipairs(c:must(c:leader(), "doctor")) do
            if row.check == "schedules" then
                texts = texts .. row.text
                count = count + (row.status == "ok" and row.text:find(pattern, 1, true) and 1 or 0)
            end
        end
        return count == 2, texts
    end)
end

local function play(c, night, midnight)
    local is_down = night:find "down"
    if night == "leader dies" then c:kill(c:leader()) end
    if night == "dies in the job" then c:must(c:leader(), "set", "stall", "1") end
    for i = 1, is_down and 3 or 0 do
        if c:running(i) then c:kill(i) end
    end
    set_clocks(c, midnight + (is_down and 9 or 2) * HOUR)
    if night == "stays down" then return end
    if night == "transfer" then c:lead(c:follower()) end
    if night == "dies in the job" then
        process.wait_for("the job", 60, function() return c:tasks(c:leader(), "job policy/night")[1] end)
        c:kill(c:leader())
        process.wait_for("a write", 60, function() return c:call(c:leader(), "set", "stall") end)
    end
    start_all(c)
    wait_for_doctor(c, os.date("!last succeeded at %Y-%m-%d", midnight))
end

local function nights_of(keys)
    local list = {}
    for i, key in ipairs(keys) do list[i] = (type(key) == "table" and key.key or key):match "^done/(.*)/" end
    return list
end

describe("the scheduled jobs of a script and a plugin", function()
    for date, change in pairs(CHANGES) do
        it("complete once for each of the ten nights around " .. date, function()
            assert.equal(date .. " Sun 00", os.date("!%Y-%m-%d %a %H", change))
            local dir, wanted = cluster.directory(), {}
            files.write(dir .. "/night.lua", SCRIPT)
            files.write(dir .. "/plugin.lua", PLUGIN)
            local c = shim.new { n = 3, start = false,
                profile = PROFILE:format(dir .. "/night.lua", cluster.free_port(3)) }
            finally(function()
                shim.close(c)
                os.execute("rm -rf '" .. dir .. "'")
            end)
            set_clocks(c, change - 5 * DAY + 12 * HOUR)
            start_all(c)
            local status, out, err = c:run("plugin", "install", dir, "--yes")
            assert.equal(0, status, out .. err)
            wait_for_doctor(c, os.date("!has not run yet, and is next due at %Y-%m-%d 02:30 (Europe/Berlin)",
                change - 4 * DAY))

            for n, night in ipairs(NIGHTS) do
                local midnight, missed = change + (n - 5) * DAY, NIGHTS[n - 1] == "stays down" and 1 or 0
                play(c, night, midnight)
                if night ~= "stays down" then wanted[#wanted + 1] = os.date("!%Y-%m-%d/", midnight) .. missed end
            end
            local leader = c:leader()
            assert.same({}, c:must(leader, "jobs"))
            assert.same(wanted, nights_of(c:must(leader, "keys", "done/")))
            assert.same(wanted, nights_of(c:must(leader, "plugin-keys", "p", "done/").keys))
        end)
    end
end)
