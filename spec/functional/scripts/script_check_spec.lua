-- Labels: slow
--- A script is checked before it runs: typical slips are errors, and correct idioms cause no message.
local cluster = require "spec.support.cluster"
local core = require "usher.house.core"
local files = require "spec.support.files"
local process = require "spec.support.process"

package.loaded["base.host"] = { source = core.source, json = core.json } -- Only the binary provides this module.
local known_commands = require "checker.scripts.known_commands"
local mistakes = require "checker.scripts.mistakes"

local function has(text, part) assert.truthy(text:find(part, 1, true), ("%q is not in:\n%s"):format(part, text)) end
local function each(code) return ('for order in usher.each("orders") do %s end'):format(code) end

local REQUEST = 'local r = script.arguments { args = { { "event", "string" } }, options = { { "max-count", "int" } } } '
local MODULES = { ["lib.lua"] = [[local M = {}
    function M.booked(event) return assert(usher.orders { event = event, status = "booked" }) end
    function M.price(order) return order.price end
    function M.cancel(order) return usher.cancel(order.id) end
    return M]],
    ["portable.lua"] = [[local unpack, M = unpack or table.unpack, {}
    function M.year() return os.date "%Y" end
    function M.first(list) return (unpack(list)) end
    return M]] }

local SLIPS = {
    { 'local sailing = arg[1] show(usher.orders { event = saling })', "no global 'saling'; did you mean 'sailing'?" },
    { "if arg[1] then local event = arg[1] end print(event)", "outside its block" },
    { "local total = 0 totl = total + 1", "did you mean 'total'?" },
    { "count = count + 1", "read before it is set" },
    { "print(os.time())", "use now()" },
    { "math.randomseed(1)", "needs no seed" },
    { 'assert(cancel "X")', "write usher.cancel" },
    { "print(money.decimal(1))", 'require "usher.money"' },
    { 'require "usher.mony"', "no module 'usher.mony'" },
    { 'print(require("usher.money").decimals(1))', "did you mean 'decimal'?" },
    { 'log.warning "x"', "log has no field 'warning'" },
    { 'log "x"', "not a function" },
    { "print(arg[1]:trim())", "no method 'trim'" },
    { "local list = {} list:insert(1)", "table.insert" },
    { 'assert(usher:book("1", "ann", "A1"))', "with a dot" },
    { 'script.stderr.write "x"', "is a method" },
    { 'assert(usher.cancel_order "X")', "no command 'cancel-order'" },
    { 'for o in usher.each "ordrs" do print(o) end', "did you mean 'orders'?" },
    { 'for o in usher.each("event", { "1" }) do print(o) end', "does not return a list" },
    { 'local filter = {} filter.evnt = "1" show(usher.orders(filter))', "no argument `evnt`" },
    { 'show(usher.call("orders", "--state", "held"))', "no argument `state`" },
    { 'show(usher.orders { status = "canceled" })', "did you mean 'cancelled'?" },
    { 'show(usher.orders "1")', "has no place for" },
    { 'assert(usher.book { "1", "A1" })', "book needs `seats`" },
    { 'assert(usher.hold("1", "ann", "A1", { ttl = "5m" }))', "in one table" },
    { 'assert(usher.hold { "1", "ann", "A1", ttl = "5 minutes" })', "must be a duration" },
    { 'local COUNT = 2.5 assert(usher.best { "1", "ann", COUNT })', "a whole number" },
    { each "assert(usher.cancel(order))", "which is an object" },
    { each 'assert(usher.book(order.customer, "2", "A1"))', "the customer's ID" },
    { each "usher.cancel(order.id)", "goes unnoticed" },
    { each "local ok, why = usher.cancel(order.id)", "goes unnoticed" },
    { each "if pcall(usher.cancel, order.id) then print(1) end", "pcall does not notice" },
    { each 'require("lib").cancel(order)', "goes unnoticed" },
    { 'script.batch { { "cancel", "X" } }', "failures of the batch" },
    { 'local list = {} list[#list + 1] = { "cancle", "X" } show(script.batch(list))', "did you mean 'cancel'?" },
    { 'show(script.batch { { "block", "1", "A1", reason = "x" } })', "ignores the key" },
    { each "print(order.total)", "order has no field 'total'" },
    { each "print(order.contact and order.contact.mail)", "did you mean 'email'?" },
    { each "for _, item in ipairs(order.items or {}) do print(item.name) end", "no field 'name'" },
    { each 'if order.status == "canceled" then print(1) end', "did you mean 'cancelled'?" },
    { "local ENDED = { canceled = true } " .. each "print(ENDED[order.status])", "is never 'canceled'" },
    { each "if order.seats[1].event == 1 then print(1) end", "never equals 1" },
    { each "if order.price > arg[1] then print(1) end", "use tonumber" },
    { each "if order.seats > 2 then print(1) end", "is a list" },
    { each "print(order.seats[0])", "is [1]" },
    { each 'print("order " .. order)', "part of a text" },
    { each 'print(table.concat(order.seats, " "))', "are objects" },
    { "local all = {} " .. each "table.insert(all, order)" .. " print(all[1].prize)", "did you mean 'price'?" },
    { "local function f(o) return o.prize end " .. each "print(f(order))", "did you mean 'price'?" },
    { "table.sort(usher.orders(), function(a, b) return a.at < b.at end)", "no field 'at'" },
    { 'local e e = assert(usher.event "1") print(e.counts.available)', "no field 'available'" },
    { "print(usher.orders().orders)", "is a list" },
    { 'if usher.get "open" == "yes" then print(1) end', "it is an object" },
    { 'for _, o in usher.each "orders" do print(o) end', "only the row" },
    { 'for _, o in ipairs(usher.each "orders") do print(o) end', "is not a list" },
    { "for o in usher.orders() do print(o) end", "with ipairs" },
    { "for o in ipairs(usher.orders()) do print(o.id) end", "write for _, o in" },
    { 'local _, _, code = usher.order "X" print(code == "NOT_FOUND")', "did you mean 'NOTFOUND'?" },
    { 'local _, code = usher.order "X" print(code == "NOTFOUND")', "the third result" },
    { 'local ok = usher.cancel "X" print(ok == false)', "its response, or nil" },
    { REQUEST .. "show(usher.orders { event = r.evnet })", "did you mean 'event'?" },
    { 'local config = { event = "1" } show(usher.orders { event = config.evnet })', "did you mean 'event'?" },
    { 'for _, row in ipairs(script.rows(arg[1], { "seat" })) do print(row.Seat) end', "did you mean 'seat'?" },
    { 'require("lib").release "X"', "no field 'release'" },
    { 'print(require("lib").booked("1")[1].prize)', "did you mean 'price'?" },
    { 'print(require("portable").year())', "portable.lua:2: there is no global 'os'" },
    { each 'if not order.status == "held" then print(1) end', "write a ~= b" },
    { each 'if order.status == "held" or "booked" then print(1) end', "always true" },
    { each "assert(usher.refund(order.id, order.price * 0.1))", "round it" },
    { each "assert(usher.refund(order.id, 5.00))", "write 500" },
    { each "result = usher.cancel(order.id)", "goes unnoticed" },
    { "for id in ipairs(arg) do assert(usher.cancel(id)) end", "a position in a list" },
    { "print(usher.status().leadr)", "did you mean 'leader'?" },
    { 'local function must(r) return r end must(usher.orders()) print(must(usher.event "1").price)',
        "no field 'price'" },
    { 'local function f(status) show(usher.orders { status = status }) end f "boked"', "did you mean 'booked'?" },
    { 'for _, s in ipairs { "held", "boked" } do show(usher.orders { status = s }) end', "did you mean 'booked'?" },
    { "local event if arg[1] then local event = arg[1] end show(usher.orders { event = event })", "always nil" },
    { 'for o in usher.each { "orders" } do print(o) end', "comes first" },
    { "local ids = {} " .. each "ids[#ids + 1] = order.id" .. " print(ids.length)", "is a list" },
    { "local ids = {} " .. each "ids[order.id] = true" .. " print(#ids)", "has names as keys" },
    { each "print(order.paid == true)", "it is a number" },
    { "print(usher.orders() == {})", "a new table" },
    { 'assert(usher.best { "1", "ann", 2, book = "false" })', "is on for any value" },
    { 'for o in script.units("a", usher.each "orders") do print(o.prize) end', "did you mean 'price'?" },
    { "script.limit { write = 5 }", "did you mean 'writes'?" },
    { "print(now - 1000)", "call it" },
    { "print(date().min)", "did you mean 'minute'?" },
    { 'print(date "%Y")', "must be a number" },
    { 'print(("%s of %d"):format(1))', "needs more values" },
    { 'print("sold: " + 1)', "joined with .." },
    { 'assert(mail { to = "a@b.c", subject = "x", body = "y" })', "no key 'body'" },
    { 'assert(http { body = "y" })', "needs `url`" },
    { 'on("comit", print)', "did you mean 'commit'?" },
    { 'on("commit", handler)', "no global 'handler'" },
    { 'local function f() print(1) end every("1h", f())', "without ( )" },
    { 'every("24h at 25:00", print)', "takes a time of day" },
    { 'every("24h at 03:00 Europe/Berln", print)', "Europe/Berln" },
    { 'on_job("x", print, { schedule = "25:00" })', "is not a schedule" },
    { 'on_job("x", print, { schedule = "03:00 Europe/Berln" })', "Europe/Berln" },
    { each "assert(usher.goodwill { order.id, 100 })", "goodwill needs `reason`" },
    { "local total " .. each "total = total + order.price + 1", "a first value" },
    { 'every("1 hour", print)', "not a duration" },
    { 'every("1h", print, { were = "leader" })', "did you mean 'where'?" },
    { 'every("1h", print, { where = "master" })', "cannot be 'master'" },
    { 'on("leader", function(event) print(event.is_self) end)', "no field 'is_self'" },
    { 'on("commit", function(c) print(c.changes[1].to == "sold") end)', 'never equals "sold"' },
    { 'on_job("x", function(job) print(job.payload) end)', "no field 'payload'" },
    { 'local events = usher.events() every("1h", function() show(events) end)', "while it loads" },
    { 'command { name = "x", run = print }', "until the script returns it" },
    { 'return command { name = "x", args = { { "who", "string" } }, run = function(_, req) return req.whom end }',
        "did you mean 'who'?" },
}

