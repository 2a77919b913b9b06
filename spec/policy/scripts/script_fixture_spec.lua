--- Tests what a test fixture gives client scripts and node scripts.
local files = require "spec.support.files"
local test = require "usher.test"

local function new_house() return test.house { rows = { "A stalls: ......" } } end

describe("house:run_script", function()
    local path
    before_each(function() path = os.tmpname() end)
    after_each(function() os.remove(path) end)

    local function run(house, code, ...)
        files.write(path, 'local script = require "usher.script"\n' .. code)
        return house:run_script(path, ...)
    end

    it("gives a script its input, which is empty by default", function()
        local house, code = new_house(), 'for seat in script.stdin:lines() do assert(usher.book("1", "ann", seat)) end'
        assert.same({ status = 0, output = "" }, run(house, code))
        assert.same({ status = 0, output = "" }, run(house, code, { input = "A1\r\nA3" }))
        assert.same({ "booked", "free", "booked" }, { house:status "A1", house:status "A2", house:status "A3" })
        assert.equal("200000\n", run(house, 'print(#script.stdin:read "a")', { input = ("\255"):rep(200000) }).output)
    end)

    it("serves the named files from memory, and returns what the script has written", function()
        local result = run(new_house(), [[
            script.open("log", "a"):write(script.open(arg[1]):read "a", arg[3])
            script.stderr:write "done"
            print((select(3, script.open "secret")), (select(3, script.open "none")))]],
            "in", "--to=log", "@in", "none", { files = { ["in"] = "b", log = "a", secret = "" } })
        assert.same({ status = 0, output = "NOPERM\tNOTFOUND\n" }, result)
        assert.same({ "done", { log = "abb" } }, { result.stderr, result.files })
    end)

    it("has the built-in node commands that need no cluster", function()
        local house = new_house()
        house:grants "book 1 ann A1"
        assert.same({ status = 0, output = "1\tCONFLICT\n" },
            run(house, 'print(#assert(usher.search "ann"), (select(3, usher.snapshot())))'))
    end)

    it("interrupts a run at a limit, and resumes it", function()
        local house, code = new_house(), [[
            for order in script.units("free", usher.each("orders", { status = "booked" })) do
                assert(usher.cancel(order.id))
                assert(usher.block("1", order.seats[1].label))
            end]]
        house:play "book 1 ann A1\nbook 1 bob A2"
        local first = run(house, code, { max_writes = 3 })
        assert.same({ "LIMIT", "free" }, { first.code, house:status "A2" })
        assert.equal("CONFLICT", run(house, 'assert(usher.block("1", "A6"))').code)
        assert.same({ status = 0, output = "" }, run(house, code, { resume = first.id }))
        assert.equal("blocked", house:status "A2")
    end)

    it("rejects wrong options", function()
        for message, options in pairs { stdin = { stdin = "" }, ["`input`"] = { input = {} },
            ["`files`"] = { files = { "a.csv" } } } do
            assert.error_matches(function() run(new_house(), "", options) end, message)
        end
    end)
end)

describe("house:script", function()
    local HOOKS = [[
        on("start", function() append("seen", "start;") end)
        on("policy", function(event) append("seen", "policy " .. event.version .. ";") end)
        on("commit", function(entry)
            for _, change in ipairs(entry.changes) do
                append("seen", ("%s %s %s;"):format(entry.transactions[1].command, change.seat, change.to))
                assert(change.customer ~= "bad", "no such customer")
                if change.customer == "vip" then assert(usher.block("1", "A6")) end
            end
        end)]]

    it("lets commands, expiries, deployments and the handlers' own writes fire hooks", function()
        local house = new_house()
        house:grants "book 1 early A5"
        house:script(HOOKS)
        house:play "hold 1 ann A1\nhold 1 bob A1\nbook 1 cy A2 --dry-run\npass 1h\nbook 1 vip A2"
        assert.equal("blocked", house:status "A6")
        house:deploy "return policy {}"
        assert.equal("start;hold A1 held;expire A1 free;book A2 booked;block A6 blocked;policy 1;",
            house:appended "seen")
        assert.error_matches(function() house:grants "book 1 bad A3" end, "no such customer")
    end)

    it("fires no hook with `hooks = false`", function()
        local quiet, firing = new_house(), new_house()
        quiet:script(HOOKS, { hooks = false })
        firing:script(HOOKS)
        for _, house in ipairs { quiet, firing } do house:grants "book 1 ann A1" end
        assert.is_nil(quiet:appended "seen")
        assert.equal("start;book A1 booked;", firing:appended "seen")
    end)
end)
