-- The layouts of a document: as a PDF file, and as one HTML file that needs nothing else.
local documents = require "documents"
local html = require "usher.html"
local money = require "usher.money"
local rows = require "rows"
local time = require "usher.time"
local wording = require "wording"

local M = {}

local DATE = "%d%d%d%d%-%d%d%-%d%d"
local PAGE = [[<!doctype html>
<html lang="{{language}}"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>{{title}}</title>
<style>
  body { max-width: 46rem; margin: 2rem auto; padding: 0 1rem; font: 11pt/1.45 system-ui, sans-serif; color: #111;
    background: #fff }
  h1 { font-size: 1.5rem } h2 { font-size: .85rem; margin: 0 } section, dd { overflow-wrap: anywhere }
  .parties { display: flex; flex-wrap: wrap; gap: 1rem 5rem; margin: 2rem 0 }
  dl { display: grid; grid-template-columns: auto 1fr; gap: 0 1.5rem } dd { margin: 0 }
  table { width: 100%; margin: 1.5rem 0; border-collapse: collapse; font-variant-numeric: tabular-nums }
  th, td { padding: .35rem 0 .35rem .6rem; border-bottom: 1px solid #bbb; text-align: right; vertical-align: top }
  tr { break-inside: avoid } tr > :first-child { padding-left: 0; text-align: left; overflow-wrap: anywhere }
  .total { font-weight: bold } @page { margin: 2cm } @media (max-width: 30rem) { table { font-size: .75rem } }
</style>
<main><h1>{{title}}</h1>
<div class="parties">{{#parties}}<section><h2>{{role}}</h2>
{{#lines}}<bdi>{{.}}</bdi><br>{{/lines}}</section>{{/parties}}</div>
<dl>{{#facts}}<dt>{{name}}</dt><dd>{{value}}</dd>{{/facts}}</dl>
{{#tables}}<table><thead><tr>{{#columns}}<th scope="col">{{.}}</th>{{/columns}}</tr></thead>
{{#body}}<tr class="{{class?}}">{{#cells}}<td>{{.}}</td>{{/cells}}</tr>
{{/body}}</table>{{/tables}}
{{#notes}}<p>{{.}}</p>{{/notes}}</main></html>
]]

local function party(say, document, role, one)
    -- A document of version 1.0 has no date of supply, and stays as it was issued.
    local country = one and (document.supply and say(one.country) or one.country)
    return one and { role = say(role), lines = { one.name, one.street,
        (one.postcode and one.postcode .. " " or "") .. one.city, country,
        one.tax_number and say "tax_number" .. ": " .. one.tax_number } }
end

--- Writes a day such as "2027-01-22" in words. Returns nil if there is no such day.
local function day_in_words(say, text)
    local is_day, ms = pcall(time.ms, text)
    if not is_day then return nil end
    local date = time.date(ms)
    return say("day", { day = date.day, year = date.year,
        month = say "months":match(("[^,]+, *"):rep(date.month - 1) .. "([^,]+)") })
end

local function facts(say, day, document)
    local list = {}
    for _, key in ipairs { "date", "supply", "order", "refers_to", "reference", "due", "currency" } do
        local value = document[key] or (document.buyer or {})[key]
        if key == "supply" and value then value = table.concat(value, " – ", 1, value[1] == value[2] and 1 or 2) end
        local is_date = key == "date" or key == "supply" or key == "due"
        list[#list + 1] = value and { name = say(key), value = is_date and value:gsub(DATE, day) or value }
    end
    return list
end

--- Returns a row's text. After a title in Hebrew or Arabic letters, the date would take their direction without a mark.
local function row_text(day, document, seller, row)
    local text = documents.row_text(document, seller, row)
    local mark = text:find "[\xD6-\xDF]" and "\u{200E}" or ""
    return (text:gsub(", (" .. DATE .. ")( %d%d:%d%d)",
        function(date, hour) return mark .. ", " .. (day(date) or date) .. hour end))
end

local function tables(say, day, document, seller, list, taxes, untaxed)
    local function decimal(text) return (text:gsub("%.", { ["."] = say "decimal_mark" })) end
    local function amount(value) return decimal(money.decimal(value, document.currency)) end
    local function rate(tax) return tax.percent and decimal(("%g%%"):format(tax.percent)) end
    local lines, sums = {}, {}
    for i, row in ipairs(list) do
        local rates = {}
        for j, tax in ipairs(row.taxes) do rates[j] = rate(tax) or documents.name(document, tax.name) end
        lines[i] = { cells = { row_text(day, document, seller, row), row.count ~= 0 and row.count or "",
            table.concat(rates, " + "), amount(row.net), amount(row.gross) } }
    end
    lines[#lines + 1] = { class = "total",
        cells = { say "total", "", "", amount(rows.sum(list, "net")), amount(document.gross) } }
    for i, tax in ipairs(taxes) do
        sums[i] = { cells = { documents.name(document, tax.name), rate(tax) or "", amount(tax.base),
            amount(tax.amount) } }
    end
    sums[#sums + 1] = untaxed and { cells = { say "untaxed", "", amount(untaxed), amount(0) } }
    local columns = { say "description", say "quantity", say "rate", say "net", say "gross" }
    if document.supply then
        table.insert(columns, 3, say "unit")
        for i, line in ipairs(lines) do
            local is_counted = list[i] and list[i].count ~= 0
            local price = is_counted and (list[i].net * list[i].count < 0 and "-" or "")
                .. documents.unit_price(document, list[i])
            table.insert(line.cells, 3, price and decimal(price) or "")
        end
    end
    return { { columns = columns, body = lines },
        { columns = { say "tax", say "rate", say "net", say "amount" }, body = sums } }
end

local function view_of(document, seller, keeps_iso_dates)
    local function say(key, values) return wording.say(document, seller, key, values) end
    local function day(date) return not keeps_iso_dates and day_in_words(say, date) end
    local list = rows.unpack(document.rows)
    local taxes, untaxed = rows.taxes(list)
    local notes = { untaxed and documents.exemption(document, seller) }
    notes[#notes + 1] = document.gross > 0 and documents.terms(document, seller, document.open) or nil
    return { language = document.language, title = documents.heading(document, seller),
        parties = { party(say, document, "seller", seller), party(say, document, "buyer", document.buyer) },
        facts = facts(say, day, document), tables = tables(say, day, document, seller, list, taxes, untaxed),
        notes = notes }
end

---@param document InvoiceDocument
---@param seller InvoiceSeller
---@return string
function M.html(document, seller)
    -- The page of a document from before version 1.2 was issued with ISO dates.
    return tostring(html.template(PAGE)(view_of(document, seller, not seller.texts)))
end

---@param document InvoiceDocument
---@param seller InvoiceSeller
---@return PdfDocument
function M.pdf(document, seller)
    local view, parties, fields = view_of(document, seller), {}, {}
    local space = { kind = "space", size = 18 }
    for _, one in ipairs(view.parties) do -- The buyer is on the left, as on a letter.
        table.insert(parties, 1, { { kind = "text", text = one.role, size = 8, tone = "soft" },
            { kind = "text", text = one.lines[1], bold = true },
            { kind = "text", text = table.concat(one.lines, "\n", 2) } })
    end
    for i, fact in ipairs(view.facts) do fields[i] = { fact.name, fact.value } end
    local blocks = { { kind = "columns", columns = parties }, space, space,
        { kind = "text", text = view.title, size = 17, bold = true }, { kind = "space", size = 6 },
        { kind = "fields", rows = fields }, space }
    for i, one in ipairs(view.tables) do
        local cells = {}
        for j, row in ipairs(one.body) do cells[j] = row.cells end
        blocks[#blocks + 1] = { kind = "table", columns = one.columns, rows = cells, total = i == 1 }
        blocks[#blocks + 1] = space
    end
    for _, note in ipairs(view.notes) do blocks[#blocks + 1] = { kind = "text", text = note } end
    return { title = view.title, language = view.language, blocks = blocks }
end

return M
