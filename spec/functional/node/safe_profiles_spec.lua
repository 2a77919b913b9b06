--- The profiles with which no node starts, and where a profile's paths lead.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local uv = require "luv"

local PROGRAM = assert(uv.fs_realpath(cluster.usher))
local LOGINS = 'secret = ("s"):rep(24), users = { ann = { password = "pw" } }, '

describe("a profile", function()
    local dir
    before_each(function()
        dir = assert(uv.fs_realpath(cluster.directory()))
        assert(uv.fs_mkdir(dir .. "/site", tonumber("755", 8)))
    end)
    after_each(function() os.execute("rm -rf '" .. dir .. "'") end)

    local function write(keys) files.write(dir .. "/site/config.lua", ("return { default = { %s } }"):format(keys)) end

    --- Runs the program in the folder above the profile's.
    local function usher(words)
        return process.run { "sh", "-c", 'cd "$1" && exec "$0" $2 --file site/config.lua', PROGRAM, dir, words }
    end

    local function shown() return json.decode((select(2, usher "config show -w json"))) end

    local function refused_keys(keys)
        write(keys)
        local status, _, err = usher "config check"
        local found = {}
        for key in err:gmatch "config.lua: default%.([%w.]+)" do found[#found + 1] = key end
        assert.equal(found[1] and 1 or 0, status, err)
        return found
    end

    it("must state TLS if it accepts logins from other machines", function()
        for _, place in ipairs { 'nodes = { "a.example:1" }', 'nodes = { "localhost:1" }, listen = "*:1"',
            'nodes = { "localhost:1" }, web = { listen = "*:2" }' } do
            assert.same({ "tls" }, refused_keys(LOGINS .. place))
            assert.same({}, refused_keys(LOGINS .. "tls = false, " .. place))
            assert.is_nil(shown().tls)
        end
        assert.same({}, refused_keys(LOGINS .. 'nodes = { "localhost:1", "127.0.0.1:2" }'))
    end)

    it("needs a strong secret on several machines", function()
        assert.same({ "secret" }, refused_keys 'nodes = { "a:1", "b:1" }, secret = { ("s"):rep(24), "a" }')
        assert.same({}, refused_keys 'nodes = { "localhost:1", "127.0.0.1:2" }, secret = "a"')
    end)

    it("limits the guests' share by default", function()
        write 'nodes = { "a:1" }, web = { listen = "a:2" }'
        assert.same({ share = 0.25, seats = 12 }, shown().web.guests)
    end)

    it("has paths that start at its folder", function()
        files.write(dir .. "/site/name", "localhost:1")
        write 'nodes = { file "name" }, archive = "old", scripts = { "own.lua", "lua/hooks/mirror.lua" }'
        local keys = shown()
        assert.same({ "localhost:1", dir .. "/site/data", dir .. "/site/old", dir .. "/site/own.lua",
            "lua/hooks/mirror.lua" }, { keys.nodes[1], keys.data, keys.archive.dir, table.unpack(keys.scripts) })
    end)

    it("starts no node beside the data in the current folder", function()
        write 'nodes = { "localhost:1" }'
        for _, place in ipairs { dir, dir .. "/site" } do
            os.execute(("mkdir -p '%s/data/default/localhost:1'"):format(place))
            local status, _, err = usher "node --id 0 --no-console"
            assert.equal(1, status)
            assert.matches(("means %s/site/data, and not %s/data "):format(dir, dir), err, 1, true)
        end
    end)

    it("has all its problems named by one upgrade check", function()
        files.write(dir .. "/secret", "a")
        files.write(dir .. "/own.lua", "")
        write [[nodes = { "127.0.0.1:1", "b.invalid:1" }, secret = file("secret", false), scripts = { "own.lua" },
            users = { ann = { password = "pw" } }, web = { listen = "localhost:2" }]]
        local status, out = usher "upgrade check --from none"
        assert.not_equal(0, status)
        for _, start in ipairs { 'finding: profile: file "secret"', "finding: profile: default.scripts[1]: means",
            "finding: profile: default.tls", "finding: profile: default.secret", "notice: profile: web.guests" } do
            assert.matches(start, out, 1, true)
        end
    end)
end)

it("a node is not ready until its scripts load", function()
    local script = cluster.directory() .. "/broken.lua"
    files.write(script, "error 'no'")
    local c = plugin_cluster.new { n = 1, profile = ("scripts = { %q }"):format(script) }
    finally(function() c:close() end)
    local status, body = c.web:get(1, "/readyz")
    assert.equal(503, status)
    assert.matches("node script", table.concat(body.reasons))
    files.write(script, "")
    c:must(1, "scripts", "reload")
    process.wait_for("the node is ready", 30, function() return c.web:get(1, "/readyz") == 200 end)
end)
