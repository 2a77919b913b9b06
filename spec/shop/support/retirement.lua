--- A cluster whose clock can be set, with helpers for retiring its seasons.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local M = {}

local REPORTS = { "takings --by day,user,method,event", "sales --by production,event,category,type --titles",
    "sales --by day", "sales --by month --event show-1", "tax --by month,production" }

--- Takes the options of cluster.new.
function M.new(options)
    local c = shim.new(options)
    process.wait_for("the cluster has all features", 60, function() return c:must(1, "status").feature_level >= 4 end)
    --- Runs a command line, whose words have no spaces, on the leader.
    function c.line(format, ...)
        local words = {}
        for word in format:format(...):gmatch "%S+" do words[#words + 1] = word end
        local link = assert(c:connect(c:leader(), 300))
        local reply, problem = link:call(table.unpack(words))
        link:close()
        return json.decode(reply or error(("%s: %s"):format(words[1], problem), 2))
    end
    --- Runs `usher`, and returns its JSON output.
    function c.usher(...)
        local status, out, err = process.run({ cluster.usher, "--at", c:addresses(), "-w", "json", ... },
            { seconds = 900 })
        assert(status == 0, err)
        return json.decode(out)
    end
    --- Returns the only value of a query on a file.
    function c.value(file, query) return select(2, next(c.usher("sql", query, "--from", file)[1])) end
    --- Moves the clock of a single node to about noon of a day. `day` may exceed the length of the month.
    function c.go_to(year, month, day)
        c:faults(1, ("clock %d wall\n"):format(os.time { year = year, month = month, day = day } - os.time()))
    end
    function c.reports(from, to)
        local all = { liabilities = c.line("liabilities --day %s", to) }
        for _, report in ipairs(REPORTS) do all[report] = c.line("%s --from %s --to %s", report, from, to) end
        return all
    end
    return c
end

M.close = shim.close

return M
