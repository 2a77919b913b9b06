--- The examples that `help` shows for functions whose annotation has none. The spec help_examples runs
--- each in the place that it is listed under.
local declared = require "base.console_declarations"
local host = require "base.host"

local M = {}

--- The line that declares each variable. A line may use only the variables above it.
local DECLARATIONS = {
    { "event", 'local event = tx:event "1"' },
    { "seat", 'local seat = event:seat "A3"' },
    { "order", 'local order = tx:book { customer = "ann", seats = { event:seat "A1", event:seat "A2" } }' },
    { "held", 'local held = tx:hold { customer = "bob", seats = { event:seat "B1" } }' },
    { "notes", 'local notes = tx:records "notes"' },
    { "house", 'local house = test.house { policy = "return policy {}", rows = { "A: ...." } }' },
}

local ADD_ITEM = 'tx:add_item(held, { item = "programme", text = "Programme", price = 500, count = 2 })'

local IN_COMMAND = {
    ["event:seat"] = 'return event:seat "A1".status',
    ["event:rows"] = "return event:rows()[1].name",
    ["event:runs"] = "return #event:runs { min = 4 }",
    ["event:area"] = 'return event:area "FLOOR" ~= nil',
    ["event:areas"] = "return #event:areas()",
    ["event:categories"] = "return event:categories()",
    ["event:nearest"] = 'return event:nearest "a1"',
    ["event:table"] = 'return event:table "T1" ~= nil',
    ["event:tables"] = "return #event:tables { free = true, min = 4 }",
    ["event:sections"] = "return #event:sections()",
    ["event:samples"] = "return #event:samples()",
    ["seat:next"] = "return seat:next(1).label",

    ["tx:event"] = 'return tx:event "1".counts.free',
    ["tx:order"] = "return tx:order(order.id).status",
    ["tx:orders"] = 'return #tx:orders { customer = "ann" }',
    ["tx:each_order"] = 'for one in tx:each_order { event = event, status = "live" } do print(one.id) end',
    ["tx:events"] = "return tx:events()[1].id",
    ["tx:events_by_start"] = "return #tx:events_by_start { from = tx.now, limit = 10 }",
    ["tx:charts"] = "return tx:charts()",
    ["tx:count"] = 'return { tx:count(event, "ann") }',
    ["tx:tickets"] = 'return { tx:tickets(event, "child") }',
    ["tx:settings"] = "return tx:settings(event).hold_ttl",
    ["tx:rulesets"] = "return tx:rulesets().premiere == true",
    ["tx:random"] = "return tx:random(1, 6)",
    ["tx:new_secret"] = 'local secret, hash = tx:new_secret()\ntx:set("token", hash)\nreturn secret',
    ["tx:get"] = 'return tx:get "visits" or 0',
    ["tx:set"] = 'tx:set("visits", (tx:get "visits" or 0) + 1)',
    ["tx:keys"] = 'return tx:keys "member/"',
    ["tx:key_at"] = 'return tx:key_at("member/", 1)',
    ["tx:emit"] = 'tx:emit("sold-out", { id = event.id })',
    ["tx:enqueue"] = 'return (tx:enqueue("remind", { customer = "ann" }, { delay = "1h" }))',
    ["tx:codes"] = "return tx:codes().MEMBER == true",
    ["tx:code_applied"] = 'if tx:codes().MEMBER then tx:code_applied "MEMBER" end',
    ["tx:with_codes"] = 'tx:with_codes { "MEMBER" }\ntx:hold { customer = "ann", seats = { seat } }\n'
        .. "tx:with_codes(nil)",
    ["tx:attempt"] = 'return (tx:attempt(function() tx:hold { customer = "ann", seats = { seat } } end))',
    ["tx:used"] = "return tx:used() < 50",
    ["tx:hold"] = 'return tx:hold { customer = "ann", seats = { seat } }.id',
    ["tx:book"] = 'return tx:book { customer = "ann", seats = { seat } }.id',
    ["tx:confirm"] = "return tx:confirm(held).status",
    ["tx:extend"] = "tx:extend(held, held.expires_at + 60000)",
    ["tx:release"] = "tx:release(held)",
    ["tx:cancel"] = 'tx:cancel(order, { event:seat "A2" })',
    ["tx:pay"] = 'tx:pay(held, { method = "cash" })',
    ["tx:refund"] = 'tx:pay(held, { method = "cash" })\ntx:release(held, nil, { owed = true })\ntx:refund(held)',
    ["tx:waive"] = "tx:cancel(order, nil, { keep = 200 })\nreturn tx:waive(order, 200)",
    ["tx:ledger"] = "return #tx:ledger(order)",
    ["tx:ledger_page"] = "return #tx:ledger_page { owed = true, limit = 10 }",
    ["tx:ledger_count"] = "return tx:ledger_count()",
    ["tx:move"] = 'tx:move(order, { event:seat "A5", event:seat "A6" })',
    ["tx:bill"] = "return #tx:bill(order, { summed = true })",
    ["tx:return_fees"] = "return tx:return_fees(order)",
    ["tx:terms"] = 'tx:move(order, { event:seat "A5", event:seat "A6" }, { terms = tx:terms(order) })',
    ["tx:add_line"] = 'return tx:add_line(held, { text = "Postage", amount = 300 }).price',
    ["tx:remove_line"] = 'tx:add_line(held, { text = "Postage", amount = 300 })\n'
        .. 'return tx:remove_line(held, { text = "Postage" }).price',
    ["tx:item_counts"] = 'return { tx:item_counts "parking" }',
    ["tx:swap"] = 'local other = tx:book { customer = "bob", seats = { seat } }\n'
        .. 'tx:swap(order, { event:seat "A1" }, other, { seat })',
    ["tx:give"] = 'return tx:give(order, "bob").customer',
    ["tx:split"] = 'return tx:split(order, { event:seat "A2" }).id',
    ["tx:amend"] = "return tx:amend(held, { price = 500 }).price",
    ["tx:set_contact"] = 'tx:set_contact(order, { name = "Ann", email = "ann@example.com" })',
    ["tx:set_answers"] = 'tx:set_answers(order, { school = "Hill Road" })',
    ["tx:ticket"] = "return tx:ticket(order.tickets[1].code).customer",
    ["tx:reissue"] = "return tx:reissue(order).tickets[1].code",
    ["tx:guest_key"] = "return tx:guest_key(order.customer)",
    ["tx:derive"] = 'return crypto.hex(tx:derive "unsubscribe/ann")',
    ["tx:block"] = 'tx:block({ seat }, "broken")',
    ["tx:unblock"] = "tx:block { seat }\ntx:unblock { seat }",
    ["tx:best"] = 'return tx:best { event = event, count = 2, customer = "ann" }[1].label',
    ["tx:judge"] = 'return tx:judge { customer = "ann", seats = { seat } } == true',
    ["tx:near"] = "return #tx:near(seat, 2)",
    ["tx:within"] = "return #tx:within(seat, 2, true)",
    ["tx:raw"] = 'return { sizes = tx:raw "[1,2]" }',
    ["tx:chart"] = "return tx:chart(event.chart).seats",
    ["tx:chart_plan"] = "return #tx:chart_plan(event.chart).rows",
    ["tx:chart_put"] = 'tx:chart_put("copy", tx:chart_plan(event.chart))',
    ["tx:chart_remove"] = 'tx:chart_put("copy", tx:chart_plan(event.chart))\ntx:chart_remove "copy"',
    ["tx:event_rechart"] = 'tx:chart_put("copy", tx:chart_plan(event.chart))\ntx:event_rechart(event, "copy")',
    ["tx:event_put"] = 'tx:event_put { id = "encore", chart = event.chart }',
    ["tx:waive_price"] = "return tx:waive_price(order, {}).price",
    ["tx:correct_method"] = 'local _, paid = tx:pay(held, { method = "cash" })\n'
        .. 'tx:correct_method(held, paid.entry, paid.amount, "card")',
    ["tx:correct_tax"] = "tx:correct_tax(order)",
    ["tx:event_set"] = "tx:event_set(event, { open = false })",
    ["tx:event_remove"] = 'tx:event_put { id = "encore", chart = event.chart }\ntx:event_remove(tx:event "encore")',
    ["tx:order_drop"] = "tx:order_drop(tx:release(held))",
    ["tx:forget"] = "tx:forget(order.customer)",
    ["tx:add_item"] = ADD_ITEM,
    ["tx:remove_item"] = ADD_ITEM .. '\ntx:remove_item(held, { item = "programme", count = 1 })',
    ["tx:waive_refund"] = 'tx:pay(held, { method = "cash" })\ntx:release(held, nil, { owed = true })\n'
        .. 'tx:waive_refund(held, 200, "Donated refund", "donation")',
    ["tx:report_rows"] = 'return tx:report_rows(tx:ledger(order)[1].entry, "sales")',
    ["tx:retire"] = "tx:retire { tx:cancel(order).id }",
    ["tx:set_time"] = "tx:set_time(tx.now)",

    ["crypto.sha256"] = 'return crypto.hex(crypto.sha256 "text")',
    ["crypto.sha512"] = 'return crypto.hex(crypto.sha512 "text")',
    ["crypto.hmac_sha1"] = 'return crypto.hex(crypto.hmac_sha1("key", "text"))',
    ["crypto.hmac_sha256"] = 'return crypto.hex(crypto.hmac_sha256("key", "text"))',
    ["crypto.hmac_sha512"] = 'return crypto.hex(crypto.hmac_sha512("key", "text"))',
    ["crypto.equal"] = 'return crypto.equal("one", "other")',
    ["crypto.is_test_key"] = 'return crypto.is_test_key "key"',
    ["crypto.hex"] = 'return crypto.hex "Ann"',
    ["crypto.from_hex"] = 'return crypto.from_hex "416e6e"',
    ["crypto.base64"] = 'return crypto.base64 "Ann"',
    ["crypto.from_base64"] = 'return crypto.from_base64 "QW5u"',
    ["crypto.base64url"] = 'return crypto.base64url "Ann"',
    ["crypto.from_base64url"] = 'return crypto.from_base64url "QW5u"',
    ["csv.cell"] = 'return csv.cell "=1+1"',
    ["csv.encode"] = 'return csv.encode({ { name = "Ann", seats = 2 } }, { columns = { "name", "seats" } })',
    ["csv.decode"] = 'return assert(csv.decode("name,seats\\nAnn,2\\n", { header = true }))[1].name',
    ["email.for_relay"] = 'return email.for_relay "ann@bücher.example"',
    ["email.is_valid"] = 'return email.is_valid "ann@example.com"',
    ["email.normal"] = 'return email.normal "Ann@Example.com"',
    ["email.same"] = 'return email.same("Ann@Example.com", "ann@example.com")',
    ["html.escape"] = 'return html.escape "Ann & Bo"',
    ["html.raw"] = 'return html.template "<p>{{name}}</p>" { name = html.raw "<b>Ann</b>" }',
    ["html.template"] = 'return html.template "<p>{{name}}</p>" { name = "Ann & Bo" }',
    ["money.exponent"] = 'return money.exponent "JPY"',
    ["money.decimal"] = 'return money.decimal(1250, "EUR")',
    ["money.format"] = 'return money.format(1250, "EUR")',
    ["money.sign"] = 'return money.sign "EUR"',
    ["money.iban"] = 'return money.iban "DE02120300000000202051"',
    ["money.localized"] = 'return money.localized(1250, "EUR", "de")',
    ["money.parse"] = 'return money.parse("12.50", "EUR")',
    ["money.parse_rate"] = 'return money.parse_rate "5,5 %"',
    ["money.divide"] = "return money.divide(1000, { 1, 1, 1 })",
    ["money.is_from_staff"] = "return money.is_from_staff(tx:bill(order)[1])",
    ["money.kept"] = "return money.kept(order)",
    ["money.paid_by"] = 'return money.paid_by(tx:ledger(order), "cash")',
    ["money.refunds"] = "return { money.refunds(tx:ledger(order)) }",
    ["time.ms"] = 'return time.ms("2027-05-01 10:00", "Europe/Helsinki")',
    ["time.date"] = 'return time.date(tx.now, "Europe/Helsinki").weekday',
    ["time.localized"] = 'return time.localized(tx.now, "Europe/Berlin", "de", true)',
    ["time.venue_zone"] = "return time.date(tx.now, time.venue_zone()).hour",
    ["words.declare"] = "return words.declare('mine', { hello = { en = 'Hello', de = 'Hallo' } }).hello.fr",
    ["words.formats"] = "return words.formats().decimal_mark.de",
    ["words.languages"] = "return words.languages()",
    ["words.language"] = 'return words.language "de-AT"',
    ["words.say"] = 'return words.say({ en = "Row {row}", de = "Reihe {row}" }, "de-AT", { row = "C" })',
    ["words.fill"] = 'return words.fill({ en = "Row {row}", de = "Reihe {row}" }, { row = "C" })',
    ["url.encode"] = 'return url.encode "Ann & Bo"',
    ["url.decode"] = 'return url.decode "Ann%20%26%20Bo"',
    ["url.query"] = 'return url.query { name = "Ann & Bo", page = 2 }',
    ["url.parse_query"] = 'return url.parse_query "name=Ann&page=2".name',
    ["url.parse"] = 'return url.parse "https://tickets.example/events/1".host',
}

