--- Implements `./dev mutate [NAME | FILE]...`. It applies the entries of tests/mutants one by one and requires the
--- named test case to fail for each. A mutant that survives reveals a gap in the tests. `-l` lists the mutants and
--- marks those that no longer match the source. `--caught-by test` takes those of the C tests, and `--caught-by spec`
--- the others.
---
--- It works on a copy of the tree in build/mutate, which later runs update. The test output for each mutant is saved in
--- build/mutate/build/NAME.log. A full run is long, so only `./dev proof` includes it.
---
--- Only the named case runs, with CTest's environment, on a build on which CI runs it. It must first pass without the
--- mutant, because a test that always fails detects nothing.
package.path = "./?.lua;" .. package.path
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local uv = require "luv"
local mutants = dofile("tests/mutants/init.lua")

local COPY = uv.cwd() .. "/build/mutate"
local BUILD_SECONDS, TEST_SECONDS = 900, 180
-- A mutant can make a C test loop forever. The limit is on its CPU time, and grows with the time that the test takes
-- without the mutant, so that a slow or busy machine gives the same verdict.
local LOOP_SECONDS_MIN, LOOP_FACTOR = 5, 20

--- Runs a bash script in the copy, and returns its output.
local function bash(script)
    local status, out, err = process.run({ "/bin/bash", "-euc", script }, { cwd = COPY, seconds = BUILD_SECONDS })
    if status ~= 0 then error(script .. "\n" .. out .. err, 2) end
    return out
end

local tests_by_preset = {}

--- Returns the labels and the environment of each of CTest's tests, by name. The first call configures the build.
---@return table<string, { labels: table<string, boolean>, env: table<string, string> }>
local function tests_of(preset)
    if tests_by_preset[preset] then return tests_by_preset[preset] end
    -- A mutant may leave a variable unused. No file is added during a run, so Ninja need not look for new ones.
    bash(("cmake --preset %s -DUSHER_WERROR=OFF -DCMAKE_SUPPRESS_REGENERATION=ON"):format(preset))
    local tests = {}
    for _, listed in ipairs(json.decode(bash("ctest --show-only=json-v1 --test-dir build/" .. preset)).tests) do
        local test, properties = { labels = {}, env = {} }, {}
        for _, property in ipairs(listed.properties) do properties[property.name] = property.value end
        for _, label in ipairs(properties.LABELS or {}) do test.labels[label] = true end
        for _, pair in ipairs(properties.ENVIRONMENT or {}) do test.env[pair:match "^[^=]+"] = pair:match "=(.*)" end
        tests[listed.name] = test
    end
    tests_by_preset[preset] = tests
    return tests
end

local function pattern_of(text) return (text:gsub("%p", "%%%0")) end

---@class MutantPlan
---@field name string The test's name in CTest, and its build.
---@field builds string[] The arguments of Ninja for each build folder.
---@field command string
---@field env table<string, string>

