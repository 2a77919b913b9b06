--- The released versions, oldest first. `build_released` in .ci/released.sh takes them from the Git history.
---
--- By default, what a release did comes from its recordings (spec/support/recordings.lua). Two variables change that:
---
---     USHER_RELEASES   `all`, or versions such as `0.1.0,0.7.0`. These releases are *live*: their programs run, and a
---                      recording that is no longer true fails its spec.
---     USHER_RECORD=1   The specs write the recordings of the live releases.
local uv = require "luv"

---@class Release
---@field version string
---@field commit string
---@field feature_level integer
---@field tree string The folder with its source, which only the previous release and the live ones have.
---@field is_live boolean Whether USHER_RELEASES names it.
---@field program string Only for a live release, and for the previous one in rolling_upgrade and the `live` specs.

local releases = {
    { version = "0.1.0", commit = "bb491b8", feature_level = 1 },
    { version = "0.2.0", commit = "b86cdf2", feature_level = 2 },
    { version = "0.3.0", commit = "4cc4038a", feature_level = 3 },
    { version = "0.4.0", commit = "2c401e68", feature_level = 4 },
    { version = "0.5.0", commit = "92bd7156", feature_level = 5 },
    { version = "0.6.0", commit = "6d1ce1aa", feature_level = 6 },
    { version = "0.7.0", commit = "e7d63ece", feature_level = 7 },
    { version = "0.8.0", commit = "388dfb91", feature_level = 8 },
    { version = "0.9.0", commit = "0785d595", feature_level = 9 },
}

releases.previous = releases[#releases]
releases.current_level = releases.previous.feature_level + 1
releases.is_recording = os.getenv "USHER_RECORD" == "1"

local is_named, is_known = {}, { all = true }
for _, release in ipairs(releases) do is_known[release.version] = true end
for word in (os.getenv "USHER_RELEASES" or ""):gmatch "[^,]+" do
    assert(is_known[word], ("USHER_RELEASES has %s: use `all`, or released versions such as 0.1.0,0.7.0"):format(word))
    is_named[word] = true
end
assert(next(is_named) or not releases.is_recording, "USHER_RECORD needs the versions to record in USHER_RELEASES")

for _, release in ipairs(releases) do
    release.tree = "build/released/" .. release.commit
    release.is_live = is_named.all or is_named[release.version] or false
    setmetatable(release, { __index = function(_, key)
        if key ~= "program" then return nil end
        assert(release.is_live or release == releases.previous,
            "this program runs only with USHER_RELEASES=" .. release.version)
        local program = release.tree .. "/build/dev/usher"
        assert(uv.fs_access(program, "x"), program .. " is missing: run `./dev t spec/released`")
        return program
    end })
end

--- Returns the releases from this feature level on.
---@param level integer
---@return Release[]
function releases.since(level) return { table.unpack(releases, level) } end

--- Returns the sorted names in one of a release's folders.
---@param release Release
---@param folder string
---@return string[]
function releases.names_in(release, folder)
    local names, scan = {}, assert(uv.fs_scandir(release.tree .. "/" .. folder))
    for name in function() return uv.fs_scandir_next(scan) end do names[#names + 1] = name end
    table.sort(names)
    return names
end

return releases
