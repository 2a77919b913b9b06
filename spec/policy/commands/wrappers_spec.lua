-- Labels: slow whole
--- A policy or a plugin wraps a command.
local files = require "spec.support.files"
local json = require("usher.house.core").json
local test = require "usher.test"

local PHONE_FEE = require "spec.support.phone_fee"

local function policy(body) return ("return policy { price = function() return 2500 end, %s }"):format(body) end

local function plugin(body, name, head)
    return ("%s\nreturn plugin { name = %q, %s }"):format(head or "", name or "p", body)
end

local function open(source) return test.house { rows = { "A: ........" }, policy = source or policy "" } end

local function install(source, mode)
    return { "install-plugin", json.encode { ["plugin.lua"] = source }, mode or "--yes" }
end

local function wrapping(name, code)
    return ("wrappers = { [%q] = function(tx, req, proceed) %s end }"):format(name, code)
end

local REASONS = plugin([[wrappers = { cancel = {
    options = { why = { { "ill", "other" }, help = "the reason" } },
    run = function(tx, req, proceed)
        local order = proceed(req)
        tx:set(order.id, req.why)
        return order, { why = req.why }
    end } }]], "reasons")

describe("a wrapper's fee for cancelling by telephone", function()
    it("is kept from the refund, and only with its option", function()
        local house = open(PHONE_FEE)
        house:grants "book 1 ann A1 --method card"
        house:grants "book 1 bob A2 --method card"
        local trial = house:grants "cancel $1 --by-phone --dry-run"
        assert.same({ 200, 2300, "booked" }, { trial.phone_fee, trial.refund_owed, house:grants "order $1".status })
        local with, without = house:grants "cancel $1 --by-phone", house:grants "cancel $2"
        assert.same({ "cancelled", 200, 2300 }, { with.status, with.phone_fee, with.settlement.hand_back })
        assert.same({ nil, 2500 }, { rawget(without, "phone_fee"), without.settlement.hand_back })
        assert.equal(2300, house:grants "order $1".refund_owed)
        assert.is_nil(rawget(house:grants "cancel $1 --by-phone", "phone_fee"))
    end)

    it("is charged once if only some seats are cancelled", function()
        local house = open(PHONE_FEE)
        house:grants "book 1 ann A1 A2 A3 --method card"
        assert.equal(2300, house:grants "cancel $1 A1 --by-phone".refund_owed)
        assert.equal(7300, house:grants "cancel $1".refund_owed)
    end)

    it("is owed as far as the booking was not paid, unlike a fee from its sale", function()
        local fee = '{ text = "Booking fee", per = "ticket", price = 150, refundable = false }'
        local house = open((PHONE_FEE:gsub("wrappers =", "charges = { " .. fee .. " }, %0")))
        for _, seats in ipairs { "A1", "A2", "A3", "A4 A5" } do house:grants("book 1 ann " .. seats .. " --unpaid") end
        house:grants "pay $2 100 --method cash"
        local unpaid = house:grants "cancel $1 --by-phone"
        assert.same({ "cancelled", 200, 200 }, { unpaid.status, unpaid.balance, house:grants "bill $1".gross })
        assert.same({ 200, 0 }, { house:grants "cancel $2 --by-phone".balance, house:grants "cancel $3".balance })
        assert.equal(2850, house:grants "cancel $4 A4 --by-phone".balance)
        assert.equal(200, house:grants "cancel $4".balance)
        assert.equal(0, house:grants "pay $1 200 --method cash".balance)
    end)

    it("lowers the refund of a booking that is paid elsewhere, as it does for a card", function()
        for _, payment in ipairs { "", " --method card" } do
            local house = open(PHONE_FEE)
            house:grants("book 1 ann A1 A2" .. payment)
            house:grants "cancel $1 A1 --by-phone"
            local order = house:grants "cancel $1"
            local first, second = table.unpack(order.refunds)
            assert.same({ 2300, 200, 2500, 0 }, { first.price, first.kept, second.price, order.balance })
        end
    end)

    it("works together with a plugin's wrapper", function()
        local house = open(PHONE_FEE)
        house:install(REASONS)
        local id = house:grants "book 1 ann A1 --method card".order
        local response = house:grants "cancel $1 --by-phone --why ill"
        assert.same({ 200, "ill", 2300 }, { response.phone_fee, response.why, response.refund_owed })
        assert.equal("ill", house:plugin_data("reasons", id))
        local listed = house:grants "wrappers"
        assert.same({ "policy.lua:3", "reasons", { "ill", "other" } },
            { listed[1].where, listed[2].plugin, listed[2].options[1].choices })
        house:grants "change-plugin reasons disable"
        house:refuses("cancel $1 --why ill", { code = "BADARG" })
    end)
end)

