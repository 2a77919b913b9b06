--- Tests that the node enforces staff roles on every interface. Requests go to a follower, so writes are forwarded.
local process = require "spec.support.process"
local json = require "cjson"
local shared = require "spec.functional.access.staff_roles_setup"

local clients, outcome = shared.clients, shared.outcome

describe("staff roles", function()
    local c, root, follower

    local function post(key, command, arguments)
        return c.web:post(follower, "/v1/" .. command, arguments or {}, "-H", "Authorization: Bearer " .. key)
    end

    setup(function() c, root, follower = shared.open() end)
    teardown(shared.close)

    it("reach the leader with a forwarded request, apart from the user's other roles", function()
        for role, expected in pairs { door = { "client", 0 }, cashier = { "operator", 1 } } do
            local seen = clients[role]:json "leader-sees"
            assert.same({ role, table.unpack(expected) }, { seen.role, seen.access, seen.roles })
        end
        assert.is_nil(clients.desk:json("leader-sees").role)
    end)

    it("apply to MULTI, and give no console, scripts, backup, cluster details or metrics", function()
        assert.equal("OK", outcome("door", "MULTI"))
        assert.equal("NOPERM", outcome("door", "book", "1", "eve", "A3"))
        assert.equal("OK", outcome("door", "DISCARD"))
        assert.equal("OK", outcome("cashier", "MULTI"))
        assert.equal("QUEUED", clients.cashier:call("book", "1", "eve", "A3"))
        assert.equal("OK", outcome("cashier", "DISCARD"))
        assert.equal("NOPERM", outcome("manager", "USHER.SESSION"))
        assert.equal("NOPERM", outcome("manager", "USHER.RUN", "x", "return 1"))
        assert.equal("NOPERM", outcome("manager", "USHER.BACKUP"))
        assert.is_nil(clients.manager:call("INFO"):find("leader:", 1, true))
        assert.equal(403, (c.web:get(follower, "/metrics", "-u", "manager:secret")))
    end)

    it("apply to a node script's commands and to what they call", function()
        assert.equal("NOPERM", outcome("door", "my-book", "1", "cy", "A4"))
        assert.equal("OK", outcome("cashier", "my-book", "1", "cy", "A4"))
        assert.equal("NOPERM", outcome("manager", "my-log"))
    end)

    it("do not change what access levels and role names mean", function()
        assert.equal("NOPERM", outcome("named", "orders"))
        assert.equal("NOPERM", outcome("desk", "key", "list"))
        assert.same({ name = "desk", access = "operator", roles = {} }, clients.desk:json "whoami")
    end)

    it("let a manager give and revoke staff logins, but no other keys", function()
        local shop = root("key", "create", "shop", "--access", "admin").key
        local boss = clients.manager:json("key", "create", "Zoë", "--staff-role", "manager").key
        local status, created = post(boss, "key", { action = "create", name = "gate", staff_role = "door" })
        assert.equal(200, status)
        local _, who = post(created.key, "whoami")
        assert.same({ "key:gate", "door" }, { who.name, who.staff_role })
        assert.equal(403, (post(created.key, "book", { event = "1", customer = "x", seats = { "A9" } })))
        assert.equal(403, (post(created.key, "key")))
        assert.equal(403, (post(boss, "key", { action = "create", name = "x" })))
        assert.equal(403, (post(boss, "key", { action = "create", name = "x", access = "admin" })))
        assert.equal(400, (post(boss, "key", { action = "create", name = "x", access = "admin", staff_role = "door" })))
        assert.equal(403, (post(boss, "key", { action = "revoke", name = "shop" })))
        local _, listed = post(boss, "key")
        assert.is_nil(json.encode(listed):find "shop")
        assert.equal(200, (post(boss, "key", { action = "revoke", name = "gate" })))
        process.wait_for("the key stops working", 20, function() return post(created.key, "whoami") == 401 end)
        assert.equal(200, (post(shop, "nodes")))
    end)

    it("apply when a request of a user or an API key is rehearsed", function()
        local policy = [[return policy { commands = { command { name = "note", access = "operator",
            staff_role = "cashier", run = function(tx)
                if tx.user.staff_role ~= "cashier" then deny { code = "NOPERM", message = "cashiers only" } end
                tx:set("note", tx.now)
                return true
            end } } }]]
        local key = root("key", "create", "till", "--staff-role", "cashier").key
        root("deploy-policy", json.encode { ["policy.lua"] = policy })
        process.wait_for("the follower has the policy", 20, function() return outcome("cashier", "note") == "OK" end)
        assert.equal(200, (post(key, "note")))
        local report = clients.root:json("policy", "rehearse", policy, "--last", "2")
        assert.same({ 2, 2 }, { report.requests, report.same })
    end)
end)
