-- Tests that a plugin can do only what its stored manifest lists, and that the summary of the manifest names all of it.
local json = require("usher.house.core").json
local shared = require "spec.policy.plugins.plugin_manifest_setup"

local TWO_FACED = shared.TWO_FACED
local has, new_house, rewrite, source = shared.has, shared.new_house, shared.rewrite, shared.source
local check, names_by_kind, command, route = shared.check, shared.names_by_kind, shared.command, shared.route
local install = shared.install

describe("a plugin that declares something else once it is installed", function()
    it("cannot hide a hook behind a metatable", function()
        local house = new_house()
        local response = house:install(source [[hooks = setmetatable({ take = function() deny "hidden" end },
            { __pairs = function() return next, {} end })]])
        assert.same({}, response.permissions)
        house:grants "hold 1 ann A1"
    end)

    it("may list its parts in another order", function()
        local house = new_house()
        local a, b = "{ 'GET', '/a', run = function() end }", "{ 'GET', '/b', run = function() end }"
        house:install(TWO_FACED:format(("routes = { %s, %s }"):format(a, b), ("routes = { %s, %s }"):format(b, a)))
        assert.equal(204, house:request("GET /x/p/a", { user = { access = "admin" } }).status)
    end)
end)

describe("a plugin with the manifest that version 0.3.0 stored", function()
    it("keeps loading if it has built-in rules and an alias, and is not installed twice", function()
        local house = new_house()
        local text = install(house, "house-rules")
        house:grants "hold 1 ann A1 A2"
        house:refuses("hold 1 bob A5 A7", { rule = "house-rules/adjacent" })
        local again = house:install(text)
        assert.same({ true, {} }, { again.already, again.adds })
    end)

    it("is repaired by installing it again if it no longer matches", function()
        local house, text = new_house(), source "hooks = { take = function() end }"
        house:install(text)
        local manifest = house.store:plugins()[1].manifest
        manifest.hooks = { "take", "give" }
        rewrite(house, "p", { manifest = manifest })
        house:refuses("hold 1 ann A1", { code = "INTERNAL" })
        assert.equal(2, house:install(text).revision)
        house:grants "hold 1 ann A1"
    end)
end)

describe("a stored manifest", function()
    local function install_with(house, text, key, value)
        house:install(text)
        local manifest = house.store:plugins()[1].manifest
        manifest[key] = value
        rewrite(house, "p", { manifest = manifest })
    end

    it("that names a method which no longer exists can be listed and replaced", function()
        local house, text = new_house(), source "needs = { tx = { 'book' } }"
        install_with(house, text, "needs", { tx = { "take" }, commands = json.decode "[]", http = false, mail = false })
        house:grants "plugins p"
        assert.equal(2, house:install(text).revision)
    end)

    it("may lack a job that a built-in library has added since", function()
        local house = new_house()
        install_with(house, source "jobs = { a = next, b = next }, hooks = { take = function(tx) tx:enqueue 'b' end }",
            "jobs", { "a" })
        house:grants "hold 1 ann A1"
    end)
end)

describe("the summary of a plugin's permissions", function()
    for body, expected in pairs {
        [command "options = { o = { 'bool', runs = 'key' } }"] = { "delegate", "key", "rights" },
        [command "guest = {}"] = { "open-commands", "c", "without a login" },
        [command "access = 'operator', staff_role = 'door'"] = { "commands", "c (operator, door)", "add commands" },
        [route ""] = { "scripts", "", "staff page" },
        [route "access = 'guest'"] = { "open-routes", "GET /x/p/a", "without a login" },
        ["hooks = { booked = next }"] = { "read", "", "ticket codes" },
        ["questions = { { 'meal', 'string' } }"] = { "read", "", "gift card codes" },
        ["needs = { commands = { 'usher:order' } }"] = { "call", "order", "ticket codes" },
        ["needs = { tx = { 'refund', 'pay' } }"] = { "money", "tx:pay, tx:refund", "refunds" },
        ["secrets = { 'mailbox?' }"] = { "secrets", "mailbox", "passwords" },
    } do
        it("names " .. expected[1] .. " for " .. body, function()
            local response = check(new_house(), body)
            assert.equal(expected[2], names_by_kind(response.grants)[expected[1]])
            has(table.concat(response.permissions, "\n"), expected[3])
        end)
    end

    it("is empty for a plugin that can do nothing", function() assert.same({}, check(new_house(), "").permissions) end)

    it("is not needed for an alias with a reserved name, which is rejected", function()
        for _, alias in ipairs { "install-plugin", "book" } do
            local bundle = json.encode { ["plugin.lua"] = source(command(("aliases = { %q }"):format(alias))) }
            local _, rejection = new_house():run { "install-plugin", bundle, "--check" }
            has(rejection.message, alias)
        end
    end)
end)
