--- Reads the CSV exports of banks. Only the column with the amounts must be known, because a reference is found in any
--- cell. The other known columns say whether the money has really arrived.
local csv = require "usher.csv"
local dates = require "base.cells.dates"
local key_of = require("base.cells.words").key
local limits = require "features.payments.statement.limits"

local M = {}

local HEADER_SEARCH_ROWS, HEADING_BYTES_MAX = 40, 60 -- The account's details may precede the header.
-- A row may span several lines of text, and a cell may have two quotes.
local BREAKS_MAX, MARKS_MAX, COLUMNS_MAX = 10 * limits.LINES, 150 * limits.LINES, 500

local function ranks(words)
    local out, count = {}, 0
    for word in words:gmatch "%S+" do out[word], count = count, count + 1 end
    return out
end

--- The headings of each column, best first, as `key_of` returns them.
local HEADINGS = {
    amount = ranks [[amount betrag montant importe bedrag importo umsatz buchungsbetrag transactionamount
        transactiebedrag belopp kwota castka zauctovanacastka value]],
    credit = ranks [[credit creditamount credits paidin moneyin inflow deposit deposits haben gutschrift eingang abono
        haber ingreso entrate accrediti]],
    debit = ranks [[debit debitamount debits paidout moneyout outflow withdrawal withdrawals soll belastung lastschrift
        ausgang cargo debe debet uscite addebiti]],
    direction = ranks [[debitcredit creditdebit creditdebitindicator cdtdbtind drcr crdr dc cd sollhaben
        sollhabenkennzeichen sh afbij sens direction]],
    currency = ranks "currency ccy wahrung waehrung buchungswahrung devise monn monnaie moneda divisa munt menauctu",
    date = ranks [[bookingdate postingdate posteddate buchungstag buchungsdatum buchung datecomptable
        datedecomptabilisation fechacontable boekdatum date datum fecha data]],
    state = ranks "status state info statut estado",
}
local CREDIT_MARKS = ranks "c cr crdt credit h haben bij in inflow eingang abono"
local DEBIT_MARKS = ranks "d dr db s out"
--- A cell with one of these words decides in any column, because some banks give such columns no heading.
local DEBIT_WORDS = ranks "dbit debit debet soll af outflow ausgang"
local PENDING_WORDS = ranks "pending pdng vorgemerkt umsatzvorgemerkt enattente pendiente"
local FAILED_WORDS = ranks "reverted reversed declined failed rejected cancelled canceled storniert annule anulado"
local REVERSAL_WORDS = ranks "reversal storno stornobuchung ruckbuchung contrepassation retrocesion"
local SIGNS = { ["€"] = "EUR", ["£"] = "GBP", euro = "EUR", euros = "EUR" }

local function short_key(cell) return cell and #cell <= HEADING_BYTES_MAX and key_of(cell) or "" end

local function trim(cell)
    cell = (cell or ""):gsub("\u{a0}", " ")
    local first = cell:find "%S"
    return first and cell:match("^.*%S", first) or ""
end

