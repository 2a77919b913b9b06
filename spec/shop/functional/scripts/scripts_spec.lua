-- Labels: slow
--- Tests client scripts (`usher run`) and the bundled scripts, with real processes.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"

describe("scripts", function()
    local c
    setup(function()
        c = cluster.new { profile = 'scripts = { "lua/hooks/mirror.lua", "lua/hooks/nightly-report.lua" }, ' ..
            'policy = "lua/policy/upgrade", script_memory_bytes = 8 << 20, script_instructions = 100000000' }
        c:must(1, "add-event", "1", '[{"row":"A","seats":40},{"row":"B","seats":10,"aisles":[4]}]')
    end)
    teardown(function() c:close() end)

    local function usher(words, input, seconds)
        return process.run({ cluster.usher, table.unpack(words) },
            { env = { USHER_ADDR = c:addresses() }, input = input, seconds = seconds })
    end

    describe("bundled with Usher", function()
        local function shipped(name, ...)
            local status, out, err = usher({ "run", "lua/scripts/" .. name, ... }, nil, 60)
            return status, out .. err
        end

        it("release the seats of no-shows", function()
            c:must(1, "add-event", "show", '[{"row":"A","seats":6}]')
            local came = c:must(1, "book", "show", "ann", "A1", "A2").order
            c:must(1, "add-event", "late", '[{"row":"A","seats":6}]')
            -- This order also has a seat at another event.
            local bob = c:must(1, "book", "show", "bob", "A3=child", "late:A3").order
            cluster.write(c.dir .. "/arrived.txt", came .. " 19:55\n")
            local list = "@" .. c.dir .. "/arrived.txt"
            local _, out = shipped("release-no-shows.lua", "show", list)
            assert.matches("no terminal", out)
            _, out = shipped("release-no-shows.lua", "show", list, "--dry-run")
            assert.matches("1 were released, 1 seats are free again.*nothing was changed", out)
            assert.equal(3, c:must(1, "event", "show", "--linearizable").counts.booked)
            local status
            status, out = shipped("release-no-shows.lua", "show", list, "--yes")
            assert.equal(0, status)
            assert.truthy(out:find("1 orders arrived (1 on the list), 1 were released, 1 seats are free again", 1,
                true), out)
            assert.equal(2, c:must(1, "event", "show", "--linearizable").counts.booked)
            assert.equal("late", c:must(1, "order", bob).seats[1].event)
            c:must(1, "cancel", came)
            c:must(1, "remove-event", "show")
        end)

        it("cancel no listed guest if Windows or a spreadsheet saved the list", function()
            c:must(1, "add-event", "show", '[{"row":"A","seats":6}]')
            local ann = c:must(1, "book", "show", "ann", "A1").order
            local bob = c:must(1, "book", "show", "bob", "A2").order
            local path = c.dir .. "/arrived.csv"
            local function run_list(text, ...)
                cluster.write(path, text)
                return shipped("release-no-shows.lua", "show", "@" .. path, ...)
            end
            local utf16 = "\xff\xfe" .. (ann .. "\r\n" .. bob .. "\r\n"):gsub(".", "%0\0")
            for _, text in ipairs { "\xef\xbb\xbf" .. ann .. "\r\n" .. bob .. "\r\n", utf16,
                ('"%s";"19:55"\n%s,19:56\n'):format(ann, bob) } do
                local status, out = run_list(text, "--yes")
                assert.equal(0, status)
                assert.truthy(out:find("2 orders arrived (2 on the list), 0 were released", 1, true), out)
            end
            for text, said in pairs { [ann .. "\nb0b\n"] = "1 of 2 lines are not understood:\n    b0b\n", [""] = "" } do
                local status, out = run_list(text, "--yes")
                assert.not_equal(0, status)
                assert.truthy(out:find(said, 1, true), out)
                assert.equal(2, c:must(1, "event", "show", "--linearizable").counts.booked)
            end
            local _, out = run_list(ann .. "\nb0b\n", "--yes", "--sure")
            assert.truthy(out:find("1 were released", 1, true), out)
            c:must(1, "remove-event", "show", "--cancel-orders")
        end)
    end)
end)
