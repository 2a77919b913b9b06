-- Labels: slow tools
--- Tests the shop and the box office in a real browser, served by nginx under a sub-path.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local json = require "cjson"
local nginx = require "spec.shop.page.support.nginx"
local play = require "spec.shop.page.support.play"
local process = require "spec.support.process"
local shim = require "spec.support.shim"
local theatre = require "spec.shop.page.support.theatre"

describe("the shop behind nginx", function()
    local c, proxy, port, env

    local function open(n, url, keys)
        c = theatre.open { n = n, new = shim.new,
            web = ("files = %q, %s"):format(require("luv").cwd() .. "/spec/data/looks", keys or ""),
            shop = 'logo = "/page/logo.svg"' }
        theatre.show(c, "1", "The Seagull", "2086-01-15T19:30:00Z", json.encode(theatre.hall()))
        local faults, peers = {}, {}
        for i, node in ipairs(c.nodes) do
            faults[i], peers[i] = ("%s/faults-%d"):format(c.shim_dir, i), tostring(node.port)
        end
        env = { SHOP = url, FAULT_FILES = table.concat(faults, " "), PEER_PORTS = table.concat(peers, " "),
            USHER_KEY = c:must(1, "key", "create", "spec", "--access", "admin").key }
    end
    local function servers()
        local lines = {}
        for i = 1, c.n do lines[i] = ("server 127.0.0.1:%d;"):format(c.web + i - 1) end
        return table.concat(lines)
    end
    before_each(function() port, proxy = cluster.free_port(2), nil end)
    after_each(function()
        if proxy then
            proxy:kill()
            proxy:wait(10)
        end
        shim.close(c)
    end)

    it("stays live and books through a partition and a crash with a plain proxy_pass", function()
        local url = ("http://theatre.test:%d/tickets"):format(port)
        open(3, url, ('url = %q, proxies = { "127.0.0.0/8" }'):format(url))
        proxy = nginx.start(c.dir, port, ([[upstream usher { %s }
            server { listen 127.0.0.1:%d; location /tickets { proxy_pass http://usher; } }]]):format(servers(), port))
        local web = curl.new(port)
        assert.equal("public", select(2, web:post(1, "/tickets/v1/whoami", {})).access)
        assert.equal(401, (web:post(1, "/tickets/v1/close-event", { event = "1" })))
        play(c, "buyer/proxied", "staff", { env = env })
        play(c, "buyer/proxied", "survives", { env = env, seconds = 240 })
    end)

    it("works over HTTPS with the shipped configuration, which exposes only the shop", function()
        local url = ("https://tickets.test:%d/tickets"):format(port)
        open(3, url, ('url = %q, proxies = { "127.0.0.0/8" }'):format(url))
        proxy = nginx.start_shipped(c.dir, port, {
            ["10%.0%.0%.(%d):8000"] = function(i) return "127.0.0.1:" .. c.web + tonumber(i) - 1 end,
            ["192%.0%.2%.0/24"] = "127.0.0.9",
            ['\n    "~^/%('] = '\n    "~^/tickets/(',
            ["location / {"] = "location /tickets/ {",
        })
        local function status(path, from)
            return tonumber((select(2, process.run { "curl", "-sk", "--path-as-is", "-o",
                "/dev/null", "-w", "%{http_code}", "--interface", from, "--connect-to", "::127.0.0.1", url .. path })))
        end
        for _, path in ipairs { "/v1/events", "/staff", "/metrics", "/readyz", "/openapi.json", "/tickets/v1/events",
            "/shop/../v1/events", "/shop/..%2fv1/events", "//v1/events", "/x/../v1/events" } do
            assert.equal(403, status(path, "127.0.0.1"), path)
        end
        local public = 0
        for paths in files.read "docs/start/go-live.md":gmatch "\n|([^|]*)|[^|]*| everyone |" do
            for path in paths:gmatch "`(.-)`" do
                assert.not_equal(403, status(path, "127.0.0.1"), path)
                public = public + 1
            end
        end
        assert.is_true(public >= 10)
        assert.equal(404, status("/x/none/", "127.0.0.1")) -- It has reached a node.
        assert.same({ 200, 200 }, { status("/v1/events", "127.0.0.9"), status("/staff", "127.0.0.9") })
        play(c, "buyer/proxied", "survives", { env = env, seconds = 240 })
    end)

    it("keeps the map up to date when the proxy buffers streams and strips the sub-path", function()
        open(1, ("http://localhost:%d/box/office"):format(port))
        proxy = nginx.start(c.dir, port, ([[server { listen 127.0.0.1:%d; location /box/office/ {
            proxy_pass http://127.0.0.1:%d/; proxy_ignore_headers X-Accel-Buffering; } }]]):format(port, c.web))
        play(c, "buyer/proxied", "silent", { env = env })
    end)
end)