--- Returns the ways to read a heading such as "Betrag in EUR": a map from its key to the currency in it, or to false.
local function readings(cell)
    local key = short_key(cell)
    local out = { [key] = false }
    local function add(suffix, currency)
        if key:sub(-#suffix) ~= suffix then return end
        local rest = key:sub(1, -#suffix - 1)
        out[rest], out[rest:gsub("[ie]n$", "")] = currency, currency
    end
    local code = key ~= "" and cell:match "%A(%u%u%u)%A*$"
    if code then add(code:lower(), code) end
    for sign, currency in pairs(SIGNS) do add(sign, currency) end
    return out
end

--- Treats a row as the header. Returns the position of each known column, and the currency at each position.
local function columns_of(cells)
    local columns, best, currencies, is_tied = {}, {}, {}, {}
    for i, cell in ipairs(cells) do
        for key, currency in pairs(readings(cell)) do
            for name, known in pairs(HEADINGS) do
                local rank = known[key] and known[key] * 2 + (currency and 1 or 0)
                if rank then currencies[i] = currency or nil end
                if rank and rank <= (best[name] or rank) then
                    is_tied[name], columns[name], best[name] = rank == best[name], i, rank
                end
            end
        end
    end
    local name = (columns.debit or not columns.amount) and columns.credit and "credit" or "amount"
    columns.amount = not is_tied[name] and columns[name] or nil
    return columns, currencies, name == "credit"
end

local function has_figures(cells)
    for _, cell in ipairs(cells) do
        if cell:find "%d[.,/-]%d%d" then return true end
    end
    return false
end

--- Returns how to read the rows, or nil. Its `score` is the number of cells with a digit in the column of the amounts.
local function layout_of(rows, amount_column)
    local layout = amount_column and { header = 0, columns = {}, currencies = {} }
    for i = 1, math.min(#rows, HEADER_SEARCH_ROWS) do
        local columns, currencies, has_credits = columns_of(rows[i])
        local fits = amount_column and next(columns) and rows[i][amount_column] or columns.amount
        if fits and #rows[i] > (layout and layout.width or 1) and not has_figures(rows[i]) then
            layout = { header = i, width = #rows[i], columns = columns, currencies = currencies,
                has_credits = has_credits }
        end
    end
    if not layout then return nil end
    layout.rows, layout.score, layout.columns.amount = rows, 0, amount_column or layout.columns.amount
    for i = layout.header + 1, #rows do
        if (rows[i][layout.columns.amount] or ""):find "^[^%d;\t|]*%d[^;\t|]*$" and rows[i][2] then
            layout.score = layout.score + 1
        end
    end
    return (layout.score > 0 or not amount_column) and layout or nil
end

--- Counting characters costs far less than parsing.
local function check_size(text)
    local function has_more(class, most) return select(2, text:gsub(class, "", most + 1)) > most end
    if has_more("[\r\n]", BREAKS_MAX) then limits.exceeded() end
    if has_more('[;,|\t"]', MARKS_MAX) then limits.exceeded "too many cells" end
end

local function find_layout(text, amount_column)
    local best, malformed, most = nil, nil, 0
    for _, separator in ipairs { ";", "\t", "|", "," } do -- A comma comes last, because amounts may have one.
        local _, count = text:sub(1, 8192):gsub(separator, "")
        if count > 0 then
            local rows, problem = csv.decode(text, { separator = separator })
            if count > most then malformed, most = problem, count end
            for i, cells in ipairs(rows or {}) do
                if #cells > COLUMNS_MAX then limits.exceeded(("over %d cells in row %d"):format(COLUMNS_MAX, i)) end
            end
            local layout = rows and layout_of(rows, amount_column)
            if layout and layout.header > 0 then return layout end
            if layout and (not best or layout.score > best.score) then best = layout end
        end
    end
    return best or error({ code = malformed and "BADARG" or "NOTFOUND", message = malformed
        or amount_column and ("column %d of the file has no amounts"):format(amount_column)
        or "the file has no single column with a heading such as Amount or Credit",
        hint = malformed and "download the statement again, as CAMT.053 or CSV"
            or "give the number of the column with the amounts as --amount-column" }, 0)
end

--- Returns why a row is not money that has arrived, or nil.
local function obstacle_of(cells, layout, written)
    local columns = layout.columns
    if layout.width and table.concat(cells, "", layout.width + 1):find "%S" then return "unclear" end
    local suffix = short_key(written:match "%d ?(%a%a?)$")
    local mark = columns.direction and short_key(cells[columns.direction]) or short_key(cells[columns.amount + 1])
    local is_negative = written:gsub("%d[.,]%-+$", ""):find "[-(]" or written:find "\u{2212}" or written:find "\u{2013}"
    local is_debit = not written:find "[1-9]" and (cells[columns.debit] or ""):find "%d"
    if is_negative or is_debit or DEBIT_MARKS[suffix] or DEBIT_MARKS[mark] then return "outgoing" end
    local is_pending = FAILED_WORDS[short_key(cells[columns.state])]
    for _, cell in ipairs(cells) do
        local key = short_key(cell)
        if DEBIT_WORDS[key] then return "outgoing" end
        is_pending = is_pending or PENDING_WORDS[key]
    end
    return is_pending and "pending" or columns.direction and not CREDIT_MARKS[mark] and "unclear" or nil
end

--- Returns a row's date as it is written.
local function date_of(cells, columns)
    if columns.date then return trim(cells[columns.date]) end
    for _, cell in ipairs(cells) do
        if cell:find "^%s*%d+([./-])%d%d?%1%d%d" then return trim(cell) end
    end
    return ""
end

local function line_of(cells, layout)
    local columns, texts = layout.columns, {}
    local written, date = trim(cells[columns.amount]), date_of(cells, columns)
    for i, cell in ipairs(cells) do
        cell = trim(cell)
        if cell ~= "" and cell ~= date and i ~= columns.currency then
            texts[#texts + 1] = not (i == columns.amount and #cell < 16) and cell or nil -- It may be shifted text.
        end
    end
    local currency, status = trim(cells[columns.currency]), obstacle_of(cells, layout, written)
    if status == "outgoing" and columns.debit and not written:find "[1-9]" then written = trim(cells[columns.debit]) end
    for _, cell in ipairs(status == "outgoing" and cells or {}) do
        if REVERSAL_WORDS[short_key(cell)] then status = "taken_back" end
    end
    if not layout.width then currency = (cells[columns.amount + 1] or ""):match "^%u%u%u$" or "" end
    return { date = date, text = table.concat(texts, " "), status = status,
        written = written:gsub("^(%D*)%+", "%1"):gsub("(%d) ?[+H]$", "%1"):gsub("(%d) ?C[Rr]?$", "%1"),
        currency = layout.currencies[columns.amount] or SIGNS[currency:lower()]
            or currency ~= "" and currency:upper() or nil }
end

--- Returns one line for each row below the header. Raises BADARG for bad CSV, NOTFOUND without amounts, or LIMIT.
---@param text string
---@param amount_column? integer
---@return StatementLine[] lines
---@return boolean unsigned Whether nothing in the file tells incoming from outgoing money.
function M.read(text, amount_column)
    check_size(text)
    local layout, lines, written_dates = find_layout(text, amount_column), {}, {}
    if #layout.rows - layout.header > limits.LINES then limits.exceeded() end
    local is_signed = layout.has_credits or layout.columns.direction
    for i = layout.header + 1, #layout.rows do
        local line = line_of(layout.rows[i], layout)
        line.line, lines[#lines + 1], written_dates[#lines + 1] = i, line, line.date
        is_signed = is_signed or line.status == "outgoing" or line.status == "taken_back"
    end
    local order = dates.order_of(written_dates)
    for _, line in ipairs(lines) do
        local date = dates.read(line.date:gsub("^(20%d%d)([01]%d)([0-3]%d)$", "%1-%2-%3"), order)
        line.date = date and date:sub(1, 10) or line.date:match "^%d%d?[./-]%d%d?[./-]%d%d%d?%d?"
    end
    return lines, not is_signed
end

return M
