--- Measures lua/scripts/import-bookings.lua on three nodes: `./dev bench import [BOOKINGS]`. The default is 50,000
--- bookings, which should take less than 5 seconds. The result is one JSON line.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local json = require "cjson"

cluster.usher = os.getenv "USHER" or "build/release/usher"
local count = math.tointeger(tonumber(arg[1] or 50000))
local ROW_SEATS = 500

local function measure(c)
    local lines = { "event,customer,seats,price,booked_at,method" }
    c:must(1, "add-chart", "hall", json.encode { { row = "A", seats = ROW_SEATS } })
    for i = 0, count - 1 do
        local event = "e" .. i // ROW_SEATS
        if i % ROW_SEATS == 0 then c:must(1, "add-event", event, "hall", "--currency", "EUR") end
        lines[#lines + 1] = ("%s,customer-%d,A%d,%d.50,%s,card")
            :format(event, i, i % ROW_SEATS + 1, 20 + i % 30, os.date("!%Y-%m-%d %H:%M", 1600000000 + i * 60))
    end
    cluster.write(c.dir .. "/bookings.csv", table.concat(lines, "\n"))
    local started = process.now()
    local status, out, err = c:run("run", "--yes", "lua/scripts/import-bookings.lua", "@" .. c.dir .. "/bookings.csv")
    local seconds = process.now() - started
    assert(status == 0 and out:find("imported: " .. count .. ",", 1, true), out .. err)
    print(json.encode { scenario = "import", bookings = count, seconds = math.floor(seconds * 100) / 100 })
end

local c = cluster.new {}
local measured, problem = pcall(measure, c)
c:close()
assert(measured, problem)
