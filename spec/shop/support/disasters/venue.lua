--- The venue of a generated disaster: machines with a node each, a store, a relay, a fake Stripe, and its buyers.
local Witness = require "spec.support.feed"
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local http = require "socket.http"
local json = require "cjson"
local laws = require "spec.shop.support.disasters.laws"
local ltn12 = require "ltn12"
local payments = require "spec.shop.support.payments"
local process = require "spec.support.process"
local stores = require "spec.support.store"
local uv = require "luv"

local M = {}

local PRICE, SEATS, SECONDS = 2500, 200, 120

local PROFILE = [[return { default = { nodes = { NODES }, data = "DIR/disk", master_key = file "DIR/key",
    archive = { dir = "DIR/disk/archive", offsite_wait = "60s", alive_for = "4s" },
    web = { listen = "localhost:WEB", url = "http://localhost:WEB", proxies = { "127.0.0.1" } },
    mail = { from = "tickets@venue.example", relay = "smtp://127.0.0.1:RELAY", tls = "none" }, WEBHOOKS, PAYMENTS } }]]

---@class DisasterSale
---@field order string
---@field seat string
---@field checkout string The provider's ID.
---@field attempt string
---@field is_paid? boolean

local Venue = {}
Venue.__index = Venue

function M.shell(...)
    local status, out, err = process.run { ... }
    assert(status == 0, out .. err)
    return out
end

--- Returns a path on machine i.
function Venue:path(i, name) return ("%s/machine-%d/%s"):format(self.dir, i, name) end

function Venue:data(i) return self:path(i, "disk/default/" .. self.c.nodes[i].address) end

--- Runs `usher` on machine i. Returns its status, its output and its messages.
function Venue:usher(i, name, ...)
    local env = { USHER_ADDR = "" }
    for variable, value in pairs(stores.ENV) do env[variable] = value end
    return process.run({ cluster.usher, name, "--file", self:path(i, "config.lua"), ... },
        { env = env, seconds = SECONDS })
end

--- Sets machine i up anew, with the profile and the recovery key that was written down last.
function Venue:install(i)
    M.shell("rm", "-rf", self:path(i, ""))
    M.shell("mkdir", "-p", self:path(i, "disk"))
    files.write(self:path(i, "key"), self.master_key .. "\n")
    files.write(self:path(i, "config.lua"), (self.profile:gsub("DIR/", self:path(i, ""))))
end

--- Takes one of machine i's own files away, until `put_file_back`.
function Venue:mislay(i, name)
    assert(os.rename(self:path(i, name), self:path(i, "mislaid")))
    self.mislaid[i] = name
end

--- Returns whether machine i has lacked a file.
function Venue:put_file_back(i)
    local name = self.mislaid[i]
    self.mislaid[i] = nil
    return name and assert(os.rename(self:path(i, "mislaid"), self:path(i, name)))
end

--- Starts node i unless it runs, and waits until it listens or has refused to start.
function Venue:start(i, ...)
    local c, node = self.c, self.c.nodes[i]
    if c:running(i) then return end
    node.log_start, c.config = node.process and #node.process:output() + 1 or 1, self:path(i, "config.lua")
    c:start(i, ...)
    process.wait_for("the start", SECONDS, function() return not c:running(i) or self:log(i):find " serves on " end)
end

--- Returns what node i has logged since its last start.
function Venue:log(i) return self.c.nodes[i].process:output():sub(self.c.nodes[i].log_start) end

function Venue:start_all() for i = 1, self.n do self:start(i) end end

--- Sends a signal to the nodes in `list`, or to all, and waits until they have ended.
function Venue:halt(signal, list)
    for _, i in ipairs(list or self.all) do self.c.nodes[i].process:signal(signal) end
    for _, i in ipairs(list or self.all) do self.c.nodes[i].process:wait(SECONDS) end
end

--- Returns the number of a node that serves requests, or nil.
function Venue:ready_node()
    for i = 1, self.n do
        local status = self.c:running(i) and self.c:json(i, "status")
        if status and status.ready and status.role == "leader" then return i end
    end
end

--- Runs a command on the leader, and repeats it until it succeeds.
function Venue:must(...)
    local words = { ... }
    return process.wait_for(table.concat(words, " "), SECONDS, function()
        return self.c:json(self:ready_node() or 1, table.unpack(words))
    end)
end

function Venue:state() return laws.state(function(...) return self:must(...) end) end

-- ---- Buyers -------------------------------------------------------------------------

local function request(port, path, headers, fields)
    local body, parts = fields and json.encode(fields), {}
    headers["content-type"], headers["content-length"] = body and "application/json", body and #body
    local _, status, received = http.request { url = ("http://localhost:%d%s"):format(port, path), redirect = false,
        method = body and "POST" or "GET", headers = headers, source = body and ltn12.source.string(body),
        sink = ltn12.sink.table(parts) }
    headers.cookie = headers.cookie or received and (received["set-cookie"] or ""):match "^[^;]+"
    local text = table.concat(parts)
    return status == 200 and body and json.decode(text) or nil, text
end

--- Calls a method of the fake provider.
function Venue:provider(...) return assert(request(self.control_port, "/", {}, { ... })).result end

