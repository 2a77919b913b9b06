--- The examples of console/help/examples.lua for the shop's modules and methods, by the place where they run.
local SET_CODE = '-- The policy must have `codes = {}`.\ncodes.set(tx, "SPRING", { kind = "voucher", amount = 1000 })'

local ITEM = 'tx:set_item("programme", { name = "Programme", price = 500, currency = "EUR" })\n'
local ISSUE = 'local issued = tx:issue_code { kind = "voucher", amount = 500 }\n'
local VOUCHER = 'local voucher = { title = "Voucher", blocks = { { kind = "text", text = "One drink" } } }\n'

local IMPORT = [[return plugin { name = "guests",
    needs = { tx = { "import" }, commands = { "usher:event", "usher:seats" } },
    commands = imports.commands { name = "guests", title = "Guests", unit = "Tickets",
        fields = { { "name", required = true }, { "seats" }, { "price" }, { "date" }, { "barcode" }, { "status" } },
        entries = function(rows, job)
            local entries, gala = {}, assert(job.call("usher:event", { "gala" }))
            for i, row in ipairs(rows) do
                entries[i] = { id = row.name, line = row.line }
                if (row.status or "valid") == "valid" then imports.add_tickets(job, entries[i], row, { gala }) end
                imports.add_voids(entries, row, { gala })
                if entries[i].value then entries[i].value.booked_at = imports.time(job, row, row.date) end
            end
            return entries
        end,
        add = function(tx, sale) return tx:import_order(sale) end } }]]

local IN_RULE = {
    ["codes.has"] = 'return ask.size <= 4 or codes.has(ask, "GROUP") or deny "groups need a code"',
}

local AS_POLICY = {
    ["price_lists.price"] = "return policy { productions = {\n"
        .. "    price = function(tx, ask, place) return price_lists.price(tx, ask, place) + 100 end,\n} }",
    ["price_lists.charges"] = "return policy { productions = { charges = function(tx, ask, date)\n"
        .. "    return ask.size >= 10 and {} or price_lists.charges(tx, ask, date)\nend } }",
    ["queue.new"] = 'local line = queue.new { opens = "-30d", rate = 200 }\n'
        .. "return policy { rules = { line.rule }, commands = line.commands }",
}

local IN_COMMAND = {
    ["price_lists.offer"] = 'return price_lists.offer(tx, event, "early-bird") ~= nil',
    ["price_lists.sale_state"] = 'return price_lists.sale_state(tx, event) == "on_sale"',
    ["price_lists.type_name"] = 'return price_lists.type_name(tx, event, "early-bird") or "no name"',
    ["price_lists.lone_companion"] = "return price_lists.lone_companion(tx, order.seats) ~= nil",
    ["codes.normalize"] = 'return codes.normalize " spring "',
    ["codes.get"] = 'return codes.get(tx, "SPRING")',
    ["codes.used_at"] = 'return codes.used_at(tx, "SPRING", "1")',
    ["codes.set"] = SET_CODE,
    ["codes.remove"] = SET_CODE .. '\ncodes.remove(tx, "SPRING")',
    ["qr.svg"] = 'return qr.svg "https://tickets.example"',
    ["qr.png"] = 'return crypto.base64(qr.png "https://tickets.example")',
    ["tickets.used"] = "return next(tickets.used(tx, order)) ~= nil",
    ["tickets.prices"] = 'return tickets.prices(tx, order, "policy")[1].total',
    ["tickets.set_prices"] = 'tickets.set_prices(tx, order, { text = "Offer", source = "policy" }, { 1500 })',
    ["tickets.gates"] = "return tickets.gates(tx, order)",
    ["tickets.details"] = "return #tickets.details(tx, order)",
    ["tickets.name"] = 'return tickets.name(tickets.describe(seat), "en", function(_, v) return v.row .. v.number end)',
    ["tickets.describe"] = "return tickets.describe(seat)",
}

local WITH_RECORDS = {
    ["tx:items"] = "return #tx:items()",
}

