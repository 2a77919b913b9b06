-- Stores invoices and credit notes. Only `issue` writes one, in the transaction that takes its number.
local money = require "usher.money"
local numbers = require "numbers"
local rows = require "rows"
local seller = require "seller"
local time = require "usher.time"
local wording = require "wording"
local words = require "words"

local M = {}

--- Whom a document is for.
---@class InvoiceRecipient
---@field customer? string Who may see it. Erasing the person removes this.
---@field buyer? InvoiceParty
---@field language? string
---@field on_account? boolean
---@field account? string The account whose code has bought the order.
---@field due_at? integer
---@field origin? string The order from which its tickets were split off.
---@field is_passed_on? boolean Whether its tickets come back to an order that now has another holder.
---@field is_replaced? boolean Whether the document is a credit note that a new invoice follows.
---@field since? integer For a further invoice, the first ledger entry of its change.
---@field older_debt? integer The part of the order's balance that this document must not ask for.

--- An invoice, or a credit note if `gross` is negative.
---@class InvoiceDocument: InvoiceRecipient
---@field id string
---@field number string
---@field order string
---@field seller string The key of its InvoiceSeller.
---@field date string
---@field due? string
---@field refers_to? string The number of the order's previous invoice.
---@field currency? string
---@field rows any[][] As rows.pack returns them.
---@field events table<string, string> The title and start of each event in `rows`.
---@field names? table<string, string> The translations of fees and taxes in `rows`.
---@field supply? [string, string] The first and the last day of supply. A document of version 1.0 has none, and keeps
--- the form in which it was issued.
---@field gross integer
---@field open integer The part of `gross` that was unpaid when it was issued.
---@field open_text? string That amount, as it was written then.
---@field carried? integer The part of a credit note that is not paid back, because it pays the new invoice.
---@field expires_at integer

local BYTES_MAX = 60000 -- A stored value has at most 64 KiB.
local TITLE_CHARACTERS_MAX, CHECKED_MAX = 100, 20
-- The names that a new price list proposes, and the default names of the policy's `return_fee`.
local USUAL_NAMES = { ["Booking fee"] = "booking_fee", VAT = "vat", ["Cancellation fee"] = "cancellation_fee",
    ["Change fee"] = "change_fee", ["Non-refundable difference"] = "kept_difference" }
local MIB, WARN_PERCENT = 1 << 20, 75

M.id = numbers.id

