--- A missing environment variable or file never becomes a value of a profile, and `false` removes an inherited key.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local shops = require "spec.support.shop"

describe("a profile", function()
    local dir
    setup(function() dir = require("luv").fs_realpath(cluster.directory()) end)
    teardown(function() os.execute("rm -rf '" .. dir .. "'") end)

    --- Returns the profile `name` of a file with this text, or nil, and what the command has complained of. Its `data`
    --- is given as the file has it.
    local function show(text, name, env)
        cluster.write(dir .. "/config.lua", text)
        local status, out, err = process.run({ cluster.usher, "config", "show", name, "--file", dir .. "/config.lua",
            "-w", "json" }, { env = env })
        local profile = status == 0 and json.decode(out) or nil
        if profile then profile.data = profile.data ~= dir .. "/data" and profile.data:sub(#dir + 2) or nil end
        return profile, err
    end

    local function with_data(expression)
        return ('return { default = { "a:1" }, live = { nodes = { "b:1" }, data = %s } }'):format(expression)
    end

    it("fails and names what is missing, however it uses that, while the others load", function()
        for _, expression in ipairs {
            '("%s/data"):format(env "NO_SUCH")', 'string.format("%d", env "NO_SUCH")', 'tostring(env "NO_SUCH")',
            'table.concat({ env "NO_SUCH", "data" }, "/")', 'env("NO_SUCH"):lower()', '"d" .. env "NO_SUCH" + 1',
            'env("NO_SUCH"):gmatch("%w+")()', 'file(env "NO_SUCH")', '("%s"):format(file "NO_SUCH")',
            'env "NO_SUCH" and "trial" or "real"', 'file "NO_SUCH" and "trial" or "real"',
            'not env "NO_SUCH" and "real" or nil', '(env "NO_SUCH" or env "NO_SUCH_OTHER") and "trial" or "real"',
            'env "NO_SUCH" and not env "NO_SUCH_OTHER" and "trial" or "real"', 'assert(env "NO_SUCH") .. "/data"',
            '"d" .. tonumber(env "NO_SUCH") + 1',
        } do
            assert.truthy(show(with_data(expression), "default"), expression)
            local profile, err = show(with_data(expression), "live")
            assert.is_nil(profile, expression)
            assert.matches("live%.data: .*NO_SUCH", err)
        end
    end)

    it("fails if a condition on a missing variable has shaped its base, whatever other profiles do with it", function()
        local text = [[local base = { nodes = { "a:1" } }
            if env "NO_SUCH" then base.data = "trial" end
            return { base = base, default = { extends = "base" }, own = { extends = "base", data = "own" },
                other = { nodes = { env "NO_SUCH" .. ":1" }, data = env "NO_SUCH" or error "set it" } }]]
        assert.matches('default%.data: .*env%("NO_SUCH", false%)', (select(2, show(text, "default"))))
        assert.equal("own", show(text, "own").data)
    end)

    it("warns if it has come out as it is because something is missing, while the others do not", function()
        for _, expression in ipairs {
            'env "NO_SUCH" == "yes" and "trial" or "real"', '"yes" ~= file "NO_SUCH" and "real" or "trial"',
            'env "NO_SUCH" ~= nil and "trial" or "real"', 'nil == file "NO_SUCH" and "real" or "trial"',
            'env "NO_SUCH" ~= nil and env "NO_SUCH" or "real"',
            'env("NO_SUCH"):lower() == "y" .. "es" and "a" or "real"',
            'env "NO_SUCH" == "a" and env "NO_SUCH_OTHER" == "b" and "trial" or "real"',
            'tonumber(env "NO_SUCH") or "real"', '#env "NO_SUCH" > 0 and "trial" or "real"',
            'type(env "NO_SUCH") == "string" and "trial" or "real"',
            'env "NO_SUCH" == math.random() or ("%s"):format(false) == "false" and "real"',
        } do
            local profile, err = show(with_data(expression), "live")
            assert.equal("real", profile and profile.data, expression .. err)
            assert.matches('warning: live%.data may depend on .*NO_SUCH.*%("NO_SUCH[_A-Z]*", ', err)
            assert.equal("", (select(2, show(with_data(expression), "default"))), expression)
        end
        local profile, err = show(with_data '({ yes = "trial" })[env "NO_SUCH"] or "real"', "live")
        assert.equal("real", profile.data)
        assert.matches("warning: live may depend on .*NO_SUCH", err)
    end)

    it("compares and indexes other values as Lua does, although something is missing", function()
        local profile, err = show([=[local t, unused = { 1.5, "==", [ [[k]] ] = false }, env "NO_SUCH" -- a == b [
            local holds = t[1]==1.5 and t[#t] == "=" .. "=" and t.k ~= nil and t.k == false and t[3] == nil and 3 == 1|2
                and 1 < 2 == true and 1 == 1 == true and not t == false and (t[1] == 2) == (t == {}) and "1" ~= 1
            return { default = { nodes = { "a:1" }, data = holds and "real" or "wrong" } }]=], "default")
        assert.same({ "real", "" }, { profile and profile.data, err })
    end)

    it("loads beside one that fails if its variable is nil", function()
        for _, expression in ipairs { 'assert(env "NO_SUCH" ~= nil) and env "NO_SUCH"',
            '(env "NO_SUCH" ~= nil and { path = env "NO_SUCH" } or nil).path' } do
            local text = with_data(expression)
            assert.truthy(show(text, "default"), expression)
            assert.matches("live%.data: .*NO_SUCH", (select(2, show(text, "live"))))
        end
    end)

    it("makes the node's start and `doctor` name a missing variable that it has compared", function()
        local c = cluster.new { n = 1, profile = 'election_timeout_ms = env "NO_SUCH" == "far" and 2000 or 1000' }
        finally(function() c:close() end)
        assert.matches("warning: default.election_timeout_ms may depend on .*NO_SUCH", c:logs())
        local rows = {}
        process.wait_for("the trial of the next start", 30, function()
            for _, row in ipairs(c:must(1, "doctor", "--no-ping")) do
                rows[row.check .. " " .. row.status] = row.text
            end
            return rows["start ok"]
        end)
        assert.matches("NO_SUCH", rows["profile warn"])
    end)

    it("leaves out a key that is `false`", function()
        local text = [[local none = env("NO_SUCH", false)
            return { default = { nodes = { "a:1" }, data = none, secret = file("NO_SUCH", false),
                web = { listen = "a:2", url = none }, outgoing = { { url = "https://a.example", ca = none } },
                mail = { relay = "smtp://a.example", from = "a@a.example", user = none, password = none },
                plugins = { crm = { secrets = { token = none } } }, users = { ann = { password = PASSWORD } } } }]]
        local function with_password(password) return (text:gsub("PASSWORD", password .. ', access = "admin"')) end
        local optional = with_password '"long enough"'
        assert.same(assert(show(optional:gsub("%a+%b()", "nil"), "default")), (assert(show(optional, "default"))))
        assert.matches("ann.password: is missing", (select(2, show(with_password "none", "default"))))
    end)

    it("takes a default for an optional setting or a condition", function()
        for _, expression in ipairs {
            'env("NO_SUCH", false) and "trial" or "real"', 'file("NO_SUCH", false) and "trial" or "real"',
            'file("NO_SUCH", "real")', 'env("NO_SUCH", "no") == "yes" and "trial" or "real"',
        } do
            local profile, err = show(with_data(expression), "live")
            assert.same({ "real", "" }, { profile.data, err }, expression)
        end
        local text = with_data 'env("SOME", false) and "trial" or "real"'
        assert.equal("trial", show(text, "live", { SOME = "1" }).data)
        assert.is_nil(show(with_data(('file(%q, "real")'):format(dir)), "live")) -- It exists, but cannot be read.
    end)

    it("warns of a check that a missing variable has passed, unless a profile needs that variable", function()
        for _, check in ipairs { 'if not env "NO_SUCH" then error "set it" end', 'assert(env "NO_SUCH", "set it")',
            'assert(env "NO_SUCH_OTHER" or env "NO_SUCH")' } do
            local profile, err = show(check .. " " .. with_data '"real"', "live")
            assert.equal("real", profile.data)
            assert.matches('warning: live has a check .* write env%("NO_SUCH", false%)', err)
            assert.equal("", (select(2, show(check .. " " .. with_data '"real"', "live", { NO_SUCH = "1" }))))
        end
        local text = 'local function need(name) return env(name) or error(name) end ' .. with_data 'need "NO_SUCH"'
        assert.equal("", (select(2, show(text, "default"))))
    end)

    it("warns if a condition has taken the text `false` for true", function()
        for _, off in ipairs { "false", "0", "No" } do
            local text = with_data 'env("SOME", false) and "trial" or "real"'
            local profile, err = show(text, "live", { SOME = off })
            assert.equal("trial", profile.data)
            assert.matches("warning: live.data may depend on the environment variable SOME, whose text", err, 1, true)
            assert.equal("", (select(2, show(text, "default", { SOME = off }))))
            text = with_data 'env("SOME", false) == "true" and "trial" or "real"'
            assert.equal("", (select(2, show(text, "live", { SOME = off }))))
        end
    end)

    it("converts a variable for a key that needs a number or a boolean", function()
        local text = [[return { default = { nodes = { "a:1" }, election_timeout_ms = env("TIMEOUT", 700),
            web = { listen = "a:2", shop = env("SHOP", true), guests = { share = env("SHARE", 0.5) } } } }]]
        local profile, err = show(text, "default", { TIMEOUT = "900", SHOP = "false", SHARE = "0.25" })
        assert.same({ 900, false, 0.25, "" },
            { profile.election_timeout_ms, profile.web.shop, profile.web.guests.share, err })
        assert.matches("_ms: must be an integer", (select(2, show(text, "default", { TIMEOUT = "1s" }))))
    end)

    it("leaves `false` out of a list, except where the positions are the nodes' IDs", function()
        local text = 'return { default = { nodes = { "a:1" }, outgoing = { false, "https://a.example" } } }'
        assert.same({ "https://a.example" }, show(text, "default").outgoing)
        assert.matches("nodes[1]: must be a string", select(2, show('return { default = { nodes = { false, "a:1" } } }',
            "default")), 1, true)
    end)

    it("removes an inherited key with `false`", function()
        local function child(keys)
            return show(([[local hook = { url = "https://a.example", secret = %q }
                return { base = { nodes = { "a:1" }, webhooks = { a = hook, b = hook },
                    web = { listen = "a:2", url = "https://a.example", shop = true } },
                child = { extends = "base", %s }, default = { extends = "child", merge = true } }]])
                :format(shops.SECRET, keys), "default")
        end
        assert.is_nil(next(child("merge = true, webhooks = false").webhooks or {}))
        assert.is_nil(next(child("webhooks = false").webhooks or {}))
        local profile = child "merge = true, webhooks = { a = false }, web = { url = false, shop = false }"
        assert.is_nil(profile.webhooks.a)
        assert.truthy(profile.webhooks.b)
        assert.same({ "a:2", false }, { profile.web.listen, profile.web.shop, profile.web.url })
        assert.matches("webhooks: {} would inherit.*write false", child("merge = true, webhooks = {}").problems[1])
        assert.matches("child.nodes: is missing", (select(2, child "merge = true, nodes = false")))
    end)
end)
