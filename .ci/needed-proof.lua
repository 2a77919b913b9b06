--- Prints the commands that a change to the files in the input needs besides CI. The rules are the table in the manual,
--- so the two cannot differ. The argument is a file that lists the parts `generated:FEATURE`.
local MANUAL = "docs/internals/testing.md"

---@param cell string
---@return string[] words The words in backquotes.
local function quoted(cell)
    local words = {}
    for word in cell:gmatch "`([^`]+)`" do words[#words + 1] = word end
    return words
end

---@return { paths: string[], parts: string[] }[]
local function read_rules()
    local file <close> = assert(io.open(MANUAL))
    local rows = file:read "a":match "| A change in | Needs |\n|%-%-%-|%-%-%-|\n(.-\n)\n"
    local rules = {}
    for paths, parts in assert(rows, MANUAL .. " has lost its table"):gmatch "|(.-)|(.-)|\n" do
        rules[#rules + 1] = { paths = quoted(paths), parts = quoted(parts) }
    end
    return rules
end

--- Returns whether `file` is or lies in `path`, in which `*` stands for any text.
---@param file string
---@param path string
---@return boolean
local function is_in(file, path)
    local pattern = path:gsub("%p", "%%%0"):gsub("%%%*", ".*")
    return (file .. "/"):find("^" .. pattern .. "/") ~= nil
end

local files, features = {}, {}
for file in io.lines() do files[#files + 1] = file end
for part in io.lines(arg[1]) do features[#features + 1] = part:match ":(.*)" end

local parts = {}
local function apply(path, needed)
    for _, file in ipairs(files) do
        if is_in(file, path) then parts[needed] = true end
    end
end
for _, rule in ipairs(read_rules()) do
    for _, path in ipairs(rule.paths) do
        for _, part in ipairs(rule.parts) do
            for _, feature in ipairs(path:find "FEATURE" and features or { "" }) do
                apply(path:gsub("FEATURE", feature), (part:gsub("FEATURE", feature)))
            end
        end
    end
end

local fuzzers <close> = assert(io.popen "cat tests/fuzz/fuzz_*")
local fuzzed = fuzzers:read "a"
for module in fuzzed:gmatch 'require[ (]"(.-)"' do apply("lua*/" .. module:gsub("%.", "/") .. ".lua", "fuzz") end
for header in fuzzed:gmatch '#include "(.-)%.h"' do apply("src/" .. header .. ".*", "fuzz") end

local has_mutant, mutated = {}, {}
for _, mutant in ipairs(dofile "tests/mutants/init.lua") do
    for _, path in ipairs(mutant.paths) do has_mutant[path] = true end
end
for _, file in ipairs(files) do
    if has_mutant[file] then mutated[#mutated + 1] = file end
end

local names = {}
for part in pairs(parts) do names[#names + 1] = part end
table.sort(names)
if names[1] then print("./dev proof " .. table.concat(names, " ")) end
if mutated[1] then print("./dev mutate " .. table.concat(mutated, " ")) end
if not (names[1] or mutated[1]) then print "CI is enough." end
