--- The released versions, oldest first. `build_released` in .ci/released.sh takes them from the Git history.
---
--- By default, what a release did comes from its recordings (spec/support/recordings.lua). Two variables change that:
---
---     USHER_RELEASES   `all`, or versions such as `0.1.0,0.7.0`. These releases are *live*: their programs run, and a
---                      recording that is no longer true fails its spec.
---     USHER_RECORD=1   The specs write the recordings of the live releases, and the lists in lua/engine/releases.
local process = require "spec.support.process"
local uv = require "luv"

---@class Release
---@field version string
---@field commit string
---@field feature_level integer
---@field tree string The folder with its source.
---@field is_live boolean Whether USHER_RELEASES names it.
---@field runs_source boolean Whether its plugins, policies, scripts and other Lua files run on this version. In CI,
---    only those of the previous release do, so that a new release adds no more than its recordings.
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
    release.runs_source = release.is_live or release == releases.previous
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

--- Returns the sorted lines that a shell command prints in the release's source folder.
---@param release Release
---@param command string
---@return string[]
function releases.lines_of(release, command)
    local pipe <close>, list = assert(io.popen(("cd %s && %s | LC_ALL=C sort -u"):format(release.tree, command))), {}
    for line in pipe:lines() do list[#list + 1] = line end
    return list
end

--- Returns the files and folders below a release's Lua roots whose names match a pattern. A name is the path below the
--- root, with its extension. From version 0.6.0, there are several roots (lua/README.md).
---@param release Release
---@param pattern string
---@return { name: string, path: string }[] found Each path starts in the release's source folder.
function releases.find_lua(release, pattern)
    local paths, is_root, found = releases.lines_of(release, "find lua/*"), {}, {}
    for _, path in ipairs(paths) do is_root[path:match "^(lua/%w+)/moved_files%.lua$" or false] = true end
    for _, path in ipairs(paths) do
        local top = path:match "^lua/[^/]+"
        local name = path:sub(#(is_root[top] and top or "lua") + 2)
        if not is_root[path] and name:find(pattern) then found[#found + 1] = { name = name, path = path } end
    end
    return found
end

--- Copies Lua files of a release into a folder. Some get a comment, because only a changed copy overrides.
---@param release Release
---@param folder string
---@param copied string A file below a root, or "." for all.
---@param edited? string A regular expression for the paths of the files that get the comment.
function releases.copy_lua(release, folder, copied, edited)
    for _, file in ipairs(releases.find_lua(release, copied == "." and "^[^/]+$" or "^" .. copied .. "$")) do
        assert(os.execute(("d=$(realpath %s) && cd %s/%s && cp -r --no-preserve=mode --parents %s $d")
            :format(folder, release.tree, file.path:sub(1, -#file.name - 1), file.name)))
    end
    if not edited then return end
    assert(os.execute(("cd %s && sed -i '$a -- Edited.' $(find * -name '*.lua' | grep -E '%s')")
        :format(folder, edited)))
end

--- Returns whether a folder differs in the next release, or in this version. If not, its specs run as that version's.
---@param release Release
---@param folder string
---@return boolean
function releases.has_changed(release, folder)
    local later = releases[release.feature_level + 1]
    return process.run { "diff", "-rq", "--ignore-matching-lines=^-- Long form: ", release.tree .. "/" .. folder,
        (later and later.tree or ".") .. "/" .. folder } ~= 0
end

return releases
