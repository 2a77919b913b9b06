-- Labels: slow
--- Tests `usher apply` with the checkouts that people and CI jobs have. The cases build on each other.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

local POLICY = [[
local settings = require("usher.settings").declare { price = { "money", default = 2000 } }
return policy { price = function() return settings.price end }
]]
local PLUGIN = 'return plugin { name = "notice",\n    secrets = { "token?" } }\n'
local GIT = "git -c user.name=Ann -c user.email=ann@example.org -c protocol.file.allow=always"

describe("usher apply in a checkout", function()
    local c, root, site

    local function shell(line)
        local status, _, err = process.run { "sh", "-ec", ("cd '%s'; %s"):format(root, (line:gsub("GIT", GIT))) }
        assert.equal(0, status, err)
    end
    local function apply_with(env, expected, ...)
        env.USHER_ADDR = c:addresses()
        local status, out, err = process.run({ cluster.usher, "apply", "--yes", "--no-test", ... }, { env = env })
        assert.equal(expected, status, out .. err)
        return out .. err
    end
    local function apply(...) return apply_with({}, ...) end
    local function describe_as(settings, more)
        files.write(site .. "/installation.lua", ([[return { policy = { source = "policy", settings = { %s } },
            plugins = { notice = "notice" }, %s }]]):format(settings, more or ""))
    end
    local function price()
        return c:must(1, "hold", "1", "ann", "A1", "--dry-run").price
    end

    setup(function()
        c = cluster.new { n = 1, profile = ("master_key = %q"):format(("6d"):rep(32)) }
        root = require("luv").fs_realpath(cluster.directory())
        site = root .. "/top/site"
        c:must(1, "add-event", "1", "A 1-8")
        shell "mkdir -p top/site/secrets top/code notice; echo made-up >top/site/secrets/token"
        files.write(root .. "/notice/plugin.lua", PLUGIN)
        files.write(root .. "/top/code/policy.lua", POLICY)
        describe_as("price = 500", 'settings = { ["plugins.notice.secrets.token"] = file "secrets/token" }')
        shell [[cd notice; GIT init -q; GIT add .; GIT commit -qm one; cd ../top; GIT init -q
            echo secrets/ >.gitignore; ln -s ../code site/policy; ln -s /nowhere site/notes
            GIT submodule -q add ../notice site/notice; GIT add .; GIT commit -qm one; GIT tag v1]]
    end)
    teardown(function() c:close() end)

    it("takes a revision in a subfolder, with links, a submodule and an ignored secret", function()
        assert.matches("notes is left out", apply(0, site .. "#v1"))
        assert.equal(500, price())
        apply(0, site, "--dry-run", "--exit-code")
        shell "cd top; ln -s /nowhere code/lib.lua; GIT add .; GIT commit -qm lost; GIT tag lost; GIT reset --hard v1"
        assert.matches("lib.lua' is a symbolic link", apply(2, site .. "#lost"))
    end)

    it("refuses a folder that goes back or has no history, and takes a named revision", function()
        describe_as "price = 600"
        shell "cd top; GIT commit -qam two; GIT tag v2"
        local other_owner = { GIT_TEST_ASSUME_DIFFERENT_OWNER = "1", GIT_CONFIG_GLOBAL = "/dev/null",
            GIT_CONFIG_NOSYSTEM = "1" }
        assert.matches("Git cannot read the checkout", apply_with(other_owner, 0, site, "--dry-run"))
        apply_with(other_owner, 1, site)
        apply(0, site)
        shell "cd top; GIT checkout -q v1"
        assert.matches("so it goes back", apply(1, site))
        assert.equal(600, price())
        assert.matches("so it goes back", apply(0, site .. "#v1"))
    end)

    it("resets a dropped setting that a rollback has brought back", function()
        describe_as ""
        apply(0, site)
        c:must(1, "rollback-policy")
        assert.equal(500, price())
        apply(3, site, "--dry-run", "--exit-code")
        apply(0, site)
        assert.equal(2000, price())
    end)

    it("finds no drift in other line endings, and names the events' charts in one line", function()
        files.write(site .. "/policy/policy.lua", (POLICY:gsub("\n", "\r\n")))
        files.write(site .. "/notice/plugin.lua", (PLUGIN:gsub("\n", "\r\n")))
        for id = 2, 7 do c:must(1, "add-event", tostring(id), "A 1-" .. id) end
        assert.matches("the charts [^\n]* and 2 more\n", apply(0, site, "--dry-run", "--exit-code"))
    end)

    it("refuses a pointer of Git LFS, and explains a curly quote", function()
        shell "cd top/site/notice; mkdir page; echo version https://git-lfs.github.com/spec/v1 >page/logo.png"
        assert.matches("logo.png is a pointer of Git LFS", apply(2, site))
        files.write(site .. "/installation.lua", "return { policy = \u{201c}policy\u{201d} }")
        assert.matches("curly quote", apply(2, site))
    end)
end)
