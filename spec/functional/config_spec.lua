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
