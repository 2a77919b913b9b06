--- Tests the limit on a script's work that cannot pause. tests/unit/policy/test_slices.c tests the work that can.
local files = require "spec.support.files"
local test = require "usher.test"

describe("work that cannot pause", function()
    local path
    before_each(function() path = os.tmpname() end)
    after_each(function() os.remove(path) end)

    local function run(code)
        files.write(path, ('local text = ("a"):rep(100000)\n%s'):format(code))
        return test.house { rows = { "A: .." } }:run_script(path)
    end

    for name, code in pairs {
        ["string.find"] = 'print(pcall(string.find, text, "a*b"))',
        ["string.match"] = 'print(text:match "(.-)b")',
        ["string.gsub"] = 'print(text:gsub(".", function() while true do text:find "a" end end))',
        ["one step of string.gmatch"] = 'for word in text:gmatch "%a+;" do print(word) end',
        ["one comparison of table.sort"] = "table.sort({ 1, 2 }, function() while true do end end)",
        ["table.move"] = "table.move({}, 1, 1 << 40, 2)",
        ["table.insert"] = "table.insert(setmetatable({}, { __len = function() return 1 << 40 end }), 1, true)",
        ["table.remove"] = "table.remove(setmetatable({}, { __len = function() return 1 << 40 end }), 1)",
    } do
        it("stops a script, and names " .. name, function()
            assert.matches(":2: " .. name .. " took more than", run(code).message, 1, true)
        end)
    end

    for metamethod, call in pairs {
        __tostring = "pcall(print, object)", __index = "for _ in ipairs(object) do end",
        __len = "table.concat(object)", __lt = "table.sort { object, object }", __newindex = "table.insert(object, 1)",
    } do
        it("includes an endless " .. metamethod, function()
            local code = "local object = setmetatable({}, { %s = function() while true do end end }) %s"
            local outcome = run(code:format(metamethod, call))
            assert.equal("LIMIT", outcome.code)
            assert.matches(":2: .* took more than 40 ms", outcome.message)
        end)
    end

    it("does not add up many short metamethods", function()
        assert.same({ status = 0, output = "" }, run([[
            local object = setmetatable({}, { __tostring = function() for _ = 1, 100000 do end return "" end })
            for _ = 1, 1000 do tostring(object) end]]))
    end)

    it("does not include what follows a failed match, or many short ones", function()
        assert.same({ status = 0, output = "" }, run([[assert(not pcall(string.find, text, "a["))
            for _ = 1, 100 do text:find "a*$" end]]))
    end)
end)
