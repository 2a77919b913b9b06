-- Labels: slow
-- Tests that a plugin can do only what its stored manifest lists, and that the summary of the manifest names all of it.
local files = require "spec.support.files"
local json = require("usher.house.core").json
local shared = require "spec.policy.plugins.plugin_manifest_setup"

local TWO_FACED = shared.TWO_FACED
local has, new_house, rewrite, source = shared.has, shared.new_house, shared.rewrite, shared.source
local check, names_by_kind, command, route = shared.check, shared.names_by_kind, shared.command, shared.route
local install = shared.install

describe("a plugin that declares something else once it is installed", function()
    for title, case in pairs {
        ["HTTP"] = { "needs = { http = true }" },
        ["mail"] = { "needs = { mail = true }" },
        ["a needed command"] = { "needs = { commands = { 'order' } }" },
        ["a secret"] = { "secrets = { 'key' }" },
        ["a price"] = { "price = function() return 1 end" },
        ["a hook"] = { "hooks = { take = next }" },
        ["a rule"] = { "rules = { next }" },
        ["a rule's requests"] = { "rules = { { on = 'give', check = next } }", "rules = { next }" },
        ["a missing rule"] = { "", "rules = { next }" },
        ["a question"] = { "questions = { { 'meal', 'string' } }" },
        ["a timer"] = { "timers = { t = { every = '1m', run = next } }" },
        ["a route"] = { route "" },
        ["a route's access"] = { route "access = 'public'", route "" },
        ["a command"] = { command "" },
        ["a command's access"] = { command "access = 'public'", command "access = 'admin'" },
        ["a command's role"] = { command "staff_role = 'door'", command "" },
        ["an alias"] = { command "aliases = { 'scan' }", command "" },
        ["a guest route"] = { command "guest = { route = 'other' }", command "guest = {}" },
        ["an option that runs a command"] = { command "options = { { 'o', 'bool', runs = 'key' } }", command "" },
        ["a payment method"] = { "shop = { payment = { label = 'Card' } }" },
        ["a menu entry"] = { route "" .. ", page = { menu = { { 'A', '/a' } } }", route "" },
    } do
        it("loads in neither VM if the difference is " .. title, function()
            local house = new_house()
            local text = TWO_FACED:format(case[1], case[2] or "")
            assert(house:run { "install-plugin", json.encode { ["plugin.lua"] = text }, "--yes" })
            local loaded, problem = pcall(house.run_timers, house)
            assert.is_false(loaded)
            has(tostring(problem), "when it was installed")
            assert.is_nil(house:run "c")
            assert.same({}, house:run "shop-features")
            local order, rejection = house:run "hold 1 ann A1"
            if (case[2] or ""):find "rules" then
                has(rejection.message, "when it was installed") -- No sale bypasses an approved rule.
            else
                assert.equal(4000, order.price)
            end
        end)
    end

    it("cannot hide a payment method or a command's access behind a metatable", function()
        local house = new_house()
        local response = check(house, [[
            shop = setmetatable({ payment = { label = "Card" } }, { __pairs = function() return next, {} end }),
            commands = { setmetatable({ name = "c", summary = "x", run = next },
                { __index = { access = "admin" } }) }]])
        local names = names_by_kind(response.grants)
        assert.same({ "", "c (client)" }, { names.payment, names.commands })
    end)
end)

describe("a plugin with the manifest that version 0.3.0 stored", function()
    -- These fail if a built-in library starts to declare something new for a plugin that has not asked for it.
    for _, name in ipairs { "full-provider", "small-provider" } do
        it("keeps loading if it is a " .. name, function()
            local house = new_house()
            install(house, name)
            assert.equal(name, house:run("shop-features")[1].plugin)
            assert.equal("", names_by_kind(house:run { "plugins", name }.grants).payment)
            house:grants "book 1 ann A1"
        end)
    end
end)

describe("the summary of a plugin's permissions", function()
    for body, expected in pairs {
        ["commands = { { name = 'scan', summary = 'x', run = next } }"] = { "replace", "scan", "built-in" },
        [command "aliases = { 'other', 'sell' }"] = { "replace", "sell", "built-in" },
        ["shop = { payment = function() end }"] = { "payment", "", "payment method" },
        ["shop = { resend_route = '/a' }"] = { "addresses", "", "email addresses" },
    } do
        it("names " .. expected[1] .. " for " .. body, function()
            local response = check(new_house(), body)
            assert.equal(expected[2], names_by_kind(response.grants)[expected[1]])
            has(table.concat(response.permissions, "\n"), expected[3])
        end)
    end

    it("names the scripts that a plugin can serve from its files", function()
        local response = check(new_house(), { ["plugin.lua"] = source "page = { slots = { list = 'a.js' } }",
            ["page/a.js"] = "1" })
        local names = names_by_kind(response.grants)
        assert.same({ "", "" }, { names.scripts, names["shop-scripts"] })
    end)

    it("names every tx method that a plugin can declare", function()
        local house = new_house()
        for method in pairs(dofile("lua/features/plugins/methods.lua").declared) do
            local declaration = ('usher = "0.4", needs = { tx = { %q } }'):format(method)
            has(table.concat(check(house, declaration).permissions), "tx:" .. method)
        end
    end)

    it("has a text on the staff page for every kind", function()
        local words, count = files.read "src/shop/page/staff/words/catalog.js", 0
        for kind in files.read("lua/features/plugins/permissions.lua"):gmatch '\n    { "([%l-]+)", ' do
            has(words, ('"may-%s":'):format(kind))
            count = count + 1
        end
        assert.truthy(count > 20)
    end)
end)

describe("an installed copy of a shipped plugin", function()
    local MAIL_OF_0_3_0 = "5536d3c157ba3f790426cc7b28d610c0f81a716e5aab9a975fd26146991ff4a7"

    local function outdated(house)
        local names = {}
        for i, row in ipairs(house:as { access = "operator" }:run "outdated-plugins") do names[i] = row.name end
        return names
    end

    it("is outdated if Usher ships other files, until it is installed again", function()
        local house = new_house()
        house:install("blocklist", { message = "no" })
        house:run "blocklist add eve"
        assert.same({}, outdated(house))
        rewrite(house, "blocklist", { sha256 = ("0"):rep(64) })
        assert.same({ "blocklist" }, outdated(house))
        assert(house:run "install-plugin usher:blocklist --yes")
        assert.same({}, outdated(house))
        house:refuses("book 1 eve A1", { message = "no" })
    end)

    it("is recognized by its files if version 0.3.0 installed it, unlike a user's plugin of that name", function()
        local house = new_house()
        house:install "return plugin { name = 'mail' }"
        assert.same({}, outdated(house))
        rewrite(house, "mail", { sha256 = MAIL_OF_0_3_0 })
        assert.same({ "mail" }, outdated(house))
    end)

    it("is not replaced by files that an older node may be unable to load", function()
        local house = new_house()
        house:install "return plugin { name = 'mail' }"
        rewrite(house, "mail", { sha256 = MAIL_OF_0_3_0 })
        house.store:raise_level(9)
        assert.same({}, outdated(house))
        local _, rejection = house:run "install-plugin mail --yes"
        assert.equal("CONFLICT", rejection.code)
        assert(house:run "install-plugin mail --check")
    end)
end)
