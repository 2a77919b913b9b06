-- The views of the staff page, and the list for the accountant.
local billing = require "billing"
local budget = require "usher.budget"
local documents = require "documents"
local months = require "months"
local numbers = require "numbers"
local parties = require "parties"
local rows = require "rows"
local seller = require "seller"
local words = require "words"
local xml = require "xml"

local M = {}

local PAGE, LIST_PAGE, SCANNED_MAX, HALF_DAY_MS = 50, 500, 200, 43200000

local function link(document, extension, text)
    return { "link", text = text or document.number, route = ("/document/%s.%s"):format(document.id, extension) }
end

local function pdf_link(document) return link(document, "pdf", "PDF") end
local function xml_link(document) return document.buyer ~= nil and link(document, "xml", "XML") end
local function order_link(document) return { "link", text = document.order, order = document.order } end
local function amount(document, value) return { "money", amount = value, currency = document.currency } end
local function day(date) return { "day", date = date } end
local function more(view, values) return { "link", text = words.more, view = view, values = values } end

local function document_row(one)
    return { link(one, "html"), day(one.date), one.buyer and one.buyer.name or "", order_link(one),
        amount(one, one.gross), pdf_link(one), xml_link(one) }
end

local function document_table(list)
    return { "table", rows = list, empty = words.none,
        columns = { words.number, words.date, words.buyer, words.order, words.amount, "PDF", "EN 16931" } }
end

