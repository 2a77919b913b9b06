--- Implements `./dev mutate --sim [NAME...]`. It introduces one bug at a time from tests/sim/planted.lua, runs
--- the simulator until it finds the bug, and prints the number of seeds and the violation. `-l` lists the bugs and
--- marks those that no longer match the source.
---
--- It works on a copy of the source tree in build/planted, which later runs update.
package.path = "./?.lua;" .. package.path
local process = require "spec.support.process"

local COPY = "build/planted"
local BUILD_SECONDS, FIND_SECONDS, SEEDS = 1800, 600, 4000

local only, options = {}, { ["--sim"] = false, ["-l"] = false }
for _, word in ipairs(arg) do
    if options[word] == nil then only[word] = true else options[word] = true end
end

local text_files = require "spec.support.files"
local read, write = text_files.read, text_files.write

local function bash(script)
    local status, out, err = process.run({ "/bin/bash", "-euc", script }, { seconds = BUILD_SECONDS })
    if status ~= 0 then error(script .. "\n" .. out .. err, 2) end
end

local function build()
    local status, out, err = process.run({ "ninja", "-j2", "-C", "build/quick", "usher-sim" },
        { cwd = COPY, seconds = BUILD_SECONDS })
    return status == 0, out .. err
end

--- Runs seeds until one fails. Returns the number of seeds and the first violation, or nil and the output if none
--- fails.
local function search(seeds, seconds)
    local ok, status, text = pcall(process.run, { "/bin/bash", "-c",
        ("exec build/quick/usher-sim --until-failed --no-table --seeds %d --seconds %d 2>&1"):format(seeds, seconds) },
        { cwd = COPY, seconds = 10 * seconds })
    if not ok then return nil, tostring(status) end
    if status == 0 then return nil, text end
    local taken = text:match("first failed seed: (%d+)") or text:match("seed (%d+): crashes") or
        text:match("seed (%d+): hangs") or text:match("seed (%d+):")
    local violation = text:match("seed %d+[^\n]*") or text
    local assertion = text:match("[^\n]*ssertion[^\n]*")
    return tonumber(taken) or 0, assertion and violation .. " (" .. assertion .. ")" or violation
end

local function replace_once(text, bug)
    local at, stop = text:find(bug.from, 1, true)
    if not at then return nil, "the text to replace was not found" end
    if text:find(bug.from, stop + 1, true) then return nil, "the text to replace occurs more than once" end
    return text:sub(1, at - 1) .. bug.to .. text:sub(stop + 1)
end

--- Introduces one bug and searches for it. Returns the number of seeds needed and the violation, or nil and the reason.
local function try(bug)
    local path = COPY .. "/" .. bug.file
    local original = read(path)
    local broken, gone = replace_once(original, bug)
    if not broken then return nil, gone end
    write(path, broken)
    local ok, built, why = pcall(build)
    local seeds, violation
    if ok and built then seeds, violation = search(SEEDS, FIND_SECONDS) end
    write(path, original)
    if not ok then error(built, 0) end
    if not built then return nil, "does not build: " .. (why:match("error: [^\n]*") or why) end
    return seeds, seeds and violation or "NOT FOUND"
end

local planted = dofile("tests/sim/planted.lua")
local bugs, by_name = {}, {}
for _, mutant in ipairs(dofile("tests/mutants/init.lua")) do by_name[mutant.name] = mutant end
for _, name in ipairs(planted.known) do
    bugs[#bugs + 1] = by_name[name] or { name = name, breaks = "?", file = "README.md", from = "\0", to = "" }
end
for _, bug in ipairs(planted) do bugs[#bugs + 1] = bug end

local is_bug = {}
for _, bug in ipairs(bugs) do is_bug[bug.name] = true end
for name in pairs(only) do
    if not is_bug[name] then
        io.stderr:write("no such planted bug: ", name, "; see ./dev mutate --sim -l\n")
        os.exit(2)
    end
end

if options["-l"] then
    local all_match = true
    for _, bug in ipairs(bugs) do
        local _, gone = replace_once(read(bug.file), bug)
        all_match = all_match and not gone
        print(("%-26s %s%s"):format(bug.name, bug.breaks, gone and " (" .. gone .. ")" or ""))
    end
    os.exit(all_match)
end

require "tests.source_copy"(COPY)
bash(("cd %s && cmake --preset quick"):format(COPY))
local built, why = build()
if not built then error("the tree does not build without any bug:\n" .. why, 0) end
local failed, text = search(30, 120)
if failed then error("the simulator fails without any bug: " .. text, 0) end

local found, missed = 0, 0
for _, bug in ipairs(bugs) do
    if next(only) == nil or only[bug.name] then
        local seeds, violation = try(bug)
        if seeds then found = found + 1 else missed = missed + 1 end
        print(("%-26s %-6s %s\n%34s%s"):format(bug.name, seeds and ("%d"):format(seeds) or "-", bug.breaks, "",
            violation))
        io.stdout:flush()
    end
end
print(("%d planted bugs found, %d not"):format(found, missed))
os.exit(missed == 0 and found > 0)
