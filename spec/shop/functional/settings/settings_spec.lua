-- Labels: slow
--- Settings that the cluster stores: they apply on every node without a restart, the profile wins, and secrets stay
--- unreadable.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"

local MASTER_KEY = ("m"):rep(32)
local PASSWORD, TOKEN = "relay-password", "sk_live_0123456789abcdef"

local PLUGIN = [[return plugin { name = "crm", version = "1", secrets = { "token" }, needs = { http = true },
    commands = { command { name = "crm-call", kind = "node", summary = "Call", args = { { "url", "string" } },
        run = function(ctx, req)
            local response, message, code = http { url = req.url, headers = { Authorization = ctx.secrets.token } }
            if not response then return nil, message, code end
            return { venue = ctx.venue }
        end } } }]]

describe("stored settings", function()
    local c, web, relay, server

    --- Runs a command as a user. Returns the decoded response, or nil and the error.
    local function as(user, i, ...)
        local client = assert(c:connect(i, 30))
        assert(client:call("AUTH", user, user .. "-password"))
        local reply, problem = client:call(...)
        client:close()
        return reply and json.decode(reply), problem
    end

    local function admin(i, ...) return (assert(as("admin", i, ...))) end

    local function rejection(user, ...)
        local reply, problem = as(user, 1, ...)
        assert.is_nil(reply)
        return problem
    end

    local function setting(i, name, user)
        for _, row in ipairs(as(user or "admin", i, "settings")) do
            if row.name == name then return row end
        end
    end

    local function wait_ready()
        for i = 1, c.n do
            process.wait_for("the cluster", 60, function()
                local status = c:call(i, "PING") and as("admin", i, "status")
                return status and status.ready and status.feature_level >= 4
            end)
        end
    end

    setup(function()
        local port, relay_port, dir = cluster.free_port(2), cluster.free_port(), cluster.directory()
        relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(relay_port) },
            { out = dir .. "/relay.out", err = dir .. "/relay.err" })
        relay.url, web = "smtp://127.0.0.1:" .. relay_port, curl.new(port)
        server = receiver.start(function() return 200 end)
        c = cluster.new { n = 2, start = false, profile = ([[master_key = %q, archive = %q, secret = "only a test",
            web = { listen = "localhost:%d", shop = { imprint = "From the profile" } },
            plugins = { own = { secrets = { key = "from the profile" } } },
            users = { admin = { password = "admin-password", access = "admin" },
                mara = { password = "mara-password", staff_role = "manager" } }]]):format(MASTER_KEY, dir .. "/archive",
            port) }
        for i = 1, c.n do c:start(i) end
        wait_ready()
        relay:await_ready()
    end)

    teardown(function()
        relay:kill()
        server:close()
        c:close()
    end)

    it("count no payment provider that lacks its key", function()
        admin(1, "install-plugin", "usher:mollie", "--yes")
        finally(function() admin(1, "change-plugin", "mollie", "remove") end)
        process.wait_for("the step is open", 20, function()
            return admin(1, "shop-features")[1] and not admin(1, "checklist")[4].done
        end)
    end)

    it("change the shop and the time zone on every node", function()
        assert.is_false(admin(1, "checklist")[1].done)
        local response = as("mara", 1, "settings-set", "web.shop.name=Théâtre <b>", "web.shop.time_zone=Asia/Tokyo",
            "web.shop.languages=fr, de", "web.shop.colour=#8a1538")
        assert.equal(4, #response.changed)
        admin(1, "add-event", "1", "A 1-4", "--attributes", '{"start":"2087-05-01T10:00:00Z"}')
        for i = 1, c.n do
            assert.equal("Théâtre <b>", setting(i, "web.shop.name").value)
            local shop = select(2, web:get(i, "/shop/settings"))
            assert.same({ "Théâtre <b>", { "fr", "de" }, "#8a1538", "From the profile" },
                { shop.name, shop.languages, shop.colour, shop.imprint })
            assert.equal("Asia/Tokyo", admin(i, "event", "1").time_zone)
        end
        assert.is_true(admin(1, "checklist")[1].done)
        assert.equal("mara", admin(1, "audit", "--kind", "setting")[1].user)
        admin(2, "settings-set", "web.shop.colour=")
        admin(2, "reload")
        assert.same({ "Théâtre <b>" }, { admin(2, "config").web.shop.name, admin(2, "config").web.shop.colour })
    end)

    it("yield to the profile, and store nothing of a bad request", function()
        assert.same({ "profile", "From the profile" },
            { setting(1, "web.shop.imprint").locked, setting(1, "web.shop.imprint").value })
        for _, case in ipairs {
            { "CONFLICT", "web.shop.imprint=x" }, { "CONFLICT", "plugins.own.secrets.other=x" },
            { "BADARG", "web.shop.time_zone=Mars/Base" }, { "BADARG", "web.shop.terms=javascript:alert(1)" },
            { "BADARG", "web.shop.name=a\r\nb" }, { "BADARG", "web.shop.nmae=x" }, { "BADARG", "secret=x" },
            { "BADARG", "mail.ca=/etc/passwd" }, { "BADARG", "mail.relay=smtp://127.0.0.1:1" }, { "BADARG", "name" },
            { "BADARG", "web.shop.logo=data:image/png;base64," .. ("A"):rep(48000) },
        } do
            assert.matches("^" .. case[1], rejection("admin", "settings-set", "web.shop.currency=CHF", case[2]))
        end
        assert.is_false(setting(1, "web.shop.currency").set)
    end)

    it("let only an admin see and change the relay, the providers and the backups", function()
        for _, name in ipairs { "mail.user", "plugins.crm.secrets.token", "offsite.region" } do
            assert.matches("^NOPERM", rejection("mara", "settings-set", name .. "=x"))
            assert.matches("^NOPERM", rejection("mara", "store-settings", json.encode { [name] = false }))
        end
        assert.is_nil(setting(1, "mail.relay", "mara"))
    end)

    it("send mail through a stored relay, whose password a new host needs again", function()
        assert.matches("^CONFLICT", rejection("admin", "settings-test-mail", "ann@example.org"))
        admin(1, "settings-set", "mail.relay=" .. relay.url, "mail.from=tickets@venue.example", "mail.tls=none",
            "mail.password=" .. PASSWORD)
        assert.is_true(admin(2, "settings-test-mail", "ann@example.org").sent)
        assert.matches("Test from", json.decode(relay:output():match "([^\n]+)\n$").headers.subject)
        assert.matches("550 no such user", rejection("admin", "settings-test-mail", "unknown@example.org"))
        assert.same({ name = "mail.password", set = true, secret = true }, setting(2, "mail.password"))
        for _, change in ipairs { "mail.relay=smtp://localhost:1", "mail.tls=required" } do
            assert.matches("^CONFLICT mail.password", rejection("admin", "settings-set", change))
        end
        admin(1, "settings-set", "mail.from=box@venue.example")
    end)

    it("give a plugin its secret, which goes only to the host that it was entered for", function()
        admin(1, "install-plugin", json.encode { ["plugin.lua"] = PLUGIN }, "--yes")
        admin(1, "settings-set", "plugins.crm.secrets.token=" .. TOKEN, "plugins.crm.outgoing=" .. server.url)
        setting(2, "mail.relay") -- This waits for the node.
        -- The server responds only while this process waits for another.
        local _, out, err = process.run({ cluster.usher, "--user", "admin", "--at", c.nodes[2].address, "crm-call",
            server.url }, { env = { USHER_PASSWORD = "admin-password" } })
        assert.matches("Théâtre <b>", out .. err)
        assert.equal(TOKEN, server.requests[1].headers.authorization)
        assert.matches("^NOPERM", rejection("admin", "crm-call", "http://127.0.0.1:" .. c.nodes[1].port))
        assert.matches("^CONFLICT", rejection("admin", "settings-set", "plugins.crm.outgoing=http://127.0.0.1:1"))
    end)

    it("leave no secret readable in files, logs or responses", function()
        admin(1, "backup", "one.usher")
        admin(2, "snapshot")
        local responses = {}
        for i, words in ipairs { { "settings" }, { "config" }, { "log" }, { "audit" }, { "doctor" },
            { "plugin", "show", "crm" } } do
            responses[i] = json.encode(admin(1, table.unpack(words)))
        end
        files.write(c.dir .. "/responses", table.concat(responses))
        local function found(text)
            return select(2, process.run { "grep", "-rlaF", "--exclude=config.lua", "-e", text, c.dir,
                admin(1, "config").archive.dir })
        end
        assert.matches("snapshot", found "box@venue.example") -- The search does see stored values.
        for _, secret in ipairs { PASSWORD, TOKEN, MASTER_KEY } do assert.equal("", found(secret)) end
    end)

    it("survive a restart, and are reported on a node with another master key", function()
        c:stop(2)
        files.write(c.config, (files.read(c.config):gsub(MASTER_KEY, ("x"):rep(32))))
        c:start(2)
        wait_ready()
        assert.equal("Théâtre <b>", setting(2, "web.shop.name").value)
        assert.matches("does not open", setting(2, "mail.relay").problem)
        assert.matches('"check":"settings"', json.encode(admin(2, "doctor")))
        assert.is_nil(setting(1, "mail.relay").problem)
        admin(1, "settings-set", "mail.relay=", "mail.from=", "mail.tls=", "mail.password=")
        assert.matches("no mail relay", rejection("admin", "settings-test-mail", "ann@example.org"))
    end)
end)
