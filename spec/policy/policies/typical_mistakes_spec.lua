-- Labels: slow whole
-- Tests that typical mistakes get a message with a remedy, from `check` or at their first run, and that correct code
-- gets none.
local core = require "usher.house.core"
local test = require "usher.test"

local function paths(pattern)
    local out, listing = {}, assert(io.popen("find " .. pattern .. " -type f"))
    for path in listing:lines() do out[#out + 1] = path end
    listing:close()
    return out
end

-- Only the binary provides this module.
package.loaded["base.host"] = { source = core.source, json = core.json, names = function()
    return require("base.source_tree").names ""
end }
local mistakes = require "checker.mistakes"

local function policy(body, head)
    return { kind = "policy", source = ('local rules = require "usher.rules" %s\nreturn policy { %s }')
        :format(head or "", body) }
end
local function plugin(body, head)
    return { kind = "plugin", source = ('%s\nreturn plugin { name = "p", %s }'):format(head or "", body) }
end
local function check(code, head)
    return policy(("rules = { rule { check = function(tx, ask) %s return true end } }"):format(code), head)
end
local function seat(code) return policy(("rules = { rule { seat = function(_, _, seat) %s end } }"):format(code)) end
local function hook(code) return ("hooks = { take = function(tx, order) %s end }"):format(code) end
local function job(code) return ("jobs = { j = function() %s end }"):format(code) end

local MINE = [[commands = { command { name = "mine", read = "local", args = { { "who", "customer" } },
    guest = { %s }, run = function(tx, req) return tx:get(req.who) end } }]]

local CANCEL = 'commands = { command { name = "cancel", args = { { "order", "order" } }, run = print } }'

local function warnings(case) return mistakes(case.kind, { [case.kind .. ".lua"] = case.source }) end

--- Returns the error of loading the code, or else that of its first sale.
local function first_error(case)
    local is_plugin = case.kind == "plugin"
    local done, result = pcall(function()
        local house = test.house { policy = is_plugin and "return policy {}" or case.source, rows = { "A: ...." } }
        if is_plugin then house:install(case.source) end
        local _, problem = house:run "book 1 ann A1"
        return problem and ("%s; %s"):format(problem.message, problem.hint) or "no error"
    end)
    return done and result or tostring(type(result) == "table" and result.message or result)
end

it("a command in which a guest can name any customer is an error", function()
    local open = MINE:format 'args = { "who" }'
    assert.matches("'mine' lets a guest name any customer", first_error(plugin(open)))
    local house = test.house { policy = "return policy {}", rows = { "A: ." } }
    assert.matches('add customer = "who"', house:grants { "deploy-policy", policy(open).source, "--dry-run" }.errors[1])
end)

describe("check warns about", function()
    for name, case in pairs {
        ["a rule that is not listed"] = { policy("", "\nlocal cap = rule { check = function() return true end }"),
            "'cap' has no effect until it is listed" },
        ["a wrapper that leaves out a sibling"] = { policy "wrappers = { cancel = print, release = false }",
            "the wrapper of `cancel` does not cover `cancel-seat`, which can also give up seats" },
        ["a replacement that leaves out a sibling"] = { policy(CANCEL),
            "the replacement of `cancel` does not cover `cancel-seat`, `release`, which can also give up seats" },
        ["a plugin's wrapper with siblings"] = { plugin "wrappers = { move = print }", "`set-seats`, `swap`" },
        ["a wrapper of a misspelled command"] = { policy "wrappers = { cancle = print }", "did you mean 'cancel'" },
        ["a misspelled option in a wrapper"] = { policy('wrappers = { give = { options = { waive = "bool" }, '
            .. "run = function(_, req, proceed) return req.wave or proceed(req) end } }"), "did you mean 'waive'" },
        ["a misspelled kind of argument"] = { policy('commands = { command { name = "c", run = print, '
            .. 'args = { { "order", "order", means = "held_ordr" } } } }'), "did you mean 'held_order'" },
        ["a built-in rule as a statement"] = { policy("", "\nrules.no_orphans()"), "this has no effect until" },
        ["a key that is written twice"] = { policy "rules = { rules.no_orphans() }, rules = {}",
            "the key 'rules' replaces the one in line 2" },
        ["the system's clock"] = { check "if os.time() > 0 then end", "there is no global 'os'; the time is tx.now" },
        ["a script's date"] = { check "print(date(tx.now).hour)", 'use require("usher.time").date' },
        ["a script's time"] = { check 'print(time "2080-01-01")', 'use require("usher.time").ms' },
        ["a message from a seat function"] = { seat 'if seat.accessible then return "no" end return true',
            "this result allows the seat" },
        ["a rejection that a hook returns"] = { policy(hook 'return nil, "sold out"'), "a hook's results are ignored" },
        ["a hook that returns false"] = { policy(hook "return false"), "a hook's results are ignored" },
        ["the length of a set"] = { check "if #ask.codes > 0 then end", "ask.codes has names as keys, so its length" },
        ["a field of a text"] = { check "if ask.metadata.vip then end", "ask.metadata.vip is always nil" },
        ["a ticket type that is not declared"] = { policy('types = { "child" }, '
            .. 'price = function(_, _, place) return place.type == "Child" and 1 or 2 end'), "did you mean 'child'?" },
        ["a guest who names a customer of a policy"] = { policy(MINE:format 'args = { "who" }'), 'customer = "who"' },
        ["a window that never opens"] = { policy 'rules = { rules.window { from = "-30m", to = "-60d" } }',
            "the window ends before it begins" },
        ["a fraction as VAT"] = { policy 'charges = { { text = "VAT", percent = 0.2, tax = true } }', "percent = 20" },
        ["ipairs on a set"] = { check "for _ in ipairs(ask.codes) do end", "ask.codes has names as keys" },
        ["a file"] = { plugin(hook 'io.open("log")'), "there is no global 'io'; store data with tx:set" },
        ["a misspelled variable"] = { check("print(limt)", "local limit = 1"), "'limt'; check the spelling" },
        ["a function of Lua 5.1"] = { check "print(unpack {})", "use table.unpack" },
        ["a function that a library lacks"] = { check "print(math.flor(1))", "no math.flor; did you mean 'floor'?" },
        ["a forgotten local"] = { check "total = 1", "'total' is a global, which cannot be assigned: declare it" },
        ["a misspelled method"] = { check "tx:ordres {}", "tx has no field 'ordres'; did you mean 'orders'?" },
        ["an undeclared method"] = { plugin(hook "tx:cancel(order)"), 'declare it with needs = { tx = { "cancel" } }' },
        ["a plugin's method in a policy"] = { check 'tx:records "r"', "move this code to a plugin" },
        ["the request in tx"] = { check "print(tx.customer)", "its second parameter, `ask`" },
        ["a dot before a method"] = { check 'tx.get("k")', "tx.get is a method: write tx:get(...)" },
        ["a dot before a method of an event"] = { check "ask.event.rows()", "write ask.event:rows(...)" },
        ["a call of a field"] = { check "print(tx.now())", "tx.now is not a function: write it without ( )" },
        ["a hook without tx"] = { policy "hooks = { booked = function(order) end }", "write function(tx, order)" },
        ["a rule without tx"] = { policy "rules = { rule { check = function(ask) end } }", "write function(tx, ask)" },
        ["a misspelled field"] = { policy(hook "print(order.costumer)"), "did you mean 'customer'?" },
        ["a misspelled field in a loop"] = { check "for _, place in ipairs(ask.seats) do print(place.categroy) end",
            "place has no field 'categroy'; did you mean 'category'?" },
        ["a misspelled field of a plain table"] = { check "print(ask.user.role)", "did you mean 'roles'?" },
        ["a ticket's type on a seat"] = { seat 'return seat.type ~= "child"', "function(tx, ask, seat, place)" },
        ["a ticket's data on a seat"] = { check "print(ask.seats[1].seat.data)", "use place.data" },
        ["a row as a string"] = { seat 'return seat.row ~= "A"', "compare seat.row.name" },
        ["an event as a string"] = { check 'local event = ask.event print(event == "gala")', "compare event.id" },
        ["an ID as a number"] = { check "print(ask.event.id == 1)", 'because it is a string: write "1"' },
        ["a number as a string"] = { seat 'return seat.position ~= "1"', "omit the quotes" },
        ["a status that does not exist"] = { policy(hook 'print(order.status == "canceled")'),
            "did you mean 'cancelled'?" },
        ["a quota for a type without a price"] = { policy [[rules = { rules.quota { chlid = 5 } },
            price = rules.price_zones { default = { 20, child = 10 } }]], "no price; did you mean 'child'?" },
        ["a counter in a variable"] = { check("sold = sold + 1", "local sold = 0"), "use tx:get and tx:set" },
        ["marks in a table"] = { plugin(hook "seen[order.customer] = true", "local seen = {}"), "'seen' outlives" },
        ["a list in a variable"] = { check("table.insert(log, 1)", "local log = {}"), "'log' outlives" },
        ["a stored object"] = { policy(hook 'tx:set("last", order)'), "store order.id" },
        ["a counter without a start"] = { policy(hook 'tx:set("n", tx:get "n" + 1)'), "write (tx:get(key) or 0)" },
        ["an object in a text"] = { check 'print("at " .. ask.event)', "use ask.event.id" },
        ["a changed order"] = { policy(hook "order.price = 0"), "order is read-only: use a method of tx" },
        ["a list as a number"] = { check "if ask.seats > 4 then end", "its length is #ask.seats" },
        ["a duration without a unit"] = { policy(hook 'tx:enqueue("x", nil, { delay = 10 * 60 })'), "needs a unit" },
        ["a dropped failure"] = { plugin(job "usher.cancel {}" .. ', needs = { commands = { "cancel" } }'),
            "use assert(...)" },
        ["undeclared mail"] = { plugin(job "return mail {}"), "add mail = true to needs" },
        ["an undeclared command"] = { plugin(job "return usher.set_order {}"), "`set-order`: add it to needs" },
        ["an undeclared list"] = { plugin(job 'return usher.each "orders"'), "`orders`: add it to needs.commands" },
        ["a rule that writes"] = { check 'if ask.size > 5 then tx:set("k", 1) end', "call tx:set in a hook" },
        ["a price in major units"] = { policy "price = function() return 25.00 end", "for 25.00, write 2500" },
        ["a rule's verb in the terms"] = { policy 'return_fee = function(_, ask) return ask.verb == "reseat" end',
            'never equals "reseat"' },
        ["the terms' verb in a rule"] = { policy('return_fee = print, rules = { rule { check = function(_, ask) '
            .. 'return ask.verb == "move" end } }'), 'never equals "move"' },
        ["a price of several"] = { policy "price = function(_, _, p) return 900 * p.count end", "omit p.count" },
    } do
        it(name, function()
            local found = warnings(case[1])
            assert.equal(1, #found, table.concat(found, "\n"))
            assert.matches("^" .. case[1].kind .. "%.lua:2: ", found[1])
            assert.matches(case[2], found[1], 1, true)
        end)
    end

    it("internal modules, once for each file, unless the bundle has its own of that name", function()
        local found = mistakes("policy", { ["base/mine.lua"] = "return {}", ["lazy.lua"] = [[
            return function() return pcall(require, "base.dates") end]], ["policy.lua"] = [[
            require "usher.rules"; require "base.mine"; require "lazy"; require "cjson"
            require "engine.order_helpers"; require "engine.asks"
            return policy {}]] })
        assert.equal(2, #found)
        assert.matches("^policy.lua:2: engine.order_helpers, engine.asks are internal .* wrap a command", found[1])
        assert.matches("^lazy.lua:1: base.dates is internal", found[2])
        assert.matches("base.dates is internal", warnings(plugin(hook 'print(require "base.dates")'))[1])
    end)

    it("an added percentage that may be a tax", function()
        local found = warnings(policy 'charges = { { text = "Service", percent = 10 } }')
        assert.equal(1, #found)
        assert.matches("^policy.lua:2: .*'Service'.*tax = true", found[1])
        found = warnings(policy 'charges = { { text = ("Service"):upper(), percent = 10 } }')
        assert.matches("'SERVICE'.*tax = true", found[1])
    end)

    it("a module that the policy requires, but lets a library test for features", function()
        local found = mistakes("policy", { ["policy.lua"] = 'require "lib" return policy {}', ["unused.lua"] = "x()",
            ["lib.lua"] = ("\n"):rep(300) .. [[_G.added = 1
                local unpack, clock = table.unpack or unpack, os and os.clock
                return function() xpcall(print, print, added, unpack, clock) return os.time() end]] })
        assert.equal(1, #found, table.concat(found, "\n"))
        assert.matches("^lib%.lua:303: .*os%.time cannot be called; the time is tx%.now", found[1])
    end)
end)

describe("the error at the first run has a remedy for", function()
    for name, case in pairs {
        ["the inequality of C"] = { check "if ask.size != 1 then end", "Lua writes != as ~=" },
        ["the conjunction of C"] = { check "if ask.size && tx.now then end", "Lua writes && as and" },
        ["a no-break space"] = { policy "\u{a0}rules = {}", "no-break space" },
        ["a dot before a method"] = { check 'tx.get("k")', "call a method with a colon" },
        ["a dot before a plugin's method"] = { plugin(hook 'tx.get("k")'), "call a method with a colon" },
        ["an unnamed tx"] = { seat 'return tx:get "k"', "make it the function's first parameter" },
        ["a rule without tx"] = { policy "rules = { function(ask) return ask.size < 3 end }", "first parameter is tx" },
        ["a command as a rule's verb"] = { policy 'rules = { rule { on = "hold", check = print } }',
            "the command hold counts as 'take'" },
        ["a misspelled rule"] = { policy "rules = { rules.max_per_custmer(4) }", "did you mean 'max_per_customer'?" },
        ["a forgotten require"] = { { kind = "policy", source = "return policy { rules = { rules.party {} } }" },
            'local rules = require "usher.rules"' },
        ["a rule without a result"] = { policy "rules = { function(_, ask) if ask.size > 4 then deny 'no' end end }",
            "end it with `return true`" },
        ["a price with decimals"] = { policy "price = function() return 12.5 end", "integer in minor units" },
        ["a price as text"] = {
            policy 'price = rules.price_zones { default = "12.50" }', "whole number of minor units" },
        ["a duration in words"] = { policy 'hold_ttl = "ten minutes"', 'such as "15m"' },
        ["a request in a hook"] = { plugin(hook 'assert(http { url = "https://crm.example" })'), "use it in a job" },
        ["a command as a hook"] = { policy "hooks = { move = print }", "the command move counts as 'reseat'" },
    } do
        it(name, function() assert.matches(case[2], first_error(case[1]), 1, true) end)
    end
end)

describe("check has no warning about", function()
    for name, case in pairs {
        ["a rule in a variable"] = policy("rules = { cap }", "local cap = rules.no_orphans()"),
        ["a rule that a function lists"] = policy("rules = all()",
            "local cap = rules.no_orphans() local function all() return { cap } end"),
        ["wrapped siblings"] = policy 'wrappers = { cancel = print, ["cancel-seat"] = print, release = false }',
        ["a replacement with wrapped siblings"] =
            policy(CANCEL .. ', wrappers = { ["cancel-seat"] = print, release = false }'),
        ["the fields of a wrapper's request"] = policy [[wrappers = { give = { options = { ["by-fax"] = "bool" },
            run = function(_, req, proceed) req.orders = req.by_fax and req.order return proceed(req.orders) end } }]],
        ["the terms' verbs"] = policy 'return_fee = function(_, ask) return ask.verb == "move" and 1 or 0 end',
        ["the terms' verbs in a named function"] = policy("return_fee = fee",
            'local function fee(_, ask) return ask.verb == "cancel" and 1 or 0 end'),
        ["a key that is assigned later"] = policy("", "local t = { a = 1 } t.a = 2"),
        ["a method of a text"] = check "print(ask.customer:upper(), #ask.customer, #ask.seats)",
        ["a guest's own customer"] = plugin(MINE:format 'customer = "who"'),
        ["a window"] = policy 'rules = { rules.window { from = "-2h", to = "-30m" } }',
        ["a percentage of a price"] = policy "price = function() return 2500 * 0.8 end",
        ["a small fee"] = policy 'charges = { { text = "Card fee", percent = 0.9, tax = false } }',
        ["a cache"] = check("cache[ask.customer] = cache[ask.customer] or tostring(ask.customer)", "local cache = {}"),
        ["a seat that stands for a place"] = seat "return not seat.area and seat.count == 1",
        ["a counter of one request"] = check "local n = 0 local function add() n = n + 1 end add()",
        ["a counter at load time"] = policy("", "local n = 0 local function add() n = n + 1 end add()"),
        ["a value that depends on a branch"] = check 'local row = ask.size > 1 and "A" or ask.event print(row == "A")',
        ["a variable that changes its type"] = seat 'local row = seat.row row = row.name return row ~= "A"',
        ["a method that gets its object"] = check 'tx.get(tx, "k")',
        ["a quota with one price for all types"] = policy [[rules = { rules.quota { child = 5 } },
            price = rules.price_zones { default = 20 }]],
        ["a module's function with the name of a hook"] = policy("", [[local M = {}
            function M.cancel(order) return order end function M.check(tx, req) return req.offer end]]),
        ["a key of another table"] = policy("", 'local t = { seat = function(a, b, c) return c.row == "A" end }'),
    } do
        it(name, function() assert.same({}, warnings(case)) end)
    end

    local mains = paths("lua/policy/*/policy.lua lua/*/policy/*/policy.lua lua/plugins/*/plugin.lua "
        .. "lua/templates/p*/p*[yn].lua")
    assert(#mains > 30)
end)