local IN_PLUGIN_COMMAND = {
    ["tx:import"] = 'return tx:import("donors", { add = function() return "1" end }, "{}")',
    ["tx:issue_paid_cards"] = "tx:issue_paid_cards(order.id)",
    ["tx:item"] = ITEM .. 'return tx:item "programme".price',
    ["tx:set_item"] = ITEM:sub(1, -2),
    ["tx:item_orders"] = "return #tx:item_orders(event)",
    ["tx:quote_items"] = ITEM .. 'return tx:quote_items { "programme*2" }[1].price',
    ["tx:hold_items"] = ITEM .. 'return tx:hold_items { customer = "ann", items = tx:quote_items { "programme" } }.id',
    ["tx:issue_code"] = ISSUE .. "return issued.code",
    ["tx:replace_code"] = ISSUE .. "return tx:replace_code(issued.code).code",
    ["tx:revoke_code"] = ISSUE .. "return tx:revoke_code(issued.code)",
    ["tx:may_pay_later"] = "return tx:may_pay_later(held)",
    ["tx:bank_account"] = "return (tx:bank_account() or {}).iban",
}

local IN_JOB = {
    ["tables.read"] = 'local kind = { fields = { { "email", required = true } } }\n'
        .. 'local reading, rows = tables.read("E-Mail\\nann@example.org\\n", kind)\n'
        .. "log.info(#reading.questions, rows[1].email)",
    ["tables.amount"] = 'assert(tables.amount("12.50", "EUR") == 1250)',
    ["design.styles"] = "log.info(design.styles(ctx.design).accent)",
    ["design.template"] = [[log.info(design.template(ctx.design, '<b style="color:$accent">{{x}}</b>') { x = "Hi" })]],
    ["design.image"] = 'local attachments = {}\nlog.info(design.image(ctx, "logo", attachments) or "no logo")',
    ["design.frame"] = 'mail(design.frame(ctx, { to = "ann@example.com", subject = "Hi", html = "<p>Hi</p>" }))',
    ["design.from_text"] = 'mail(design.from_text(ctx, { to = "ann@example.com", subject = "Hi", text = "Hi" }))',
    ["gift_card.document"] = 'local card = { code = "7H2K-9QX4", amount = 5000, currency = "EUR" }\n'
        .. 'log.info(#pdf.render(ctx, gift_card.document(ctx, card, { sender = "Ann" })))',
    ["pdf.render"] = VOUCHER .. "log.info(#pdf.render(ctx, voucher))",
    ["pdf.response"] = VOUCHER .. 'local response = pdf.response(ctx, voucher, "voucher.pdf") -- A route returns this.',
    ["payments.send"] = 'log.info(payments.send(ctx, http, { url = "https://pay.example/payments/1" }).status)',
}

local AS_PLUGIN = {
    ["tables.command"] = 'return plugin { name = "donors", commands = { tables.command {\n'
        .. '    name = "donors", title = "Donors", fields = { { "email", required = true } },\n'
        .. "    write = function(ctx, rows) for _, row in ipairs(rows) do ctx:set(row.email, true) end end } } }",
    ["imports.identify"] = 'return plugin { name = "donors", needs = { tx = { "import" } },\n'
        .. '    commands = imports.commands { name = "donors", title = "Donors", unit = "Donors",\n'
        .. '        fields = { { "email", required = true }, { "name" } },\n'
        .. "        entries = function(rows, job)\n"
        .. "            for i, row in ipairs(rows) do\n"
        .. "                imports.identify(job, row, row.email)\n"
        .. "                rows[i] = { id = row.email, line = row.line, value = row.email }\n"
        .. "            end\n"
        .. "            return rows\n"
        .. "        end,\n"
        .. "        add = function(tx, address) tx:set(address, true) return address end,\n"
        .. "        state = function(tx, id) return tx:get(id) end,\n"
        .. "        remove = function(tx, id) tx:set(id, nil) end } }",
    ["imports.commands"] = IMPORT, ["imports.add_tickets"] = IMPORT, ["imports.time"] = IMPORT,
    ["imports.add_voids"] = IMPORT, ["tx:import_order"] = IMPORT,
    ["payments.definition"] = 'return plugin(payments.definition { name = "pay", label = "Card",\n'
        .. '    start = function(_, attempt) return { reference = attempt.payment, url = "https://pay.example" } end,\n'
        .. '    fetch = function(_, attempt) return { status = "open", amount = attempt.amount } end })',
}

---@type table<string, table<string, string>>
return {
    ["in a rule's `check`"] = IN_RULE,
    ["as policy.lua"] = AS_POLICY,
    ["in a command's `run`"] = IN_COMMAND,
    ["in a command of a plugin with records = { notes = {} }"] = WITH_RECORDS,
    ["in a plugin's command"] = IN_PLUGIN_COMMAND,
    ["in a plugin's job"] = IN_JOB,
    ["as plugin.lua"] = AS_PLUGIN,
}