describe("wrappers", function()
    local function tracing(mark)
        return ([[function(_, req, proceed)
            req.text = req.text .. %q
            local response = proceed(req)
            response.text = response.text .. %q
            return response
        end]]):format(mark, mark:upper())
    end
    local ECHO = [[commands = { command { name = "echo", read = "local", args = { { "text", "string" } },
        run = function(_, req) return { text = req.text .. "|" } end } }, ]]

    it("run in order around a policy's own command: the policy's, and then the plugins'", function()
        local house = open(policy(ECHO .. ("wrappers = { echo = { %s, %s } }"):format(tracing "a", tracing "b")))
        house:install(plugin(("wrappers = { echo = %s }"):format(tracing "y"), "y"))
        house:install(plugin(("before = { 'y' }, wrappers = { echo = %s }"):format(tracing "z"), "z"))
        assert.equal(">abzy|YZBA", house:grants "echo >".text)
    end)

    it("wrap a plugin's command once it is installed", function()
        local house = open()
        local source = policy(("wrappers = { echo = %s }"):format(tracing "a"))
        local warnings = house:grants { "deploy-policy", source }.warnings
        assert.matches("`echo` does nothing until there is such a command", warnings[1])
        house = open(source)
        house:install(plugin(ECHO))
        assert.equal(">a|A", house:grants "echo >".text)
    end)

    it("wrap a replacement, also as usher:NAME", function()
        local house = open(policy('commands = { command { name = "give", run = function() return {} end } }, '
            .. wrapping("give", "return proceed(req), { seen = true }")))
        assert.is_true(house:grants "give".seen)
        assert.is_true(house:grants "usher:give".seen)
    end)

    for _, name in ipairs { "book", "hold" } do
        it("turn off the fast path of " .. name, function()
            local renaming = wrapping(name, 'req.customer = "eve" return proceed(req)')
            assert.equal("eve", open(policy(renaming)):grants(name .. " 1 ann A1").customer)
            local house = open()
            house:grants(name .. " 1 ann A1")
            house:install(plugin(renaming))
            assert.equal("eve", house:grants(name .. " 1 ann A2").customer)
        end)
    end

    it("change the codes that the rules see", function()
        local house = open(policy('rules = { function(_, ask) return ask.codes.MEMBER or deny "members only" end }, '
            .. wrapping("book", 'req.code = req.customer == "ann" and { "MEMBER" } or nil return proceed(req)')))
        house:grants "book 1 ann A1"
        house:refuses("book 1 bob A2 --code MEMBER", { message = "members only" })
    end)

    it("change the answers that the price function sees, and that the order stores", function()
        local house = open([[return policy { questions = { { "meal", { "Soup", "Fish" } } },
            price = function(_, ask) return ask.answers.meal == "Fish" and 900 or 500 end, ]]
            .. wrapping("book", [[req.answers = req.customer == "ann" and '{"meal":"Fish"}' or nil
                return proceed(req)]]) .. " }")
        house:grants("book 1 ann A1", { price = 900 })
        assert.same({ meal = "Fish" }, house:grants "order $1".answers)
        house:grants({ "book", "1", "bob", "A2", "--answers", '{"meal":"Fish"}' }, { price = 500 })
    end)

    it("keep every member of an order to which they add a field", function()
        local line = { "book", "1", "ann", "A1", "--metadata", '{"a":null,"b":[]}' }
        local _, text = open(policy(wrapping("book", "return proceed(req), { seen = true }"))):raw(line)
        for _, part in ipairs { '"expires_at":null', '"metadata":{"a":null,"b":[]}', '"seen":true', '"index":' } do
            assert.matches(part, text, 1, true)
        end
    end)

    it("are undone with a rejection, which a policy can catch with tx:attempt", function()
        local house = open(policy(wrapping("book", "proceed(req) return nil, 'no', 'LIMIT'")))
        house:refuses("book 1 ann A1", { code = "LIMIT" })
        assert.equal("free", house:status "A1")
        house = open(policy(wrapping("book", [[local done, order = tx:attempt(proceed, req)
            return done and order or { sold_out = true }]])))
        house:grants "book 1 ann A1"
        assert.is_true(house:grants "book 1 bob A1".sold_out)
    end)

    it("fail if they leave a fee out of the request's payment", function()
        local fee = wrapping("book", 'return tx:add_line(proceed(req), { text = "Fee", amount = 800 })')
        local of_policy, of_plugin = open(policy(fee)), open()
        of_plugin:install(plugin('needs = { tx = { "add_line" } }, ' .. fee))
        for _, house in ipairs { of_policy, of_plugin } do
            house:refuses("book 1 ann A1 --method card", { code = "INTERNAL", message = "after its payment" })
            house:grants("book 1 ann A1 --unpaid", { balance = 3300 })
        end
    end)

    it("record what staff collect, in the manual's fee for a sale", function()
        local house = open(files.read "docs/program/commands.md":match "%-%- gift/policy.lua\n(.-)```")
        local order = house:grants "book 1 ann A1 --gift --method card"
        assert.same({ 3300, 3300, 0 }, { order.settlement.collect, order.paid, order.balance })
        house:grants("book 1 ann A1 --gift --method card", { price = 3300, paid = 3300 })
        house:grants("book 1 bob A2 --gift --unpaid", { balance = 3300 })
    end)

    it("are named if their response cannot be encoded", function()
        local PASSING, FAULTY = wrapping("book", "return proceed(req)"), "the wrapper of book returned .*JSON: "
        for _, code in ipairs { "local t = { proceed(req) } t[2] = t return t", "proceed(req) return print",
            "return proceed(req), { f = print }" } do
            local house = open(policy(wrapping("book", code)))
            house:install(plugin(PASSING))
            assert.matches("^policy.lua:1: " .. FAULTY, house:refuses("book 1 ann A1", { code = "INTERNAL" }).message)
        end
        local house = open()
        house:install(plugin(PASSING, "outer"))
        house:install(plugin(wrapping("book", "proceed(req) return { n = 0 / 0 }")))
        assert.matches("p/plugin.lua:2: " .. FAULTY,
            house:refuses("book 1 ann A1", { code = "INTERNAL", hint = "`plugin disable p`" }).message)
    end)

    for code, message in pairs { ["proceed(req) return proceed(req)"] = "called proceed again",
        ["return {}"] = "returned without calling proceed", ["proceed(req)"] = "returned nothing",
        ["return nil, true"] = "returned nil and a boolean", ["return proceed(req), 1"] = "returned a number" } do
        it("fail if they have " .. message, function()
            local of_policy, of_plugin = open(policy(wrapping("book", code))), open()
            of_plugin:install(plugin(wrapping("book", code)))
            for _, house in ipairs { of_policy, of_plugin } do
                house:refuses("book 1 ann A1", { code = "INTERNAL", message = "the wrapper of book " .. message })
                assert.equal("free", house:status "A1")
            end
            of_plugin:refuses("book 1 ann A1", { code = "INTERNAL", hint = "plugin disable" })
        end)
    end

    it("fail if they forget to return the response", function()
        open(policy(wrapping("book", "proceed(req)"))):refuses("book 1 ann A1",
            { code = "INTERNAL", message = "policy.lua:1: the wrapper of book returned nothing" })
    end)

    for body, message in pairs {
        ["{ print }"] = "'1' is not a command's name",
        ["{ cancel = {} }"] = "wrappers.cancel needs run",
        ["{ cancel = { print, nil, print } }"] = "without gaps",
        ["{ cancel = { run = print, args = {} } }"] = "a wrapper adds `options`",
        ["{ cancel = { run = print, options = { x = 'colour' } } }"] = "there is no type 'colour'",
        ["{ cancel = { run = print, options = { x = { 'bool', runs = 'key' } } } }"] = "cannot have `runs`",
        ["{ cancel = { run = print, guest = { 'override' } } }"] = "guest must list its own options",
        ["{ cancel = { run = print, options = { override = 'int' } } }"] = "the command declares it differently",
        ["{ doctor = print }"] = "only transaction commands",
        ["{ ['rollback-policy'] = print }"] = "it manages policies or plugins",
    } do
        it("are refused as " .. body, function()
            local house = open()
            house:refuses({ "deploy-policy", policy("wrappers = " .. body) }, { message = message })
            house:refuses(install(plugin("wrappers = " .. body)), { message = message })
        end)
    end

    it("share an option only if they declare it alike, and otherwise block the command", function()
        local function with_why(kind)
            return ("wrappers = { cancel = { options = { why = %s }, run = function(_, req, go) return go(req) end } }")
                :format(kind)
        end
        local house = open(policy(with_why "'int'"))
        house:refuses(install(REASONS), { message = "the plugin reasons adds --why to `cancel`, but the policy" })
        house:install(plugin(with_why "'int'"))
        house:refuses({ "deploy-policy", policy(with_why "'string'") }, { code = "CONFLICT" })
        house:grants "book 1 ann A1"
        house:grants "change-plugin p disable"
        house:install(plugin(with_why "'int'", "q"))
        house:grants "cancel $1 --why 1 --dry-run"
        house:deploy(policy "")
        house:grants "change-plugin q disable"
        house:install(REASONS)
        house:grants "change-plugin p enable"
        house:refuses("cancel $1", { code = "INTERNAL", message = "declares it differently" })
    end)
end)

describe("a plugin's wrapper", function()
    it("is a permission", function()
        local grants = open():grants(install(REASONS, "--check")).grants
        assert.same({ { kind = "wrap", names = { "cancel" } }, { kind = "read", names = {} } }, grants)
    end)

    it("is refused for every command that is not about orders or events, or that needs an admin", function()
        local house = open(policy [[commands = { command { name = "mine", access = "admin", run = print },
            command { name = "people", group = "orders", run = print } }]])
        local refused = {}
        for _, text in ipairs(house.store:commands(house.vm)) do
            local one = json.decode(text)
            if one.access == "admin" or one.group ~= "orders" and one.group ~= "events" or one.name == "people" then
                house:refuses(install(plugin(wrapping(one.name, "")), "--check"), { message = "cannot be wrapped" })
                refused[one.name] = true
            end
        end
        for name in ("deploy-policy install-plugin key invite people store-settings set mine"):gmatch "%S+" do
            assert.is_true(refused[name], name)
        end
    end)

    it("does not apply to a command that later needs an admin", function()
        local house = open()
        house:install(plugin(wrapping("mine", "return { seen = true }")))
        house:deploy(policy [[commands = { command { name = "mine", access = "admin",
            run = function() return {} end } }]])
        assert.is_nil(house:grants "mine".seen)
    end)

    it("blocks its commands if the plugin declares something else once it is installed", function()
        local house = open()
        house:grants(install [[local installed = select(2, pcall(function() error "x" end)):find "^p/"
            local function pass(_, req, proceed) return proceed(req) end
            return plugin { name = "p", wrappers = { book = pass, hold = installed and pass or false } }]])
        house:refuses("book 1 ann A1", { code = "INTERNAL", message = "it declares a wrapper of 'hold', but did not" })
        house:grants "hold 1 ann A1"
        house:grants "change-plugin p disable"
        house:grants "book 1 ann A2"
    end)

    it("has only the plugin's tx", function()
        local house = open(policy(wrapping("hold", "req.extra = tx return proceed(req)")))
        house:install(plugin(wrapping("book", "return tx:book { customer = 'eve', seats = req.seats }")))
        house:install(plugin(wrapping("hold", "return proceed(req)"), "q"))
        house:refuses("book 1 ann A1", { code = "INTERNAL", message = "tx:book is not permitted" })
        house:refuses("hold 1 ann A1", { code = "INTERNAL", message = "a function or a tx" })
    end)

    it("cannot pass on a function or a metatable", function()
        local house = open(policy [[commands = { command { name = "call", run = function(tx, req)
            return { has = req.f ~= nil } end } }]])
        house:install(plugin(wrapping("call", "return proceed(setmetatable({}, { __index = { f = print } }))")))
        assert.is_false(house:grants "call".has)
        for _, code in ipairs { "return proceed { f = print }", "return { f = print }" } do
            house:install(plugin(wrapping("call", code)))
            house:refuses("call", { code = "INTERNAL", message = "a function or a tx" })
        end
    end)

    it("cannot turn a rejection into a success", function()
        local house = open(policy 'hooks = { cancel = function() deny "no way back" end }')
        house:install(plugin(wrapping("cancel", "pcall(proceed, req) return req.order")))
        house:grants "book 1 ann A1"
        house:refuses("cancel $1", { code = "DENIED", message = "no way back" })
        house:install(plugin(wrapping("cancel", "pcall(proceed, req) deny 'ask at the desk'")))
        house:refuses("cancel $1", { message = "ask at the desk" })
        assert.equal("booked", house:status "A1")
    end)

    for title, ending in pairs { returned = "return {}", ["run out of its budget"] = "while true do end" } do
        it("cannot proceed after it has " .. title, function()
            local house = open()
            house:install(plugin(wrapping("cancel", "kept = proceed " .. ending)
                .. ", hooks = { booked = function(_, order) if kept then kept { order = order, seats = {} } end end }",
                "p", "local kept"))
            house:grants "book 1 ann A1"
            house:run "cancel $1"
            house:refuses("book 1 ann A2", { code = "INTERNAL", message = "only by the running wrapper" })
        end)
    end

    it("is blamed for its own errors, and not for those of the command", function()
        local house = open(policy 'hooks = { cancel = function() error "the policy is wrong" end }')
        house:install(REASONS)
        house:install(plugin(wrapping("hold", "error 'the plugin is wrong'")))
        house:grants "book 1 ann A1"
        local _, failure = house:run "cancel $1"
        assert.matches("policy.lua:1: the policy is wrong", failure.message)
        assert.not_matches("reasons", failure.message .. (failure.hint or ""))
        house:refuses("hold 1 ann A2", { code = "INTERNAL", message = "plugin p: wrapper hold: p/plugin.lua:2" })
    end)
end)
