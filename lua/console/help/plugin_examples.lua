--- The examples of examples.lua for what plugins use, by the place where they run.
local KEEP = 'local kept = tx:keep_seats { customer = "ann", seats = { seat }, expires_at = tx.now + 86400000 }\n'
local DEPOSIT = 'tx:deposit(order, "A1", event, 1000)\n'
local LOGIN = "local customer = tx:new_customer()\n"

local IN_COMMAND = {
    ["tx:purchase"] = "return tx:purchase(order).status",
    ["tx:keep_seats"] = KEEP .. "return kept.id",
    ["tx:release_kept"] = KEEP .. "tx:release_kept(kept)",
    ["tx:broken_rules"] = "return next(tx:broken_rules(order)) == nil",
    ["tx:is_suspended"] = "return tx:is_suspended(order.id)",
    ["tx:jobs"] = 'return #tx:jobs("notify", order.id .. "/")',
    ["tx:quota"] = "local used_bytes, quota_bytes = tx:quota()\nreturn quota_bytes - used_bytes",
    ["tx:restored_at"] = "return tx:restored_at() ~= nil",
    ["tx:new_customer"] = "return tx:new_customer()",
    ["tx:login_key"] = LOGIN .. "return { key = tx:login_key(customer) }",
    ["tx:revoke_keys"] = LOGIN .. "tx:revoke_keys(customer)",
    ["tx:announce"] = 'tx:announce(order, "wrapped", { paper = "gold" })',
    ["tx:correct_tickets"] = 'tx:correct_tickets(order, { { ticket = 1, seat = seat } }, "wrong seat")',
    ["tx:confirm_sale"] = 'return tx:confirm_sale(held, "cash").status',
    ["tx:await_undo"] = 'tx:await_undo(held.id, function() tx:pay(held, { method = "cash" }) end)',
    ["tx:deposit"] = DEPOSIT:sub(1, -2),
    ["tx:deposit_status"] = DEPOSIT .. 'return tx:deposit_status(order.id, "A1")',
    ["tx:end_deposit"] = DEPOSIT .. 'tx:end_deposit(order.id, "A1")',
}

local IN_JOB = {
    ["zip.writer"] = "local pieces = {}\n"
        .. "local archive = zip.writer(function(bytes) pieces[#pieces + 1] = bytes end)\n"
        .. 'archive.add("notes.txt", "Hello", "2027-01-15")\narchive.close()',
    ["job:give_up"] = 'if not job.data.order then job:give_up "the job names no order" end',
    ["job:mail_failed"] = 'local sent, problem, code = mail { to = "ann@example.com", subject = "Hi", text = "Hi" }\n'
        .. "if not sent then job:mail_failed(problem, code) end",
    ["job:repeat_after"] = 'job:repeat_after "1h"',
    ["ctx:enqueue"] = 'ctx:enqueue("remind", { customer = "ann" }, { delay = "1h" })',
    ["ctx:records"] = 'ctx:records "notes":put("ann", { text = "Prefers the aisle" })',
    ["ctx:get"] = 'log.info(ctx:get "cursor" or "no cursor yet")',
    ["ctx:set"] = 'ctx:set("cursor", 42)',
    ["ctx:keys"] = 'for _, key in ipairs(ctx:keys "member/") do log.info(key) end',
    ["crypto.random"] = "log.info(crypto.hex(crypto.random(12)))",
    ["crypto.sign"] = 'log.info(crypto.base64(crypto.sign(ctx.secrets.private_key, "text")))',
    ["crypto.verify"] = 'local key = "-----BEGIN PUBLIC KEY-----\\n"\n'
        .. '    .. "MCowBQYDK2VwAyEA8oIioe1o6H2WDxPPTusIidxjaS2zIauusuigIspqmt4=\\n-----END PUBLIC KEY-----"\n'
        .. 'local signature = "QP+3jTo9ToxtjQI/Rg5lzK/W0pLRMgyRad42Ku1KrYPP"\n'
        .. '    .. "Rpc356+CCK2Pwlv73Q1Jqd6n0H3rnC7JuzgmVNpKDA=="\n'
        .. 'assert(crypto.verify(key, "text", crypto.from_base64(signature)))',
}

local AS_PLUGIN = {
    plugin = 'return plugin { name = "count", hooks = {\n'
        .. '    booked = function(tx) tx:set("orders", (tx:get "orders" or 0) + 1) end,\n} }',
    ["tx:call"] = 'return plugin { name = "club", needs = { calls = { "members.member_until" } },\n'
        .. '    hooks = { booked = function(tx, sold) print(tx:call("members.member_until", sold.customer)) end } }',
    ["tx:publish"] = 'return plugin { name = "sales", publishes = { "sold" },\n'
        .. '    hooks = { booked = function(tx, booked) tx:publish("sold", { id = booked.id }) end } }',
}

local INSTALL = 'house:install [[return plugin { name = "p", %s }]]\n%s'

local IN_SPEC = {
    ["house:install"] = INSTALL:format("records = { notes = {} }", 'house:grants "plugins p"'),
    ["house:plugin_data"] = INSTALL:format('hooks = { booked = function(tx) tx:set("n", 1) end }',
        'house:grants "book 1 ann A1"\nassert(house:plugin_data("p", "n") == 1)'),
    ["house:records"] = INSTALL:format("records = { notes = {} }", 'assert(#house:records("p", "notes") == 0)'),
    ["house:request"] = INSTALL:format(
        'routes = {\n    { "GET", "/up", access = "public", run = function() return { body = "up" } end } }',
        'assert(house:request "GET /x/p/up".status == 200)'),
}

---@type table<string, table<string, string>>
return {
    ["in a plugin's command"] = IN_COMMAND,
    ["in a plugin's job"] = IN_JOB,
    ["as plugin.lua"] = AS_PLUGIN,
    ["in a plugin's spec"] = IN_SPEC,
}
