-- Labels: slow tools
--- Tests the shop embedded in a venue's own site, with payment on a third site.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local nginx = require "spec.shop.page.support.nginx"
local play = require "spec.shop.page.support.play"
local process = require "spec.support.process"
local theatre = require "spec.shop.page.support.theatre"

describe("the embedded shop", function()
    local c, payments, proxy, env
    setup(function()
        local port = cluster.free_port(2)
        local url = ("https://tickets.test:%d/tickets"):format(port)
        env = { SHOP = url, SITE = "https://theatre.test:" .. port }
        c = theatre.open { n = 1, web = ('url = %q, checkout = "https://pay.test:%d/", embed = { %q }'):format(
            url, port, env.SITE) }
        theatre.show(c, "1", "The Seagull", "2086-01-15T19:30:00Z", json.encode(theatre.hall()))
        env.USHER_KEY = c:must(1, "key", "create", "shop", "--access", "client").key
        payments = process.start({ "node", "contrib/example-shop/shop.mjs", tostring(port + 1) },
            { out = c.dir .. "/shop.log",
                env = { USHER = "http://localhost:" .. c.web, USHER_URL = url, USHER_KEY = env.USHER_KEY } })
        local certificate, key = nginx.certificate(c.dir)
        local function site(name, rule)
            return ("server { listen 127.0.0.1:%d ssl; server_name %s; location / { %s } }"):format(port, name, rule)
        end
        proxy = nginx.start(c.dir, port, ("ssl_certificate %s; ssl_certificate_key %s;"):format(certificate, key)
            .. site("tickets.test", ("proxy_pass http://127.0.0.1:%d;"):format(c.web))
            .. site("pay.test", ("proxy_pass http://localhost:%d;"):format(port + 1))
            .. site("theatre.test", ([[default_type text/html; return 200 '<!doctype html><h1>Our theatre</h1>
                <script src="%s/embed.js"></script><usher-seats event="1"></usher-seats>';]]):format(url)))
    end)
    teardown(function()
        payments:kill()
        proxy:kill()
        c:close()
    end)

    it("holds seats, notifies the site, and recognizes the buyer after payment", function()
        play(c, "buyer/elsewhere", "embed", { env = env })
    end)

    it("continues in the top window if the frame gets no cookie, and holds nothing before", function()
        play(c, "buyer/elsewhere", "withoutCookies", { env = env })
    end)
end)