local CORRECT = {
    "local r = { '1', 'ann', 'A1' } if arg[1] then r.unpaid = true assert(usher.book(r)) \z
        else assert(usher.hold(r)) end",
    'every("24h at 03:00 Europe/Berlin", print) on_job("x", print, { schedule = "Sun 03:00 Europe/Berlin" })',
    "local total " .. each "total = (total or 0) + 1",
    "assert(usher.goodwill('X', 100, '--reason', 'late'))",
    "total = 0 function add(n) total = total + n end add(1) ok, why = usher.cancel 'X' print(ok, total)",
    "local unpack = table.unpack or unpack assert(usher.book(unpack(arg)))",
    "local _ = usher.release 'X'",
    "local _, why = usher.release 'X' if why then exit(1) end",
    "local ok = usher.release 'X' local failed = not ok print(failed)",
    "local function retry(f, ...) return f(...) end assert(retry(usher.cancel, 'X'))",
    "local ok, order = pcall(usher.cancel, 'X') print(ok and order)",
    "local function must(...) return assert(usher.cancel(...)) end must 'X'",
    "local words = { '1', 'ann' } words[3] = 'A1' assert(usher.book(words))",
    "assert(usher.book { event = '1', customer = 'ann', seats = { 'A1' }, request = 'r', metadata = { ttl = 1 } })",
    "assert(usher.call('hold', '1', 'ann', 'A1', '--ttl', '5m', '--dry-run'))",
    "show(usher.call('orders', '--event=' .. arg[1], '--status', 'LIVE'))",
    "assert(usher.set('key', { request = 1 })) print(usher.get('key').value.anything)",
    "for event in usher.each('events', { limit = 3 }) do show(event, nil) end show(usher.events(nil))",
    "arg[1] = tonumber(arg[1]) print(arg[1] > 1)",
    "for key, value in pairs(usher.status()) do print(key .. value) end print(#usher.status { cluster = true })",
    each "if order.status == 'held' then print(1) elseif order.status == 'booked' then end",
    each "assert(usher.refund(order.id, math.floor(order.price * 0.1)))",
    "local EVENT = nil show(usher.orders { event = EVENT })",
    "local ids = {} " .. each "ids[order.id], ids[#ids + 1] = true, order.id" .. " print(#ids)",
    "for row in script.units('a', script.rows(arg[1], { 'seat' }), 'seat') do print(row.seat) end",
    "for o in script.units('a', usher.orders(), function(o) return o.customer end) do print(o.id) end",
    "assert(usher[arg[1]](arg[2]))",
    "print(assert(usher.hold { '1', 'ann', 'A1', dry_run = true }).rules, usher.event('1').id)",
    "for _, row in ipairs(usher.call 'orders') do print(row.more and row.next) end",
    "for key in usher.each 'keys' do print(key:upper()) end",
    each "print(order.id, order.event, order.seats[1].label, order.seats[1].area, order.metadata.note)",
    each "order.age = now() - order.booked_at print(order.age)",
    each "local contact = order.contact or { email = 'x', guessed = true } print(contact.guessed)",
    "local WANTED = 'all' " .. each "print(WANTED == 'all' or order.status == WANTED)",
    "local sums = { held = 0 } " .. each "sums[order.status] = 1" .. " print(sums.booked)",
    "local function id(x) return type(x) == 'table' and x.id or x .. '' end " .. each "print(id(order))",
    "local function f(options) return options.verbose, options.limit end print(f { limit = 1 })",
    "local limit = arg[1] limit = tonumber(limit) print(limit > 1, arg[0], (tonumber(arg[2]) or 5) > 1)",
    "local function depth(n) return n > 0 and depth(n - 1) + 1 or 0 end print(depth(3) > 1)",
    "for i = 1, 3 do print(i > 1, ('%d%%'):format(i)) end",
    "local A = {} A.__index = A function A:n() return self.x end local a = setmetatable({ x = 1 }, A) print(a:n())",
    "local a = { count = 0 } function a:add() self.counts = 1 end a:add() print(a.counts)",
    REQUEST .. "print(r.event, r.max_count and r.max_count > 1)",
    "for _, row in ipairs(script.rows(arg[1], { 'seat' })) do print(row.note) end",
    "script.batch({ { 'block', '1', 'A1', '--reason', 'x' } }, function(_, _, _, code) print(code == 'TAKEN') end)",
    "local file <close> = assert(script.open(arg[1], 'rb')) for line in file:lines() do print(#line) end",
    "local lib = require 'lib' print(lib.price(lib.booked('1')[1]), require('portable').first { 1 })",
    "local day = date() day.day = day.day + 1 print(time(day), time { year = 2083, month = 1, day = 1 })",
    "every('24h at 03:00 Europe/Berlin', function() append('a', 'b') end, { where = 'leader' })",
    "local mine = command { name = 'mine', run = function(ctx) ctx:print(ctx.user.name) end } \z
        every(60, function() assert(usher.mine()) end) return { mine }",
}