local SCRIPT = "house:script [[%s]]\n%s"
local FETCH = SCRIPT:format('on("start", function() http { url = "https://crm.example/up" } end)',
    'house:fake_http("https://crm.example", { status = 204 })\nhouse:fire "start"\nassert(#house:sent_http() == 1)')
local MAIL = SCRIPT:format(
    'on("stop", function() mail { to = "ann@example.com", subject = "Bye", text = "Bye" } end)',
    'house:fake_mail(function() return true end)\nhouse:fire "stop"\nassert(#house:sent_mail() == 1)')
local LOG = SCRIPT:format('on("start", function() log.info "up" end)', 'house:fire "start"\nassert(house:logged()[1])')
local TIMER = 'every("1h", function() append("hours.txt", "tick") end)'
local JOB = 'house:deploy [[return policy { hooks = { booked = function(tx) tx:enqueue "thank" end } }]]\n'
    .. 'house:grants "book 1 ann A1"\n'

local IN_SPEC = {
    ["test.house"] = 'house:grants "hold 1 ann A1"',
    ["test.property"] = 'test.property { policy = "return policy {}", rows = { "A: ...." }, steps = 100,\n'
        .. '    holds = function(fixture) return fixture:count "blocked" == 0 end }',
    ["test.season"] = 'test.season { steps = "1 admin pass 1h" }',
    ["test.explore"] = 'test.explore { policy = "return policy {}", depth = 1, walks = 0 }',
    ["house:run"] = 'assert(house:run "book 1 ann A1".status == "booked")',
    ["house:says"] = 'assert(house:says "book 1 ann A1")',
    ["house:grants"] = 'house:grants("book 1 ann A1", { status = "booked" })',
    ["house:refuses"] = 'house:grants "book 1 ann A1"\nhouse:refuses("book 1 bob A1", { code = "TAKEN" })',
    ["house:pass"] = 'house:grants "hold 1 ann A1"\nhouse:pass "1h"\nassert(house:status "A1" == "free")',
    ["house:at"] = 'house:at "2027-05-01 10:00"',
    ["house:play"] = 'house:play "a = hold 1 ann A1\\nconfirm $a"',
    ["house:event"] = 'assert(house:event().id == "1")',
    ["house:rows"] = "assert(#house:rows() == 1)",
    ["house:seats"] = "assert(#house:seats() == 4)",
    ["house:seat"] = 'assert(house:seat "A1".status == "free")',
    ["house:status"] = 'assert(house:status "A1" == "free")',
    ["house:count"] = 'assert(house:count "free" == 4)',
    ["house:parties"] = 'house:grants "book 1 ann A1 A2"\nassert(#house:parties() == 1)',
    ["house:order"] = 'house:grants "book 1 ann A1"\nassert(house:order "ann".status == "booked")',
    ["house:orders"] = 'house:grants "book 1 ann A1"\nassert(#house:orders { customer = "ann" } == 1)',
    ["house:emitted"] = 'house:grants "book 1 ann A1"\nassert(#house:emitted() == 0)',
    ["house:get"] = 'house:grants "set visits 3"\nassert(house:get "visits" == 3)',
    ["house:picture"] = "assert(house:picture())",
    ["house:as"] = 'house:as { access = "client" }:refuses("block 1 A1", { code = "NOPERM" })',
    ["house:deploy"] = 'house:deploy "return policy { price = function() return 900 end }"',
    ["house:jobs"] = JOB .. "assert(#house:jobs { due = true } == 1)",
    ["house:finish_job"] = JOB .. 'house:finish_job(house:jobs()[1], { error = "no relay" })',
    ["house:run_jobs"] = JOB .. 'house:run_jobs(function(job) assert(job.name == "thank") end)',
    ["house:run_timers"] = SCRIPT:format(TIMER, 'house:pass "1h"\nhouse:run_timers()'),
    ["house:advance"] = SCRIPT:format(TIMER, 'house:advance "3h"'),
    ["house:appended"] = SCRIPT:format(TIMER, 'house:advance "1h"\nassert(house:appended "hours.txt")'),
    ["house:check"] = SCRIPT:format('check("up", function() return "ok" end)', 'assert(house:check "up")'),
    ["house:node_command"] = SCRIPT:format('return command { name = "hello", run = function() return "hi" end }',
        'assert(house:node_command "hello" == "hi")'),
    ["house:fake_command"] = 'house:fake_command("search", function() return {} end)',
    ["house:run_script"] = 'local path = os.tmpname()\nio.open(path, "w"):write "print(#usher.events())":close()\n'
        .. 'assert(house:run_script(path).output == "1\\n")\nos.remove(path)',
    ["house:script"] = LOG,
    ["house:fire"] = LOG,
    ["house:logged"] = LOG,
    ["house:fake_http"] = FETCH,
    ["house:sent_http"] = FETCH,
    ["house:fake_mail"] = MAIL,
    ["house:sent_mail"] = MAIL,
}

