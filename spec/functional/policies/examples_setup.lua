--- The set-up that examples_spec.lua shares with the shop's spec of that name.
local assert = require "luassert"
local busted = require "busted"
local cluster = require "spec.support.cluster"

local DAY = 86400000

local M = {}

--- Adds a case for each policy in `examples`.
--- Each entry has the event's seating plan, the days until it starts, the expected price, and the commands to run. The
--- last command makes the booking; earlier ones prepare it.
function M.sell_under_each(examples)
    local c
    busted.before_each(function() c = cluster.new { n = 1 } end)
    busted.after_each(function() c:close() end)

    local function ask(event, line)
        local words = {}
        for word in line:gmatch "%S+" do words[#words + 1] = word == "E" and event or word end
        return c:must(1, table.unpack(words))
    end

    local names = {}
    for name in pairs(examples) do names[#names + 1] = name end
    table.sort(names)
    for _, name in ipairs(names) do
        local example = examples[name]
        busted.it("sells tickets:" .. name, function()
            c:must(1, "add-event", name, example[1], "--attributes",
                ('{"start":%d}'):format(os.time() * 1000 + example[2] * DAY))
            local status, out, err = c:run("policy", "deploy", "lua/policy/" .. name, "--no-test")
            assert.equal(0, status, out .. err)
            local answer
            for i = 4, #example do answer = ask(name, example[i]) end
            assert.equal(example[3], answer.price)
            assert.equal("booked", answer.status)
        end)
    end
end

return M
