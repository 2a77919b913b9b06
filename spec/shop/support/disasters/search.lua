--- `./dev laws disasters`: plays fresh disasters, and keeps each failure for CI (docs/internals/testing.md).
--- usage: lua search.lua [COUNT [FIRST-SEED] | STORY]
package.path = "./?.lua;lua/?.lua;lua/shop/?.lua;" .. package.path
local files = require "spec.support.files"
local stories = require "spec.shop.support.disasters.story"

local KEPT = os.getenv "LAWS_KEEP" or "spec/data/disasters"
local PATIENCE_SECONDS = tonumber(os.getenv "LAWS_PATIENCE" or 60)

if (arg[1] or ""):find "^[13] machines;" then
    local failure, diary = stories.play(arg[1], PATIENCE_SECONDS)
    print(failure or diary)
    os.exit(not failure, true)
end

local count, first = math.tointeger(tonumber(arg[1] or 50)), math.tointeger(tonumber(arg[2] or os.time()))
if not (count and first) then
    io.stderr:write "usage: ./dev laws disasters [COUNT [FIRST-SEED] | STORY]\n"
    os.exit(2)
end
io.stdout:setvbuf "line"
local clean = 0
for seed = first, first + count - 1 do
    local story, began = stories.draw(seed), os.time()
    print(("Disaster %d: %s"):format(seed, story))
    local failure = stories.play(story, PATIENCE_SECONDS)
    if failure then
        local path = ("%s/seed-%d.txt"):format(KEPT, seed)
        files.write(path, story .. "\n")
        print(("%s\nCI will play it from %s\n"):format(failure, path))
    else
        clean = clean + 1
        print(("  clean, %d s"):format(os.time() - began))
    end
end
print(("%d of %d disasters were clean."):format(clean, count))
os.exit(clean == count, true)