--- Chooses the test and the build as `./dev test` and `./dev slow` do (docs/internals/testing.md#core-specs).
---@return MutantPlan
local function plan_of(mutant)
    local name = mutant.test or mutant.spec:gsub("_spec%.lua$", "")
    local labels = assert(tests_of "quick"[name], mutant.name .. ": no such test").labels
    local preset = mutant.test and labels.slow and "asan" or "quick"
    local is_core = mutant.spec and not (labels.quick or labels.rest)
    if is_core then name = "core/" .. name end
    local folder, env = "build/" .. preset, {}
    for key, value in pairs(tests_of(preset)[name].env) do env[key] = value end
    local plan = { name = ("%s (%s)"):format(name, preset), env = env }
    if mutant.test then
        plan.builds, plan.command, env.TEST_CASE = { folder .. " " .. name }, folder .. "/" .. name, mutant.case
        env.CMOCKA_TEST_ABORT = "1" -- After a failure, a teardown can wait forever for what the case has left open.
        return plan
    end
    plan.builds = { "build/quick " .. (is_core and "usher_core_house" or "usher_house") }
    if not labels.unit then
        plan.builds[2] = ("%s %s usher_faults loop_disk judge_history"):format(folder,
            is_core and "usher-core" or "usher")
    end
    plan.command = "build/quick/lua tests/run_specs.lua -o TAP " .. mutant.spec
    env.USHER_HOUSE, env.TEST_CASE = env.USHER_HOUSE or COPY .. "/build/quick/usher_house.so", pattern_of(mutant.case)
    return plan
end

--- Returns whether the build succeeded, and otherwise its output.
local function build(plan)
    return pcall(bash, "ninja -j$(nproc) -C " .. table.concat(plan.builds, "; ninja -j$(nproc) -C "))
end

--- Runs the mutant's test case. Returns whether it passed, and its combined stdout and stderr.
---@param cpu_seconds? integer
local function run(mutant, plan, cpu_seconds)
    local script = ("ulimit -c 0; ulimit -S -t %s; exec %s 2>&1"):format(cpu_seconds or "hard", plan.command)
    local ok, status, text = pcall(process.run, { "/bin/bash", "-c", script },
        { cwd = COPY, seconds = mutant.seconds or TEST_SECONDS, env = plan.env })
    if not ok then return false, status end
    if status == 128 + uv.constants.SIGXCPU then
        text = ("%s\ndid not end within %d s of CPU time\n"):format(text, cpu_seconds)
    end
    return status == 0, text
end

--- Extracts the first failure message and its location from a C test's output.
local function first_failure(text)
    local place = text:match("%[   LINE   %] %-%-%- [^\n]-([^/\n]+:%d+): error")
    local said = text:match("\nERROR: ([^\n]+)") or text:match("([^\n]+)\n%[   LINE   %]") or ""
    said = said:gsub("^%[  ERROR   %] %-%-%- ", ""):gsub("^Could not run test: ", "")
    if place then return ("%s (%s)"):format(said, place) end
    return text:match("[^\n]*[Aa]ssertion failed[^\n]*") or text:match("ERROR: AddressSanitizer[^\n]*") or
        text:match("did not end within [^\n]*") or "it crashed"
end

--- Returns the failure message if the mutant's test case failed, crashed or hung. Returns nil if it passed or was not
--- reached.
local function caught(mutant, text)
    if mutant.spec then
        local at = text:find("not ok [^\n]*" .. pattern_of(mutant.case))
        return at and (text:sub(at):match("\n# [^\n]*:(%d+:[^\n]*)") or "failed")
    end
    local has_started = text:find("[ RUN      ] " .. mutant.case .. "\n", 1, true)
    return has_started and not text:find("[       OK ] " .. mutant.case .. "\n", 1, true) and first_failure(text) or nil
end

local baselines = {}

--- Runs the mutant's test case without the mutant. The result is cached.
---@return { seconds: number?, skipped: string?, text: string } baseline It has `seconds` if the case ran and passed.
local function baseline_of(mutant, plan)
    local key = plan.name .. mutant.case
    if baselines[key] then return baselines[key] end
    local passed, text = build(plan)
    local began = process.now()
    if passed then passed, text = run(mutant, plan) end
    local case = pattern_of(mutant.case)
    local has_run = text:find(mutant.spec and "ok [^#\n]*" .. case or "OK %] " .. case .. "\n")
    local skipped = text:match "# SKIP ([^\n]*)" or text:match "%[  SKIPPED %] ([^\n]*)"
    baselines[key] = { seconds = passed and has_run and process.now() - began or nil, text = text,
        skipped = passed and not has_run and skipped or nil }
    return baselines[key]
end

--- Replaces `mutant.from` with `mutant.to`. Returns nil and a message unless `from` occurs exactly once.
local function replace_once(text, mutant)
    local at, stop = text:find(mutant.from, 1, true)
    if not at then return nil, "the text to replace is missing" end
    if text:find(mutant.from, stop + 1, true) then return nil, "the text to replace occurs more than once" end
    return text:sub(1, at - 1) .. mutant.to .. text:sub(stop + 1)
end

--- Tests one mutant. Returns whether it was caught, or nil if this machine cannot run its test, and a report.
local function try(mutant, plan)
    local path, baseline = COPY .. "/" .. mutant.file, baseline_of(mutant, plan)
    local original = files.read(path)
    local broken, gone = replace_once(original, mutant)
    if not broken then return false, gone .. ": " .. mutant.from end
    if baseline.skipped then return nil, "not checked: " .. baseline.skipped end
    if not baseline.seconds then
        return false, ("NO VERDICT: %s, %s does not pass unmutated\n%s"):format(plan.name, mutant.case, baseline.text)
    end
    files.write(path, broken)
    local _ <close> = setmetatable({}, { __close = function() files.write(path, original) end })
    local built, why = build(plan)
    if not built then return false, "DOES NOT BUILD\n" .. why end
    local cpu_seconds = mutant.test and LOOP_SECONDS_MIN + math.ceil(LOOP_FACTOR * baseline.seconds)
    local passed, text = run(mutant, plan, cpu_seconds)
    files.write(("%s/build/%s.log"):format(COPY, mutant.name), text)
    local said = not passed and caught(mutant, text)
    if said then return true, ("caught by %s, %s: %s"):format(plan.name, mutant.case, said) end
    return false, ("SURVIVED %s, %s%s"):format(plan.name, mutant.case, passed and "" or " (something else failed)")
end

local only, list, kind = {}, false, nil
for i, word in ipairs(arg) do
    if word == "-l" then
        list = true
    elseif arg[i - 1] == "--caught-by" then
        kind = word
    elseif word ~= "--caught-by" then
        only[word] = true
    end
end
local known, chosen = {}, {}
for _, mutant in ipairs(mutants) do
    local is_named = next(only) == nil
    for _, name in ipairs { mutant.name, table.unpack(mutant.paths) } do
        known[name], is_named = true, is_named or only[name]
    end
    if is_named and (not kind or mutant[kind]) then chosen[#chosen + 1] = mutant end
end
for name in pairs(only) do
    if not known[name] then
        io.stderr:write("no mutant has the name or the file ", name, "; see ./dev mutate -l\n")
        os.exit(2)
    end
end

local passed, failed = 0, 0
if list then
    for _, mutant in ipairs(chosen) do
        local _, gone = replace_once(files.read(mutant.file), mutant)
        if gone then failed = failed + 1 end
        print(("%-26s %s%s"):format(mutant.name, mutant.breaks, gone and " (" .. gone .. ")" or ""))
    end
    os.exit(failed == 0)
end

require "tests.source_copy"(COPY)
local plans = {}
for i, mutant in ipairs(chosen) do -- All baselines come first, so that they share one build.
    plans[i] = plan_of(mutant)
    baseline_of(mutant, plans[i])
end
for i, mutant in ipairs(chosen) do
    local began = process.now()
    local is_caught, report = try(mutant, plans[i])
    if is_caught then passed = passed + 1 elseif is_caught == false then failed = failed + 1 end
    print(("%-26s %3.0f s  %s"):format(mutant.name, process.now() - began, report))
    io.stdout:flush()
end
print(("%d passed, %d failed"):format(passed, failed))
os.exit(failed == 0 and passed > 0)
