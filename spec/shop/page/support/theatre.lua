--- The fixture for the browser specs: a cluster with an open shop, a hall with stalls and a circle, and prices with
--- fees.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local realistic = require "spec.support.realistic"

local M = {}

local POLICY = [[
local rules = require "usher.rules"
return policy {
    name = "playhouse",
    hold_ttl = "10m", hold_max = "30m",
    rules = { rules.max_per_customer(10), rules.accessible { companions = 3 },
        rules.no_orphans { aisles = true, feasible = "block" } },
    price = rules.price_zones {
        premium = { 6800, student = 3400 },
        stalls = { 4900, student = 2450, wheelchair = 2450 },
        circle = { 3200, student = 1600 },
        default = 1500,
    },
    charges = {
        { text = "Booking fee", per = "ticket", price = 150, refundable = false },
        { text = "VAT 7 %, included", percent = 7, included = true },
    },
}
]]

--- Returns the hall's rows in the format that `add-chart` accepts.
function M.hall()
    local rows = {}
    for i = 1, 11 do
        local seats = math.min(14 + i, 22) // 2 * 2
        local side = (seats - 10) // 2
        rows[i] = { row = string.char(64 + i), seats = seats, section = "Stalls", aisles = { side, seats - side },
            category = i <= 3 and "premium" or "stalls" }
    end
    rows[11].accessible, rows[11].companion = { 1, 22 }, { 2, 3, 20, 21 }
    for i = 1, 4 do
        rows[#rows + 1] = { row = ("ABCD"):sub(i, i):rep(2), seats = 24, section = "Circle", aisles = { 7, 17 },
            category = "circle" }
    end
    return rows
end

--- Starts a mail relay whose output `spec/shop/page/support/inbox.js` reads. It ends with the cluster.
local function start_relay(c, port)
    c.mails = c.dir .. "/relay.out"
    local relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(port) },
        { out = c.mails, err = c.dir .. "/relay.err" })
    local close = c.close
    function c.close(...)
        relay:kill()
        relay:wait(10)
        return close(...)
    end
    relay:await_ready()
end

local SHOP = { 'name = "The Playhouse"', 'imprint = "The Playhouse, 12 Harbour Street"', 'time_zone = "Europe/London"',
    'languages = { "en", "de", "fr", "es" }' }
local TEST_PAY = 'plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }'
local MAIL = 'mail = { from = "tickets@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" }'

--- Returns the source of a table's keys, with each of the `defaults` that it lacks. A profile cannot repeat a key.
local function with_defaults(source, defaults)
    source = source or ""
    local own_keys = source:gsub("%b{}", "")
    for _, default in ipairs(defaults) do
        if not own_keys:find("%f[%w_]" .. default:match "^%S+ =") then source = default .. ", " .. source end
    end
    return source
end

local function open(options)
    local n, relay_port = options.n or 3, options.mail and cluster.free_port()
    local port, dir = cluster.free_port(n), cluster.directory()
    cluster.write(dir .. "/policy.lua", options.policy or POLICY)
    local new = options.new or cluster.new
    local url = options.own_url and ("http://%s:%d"):format(realistic.host("shop", "localhost"), port) or nil
    local web = with_defaults(options.web, { url and ("url = %q"):format(url) })
    local rest = with_defaults(options.profile, relay_port and { TEST_PAY, MAIL:format(relay_port) } or {})
    local c = new { n = n, profile = ('web = { listen = "localhost:%d", shop = { %s }, %s }, policy = %q, %s')
        :format(port, with_defaults(options.shop, SHOP), web, dir .. "/policy.lua", rest) }
    c.web, c.shop_url = port, url
    if relay_port then start_relay(c, relay_port) end
    return c
end

--- Starts a cluster of `n` nodes that serves the built-in pages. `shop`, `web` and `profile` are Lua source for
--- extra keys in those tables. `new` replaces cluster.new. `own_url` gives the first node a drawn host name, which
--- becomes `web.url` and the address of the scenes' pages. `mail` adds a relay, and allows the plugin test-pay.
---@param options { n: integer?, shop: string?, web: string?, profile: string?, policy: string?, new: function?,
--- own_url: boolean?, mail: boolean? }?
function M.open(options)
    return cluster.set_up(function() return open(options or {}) end)
end

--- Installs a shipped plugin without a rehearsal. The other arguments are for `usher plugin install`.
function M.install(c, name, ...)
    local arguments = { "plugin", "install", "usher:" .. name, "--yes", "--no-test", "--force", ... }
    process.wait_for(name .. " is installed", 20, function() -- A new cluster takes a moment to accept plugins.
        local status, out, err = c:run(table.unpack(arguments))
        return status == 0, out .. err
    end)
end

--- Adds an event on the given chart. `more` holds extra attributes.
function M.show(c, id, title, start, chart, more)
    local about = { title = title, start = start, zone = "Europe/London", place = "Great hall" }
    for key, value in pairs(more or {}) do about[key] = value end
    c:must(1, "add-event", id, chart, "--currency", "EUR", "--attributes", json.encode(about))
end

--- Adds the events that the scenes refer to by ID: 1 and 2 have available seats, 3 is sold out, and 4 has a standing
--- area.
function M.season(c)
    c:must(1, "add-chart", "hall", json.encode(M.hall()))
    M.show(c, "1", "A Midsummer Night’s Dream", "2086-01-08T19:30:00Z", "hall")
    M.show(c, "2", "The Seagull", "2086-01-15T19:30:00Z", "hall")
    M.show(c, "3", "Chamber Music at Noon", "2086-01-17T12:00:00Z", '[{"row":"A","seats":4}]')
    c:must(1, "book", "3", "zoe", "A1..A4")
    M.show(c, "4", "Late Jazz", "2086-01-18T21:00:00Z", json.encode {
        areas = { { name = "FLOOR", capacity = 200 } }, rows = { { row = "A", seats = 12, category = "circle" } } })
end

return M