local function ranking(score) return ("return policy { best = { score = scores.%s } }"):format(score) end

local NOTE = 'notes:put("ann", { text = "Prefers the aisle" })\n'
local HELLO = 'return command { name = "hello", summary = "Print a greeting",\n'
    .. '    run = function(ctx)\n        %s\n        return "done"\n    end }'
local ROWS = 'ctx:columns { "word" }\n        if ctx.streams then ctx:row { word = "hello" } end'

---@type table<string, table<string, string>>
M.BY_PLACE = {
    ["in a command's `run`"] = IN_COMMAND,
    ["in a spec"] = IN_SPEC,
    ["in a rule's `check`"] = {
        ["ask:status"] = 'return ask:status(ask.seats[1]) ~= "blocked"',
        ["ask:as_sold"] = "return ask:as_sold().size == ask.size",
        ["ask:ticket_answers"] = "return #ask:ticket_answers(ask.seats[1]) >= 1",
        ["tx:single"] = 'return not tx:single(ask) or deny "do not leave a single gap"',
    },
    ["as policy.lua"] = {
        command = 'return policy { commands = {\n'
            .. '    command { name = "seats-left", args = { { "event", "event" } }, read = "local",\n'
            .. "        run = function(_, req) return { free = req.event.counts.free } end },\n} }",
        ["scores.front"] = ranking "front()",
        ["scores.back"] = ranking "back()",
        ["scores.tight"] = ranking "tight()",
        ["scores.focal"] = ranking "focal { y = 6 }",
        ["scores.stretch"] = 'return policy { commands = { command { name = "ride", run = function(tx)\n'
            .. '    local score = scores.stretch(tx:event "leg-1", tx:event "leg-3")\n'
            .. '    return tx:best { event = tx:event "1", count = 1, customer = "ann", score = score }[1].label\n'
            .. "end } } }",
        ["settings.declare"] = 'local limits = settings.declare { seats = { "int", default = 6 } }\n'
            .. "return policy { rules = { rules.max_per_customer(limits.seats) } }",
    },
    ["in a command of a plugin with records = { notes = {} }"] = {
        ["tx:records"] = 'return tx:records "notes":get "ann"',
        ["recordSet:get"] = NOTE .. 'return notes:get "ann".text',
        ["recordSet:put"] = NOTE:sub(1, -2),
        ["recordSet:delete"] = 'notes:delete "ann"',
        ["recordSet:after"] = NOTE .. 'for note in notes:after "a" do return note.text end',
        ["recordSet:find"] = NOTE .. "return #notes:find(nil, { limit = 10 })",
        ["recordSet:each"] = NOTE .. "for note in notes:each() do return note.text end",
    },
    ["as a node script"] = {
        ["ctx:print"] = HELLO:format 'ctx:print("hello", ctx.user.name)',
        ["ctx:progress"] = HELLO:format 'ctx:progress "looking for words"',
        ["ctx:columns"] = HELLO:format(ROWS),
        ["ctx:row"] = HELLO:format(ROWS),
    },
}
for place, examples in pairs(require "console.help.plugin_examples") do M.BY_PLACE[place] = examples end
for _, feature in ipairs(declared.features()) do
    for place, examples in pairs(feature.help_examples and feature.help_examples() or {}) do
        for name, code in pairs(examples) do M.BY_PLACE[place][name] = code end
    end
end

--- Tells whether the code uses a variable of this name, which a field, a key or a string is not.
local function uses(code, name)
    local variables = code:gsub('"[^"\n]*"', '""'):gsub("[.:][%w_]+", "."):gsub("[%w_]+ = ", "= ")
    return variables:find("%f[%w_]" .. name .. "%f[^%w_]")
end

local function with_declarations(code)
    for i = #DECLARATIONS, 1, -1 do
        if uses(code, DECLARATIONS[i][1]) then code = DECLARATIONS[i][2] .. "\n" .. code end
    end
    local lines, seen = {}, {}
    for name in code:gsub('"[^"\n]*"', '""'):gmatch "%f[%w_.:]([%a_]+)%.%a" do
        if not seen[name] and host.source("usher/" .. name) then
            lines[#lines + 1], seen[name] = ('local %s = require "usher.%s"\n'):format(name, name), true
        end
    end
    return table.concat(lines) .. code
end

--- Returns a function's example with the declarations that it needs, and where it belongs. Returns nil if it has none.
---@param name string
---@return string? code, string? place
function M.of(name)
    for place, examples in pairs(M.BY_PLACE) do
        if examples[name] then return with_declarations(examples[name]), place end
    end
end

return M
