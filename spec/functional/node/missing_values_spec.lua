--- A missing environment variable or file never becomes a value of a profile, and `false` removes an inherited key.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local shops = require "spec.support.shop"

describe("a profile", function()
    local dir
    setup(function() dir = cluster.directory() end)
    teardown(function() os.execute("rm -rf '" .. dir .. "'") end)

    --- Returns the profile `name` of a file with this text, or nil, and what the command has complained of.
    local function show(text, name, env)
        cluster.write(dir .. "/config.lua", text)
        local status, out, err = process.run({ cluster.usher, "config", "show", name, "--file", dir .. "/config.lua",
            "-w", "json" }, { env = env })
        return status == 0 and json.decode(out) or nil, err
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

    it("takes a default for an optional setting or a condition", function()
        for _, expression in ipairs {
            'env("NO_SUCH", false) and "trial" or "real"', 'file("NO_SUCH", false) and "trial" or "real"',
            'file("NO_SUCH", "real")', 'env "NO_SUCH" == "yes" and "trial" or "real"',
            'tonumber(env "NO_SUCH") or "real"', '#env "NO_SUCH" > 0 and "trial" or "real"',
            'env "NO_SUCH" == math.random() or ("%s"):format(false) == "false" and "real"',
        } do
            assert.equal("real", assert(show(with_data(expression), "live")).data, expression)
        end
        local text = with_data 'env("SOME", false) and "trial" or "real"'
        assert.equal("trial", show(text, "live", { SOME = "1" }).data)
        assert.is_nil(show(with_data(('file(%q, "real")'):format(dir)), "live")) -- It exists, but cannot be read.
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
        assert.matches("inherits all of webhooks.*write false", (select(2, child "merge = true, webhooks = {}")))
        assert.matches("child.nodes: is missing", (select(2, child "merge = true, nodes = false")))
    end)
end)
