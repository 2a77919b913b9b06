--- Plays generated seasons under a policy with copies of the previous release's commands. They call this version's
--- modules, and its node commands and plugins call them. No node runs.
require "usher.test"
local files = require "spec.support.files"
local policies = require "usher.house.policies"
local releases = require "spec.support.released"
local Seasons = require "usher.house.season.seasons"

local SEEDS, release = 3, releases.previous

--- Returns the copies by their file names, the source that lists their commands, and the set of the commands' names.
local function read_copies()
    local copies, list, names = {}, {}, {}
    for i, file in ipairs(releases.find_lua(release, "^features/[^/]+/commands/[^/]+%.lua$")) do
        local text, module = files.read(release.tree .. "/" .. file.path), file.name:match "(%w+)%.lua$" .. i
        if not text:find 'group = "policy"' then -- No policy can replace the commands of this group.
            copies[module .. ".lua"], list[#list + 1] = text, ("(require %q), "):format(module)
            for name in text:gmatch '{%s*name = "([%w-]+)",' do names[name] = true end
        end
    end
    return copies, table.concat(list), names
end

it("copies of the commands of version " .. release.version .. " raise no error in generated seasons", function()
    local copies, list, is_copied = read_copies()
    local bundle_of = policies.bundle_of
    finally(function() policies.bundle_of = bundle_of end)
    -- With a declared version, the copies also run for callers that use the prefix `usher:`.
    local keys = ("usher = %q, commands = { %s"):format(release.version:match "%d+%.%d+", list)
    policies.bundle_of = function(source)
        local main, count = source:gsub("commands = { ", keys)
        assert.equal(1, count)
        copies["policy.lua"] = main
        return bundle_of(copies)
    end

    local seasons, succeeded = Seasons.new {}, 0
    seasons.laws = { errors = seasons.laws.errors } -- The copies keep the faults that other laws have found since.
    for seed = 1, SEEDS do
        local finding = seasons:play(seed)
        assert(not finding, finding and seasons:describe(finding))
    end
    for name in pairs(seasons.reach.succeeded) do succeeded = succeeded + (is_copied[name] and 1 or 0) end
    assert(succeeded >= 30, seasons.reach:report(seasons.seconds))
end)
