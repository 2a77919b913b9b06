-- Labels: first
--- Tests that the commands of a policy or script written for a release keep their names, even if this version has
--- built-in commands with the same names.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local is_subcommand = {}
for name in select(2, process.run { "find", "lua", "-path", "*/programs/*.lua" }):gmatch "([%w_]+)%.lua" do
    is_subcommand[name:gsub("_", "-")] = true
end

local function names_in(c)
    local names = {}
    for _, row in ipairs(assert(c:call(1, "COMMAND"))) do names[row[1]:lower()] = true end
    return names
end

--- Adds to `names` the commands that a later program has, and the cluster lacks.
local function add_later_names(names, old, program)
    local later = cluster.new { n = 1, program = program }
    local listed = names_in(old) -- This list omits protocol commands, so each candidate is tried too.
    for name in pairs(names_in(later)) do
        if not listed[name] and not name:find "^usher%." then
            local _, why = old:call(1, name)
            if tostring(why):find "unknown command" then names[#names + 1] = name end
        end
    end
    later:close()
    table.sort(names)
    return names
end

--- Returns Lua source for a list with one command per name. NAME in `head` is replaced by that name.
local function commands(names, head)
    local list = {}
    for i, name in ipairs(names) do
        list[i] = ([[command { %s, summary = "theirs", run = function() return { theirs = true } end }]])
            :format((head:gsub("NAME", name)))
    end
    return "{" .. table.concat(list, ",\n") .. "}"
end

local HEADS = { command = 'name = "NAME"', alias = 'name = "own-NAME", aliases = { "NAME" }' }

local function profile_with_script(names, head)
    local script = cluster.directory() .. "/own.lua"
    cluster.write(script, "return " .. commands(names, head))
    return ("scripts = { %q }"):format(script)
end

local function assert_theirs(c, names, head)
    local own = head:match '"(.-)"':gsub("NAME", names[1])
    process.wait_for("the commands are loaded", 20, function() return (c:json(1, own) or {}).theirs, c:logs() end)
    for _, name in ipairs(names) do
        assert.is_true(c:must(1, name).theirs, name)
        assert.matches("theirs", table.concat({ c:run(name) }))
    end
end

--- `find_names` is a scene that returns the names to test, among them `webhooks`.
local function describe_names(release, is_recorded, find_names)
    local function recording(name) return is_recorded and name or nil end
    local names
    setup(function() names = recordings.seen(release, recording "later-names", find_names) end)

    local case = 0
    --- Starting the client takes long. So with a recording, each of the four cases tries it with a quarter of the
    --- names, and with those that are also its subcommands.
    local function assert_kept(c)
        case = case + 1
        for i, name in ipairs(names) do
            assert.is_true(c:must(1, name).theirs, name)
            if release.is_live or i % 4 == case % 4 or is_subcommand[name] then
                assert.matches("theirs", table.concat({ c:run(name) }))
            end
        end
    end

    for what, head in pairs(HEADS) do
        it("stays a policy's " .. what .. " for as long as the policy has it", function()
            local policy = "return policy { commands = " .. commands(names, head) .. " }"
            local c = recordings.upgraded(release, recording("policy-" .. what), {}, function(old)
                return old:must(1, "deploy-policy", policy).version
            end)
            finally(function() c:close() end)
            assert_kept(c)
            c:must(1, "deploy-policy", policy .. " -- once more")
            c:must(1, "deploy-policy", "return policy {}")
            process.wait_for("the built-in is back", 20, function() return not c:must(1, "webhooks").theirs end)
        end)

        it("stays a script's " .. what, function()
            local c = recordings.upgraded(release, recording("script-" .. what),
                { profile = profile_with_script(names, head) }, function(old) return old:must(1, "webhooks") end)
            finally(function() c:close() end)
            assert_kept(c)
        end)
    end
end

-- A recording cannot depend on this version, so these names are those of 0.8.0, which must be live whenever 0.1.0 is.
describe("a command name that version 0.1.0 lacks and 0.8.0 has", function()
    describe_names(releases[1], true, function(old)
        -- The first two are subcommands of the binary, which COMMAND does not list.
        local names = add_later_names({ "plan", "tls" }, old, releases[8].program)
        assert.is_true(#names > 100)
        return names
    end)
end)

describe("a command name that the previous release lacks", function()
    it("can be the name or alias of a policy's or a script's command", function()
        local is_released = recordings.recorded(releases.previous, "interface").words
        local c = cluster.new { n = 1 }
        finally(function() c:close() end)
        local names = { "webhooks" } -- With this name, the list is never empty.
        for _, command in ipairs(c:must(1, "commands")) do
            for _, name in ipairs { command.name, table.unpack(command.aliases) } do
                if not is_released[name] then names[#names + 1] = name end
            end
        end
        for _, head in pairs(HEADS) do
            c:must(1, "deploy-policy", "return policy { commands = " .. commands(names, head) .. " }")
            assert_theirs(c, names, head)
        end
        c:close()
        for _, head in pairs(HEADS) do
            c = cluster.new { n = 1, profile = profile_with_script(names, head) }
            assert_theirs(c, names, head)
            c:close()
        end
    end)

    -- These names depend on this version, so no recording can have them.
    if releases.previous.is_live then
        describe_names(releases.previous, false, function(old) return add_later_names({ "webhooks" }, old) end)
    end
end)
