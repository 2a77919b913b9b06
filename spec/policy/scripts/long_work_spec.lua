--- Tests the limit on a script's work that cannot pause. tests/unit/policy/test_slices.c tests the work that can.
local files = require "spec.support.files"
local test = require "usher.test"

describe("work that cannot pause", function()
    local path
    before_each(function() path = os.tmpname() end)
    after_each(function() os.remove(path) end)

    local function run(version, code)
        files.write(path, ('usher "%s"\nlocal text = ("a"):rep(100000)\n%s'):format(version, code))
        return test.house { rows = { "A: .." } }:run_script(path)
    end

    for name, code in pairs {
        ["string.find"] = 'print(pcall(string.find, text, "a*b"))',
        ["string.match"] = 'print(text:match "(.-)b")',
        ["string.gsub"] = 'print(text:gsub(".", function() while true do text:find "a" end end))',
        ["one step of string.gmatch"] = 'for word in text:gmatch "%a+;" do print(word) end',
        ["one comparison of table.sort"] = "table.sort({ 1, 2 }, function() while true do end end)",
    } do
        it("stops a script that declares 0.8, and names " .. name, function()
            assert.matches(":3: " .. name .. " took more than", run("0.8", code).message, 1, true)
        end)
    end

    it("has no limit of its own in a script that declares 0.7", function()
        assert.same({ status = 0, output = "nil\n" }, run("0.7", 'print(text:sub(1, 6000):find "a*b")'))
    end)

    it("does not include what follows a failed match, or many short ones", function()
        assert.same({ status = 0, output = "" }, run("0.8", [[assert(not pcall(string.find, text, "a["))
            for _ = 1, 100 do text:find "a*$" end]]))
    end)
end)
