--- The configuration keys that put a node behind a reverse proxy.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"

describe("the profile", function()
    local dir
    setup(function() dir = cluster.directory() end)
    teardown(function() os.execute("rm -rf '" .. dir .. "'") end)

    local function show_web(keys)
        files.write(dir .. "/config.lua",
            ('return { default = { nodes = { "a:1" }, web = { listen = "a:2", %s } } }'):format(keys))
        local status, out, err = process.run { cluster.usher, "config", "show", "--file", dir .. "/config.lua",
            "-w", "json" }
        return status == 0 and json.decode(out).web, err
    end

    it("is refused for a key that it has twice, and for an undefined global", function()
        assert.truthy(show_web 'shop = { name = "Globe" },\nshop = { name = Globe }') -- Clients can still use it.
        for _, words in ipairs { { "config", "check" }, { "node", "--id", "0", "--no-console" },
            { "upgrade", "check", "--from", dir .. "/none" } } do
            local status, out, err = process.run { cluster.usher, "--file", dir .. "/config.lua", table.unpack(words) }
            assert.are_not.equal(0, status)
            assert.matches("line 2: the key 'shop' replaces the one in line 1", out .. err, 1, true)
            assert.matches("line 2: 'Globe' is undefined", out .. err, 1, true)
        end
    end)

    it("gets advice for a no-break space", function()
        assert.matches("config.lua:1: .*no%-break space", select(2, show_web "\u{a0}shop = {}"))
    end)

    describe("that extends another", function()
        local function show(keys)
            files.write(dir .. "/config.lua", ([[
                local web = { listen = "a:2", names = { "a" }, shop = { name = "Globe", colour = "#111111" } }
                return { base = { nodes = { "a:1" }, web = web }, middle = { extends = "base" },
                    default = { extends = "middle", %s } }]]):format(keys))
            local status, out, err = process.run { cluster.usher, "config", "show", "--file", dir .. "/config.lua",
                "-w", "json" }
            return status == 0 and json.decode(out).web, err
        end

        it("must say whether it replaces a table that has other keys", function()
            local function check(keys)
                show(keys)
                return select(3, process.run { cluster.usher, "config", "check", "--file", dir .. "/config.lua" })
            end
            assert.matches("^BADARG .*default.merge: .* inherit web.names, web.shop.name from middle",
                check 'web = { listen = "b:2", shop = { colour = "#222222" } }')
            assert.equal("", check 'merge = false, web = { listen = "b:2" }')
            assert.equal("", check 'data = "d"')
        end)

        it("must say where it sends things if it has other nodes", function()
            local function check(keys)
                files.write(dir .. "/config.lua", ([[return { default = { extends = "live", %s }, live = {
                    nodes = { "localhost:1" }, mail = { relay = "smtp://localhost:3", from = "a@b.example" } } }]])
                    :format(keys))
                return select(3, process.run { cluster.usher, "config", "check", "--file", dir .. "/config.lua" })
            end
            assert.matches("default: has other nodes than live.*state mail,", check 'nodes = { "localhost:2" }')
            assert.equal("", check 'nodes = { "localhost:2" }, mail = false')
            assert.equal("", check 'nodes = { "localhost:1" }')
        end)

        it("merges tables but not lists, and validates the result", function()
            local web, err = show 'merge = true, web = { names = { "b" }, shop = { colour = "#222222" } }'
            assert.same({ "a:2", { "b" }, "Globe", "#222222", "" },
                { web.listen, web.names, web.shop.name, web.shop.colour, err })
            assert.matches("default.web.lisen", (select(2, show 'merge = true, web = { lisen = "b:2" }')))
            assert.matches("default.merge", (select(2, show 'merge = "yes"')))
        end)
    end)

    it("has a shipped example whose profiles are valid", function()
        local secret = ("x"):rep(32)
        for _, name in ipairs { "default", "staging", "production" } do
            local status, _, err = process.run(
                { cluster.usher, "config", "check", name, "--file", "contrib/profiles/config.lua" },
                { env = { USHER_SECRET = secret, USHER_ADMIN_PASSWORD = secret, USHER_DOOR_PASSWORD = secret } })
            assert.same({ 0, "" }, { status, err })
        end
    end)

    it("accepts a public URL with or without a path, and removes a trailing slash", function()
        assert.equal("https://a.example", show_web 'url = "https://a.example/"'.url)
        assert.equal("http://a.example:81/x/y-1", show_web 'url = "http://a.example:81/x/y-1/"'.url)
    end)

    it("rejects a public URL with a query, credentials or dot segments", function()
        for _, url in ipairs { "a.example", "https://a/?x", "https://u@a", "https://a/../x", "https://a//x" } do
            local web, err = show_web(("url = %q"):format(url))
            assert.is_false(web, url)
            assert.matches("default.web.url", err, 1, true)
        end
    end)

    it("names the punycode form for a host with other letters", function()
        for _, setting in ipairs { 'url = "http://zauberflöte.localhost:31600"', 'names = { "flöte.example" }' } do
            assert.matches("punycode", select(2, show_web(setting)), 1, true)
        end
        assert.truthy(show_web 'url = "http://xn--zauberflte-lcb.localhost:31600"')
    end)

    it("takes from `peers_file` the lines that are addresses, however an editor has saved them", function()
        local list, file = require("luv").fs_realpath(dir) .. "/list", dir .. "/config.lua"
        files.write(list, "\u{FEFF}b:1 \r\n# old:1\na:1\n\nbad:99999\n\t[::1]:2\rc:3")
        files.write(file, ('return { default = { nodes = { "a:1" }, peers_file = %q } }'):format(list))
        local _, out = process.run { cluster.usher, "config", "show", "--file", file, "-w", "json" }
        assert.same({ "a:1", "b:1", "[::1]:2", "c:3" }, json.decode(out).nodes)
    end)

    it("accepts address ranges for proxies, with a prefix length that fits", function()
        assert.same({ "10.0.0.0/8", "fd00::/64" }, show_web 'proxies = { "10.0.0.0/8", "fd00::/64" }'.proxies)
        assert.is_false((show_web 'proxies = { "10.0.0.0/33" }'))
        assert.is_false((show_web 'proxies = { "fd00::/129" }'))
    end)
end)