local function invoices_view(tx, req)
    local from, list = seller.get(tx), {}
    local form = { "form", title = words.seller, command = "set-seller", button = words.save,
        values = { postcode = "" }, fields = parties.fields(from or {}, {
            { "zone", "zone", label = words.zone, required = true, default = from and from.zone },
            { "exemption", "string", label = words.exemption, default = from and from.exemption } }, true) }
    if not from then return { { "note", status = "warn", text = words.no_seller }, form } end
    local serials = req.number and { numbers.serial_of(req.number) } or numbers.latest(tx, req.from, PAGE + 1)
    local older = serials[PAGE + 1] and table.remove(serials)
    for _, serial in ipairs(serials) do
        local one = tx:records "document":get(documents.id(serial))
        list[#list + 1] = one and document_row(one)
    end
    local typed = req.number and req.number:sub(1, 200):match "%g[%g ]*" -- A field shows only one short line.
    local month_form, month_link = months.blocks(tx, req.month)
    return {
        { "form", button = words.search,
            fields = { { "number", "string", label = words.number, default = typed } } },
        document_table(list),
        older ~= nil and more("invoices", { from = older }), month_form, month_link, form,
    }
end

--- Divides an order's balance among its invoices from `oldest` on. Payments and credits settle the oldest first. An
--- invoice that was paid when it was issued gets a part only if the others cannot explain the balance.
local function unpaid_invoices(tx, oldest, order)
    local issued, left, parts = documents.of_order(tx, order.id), order.balance, {}
    local later, unexplained = {}, order.balance - oldest.gross
    for i = #issued, 1, -1 do
        local invoice = issued[i]
        if invoice.id <= oldest.id or invoice.gross < 0 then break end
        later[#later + 1], unexplained = invoice, unexplained - invoice.open
    end
    for _, invoice in ipairs(later) do
        local taken_back = math.max(0, math.min(unexplained, invoice.gross - invoice.open))
        local open = math.min(left, invoice.open + taken_back)
        unexplained = unexplained - taken_back
        if open > 0 then table.insert(parts, 1, { invoice = invoice, open = open }) end
        left = left - open
    end
    if left > 0 then table.insert(parts, 1, { invoice = oldest, open = left }) end
    return parts
end

local function accounts_view(tx, req)
    local unpaid, known = {}, {}
    local debts, next_debt = tx:records "debt":find({}, { by = "due_at", after = req.debts, limit = PAGE })
    local accounts, next_account = tx:records "account":find({}, { after = req.accounts })
    for _, debt in ipairs(debts) do
        local one, order = tx:records "document":get(debt.document), tx:order(debt.id)
        for _, part in ipairs(one and order and unpaid_invoices(tx, one, order) or {}) do
            local invoice = part.invoice
            unpaid[#unpaid + 1] = { link(invoice, "html"), day(invoice.due or invoice.date),
                (invoice.buyer or {}).name or false, order_link(invoice), amount(invoice, part.open) }
        end
    end
    for i, account in ipairs(accounts) do
        known[i] = { account.buyer.name, account.email, { "form", command = "remove-invoice-account",
            values = { account = account.id }, button = words.remove, confirm = words.remove_account } }
    end
    return {
        not seller.iban(tx) and { "note", status = "warn", text = words.no_iban },
        { "heading", text = words.unpaid },
        { "table", columns = { words.number, words.due, words.buyer, words.order, words.amount }, rows = unpaid,
            empty = words.none },
        next_debt ~= nil and more("invoice-accounts", { debts = next_debt }),
        { "heading", text = words.account_list },
        { "table", columns = { words.buyer, words.email, words.remove }, rows = known, empty = words.none },
        next_account ~= nil and more("invoice-accounts", { accounts = next_account }),
        { "form", title = words.add_account, command = "add-invoice-account", button = words.save,
            values = { postcode = "" },
            fields = parties.fields({}, { { "email", "string", label = words.email, required = true } }) },
    }
end

--- An invoice is overdue once its due date, whose noon `due_at` is, has ended.
local function tasks_view(tx)
    local task = { "task", text = words.overdue_invoices, view = "invoice-accounts", count = 0, amount = 0 }
    local debts, after = tx:records "debt":find({}, { by = "due_at", limit = SCANNED_MAX })
    local is_mixed = false
    for _, debt in ipairs(debts) do
        if debt.due_at + HALF_DAY_MS > tx.now then
            after = nil
            break
        end
        local order = tx:order(debt.id)
        if order then
            is_mixed = is_mixed or (task.currency or order.currency) ~= order.currency
            task.count, task.amount, task.currency = task.count + 1, task.amount + order.balance, order.currency
        end
    end
    task.more, task.amount = after ~= nil, not is_mixed and task.amount or nil
    return { task.count > 0 and task }
end

--- Finds a document by its number, and the latest ones also by their buyer's name or reference.
local function search_view(tx, req)
    local text, list = req.text:lower(), {}
    local numbered = numbers.serial_of(text)
    for i, serial in ipairs { numbered, table.unpack(numbers.latest(tx, nil, SCANNED_MAX)) } do
        local one = (i == 1 or serial ~= numbered) and tx:records "document":get(documents.id(serial))
        local is_numbered = one and i == 1 and (text:find "^%d+$" or one.number:lower():find(text, 1, true))
        local buyer = one and one.buyer
        if is_numbered or buyer and (buyer.name .. "\n" .. (buyer.reference or "")):lower():find(text, 1, true) then
            list[#list + 1] = document_row(one)
        end
        if #list == PAGE or budget.is_spent(tx, "page") then break end
    end
    return { list[1] ~= nil and document_table(list) }
end

local function address_form(tx, order, issued)
    local to = billing.recipient(tx, order, issued)
    return { "form", title = words.address_title, command = "invoice-to",
        values = { order = order.id, postcode = "" }, button = words.save, confirm = issued[1] and words.replace,
        fields = parties.fields(to.buyer or { country = seller.need(tx).country },
            { order.balance > 0 and not to.on_account and { "on_account", "bool", label = words.on_account } or nil }) }
end

local function order_view(tx, req)
    local order, issued, list = req.order, documents.of_order(tx, req.order.id), {}
    for i, one in ipairs(issued) do
        list[i] = { link(one, "html"), amount(one, one.gross), pdf_link(one), xml_link(one) }
    end
    return { list[1] ~= nil and { "table", columns = { words.number, words.amount, "PDF", "EN 16931" }, rows = list },
        seller.get(tx) ~= nil and order.price > 0 and billing.can_address(order, issued)
            and (req.edit and address_form(tx, order, issued)
                or { "form", button = words.address_title, values = { edit = true } }) }
end

local function list_documents(tx, req)
    local list = json.list {}
    for one in tx:records "document":after(documents.id(req.after or 0)) do
        local lines = rows.unpack(one.rows)
        list[#list + 1] = { serial = tonumber(one.id), number = one.number, date = one.date, order = one.order,
            buyer = one.buyer and one.buyer.name, due = one.due, currency = one.currency, xml = not xml.obstacle(one),
            net = rows.sum(lines, "net"), gross = one.gross, taxes = (rows.taxes(lines)) }
        if #list == LIST_PAGE or budget.is_spent(tx, "page") then
            list[#list].more_after = list[#list].serial
            break
        end
    end
    return list
end

M.commands = {
    command { name = "invoices", group = "orders", summary = "Show the latest invoices and the seller",
        options = { { "number", "string", means = "reference", help = "only this document" },
            { "month", "string", means = "month", help = "the month to offer for download, such as 2027-01" },
            { "from", "int", help = "the newest serial to show" } },
        view = { place = "menu", group = "money", title = words.invoices }, run = invoices_view },
    command { name = "invoice-accounts", group = "orders", summary = "Show the unpaid invoices and the accounts",
        options = { { "debts", "string", means = "cursor", help = "continue the invoices after this position" },
            { "accounts", "string", means = "cursor", help = "continue the accounts after this position" } },
        view = { place = "menu", group = "money", title = words.accounts }, run = accounts_view },
    command { name = "invoices-of", group = "orders", summary = "Show an order's invoices", staff_role = "cashier",
        args = { { "order", "order", help = "the order's ID" } },
        options = { { "edit", "bool", help = "show the form for the billing address" } },
        view = { place = "order", title = words.invoices }, run = order_view },
    command { name = "invoice-tasks", group = "orders", summary = "Count the overdue invoices", audience = "pages",
        view = { place = "tasks", title = words.invoices }, run = tasks_view },
    command { name = "invoice-search", group = "orders", summary = "Find invoices by number or buyer",
        audience = "pages", staff_role = "cashier", args = { { "text", "string", means = "text", secret = true } },
        view = { place = "search", title = words.invoices }, run = search_view },
    command { name = "list-invoices", group = "orders", access = "operator", staff_role = "manager",
        read = "linearizable", summary = "List the invoices and credit notes with their taxes, oldest first",
        options = { { "after", "int", help = "the last serial of the previous page" } }, run = list_documents },
}

return M
