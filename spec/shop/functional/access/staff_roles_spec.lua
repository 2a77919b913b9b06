-- Labels: slow
--- Tests that the node enforces staff roles on every interface. Requests go to a follower, so writes are forwarded.
local process = require "spec.support.process"
local json = require "cjson"
local shared = require "spec.functional.access.staff_roles_setup"

local clients, outcome = shared.clients, shared.outcome

local ROLES = { "door", "cashier", "manager" }
local RANKS = { door = 1, cashier = 2, manager = 3, none = 4 }

--- Commands whose lowest role must not change by accident.
local LOWEST_ROLE = {
    door = "events seats admit scan admissions ticket order search",
    cashier = "book hold confirm cancel move pay refund reserve orders block takings",
    manager = "add-event set-event remove-event restore-event cancel-event set-code codes forget sales audit key",
    none = [[status nodes doctor health log monitor config ps kill scripts webhooks get set keys policy policies
        deploy-policy rollback-policy plugin install-plugin change-plugin backup snapshot drain add-node]],
}

describe("staff roles", function()
    local c, root, follower

    setup(function() c, root, follower = shared.open '{ menu = { { "Door", "/door" }, { "Books", "/manager" } } }' end)
    teardown(shared.close)

    it("admit each command from its lowest role on, and list it in `permissions`", function()
        local definitions = {}
        for _, definition in ipairs(root "commands") do definitions[definition.name] = definition end
        for role, names in pairs(LOWEST_ROLE) do
            for name in names:gmatch "%S+" do assert.equal(role, definitions[name].staff_role, name) end
        end
        for _, role in ipairs(ROLES) do
            local listed = {}
            for _, name in ipairs(clients[role]:json "permissions") do listed[name] = true end
            for name, definition in pairs(definitions) do
                local permitted = RANKS[role] >= RANKS[definition.staff_role]
                assert.equal(permitted, listed[name] == true, role .. " " .. name)
                assert.equal(permitted and "BADARG" or "NOPERM", outcome(role, name, "--no-such-option"),
                    role .. " " .. name)
            end
        end
    end)

    it("let a cashier sell at the list price, and door staff admit", function()
        assert.equal("NOPERM", outcome("door", "book", "1", "ann", "A1"))
        assert.equal("NOPERM", outcome("cashier", "book", "1", "ann", "A1", "--set-price", "1"))
        assert.equal("OK", outcome("manager", "book", "1", "bob", "A2", "--set-price", "1"))
        local order = clients.cashier:json("book", "1", "ann", "A1").order
        assert.equal("NOPERM", outcome("door", "search", "ann"))
        assert.equal(order, process.wait_for("the follower has the order", 20, function()
            return (clients.door:json("search", "ann", "--event", "1") or {})[1]
        end).order)
        assert.equal("OK", outcome("door", "admit", order))
        assert.equal("NOPERM", outcome("door", "cancel", order))
    end)

    it("let door staff find a buyer by name or by a whole address, but not by part of one", function()
        local order = clients.cashier:json("book", "1", "kim@club.example", "A12",
            "--metadata", '{"name":"Kim Door","email":"kd@mail.example","phone":"020 7946 0000"}').order
        local function search(role, text) return clients[role]:json("search", text, "--event", "1") end
        for _, text in ipairs { "mail.example", "kd@mail", "club", "7946 0000" } do
            assert.same({ 1, 0 }, { #search("cashier", text), #search("door", text) }, text)
        end
        for _, text in ipairs { "door", "KD@mail.example", "kim@club.example", "A12" } do
            local row = search("door", text)[1]
            assert.same({ order, "Kim Door", "k***" }, { row.order, row.name, row.customer, row.email, row.phone })
        end
        for _ = 1, 2 do assert.equal("k***", clients.door:json("admit", order, "--request", "kim").customer) end
    end)

    it("apply to a plugin's routes and menu", function()
        for _, role in ipairs(ROLES) do
            for needed, rank in pairs(RANKS) do
                local status, user = c.web:get(follower, "/x/desk/" .. needed, "-u", role .. ":secret")
                assert.equal(RANKS[role] >= rank and 200 or 403, status, role .. " " .. needed)
                if status == 200 then assert.equal(role, user.staff_role) end
            end
        end
        assert.equal(1, #clients.cashier:json "plugin-menu")
        assert.equal(2, #clients.manager:json "plugin-menu")
    end)

    it("carry over to a policy's copies of commands and to streams, except for admin commands", function()
        local files = root("policies", "0").files
        root("deploy-policy", json.encode { ["admission.lua"] = files["admission.lua"], ["kv.lua"] = files["kv.lua"],
            ["policy.lua"] = [[return policy { commands = { (require "admission"), (require "kv"),
                command { name = "key", access = "admin", run = function() return true end },
                command { name = "ticket", access = "operator", staff_role = "cashier",
                    run = function() return true end },
                command { name = "seats", access = "client", args = { { "event", "event" } },
                    run = function() return {} end } } }]] })
        process.wait_for("the follower has the policy", 20, function() return outcome("door", "ticket") == "NOPERM" end)
        assert.equal("BADARG", outcome("door", "admit"))
        assert.equal("NOPERM", outcome("manager", "get", "x"))
        assert.equal("NOPERM", outcome("manager", "key"))
        assert.equal(403, (c.web:get(follower, "/v1/events/1/stream", "-u", "door:secret")))
    end)
end)
