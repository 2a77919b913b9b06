--- The files lua/engine/releases/names_*.lua list what the releases have, and this version still has it too.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local released_names = require "spec.support.released_names"
local releases = require "spec.support.released"

local function describe_names(release)
    local NAME = "names_" .. release.version:match("^%d+%.%d+"):gsub("%.", "_")
    local function lines_of(command) return releases.lines_of(release, command) end
    local function paths_of(pattern)
        local paths = {}
        for i, file in ipairs(releases.find_lua(release, pattern)) do paths[i] = file.path end
        assert(paths[1], "no name matches " .. pattern)
        return paths
    end

    if release == releases.previous and release.is_live then
        it("the boundary knows the names that it has", function()
            local path, text = ("lua/engine/releases/%s.lua"):format(NAME), released_names.text(release)
            if releases.is_recording then files.write(path, text) end
            assert.equal(text, files.read(path))
        end)
    end

    -- frozen_modules_spec.lua checks the internal modules that must stay. The others may go.
    it("every public module and command file of that version is still found under its name", function()
        local former_names, present = require "base.former_names", require("base.source_tree").files
        local count, missing = 0, {}
        for _, file in ipairs(releases.find_lua(release, "%.lua$")) do
            local name = file.name:sub(1, -5)
            local folder = name:match "^usher/(%a+)/"
            local is_public = name:find "^usher/" and folder ~= "house" and folder ~= "test" and folder ~= "types"
            if is_public or name:find "^features/.*/commands/" then
                count, missing[#missing + 1] = count + 1, not present[former_names[name] or name] and name or nil
            end
        end
        assert.is_true(count > 50)
        assert.same({}, missing, "add each of these names to moved_files.lua")
    end)
    if not release.runs_source then return end

    it("a cluster at its feature level accepts the plugins, policies and commands of that version", function()
        local house = require("usher.test").house { rows = { "A: .." }, feature_level = release.feature_level }
        local function assert_not_too_new(what, command, bundle, ...)
            local response, failure = house:run { command, json.encode(bundle), "--dry-run", ... }
            assert(response or not failure.message:find "needs version", failure and what .. ": " .. failure.message)
            return response ~= nil
        end
        local function bundle_of(folder)
            local bundle = {}
            for _, path in ipairs(lines_of(("cd %s && find * -type f -not -name '*_spec.lua'"):format(folder))) do
                bundle[path] = files.read(("%s/%s/%s"):format(release.tree, folder, path))
            end
            return bundle
        end
        for _, folder in ipairs(paths_of "^plugins/[^/]+$") do
            assert_not_too_new(folder, "install-plugin", bundle_of(folder), "--yes")
        end
        for _, path in ipairs(paths_of "^policy/[^/]+/policy%.lua$") do
            local folder = path:match "(.*)/"
            assert(assert_not_too_new(folder, "deploy-policy", bundle_of(folder)), folder)
        end
        for _, path in ipairs(paths_of "^features/[^/]+/commands/[^/]+%.lua$") do
            local text = files.read(release.tree .. "/" .. path)
            local is_deployed = assert_not_too_new(path, "deploy-policy",
                { ["copy.lua"] = text, ["policy.lua"] = 'return policy { commands = { (require "copy") } }' })
            -- A bundle cannot replace the commands of this group.
            assert(is_deployed or text:find 'group = "policy"', path)
        end
    end)
end

for _, release in ipairs(releases.since(5)) do
    describe("version " .. release.version .. ":", function() describe_names(release) end)
end

it("a release with several roots has its files under the names that its program uses", function()
    local found, expected = {}, {}
    for _, file in ipairs(releases.find_lua({ tree = "." }, "/.*%.lua$")) do found[file.name] = file.path end
    for name, file in pairs(require("base.source_tree").files) do
        expected[name .. ".lua"] = file.path:match "lua/.*%.lua$"
    end
    assert.equal("lua/shop/usher/codes.lua", found["usher/codes.lua"])
    assert.same(expected, found)
end)

it("the list of released files has every Lua file of every release", function()
    local PATH, is_listed, lines = "lua/engine/releases/files.lua", {}, {}
    for _, release in ipairs(releases.since(1)) do
        local names = {}
        for _, file in ipairs(releases.find_lua(release, "%.lua$")) do names[file.path] = file.name:sub(1, -5) end
        for _, line in ipairs(releases.lines_of(release,
            "find lua -name '*.lua' -not -name '*_spec.lua' -exec sha256sum {} +")) do
            local sha256, path = line:match "^(%x+)  (.*)$"
            is_listed[names[path] .. " " .. sha256:sub(1, 16)] = true
        end
    end
    for line in pairs(is_listed) do lines[#lines + 1] = line end
    table.sort(lines)
    local text =
        "--- The Lua files of all releases, each with the start of its SHA-256, for src/base/released_files.c.\n"
        .. "--- spec/released/names_spec.lua writes this file.\nreturn [[\n" .. table.concat(lines, "\n") .. "\n]]\n"
    if releases.is_recording then files.write(PATH, text) end
    assert.equal(text, files.read(PATH))
end)

it("a plugin finds a moved library by its former name in both VMs of a node", function()
    local c = cluster.new { n = 1 }
    finally(function() c:close() end)
    c:must(1, "install-plugin", "--yes", json.encode { ["plugin.lua"] = [[
        local pacing = require "usher.payments.pacing"
        local function run() return { kind = type(pacing.retry_pause) } end
        return plugin { name = "probe", commands = { command { name = "inside", summary = "Inside", run = run },
            command { name = "outside", kind = "node", summary = "Outside", run = run } } }]] })
    for _, name in ipairs { "inside", "outside" } do
        assert.equal("function", process.wait_for(name, 30, function() return c:json(1, name) end).kind)
    end
end)
