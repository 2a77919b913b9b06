--- Checks that CI or the proof runs each test, and that CI runs the test of each mutant.
--- The arguments are two files with the names of the tests that they run, and the input has the tests' source files.

--- Other specs run these, with `usher policy test`.
local RUN_BY_SPECS = { "^lua/templates/", "^tests/fuzz/policy/" }

local function names_in(path)
    local names = {}
    for name in io.lines(path) do names[name:gsub("^core/", "")] = true end
    return names
end

local function name_of(source) return source:match "([^/]+)%.c$" or source:match "^(.*)_spec%.lua$" end

local function is_run_by_spec(source)
    for _, pattern in ipairs(RUN_BY_SPECS) do
        if source:find(pattern) then return true end
    end
    return false
end

local in_ci, in_proof, problems = names_in(arg[1]), names_in(arg[2]), {}
local counts = { ci = 0, proof = 0 }
for source in io.lines() do
    local name = name_of(source)
    if in_ci[name] then
        counts.ci = counts.ci + 1
    elseif in_proof[name] then
        counts.proof = counts.proof + 1
    elseif not is_run_by_spec(source) then
        problems[#problems + 1] = source .. ": neither CI nor ./dev proof runs it"
    end
end

local mutants = dofile "tests/mutants/init.lua"
for _, mutant in ipairs(mutants) do
    if not in_ci[mutant.test or name_of(mutant.spec)] then
        problems[#problems + 1] = ("the mutant %s: CI does not run %s"):format(mutant.name, mutant.test or mutant.spec)
    end
end

for _, problem in ipairs(problems) do io.stderr:write(problem, "\n") end
print(("test-lists: %d tests in CI, %d only in the proof, %d mutants"):format(counts.ci, counts.proof, #mutants))
os.exit(#problems == 0 and counts.ci > 0)
