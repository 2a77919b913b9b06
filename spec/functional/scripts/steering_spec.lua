-- Labels: slow
--- Tests `scripts reload --cluster`, the hook `reachability` and the plugin preferred-site on three nodes.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

local SCRIPT = [[
local seen = { each = json.list(), leader = json.list(), members = 0, version = %d }
for _, where in ipairs { "each", "leader" } do
    on("reachability", function(e) table.insert(seen[where], e.address .. " " .. tostring(e.reachable)) end,
        { where = where })
end
on("member", function() seen.members = seen.members + 1 end)
return command { name = "seen", kind = "node", run = function() return seen end }]]

describe("a cluster", function()
    local c, dir
    setup(function()
        dir = require("luv").fs_realpath(cluster.directory())
        for i = 1, 3 do files.write(("%s/%d.lua"):format(dir, i), SCRIPT:format(1)) end
        c = cluster.new { profile = 'scripts = { (env("SCRIPT", "lua/hooks/mirror.lua")) }',
            env = function(i) return { SCRIPT = ("%s/%d.lua"):format(dir, i) } end }
    end)
    teardown(function()
        c:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    local function install(...)
        local status, out, err = c:run("plugin", "install", "--yes", ...)
        assert.equal(0, status, out .. err)
        return out .. err
    end

    it("reloads the scripts of all nodes, and names a node on which that fails", function()
        local function versions()
            return { c:must(1, "seen").version, c:must(2, "seen").version, c:must(3, "seen").version }
        end
        for i = 1, 3 do files.write(("%s/%d.lua"):format(dir, i), i == 3 and "end" or SCRIPT:format(2)) end
        assert.matches("^BADARG", select(2, c:call(3, "scripts", "reload", "--cluster")))
        assert.same({ 1, 1, 1 }, versions())
        assert.matches("^BADARG 2 of 3 .* on " .. c.nodes[3].address .. ", .*3.lua:1",
            select(2, c:call(1, "scripts", "reload", "--cluster")))
        assert.same({ 2, 2, 1 }, versions())
        files.write(dir .. "/3.lua", SCRIPT:format(2))
        assert.equal(3, #c:must(2, "scripts", "reload", "--cluster"))
        assert.same({ 2, 2, 2 }, versions())
    end)

    it("lets a plugin move the leader only with the permission, which permits no other admin's command", function()
        assert(require("luv").fs_mkdir(dir .. "/try", tonumber("700", 8)))
        for command, is_permitted in pairs { ["transfer-leader"] = false, drain = true } do
            files.write(dir .. "/try/plugin.lua", ([[return plugin { name = "try",
                needs = { cluster = %s, commands = { %q } },
                commands = { command { name = "try-%s", kind = "node",
                    run = function() return usher.call %q end } } }]])
                :format(is_permitted, command, command, command))
            install(dir .. "/try")
            process.wait_for("the refusal", 20, function()
                local _, why = c:call(1, "try-" .. command)
                return assert(why):find "^NOPERM", why
            end)
        end
    end)

    it("moves the leader to the preferred site, reports its failure and return, and does not flap", function()
        local home = c.nodes[3].address
        local function wait_for_home() process.wait_for("the transfer", 60, function() return c:leader() == 3 end) end
        local function wait_for_events(wanted)
            process.wait_for(wanted, 30, function()
                local one, two = c:must(1, "seen"), c:must(2, "seen")
                return table.concat(one.each, ",") == wanted and table.concat(two.each, ",") == wanted
                    and #one.leader + #two.leader == #one.each
            end)
        end
        c:lead(1)
        assert.matches("choose which node is the leader",
            install("lua/hooks/preferred-site", "--set", "nodes=localhost:1," .. home, "--set", "calm=1s"))
        wait_for_home()
        assert.matches("localhost:1 in `nodes` is not a member", c.nodes[1].process:output())

        c:kill(3)
        wait_for_events(home .. " false")
        c:start(3)
        wait_for_events(("%s false,%s true"):format(home, home))
        assert.not_equal(3, c:leader()) -- It has been back for longer than `calm`.
        assert.equal(0, c:must(1, "seen").members)
        assert.equal(0, (c:run("plugin", "set", "preferred-site", "pause=1s")))
        wait_for_home()
    end)

    it("names a node that is down when the scripts are reloaded", function()
        c:lead(3)
        c:stop(1)
        assert.matches("^NOTREADY 2 of 3 .*" .. c.nodes[1].address .. " is unreachable",
            select(2, c:call(2, "scripts", "reload", "--cluster")))
    end)
end)