local POLICY = [[return policy {
    commands = { command { name = "award", args = { { "who", "customer" } }, run = function() return {} end } },
    wrappers = { order = function(_, req, proceed) return proceed(req), { loyalty = 5 } end } }]]

describe("the check of scripts", function()
    local c, definitions

    setup(function()
        c = cluster.new { n = 1, profile = "scripts = {}" }
        definitions = core.json.decode((c:call(1, "commands")))
        c:must(1, "add-chart", "hall", '{"rows":[{"row":"A","seats":4}]}')
        c:must(1, "add-event", "1", "hall")
    end)
    teardown(function() c:close() end)

    local function findings(text)
        local lines, commands = {}, known_commands { is_complete = true, all = function() return definitions end }
        assert(load(text))
        for i, finding in ipairs(mistakes({ { name = "s.lua", text = text, modules = MODULES } }, commands)) do
            lines[i] = (finding.is_error and "error: " or "warning: ") .. finding.text
        end
        return table.concat(lines, "\n")
    end
    local HEAD = 'local script = require "usher.script"\n'

    local function usher(expected, ...)
        local status, out, err = process.run({ cluster.usher, ... },
            { cwd = c.dir, env = { USHER_ADDR = c:addresses() } })
        assert.equal(expected, status, out .. err)
        return out .. err
    end

    local function run(expected, text)
        files.write(c.dir .. "/s.lua", text)
        return usher(expected, "run", "--yes", "s.lua")
    end

    for _, slip in ipairs(SLIPS) do
        it("stops " .. slip[1], function()
            local text = findings(HEAD .. slip[1])
            has(text, slip[2])
            assert.not_matches("warning: ", text)
        end)
    end

    for _, text in ipairs(CORRECT) do
        it("accepts " .. text, function() assert.equal("", findings(HEAD .. text)) end)
    end

    it("only warns of a key that a table may not have at the call", function()
        for _, text in ipairs {
            "local r = { '1', 'ann', 'A1', note = 'x' } print(r.note) r.note = nil assert(usher.hold(r))",
            "local r = { '1', 'ann', 'A1' } assert(usher.hold(r)) r.done = true print(r.done)",
            "local r = { '1', 'ann', 'A1', note = 'x' } local function f(t) t.note = nil end \z
                f(r) assert(usher.hold(r))",
            "local r = { '1', 'ann', 'A1', note = 'x' } r[arg[1]] = nil assert(usher.hold(r))",
            "local r = { status = 'any' } r.status = arg[1] show(usher.orders(r))",
            "local r = { '1', 'ann', 'A1' } r.unpaid = arg[1] \z
                local function f(t) if t.unpaid then assert(usher.book(t)) else assert(usher.hold(t)) end end f(r)",
            "local r = { 'X' } if arg[1] then r[1], r.order = nil, arg[1] end assert(usher.cancel(r))",
            "local m = { to = 'a@b.c', subject = 'x', text = 'y' } assert(mail(m)) m.sent = true print(m.sent)",
        } do
            assert.not_matches("error: ", findings(HEAD .. text))
        end
    end)

    it("accepts all that Usher ships", function()
        local count = 0
        for _, name in ipairs(require("base.source_tree").names "") do
            local is_script = name:find "^scripts/[^.]*$" or name:find "^hooks/[^/]*$"
                or name == "templates/script/script"
            local text = is_script and not name:find "_spec$" and core.source(name)
            if text then
                assert.equal("", findings(text), name)
                count = count + 1
            end
        end
        assert.is_true(count > 10)
    end)

    it("survives any mixture of these scripts", function()
        math.randomseed(7)
        local words = {}
        for word in table.concat(CORRECT, " "):gmatch "[%a_]+" do words[#words + 1] = word end
        for _ = 1, 1000 do
            local text = SLIPS[math.random(#SLIPS)][1] .. " " .. CORRECT[math.random(#CORRECT)]
            text = text:gsub("[%a_]+", function() return math.random(12) == 1 and words[math.random(#words)] end)
            if load(text) then assert.not_matches("the check has failed", findings(HEAD .. text), text) end
        end
    end)

    it("knows the globals that a node has", function()
        local globals, lines = require "node.scripts.globals", {}
        for name in pairs(globals.OMITTED) do
            local owner, key = name:match "^(%w+)%.(.*)$" -- The check does not see a computed key.
            lines[#lines + 1] = ("assert(not pcall(function() assert(%s[(%q):sub(1)]) end), %q)")
                :format(owner or "_ENV", key or name, name)
        end
        for name in pairs(require("checker.scripts.declarations").globals) do
            lines[#lines + 1] = ("assert(%s, %q)"):format(name, name)
        end
        run(0, table.concat(lines, "\n"))
    end)

    it("stops a script before its first write", function()
        local text = 'assert(usher.book("1", "ann", "A1"))\nprint(#usher.orders { event = saling })'
        has(run(1, text), "error: s.lua:2: there is no global 'saling'")
        has(usher(1, "script", "check", "s.lua"), "'saling'")
        assert.same({}, c:must(1, "orders"))
        files.write(c.dir .. "/good.lua", "print(1)")
        has(usher(1, "script", "check", "s.lua", "good.lua"), "good.lua is valid")
    end)

    it("raises an error for an undefined global that it cannot see", function()
        has(run(1, '\nif arg[1] then event = arg[1] end\nprint(event)'), "s.lua:3: there is no global")
        assert.equal("nil\n", run(0, 'event = arg[1] print(event)'))
    end)

    it("explains what the sandbox omits, and a colon, when they fail", function()
        has(run(1, "print(_ENV[('OS'):lower()].time())"), "there is no global 'os' in the sandbox")
        assert.matches("%u+ s.lua:1: write usher.book with a dot",
            run(1, 'assert(usher[("BOOK"):lower()](usher, "1", "ann", "A2"))'))
    end)

    it("knows the cluster's own commands, and allows for the fields that its wrappers add", function()
        files.write(c.dir .. "/policy.lua", POLICY)
        usher(0, "policy", "deploy", "policy.lua")
        assert.equal("", run(0, 'assert(usher.award "ann")'))
        has(run(1, 'assert(usher.award())'), "error: s.lua:1: award needs `who`")
        has(usher(1, "script", "check", "s.lua"), "award needs `who`")
        run(0, 'assert(usher.order(usher.book("1", "bob", "A4").id).loyalty == 5)')
    end)

    it("checks the console's run, also in a scratch copy", function()
        files.write(c.dir .. "/bad.lua", 'print "begun" usher.cancel "X"')
        files.write(c.dir .. "/good.lua", 'print "good"')
        files.write(c.dir .. "/own.lua", 'print(assert(usher.twice(21)).n)')
        local function console(...)
            return select(2, process.run({ cluster.usher, "console" },
                { cwd = c.dir, env = { USHER_ADDR = c:addresses() }, input = table.concat({ ... }, "\n") .. "\n" }))
        end
        local out, err = console("run good.lua", "run bad.lua")
        assert.equal("good\n", out)
        has(err, "bad.lua was not run")
        out, err = console("scratch", 'command { name = "twice", args = { { "n", "int" } }, \z
            run = function(_, req) return { n = 2 * req.n } end }', "run own.lua", "run bad.lua")
        assert.matches("42\n$", out, err)
        has(err, "bad.lua was not run")
        assert.not_matches("own.lua:", err)
    end)

    it("checks node scripts in config check and scripts reload", function()
        local path, text = require("pl.path").abspath(c.dir .. "/night.lua"),
            'every("1h", function() print(os.date()) end)'
        files.write(c.config, (files.read(c.config):gsub("scripts = {}", ("scripts = { %q }"):format(path))))
        files.write(c.dir .. "/timers.lua", text)
        files.write(path, 'require "timers"')
        local output = usher(1, "config", "check", "--file", "config.lua")
        has(output, "timers.lua:1: there is no global 'os'")
        has(select(2, c:call(1, "scripts", "reload")), "timers.lua:1: there is no global 'os'")
        assert.same({}, c:must(1, "scripts", "hooks"))
        files.write(path, text)
        has(usher(2, "scripts", "reload"), "night.lua:1: there is no global 'os'")
        files.write(path, (text:gsub("os%.", "")))
        usher(0, "config", "check", "--file", "config.lua")
        usher(0, "scripts", "reload")
        assert.equal(1, #c:must(1, "scripts", "hooks"))
    end)
end)
