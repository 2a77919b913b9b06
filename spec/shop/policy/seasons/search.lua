--- `./dev laws`: plays fresh seasons for some minutes, and keeps each failure for CI (docs/internals/testing.md).
--- usage: lua search.lua MINUTES [FIRST-SEED]
package.path = "./?.lua;./lua/?.lua;" .. package.path
require "usher.test"
local notation = require "usher.house.season.notation"
local saved = require "spec.shop.policy.seasons.saved"

local KEPT = os.getenv "LAWS_KEEP" or saved.FOLDER

local minutes, first = tonumber(arg[1]), math.tointeger(tonumber(arg[2] or os.time()))
if not (minutes and first) then
    io.stderr:write "usage: ./dev laws [MINUTES [FIRST-SEED]]\n"
    os.exit(2)
end
local seasons, shown = require("usher.house.season.seasons").new {}, 0

local function keep_findings()
    for i = shown + 1, #seasons.findings do
        local finding = seasons.findings[i]
        local path = saved.new_path(KEPT, finding.law, finding.moves)
        local file <close> = assert(io.open(path, "w"))
        file:write(("-- Season %d: %s\n%s\n"):format(finding.seed, finding.text:match "[^\n]*",
            notation.write(finding.moves)))
        io.stdout:write(seasons:describe(finding), "CI will play it from ", path, "\n\n"):flush()
    end
    shown = #seasons.findings
end

local seed, deadline = first, os.time() + minutes * 60
repeat
    seasons:play(seed)
    keep_findings()
    seed = seed + 1
until os.time() >= deadline
local missed = seasons:reach_the_rest(seed)
keep_findings()
print(("Seasons %d to %d: %d findings.\n%s"):format(first, seed - 1, shown, seasons.reach:report(seasons.seconds)))
os.exit(shown == 0 and not missed[1])
