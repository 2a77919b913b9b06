-- Labels: slow
--- Tests what `./dev t` says about names and cases. A build folder of its own keeps it from the running one's log.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local uv = require "luv"

describe("./dev t", function()
    local dir

    --- Runs the tests of `dir` that match `pattern`, as `./dev t NAME:CASE` does.
    local function run(pattern, case, times)
        local script = 'say() { :; }; . .ci/report.sh; . .ci/tests.sh; run_tests "$0" -R "$1"; closing'
        local preset = dir:match "^build/(.*)"
        local status, out, err = process.run({ "bash", "-euo", "pipefail", "-c", script, preset, pattern },
            { env = { TEST_CASE = case, USHER_TIMES = times or "/dev/null" } })
        return status, err .. out
    end

    lazy_setup(function()
        dir = cluster.directory()
        files.write(dir .. "/seats_spec.lua", [[it("sells a seat", function() end) it("is sold-out", function() end)
            it("refunds", function() error "no money" end)]])
        local lines = {}
        for name, command in pairs { test_buf = "true",
            seats = ("%s tests/run_specs.lua -o TAP %s/seats_spec.lua"):format(uv.exepath(), dir) } do
            lines[#lines + 1] = ("add_test(%s %s)\nset_tests_properties(%s PROPERTIES WORKING_DIRECTORY %q)\n")
                :format(name, command, name, uv.cwd())
        end
        files.write(dir .. "/CTestTestfile.cmake", table.concat(lines))
    end)
    lazy_teardown(function() process.run { "rm", "-r", dir } end)

    it("names the cases that a pattern has selected", function()
        assert.same({ 0, "passed: sells a seat\n1 passed, 0 failed\n" }, { run("seats", "sells") })
    end)

    it("repeats a failure before the totals", function()
        local status, text = run("seats", ".", "")
        assert.equal(1, status, text)
        assert.matches("\nFailures:\n  seats: refunds\n.*no money.*\n2 passed, 1 failed\n$", text)
    end)

    it("takes the path of a source file for its feature or module", function()
        for path, expected in pairs { ["lua/features/jobs/stored.lua:kept"] = "jobs:kept",
            ["lua/features/jobs/"] = "jobs", ["src/base/buf.c"] = "tests/unit/base",
            ["spec/policy/rules"] = "spec/policy/rules" } do
            local _, name = process.run { "bash", "-c", '. .ci/named.sh; name_of_source "$0"', path }
            assert.equal(expected .. "\n", name)
        end
    end)

    it("finds specs in each folder that a feature or a plugin is tested by", function()
        local _, specs = process.run { "./dev", "t", "--list" }
        local _, patterns = process.run { "bash", "-c", ". .ci/named.sh; for f in $(features); do specs_of $f; done" }
        local count = 0
        for own, others in patterns:gmatch "%(([^|()]*)([^()]*)%)/\n" do
            for folder in (others == "" and own or others):gmatch "[^|]+" do
                count = count + 1
                assert(specs:find("/" .. folder .. "/", 1, true), own .. ": its scene needs a line `-- Specs: FEATURE`")
            end
        end
        assert.is_true(count > 50)
    end)

    it("fails if a pattern selects nothing, and lists the cases of a single test", function()
        for pattern, expected in pairs { seats = "\n  sells a seat\n  is sold%-out\n", test_buf = "\n  test_%l+",
            ["."] = "none of these 2 tests" } do
            local status, text = run(pattern, "sold-out")
            assert.equal(1, status, text)
            assert.matches(expected, text)
            assert.not_matches("Passed", text)
        end
    end)

    it("suggests the names that are close to a wrong one", function()
        local names = select(2, process.run { "./dev", "t", "--list" })
        local function suggestion(word)
            local status, out = process.run({ "lua5.4", ".ci/nearest.lua", word }, { input = names })
            return status == 0 and out:match "^did you mean ([^ ?]+)"
        end
        assert.equal("test_buf", suggestion "test_bfu")
        assert.equal("test_buf", suggestion "buf")
        assert.equal("waiting_list", suggestion "waiting-list")
        assert.equal("spec/policy/rules/always", suggestion "spec/policy/rules/alwys")
        assert.equal("spec/unit/harness/named_tests", suggestion "named_tests")
        assert.is_false(suggestion "zzzzzz")
    end)
end)