--- Returns the documents of an order, oldest first.
---@param tx Tx
---@param order_id string
---@return InvoiceDocument[]
function M.of_order(tx, order_id)
    local list = {}
    for document in tx:records "document":each { order = order_id } do list[#list + 1] = document end
    return list
end

---@param issued InvoiceDocument[]
---@return InvoiceDocument?
function M.latest_invoice(issued)
    for i = #issued, 1, -1 do
        if issued[i].gross >= 0 then return issued[i] end
    end
end

--- Returns what the order's holder may see, including the invoices for tickets that were split off.
---@param tx Tx
---@param order Order
---@return InvoiceDocument[]
function M.of_holder(tx, order)
    local list = {}
    for _, where in ipairs { { order = order.id }, { origin = order.id } } do
        for document in tx:records "document":each(where) do
            list[#list + 1] = document.customer == order.customer and document or nil
        end
    end
    table.sort(list, function(a, b) return a.id < b.id end)
    return list
end

local function event_text(event, zone)
    local title = event.attributes.title
    title = type(title) == "string" and title or event.id
    title = title:sub(1, (utf8.offset(title, TITLE_CHARACTERS_MAX + 1) or 0) - 1)
    if not event.starts_at then return title end
    local start = time.date(event.starts_at, event.time_zone or zone)
    return ("%s, %s %02d:%02d"):format(title, start.date, start.hour, start.minute)
end

local function event_texts(tx, list, zone, invoiced)
    local texts = {}
    for _, row in ipairs(list) do
        local id = row.event
        if id and not texts[id] then
            local event = tx:event(id)
            texts[id] = (row.gross < 0 or not event) and invoiced[id] or event and event_text(event, zone) or id
        end
    end
    return texts
end

--- Returns the day of a row's event, as its text has it.
---@param document InvoiceDocument
---@param row InvoiceRow
---@return string?
function M.day_of(document, row)
    return (document.events[row.event] or ""):match ", (%d%d%d%d%-%d%d%-%d%d) %d%d:%d%d$"
end

--- Without a dated ticket, a document belongs to the supply that it corrects, or else is for a sale on its own day.
local function supply_of(document, list, previous)
    local days = {}
    for _, row in ipairs(list) do days[#days + 1] = M.day_of(document, row) end
    table.sort(days)
    return days[1] and { days[1], days[#days] } or previous and previous.supply or { document.date, document.date }
end

local function translated_names(list, language)
    local names = {}
    local function add(text)
        local name = USUAL_NAMES[text] and words.say(language, USUAL_NAMES[text])
        if name and name ~= text then names[text] = name end
    end
    for _, row in ipairs(list) do
        add(row.text)
        for _, tax in ipairs(row.taxes) do add(tax.name) end
    end
    return next(names) and names
end

local function currency_of(tx, order_id)
    for _, entry in ipairs(tx:ledger(order_id)) do
        if entry.currency then return entry.currency end
    end
end

---@param tx Tx
---@param order_id string
---@param list InvoiceRow[]
---@param to InvoiceRecipient
---@param previous? InvoiceDocument The order's latest invoice.
---@return InvoiceDocument
function M.issue(tx, order_id, list, to, previous)
    local settings, order, number, serial = tx.plugin.settings, tx:order(order_id), numbers.take(tx)
    local language = (to.language or order and order.contact and order.contact.language or ""):match "^%a*"
    language = words.invoice[language] and language or settings.language
    local from, seller_key = seller.freeze(tx, language, to.buyer)
    local today, gross = time.date(tx.now, from.zone), rows.sum(list, "gross")
    ---@type InvoiceDocument
    local document = { id = M.id(serial), number = number, order = order_id,
        seller = seller_key, date = today.date, refers_to = previous and previous.number,
        customer = to.customer, buyer = to.buyer, on_account = to.on_account, origin = to.origin,
        language = language, currency = order and order.currency or currency_of(tx, order_id),
        rows = rows.pack(list), events = event_texts(tx, list, from.zone, previous and previous.events or {}),
        gross = gross, open = math.max(0, math.min(gross, order and order.balance - (to.older_debt or 0) or 0)),
        since = to.since, account = to.account,
        expires_at = time.ms { year = today.year + settings.keep_years + 1, month = 1, day = 2 } }
    document.supply, document.names = supply_of(document, list, previous), translated_names(list, document.language)
    if document.open > 0 then document.open_text = money.localized(document.open, document.currency, language) end
    if to.is_replaced and order then document.carried = math.max(0, -gross - order.balance) end
    if to.on_account and document.open > 0 then
        document.due_at = to.due_at
            or time.ms({ year = today.year, month = today.month, day = today.day + settings.due_days, hour = 12 },
                from.zone)
        document.due = time.date(document.due_at, from.zone).date
    end
    if #json.encode(document) > BYTES_MAX then
        document.rows, document.events = rows.pack(rows.group(list, 1, true)), {}
    end
    tx:records "document":put(document.id, document)
    return document
end

--- Returns the name and address of the account that gets a document, unless the order's own contact has that address.
---@param tx Tx
---@param document InvoiceDocument
---@param contact? Contact
---@return Contact?
function M.account_contact(tx, document, contact)
    local account = document.account and tx:records "account":get(document.account)
    if not account or account.email:lower() == (contact and contact.email or ""):lower() then return nil end
    return { name = account.buyer.name, email = account.email }
end

local function kind_of(document) return document.gross < 0 and "credit_note" or "invoice" end

--- Returns what a mail or a link calls a document.
---@param document InvoiceDocument
---@param language? string The default is that of the document.
---@return string
function M.title(document, language)
    return words.say(language or document.language, kind_of(document)) .. " " .. document.number
end

--- Returns the title with which a document was issued.
---@param document InvoiceDocument
---@param from InvoiceSeller
---@return string
function M.heading(document, from) return wording.say(document, from, kind_of(document)) .. " " .. document.number end

--- Returns the name of a fee or a tax in a document's language.
---@param document InvoiceDocument
---@param text string
---@return string
function M.name(document, text) return (document.names or {})[text] or text end

---@param document InvoiceDocument
---@param from InvoiceSeller
---@param row InvoiceRow
---@return string
function M.row_text(document, from, row)
    if row.text == "adjustment" or row.text == "retained" then return wording.say(document, from, row.text) end
    if row.kind ~= "ticket" then return M.name(document, row.text or row.kind) end
    local parts = { wording.say(document, from, "ticket"), document.events[row.event] }
    parts[#parts + 1] = row.category ~= "" and row.category ~= "default" and row.category or nil
    parts[#parts + 1] = row.type
    return table.concat(parts, ", ")
end

--- Returns the net price of one of a row's units, with as many decimals as it takes to add up to the row's amount.
---@param document InvoiceDocument
---@param row InvoiceRow
---@return string
function M.unit_price(document, row)
    local net, count, scale = math.abs(row.net), math.max(1, math.abs(row.count)), 1
    local function rounded() return (2 * (net % count) * scale + count) // (2 * count) end
    while 2 * math.abs(rounded() * count - net % count * scale) >= scale do scale = scale * 10 end
    local text = money.decimal(net // count, document.currency)
    return scale == 1 and text or text .. (text:find "%." and "" or ".") .. tostring(scale + rounded()):sub(2)
end

--- Says why the rows without a tax have none, or returns nil for a document of version 1.0 without a reason.
---@param document InvoiceDocument
---@param from InvoiceSeller
---@return string?
function M.exemption(document, from)
    if not document.supply then return from.exemption end
    local has_cards, has_others = false, false
    for _, row in ipairs(rows.unpack(document.rows)) do
        if row.liability then has_cards = true elseif not row.taxes[1] then has_others = true end
    end
    local reasons = { has_others and (from.exemption or wording.say(document, from, "exempt")) or nil }
    reasons[#reasons + 1] = has_cards and wording.say(document, from, "taxed_later") or nil
    return table.concat(reasons, "; ")
end

--- Says how to pay the amount `open`.
---@param document InvoiceDocument
---@param from InvoiceSeller
---@param open integer
---@return string
function M.terms(document, from, open)
    local iban = from.iban
    local key = open == 0 and "settled" or document.due and iban and "transfer" or "to_pay"
    return wording.say(document, from, key, { number = document.number,
        iban = iban and "IBAN " .. money.iban(iban),
        amount = open == document.open and document.open_text
            or money.localized(open, document.currency, document.language) })
end

---@param tx Tx
---@return boolean
function M.has_ample_room(tx)
    local used, quota = tx:quota()
    return quota - used > MIB
end

---@param tx Tx
function M.check_exemption(tx)
    local from = seller.get(tx)
    local is_missing = from and not (from.exemption or tx.plugin.settings.exemption)
    for _, serial in ipairs(is_missing and numbers.latest(tx, nil, CHECKED_MAX) or {}) do
        local document = tx:records "document":get(M.id(serial))
        for _, row in ipairs(document and rows.unpack(document.rows) or {}) do
            if row.kind == "ticket" and row.net ~= 0 and not row.taxes[1] then
                return "warn", "invoices have tickets without tax, and do not name the law that exempts them",
                    "add the tax to the prices, or enter the reason under Invoices or with set-seller --exemption"
            end
        end
    end
    return "ok", "no recent invoice lacks the reason for an exemption"
end

---@param tx Tx
function M.check_room(tx)
    local used, quota = tx:quota()
    local text = ("the documents use %d of %d MiB, and the next is %s"):format(used // MIB, quota // MIB,
        (numbers.upcoming(tx)))
    if used * 100 < quota * WARN_PERCENT then return "ok", text end
    return "warn", text,
        ("sales and refunds fail when that is full; run `plugin set invoices --quota %d`"):format(2 * quota // MIB)
end

return M
