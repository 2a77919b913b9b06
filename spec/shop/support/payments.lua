--- Runs a shop with a payment provider's plugin against a fake of that provider (spec/shop/support/payments).
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"
local realistic = require "spec.support.realistic"
local shim = require "spec.support.shim"
local json = require "cjson"

local M = { KEY = "live_key_of_the_fake_provider", TEST_KEY = "test_key_of_the_fake_provider",
    SECRET = "whsec_of_the_fake_provider" }

--- Returns the part of a profile that both plugins need, for fakes on these ports.
function M.profile(...)
    local origins = {}
    for i, port in ipairs { ... } do origins[i] = ('"http://127.0.0.1:%d"'):format(port) end
    return ([[outgoing = { %s }, plugins = { stripe = { secrets = { key = %q, webhook_secret = %q } },
        mollie = { secrets = { key = %q } } }]]):format(table.concat(origins, ", "), M.KEY, M.SECRET, M.KEY)
end

--- Waits until every node runs a provider's plugin.
function M.await(c, name)
    c:ready()
    for i = 1, c.n do
        process.wait_for(name .. " runs", 20, function()
            return select(2, c.web:get(i, ("/x/%s/return/none"):format(name))) == "There is no such payment.", c:logs()
        end)
    end
end

--- Installs a provider's plugin for the fake on `port`, and waits until every node runs it. `options.slow` allows
--- slow methods, and `options.per_second` is the setting `checkouts_per_second`.
function M.install(c, name, port, poll, options)
    options = options or {}
    local slow = ("slow_methods=%s"):format(options.slow or false)
    local pace = options.per_second and { "--set", "checkouts_per_second=" .. options.per_second } or {}
    process.wait_for("the cluster accepts plugins", 30, function()
        local status, out, err = c:run("plugin", "install", "usher:" .. name, "--yes", "--set", "poll=" .. poll,
            "--set", "api=http://127.0.0.1:" .. port, "--set", slow, table.unpack(pace))
        return status == 0, out .. err
    end)
    M.await(c, name)
end

local Shop = {}
Shop.__index = Shop

local function open_shop(name, poll, options)
    local port, control_port, web_port = cluster.free_port(), cluster.free_port(), cluster.free_port()
    local self = setmetatable({ name = name, port = port, control_port = control_port, seats = 0,
        web_port = tostring(web_port) }, Shop)
    options = options or {}
    local profile = options.stored and ("master_key = %q"):format(("m"):rep(32))
        or M.profile(self.port):gsub(M.KEY, options.key or M.KEY)
    local c = shim.new { n = 1, profile = ('web = { listen = "localhost:%d", %s }, %s, %s')
        :format(web_port, options.web or "", profile, options.profile or "") }
    self.c, c.web = c, curl.new(web_port)
    self.process = process.start({ "node", "spec/shop/support/payments/serve.mjs", name, tostring(self.port),
        tostring(self.control_port), M.KEY }, { out = c.dir .. "/provider.log" })
    c:must(1, "deploy-policy", "return policy { price = function() return 2500 end }")
    c:must(1, "add-event", "1", '[{"row":"A","seats":90}]', "--currency", "EUR",
        "--attributes", json.encode { title = realistic.title() })
    c:must(1, "add-event", "2", '[{"row":"A","seats":90}]', "--currency", "ISK")
    if options.stored then
        local prefix = "plugins." .. name
        process.wait_for("the cluster stores settings", 30, function()
            return c:call(1, "settings-set", ("%s.outgoing=http://127.0.0.1:%d"):format(prefix, port),
                prefix .. ".secrets.key=" .. M.KEY)
        end)
    end
    M.install(c, name, self.port, poll, options)
    self.process:await_ready()
    self.webhook_url = c.web:address(1, ("/x/%s/webhook"):format(name))
    self:fake("set", { webhookUrl = self.webhook_url, webhookSecret = M.SECRET })
    return self
end

--- Starts one node that sells seats for 25.00 EUR at event 1 and for 2500 ISK at event 2, and the provider's fake.
--- `options` is as for M.install, and `options.key` replaces M.KEY. With `options.stored`, the key is a stored
--- setting. `options.profile` is added to the profile, and `options.web` to its `web`.
function M.shop(name, poll, options)
    return cluster.set_up(function() return open_shop(name, poll, options) end)
end

function Shop:close()
    self.process:kill()
    shim.close(self.c)
end

--- Calls a method of the fake, and returns its result.
function Shop:fake(...) return select(2, curl.new(self.control_port):post(1, "/", { ... })).result end

--- Posts JSON as the guest, and returns the status and the body.
function Shop:post(path, fields)
    local jar = self.c.dir .. "/cookies"
    return self.c.web:post(1, path, fields, "-b", jar, "-c", jar)
end

--- Holds two seats as the guest, enters the contact details, and returns the order's ID.
function Shop:hold(event)
    self.seats = self.seats + 2
    local _, order = self:post("/shop/hold",
        { event = event or "1", seats = { "A" .. self.seats - 1, "A" .. self.seats } })
    self:post("/shop/contact",
        { order = order.order, contact = { name = realistic.name(self.seats), email = realistic.email(self.seats),
            consent = true, language = "de" } })
    return order.order
end

function Shop:request_payment(order, amount)
    return self:post(("/x/%s/pay"):format(self.name), { orders = { order }, amount = amount or 5000 })
end

--- Starts a payment, and returns the provider's ID of the checkout and the attempt's ID.
function Shop:check_out(order)
    local status, attempt = self:request_payment(order)
    assert(status == 200, json.encode(attempt) .. self.c:logs())
    return attempt.url:match "[^/]*$", attempt.payment
end

--- Waits until `command ID` responds with these fields. False stands for an absent field.
function Shop:wait_until(command, id, fields)
    process.wait_for(("%s has %s"):format(command, json.encode(fields)), 20, function()
        local object = self.c:must(1, command, id)
        for name, value in pairs(fields) do
            if (object[name] or false) ~= value then return nil, json.encode(object) .. self.c:logs() end
        end
        return true
    end)
end

--- Buys two seats, and returns the order's ID and the provider's ID of the checkout.
function Shop:buy(event)
    local order = self:hold(event)
    local checkout = self:check_out(order)
    self:fake("finish", checkout, "paid")
    self:wait_until("order", order, { status = "booked", paid = 5000 })
    return order, checkout
end

--- Returns the text of the first warning of `doctor` that matches `pattern`, or nil.
function Shop:warning(pattern)
    for _, row in ipairs(self.c:must(1, "doctor")) do
        if row.status == "warn" and row.text:find(pattern) then return row.text end
    end
end

return M