--- Takes a new guest to the provider's page, with the first seat that the shop offers.
---@return DisasterSale? sale, string? why
function Venue:check_out()
    local i = self:ready_node()
    local seats, number = i and self.c:json(i, "seats", "1"), 1
    if not seats then return nil, "no node serves" end
    while seats.taken["A" .. number] do number = number + 1 end
    self.guests = self.guests + 1
    local port, seat = self.web_port + i - 1, "A" .. number
    local headers = { ["x-forwarded-for"] = ("10.0.%d.%d"):format(self.guests >> 8 & 255, self.guests & 255) }
    local held, why = request(port, "/shop/hold", headers, { event = "1", seats = { seat } })
    if not held then return nil, why end
    request(port, "/shop/contact", headers, { order = held.order,
        contact = { name = "Ann", email = ("buyer%d@example.org"):format(self.guests), consent = true } })
    local attempt, reason = request(port, "/x/stripe/pay", headers, { orders = { held.order }, amount = PRICE })
    if not attempt then return nil, reason end
    local sale = { order = held.order, seat = seat, checkout = attempt.url:match "[^/]*$", attempt = attempt.payment }
    self.sales[sale.checkout] = sale
    return sale
end

--- Pays at the provider, and returns to the shop if that runs.
---@param sale DisasterSale
function Venue:pay(sale)
    if not sale.is_paid then self:provider("finish", sale.checkout, "paid") end
    sale.is_paid = true
    local i = self:ready_node()
    if i then request(self.web_port + i - 1, "/x/stripe/return/" .. sale.attempt, {}) end
end

--- Returns a sale that the shop has confirmed, or nil and the reason.
function Venue:try_to_buy()
    local sale, why = self:check_out()
    if not sale then return nil, why end
    self:pay(sale)
    local i = self:ready_node() or 1
    local order = self.c:json(i, "order", sale.order, "--linearizable")
    for _, invoice in ipairs(self.c:json(i, "list-invoices") or {}) do
        self.invoices[invoice.number] = self.invoices[invoice.number] or {}
        self.invoices[invoice.number][invoice.order] = true
    end
    return order and order.status == "booked" and sale or nil, "the order is not booked"
end

--- Returns how many refunds the provider has made, and how many mails buyers have got.
---@return string
function Venue:outside_effects()
    local refunds = 0
    for _, payment in ipairs(self:provider("get", "payments")) do refunds = refunds + #payment.refunds end
    return ("%d refunds and %d mails"):format(refunds, select(2, self.fakes[1]:output():gsub("buyer%d+@[^\n]*\n", "")))
end

function Venue:buy() return process.wait_for("a sale", SECONDS, function() return self:try_to_buy() end) end

-- ---- Opening and closing ------------------------------------------------------------

--- Derives the master key from a recovery key, which it writes down. Without one, it makes a new key.
function Venue:write_down(recovery_key)
    if recovery_key then files.write(self.dir .. "/recovery-key", recovery_key) end
    self.master_key = M.shell(cluster.usher, "config", "recovery-key", recovery_key and self.dir .. "/recovery-key")
        :match "%x+"
end

local function open(n)
    local c = cluster.new { n = n, start = false }
    local api_port, relay_port = cluster.free_port(), cluster.free_port()
    local self = setmetatable({ c = c, n = n, dir = uv.fs_realpath(c.dir), all = {}, guests = 0, sales = {},
        invoices = {}, mislaid = {}, web_port = cluster.free_port(n), control_port = cluster.free_port() }, Venue)
    self.fakes = {
        process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(relay_port) },
            { out = c.dir .. "/relay.out" }),
        process.start({ "node", "spec/shop/support/payments/serve.mjs", "stripe", tostring(api_port),
            tostring(self.control_port), payments.KEY }, { out = c.dir .. "/provider.out" }) }
    self.store, self.witness = stores.start(), Witness.new()
    self.profile = PROFILE:gsub("%u+", { NODES = c:addresses():gsub("[^,]+", '"%0"'), WEB = self.web_port,
        RELAY = relay_port, WEBHOOKS = self.witness.profile, PAYMENTS = payments.profile(api_port) })
    self:write_down()
    for i = 1, n do
        self.all[i] = i
        self:install(i)
        self:start(i)
        assert(c:running(i), self:log(i))
    end
    self:must("deploy-policy", ("return policy { price = function() return %d end }"):format(PRICE))
    for _, fake in ipairs(self.fakes) do fake:await_ready() end
    c.web = require("spec.support.curl").new(self.web_port)
    payments.install(c, "stripe", api_port, "1s")
    for _, name in ipairs { "mail", "invoices" } do
        local status, out, err = c:run("plugin", "install", "usher:" .. name, "--yes")
        assert(status == 0, out .. err)
    end
    self:must("settings-set", self.store:settings())
    self:must("add-event", "1", "A 1-" .. SEATS, "--currency", "EUR", "--attributes", '{"start":"2099-07-01T20:00Z"}')
    self:must("set-seller", "Playhouse", "Quay 1", "20095", "Hamburg", "DE", "DE123456789", "--zone", "UTC")
    return self
end

--- Starts a venue with `n` machines.
function M.open(n) return cluster.set_up(function() return open(n) end) end

--- Ends all processes. The files stay if `keeps_files` is true.
function Venue:close(keeps_files)
    for _, fake in ipairs(self.fakes) do fake:kill() end
    self:halt "sigkill"
    self.witness:close()
    if keeps_files then return self.store.process:kill() end
    self.store:close()
    self.c:close()
end

return M
