--- Declares the columns of a bank's table, and turns its rows into the lines of a statement. Only the amounts must be
--- known, because a reference is found in any cell. The other columns say whether the money has really arrived.
local amounts = require "base.cells.amounts"
local fields_of = require "base.tables.fields"
local headings = require "base.tables.headings"
local limits = require "features.online_payments.statement.limits"
local quote = require("base.cells.report").quote
local texts = require "features.online_payments.statement.texts"
local trim = require("base.tables.grid").trim
local vocabulary = require "base.tables.vocabulary"

local M = {}

local key_of, ranks = fields_of.key, headings.ranks

--- A cell with one of these words decides in any column, because some banks give such columns no heading.
local DEBIT_WORDS = "dbit, debit, debet, soll, af, outflow, ausgang"
local CREDIT_WORDS = "c, cr, crdt, k, kredit, h, haben, bij, in, inflow, eingang, abono, crédito, deposit, +, jóváírás"
local PENDING_WORDS = "pending, pdng, vorgemerkt, umsatz vorgemerkt, en attente, pendiente, da contabilizzare"
local REVERSAL_WORDS = "reversal, storno, stornobuchung, rückbuchung, contrepassation, retrocesión"
local TOTAL_WORDS = "total, totals, totale, totaal, summe, gesamt"
local CONTINUATIONS_MAX, NOTES_MAX = 10, 20
local NOT_MOVEMENTS = vocabulary.FIELDS.amount.never .. ", card, account, date"

M.fields = {
    { "date", lenient = true, any = true, never = "",
        headings = [[booking date, posting date, posted date, buchungstag,
        buchungsdatum, buchung, date comptable, date de comptabilisation, fecha contable, boekdatum,
        data księgowania, date, datum, fecha, data,
        transaction date, completed date, bokföringsdag, bokföringsdatum, kirjauspäivä, könyvelés dátuma]] },
    { "amount", required = true, unless = "credit", lenient = true,
        headings = [[betrag, montant, importe, bedrag, importo, umsatz, debit credit, credit debit, soll haben]] },
    { "credit", "money", lenient = true, ranked = true, never = NOT_MOVEMENTS, headings = [[credit amount, credits,
        paid in, money in, inflow, deposit, deposits, haben, gutschrift, eingang, abono, haber, ingreso, entrate,
        accrediti, crédito, kredit, bij, inn, innskudd, inn på konto, insättning, indsat, jóváírás, wpływy, uznania,
        příjem, income, received, cr?, in?, приход]] },
    { "debit", "money", lenient = true, ranked = true, never = NOT_MOVEMENTS, headings = [[debit amount, debits,
        paid out, money out, outflow, withdrawal, withdrawals, soll, belastung, lastschrift, ausgang, cargo, debe,
        debet, uscite, addebiti, débito, af, ut, uttak, ut fra konto, uttag, hævet, terhelés, wydatki, obciążenia,
        výdaj, expense, spent, dr?, out?, расход]] },
    { "direction", "choice", lenient = true, watch = true, guess = true, any = true, never = "card",
        headings = [[debit credit, credit debit, credit debit indicator, cdtdbtind, dr cr, cr dr, dc, cd, dk,
            soll haben, soll haben kennzeichen, sh, af bij, sens, sign, in out, type?, transaction type?, typ?, tipo?]],
        values = {
            { "credit", CREDIT_WORDS },
            { "debit", DEBIT_WORDS .. ", d, dr, db, s, out, cargo, débito, withdrawal, -, terhelés" } } },
    { "currency", lenient = true },
    { "balance", lenient = true, ranked = true, any = true },
    { "state", like = "status", lenient = true, usual = "valid", headings = "status, info?", values = {
        { "valid", vocabulary.FIELDS.status.values[1][2] .. [[, book, posted, cleared, settled, reconciled, executed,
            processed, umsatz gebucht, ausgeführt, abgeschlossen, terminé, effectué, completado, utförd, udført,
            contabilizzato]] },
        { "unpaid", PENDING_WORDS .. [[, reverted, reversed, declined, denied, failed, rejected, cancelled, canceled,
            held, on hold, uncleared, processing, storniert, ausstehend, annulé, anulado]] } } },
    { "balances", "choice", column = false, is_rare = true, title = texts "balances", values = { { "ignore" } } },
    { "signs", "choice", column = false, is_rare = true, title = texts "signs", values = { { "ignore" } } },
    { "surplus", "choice", column = false, is_rare = true, title = texts "surplus", values = { { "ignore" } } },
    { "text", derived = true, column = false, title = texts "searched", sources = [[reference, payment reference,
        remittance information, description, text, verwendungszweck, zahlungsreferenz, référence, libellé,
        communication, concepto, referencia]] },
}

local function number_of(value) return value and tonumber(value:match "^%S+") end

local function column_of(field) return field.columns[1] and field.columns[1].number end

--- Returns a row's signed amount, and the column that has it.
local function movement_of(row, fields)
    local is_split = fields.credit.columns[1] and (fields.debit.columns[1] or not fields.amount.columns[1])
    local has_credit, has_debit = (number_of(row.credit) or 0) ~= 0, (number_of(row.debit) or 0) ~= 0
    if is_split and (has_credit and has_debit or row.credit == false) then return nil, column_of(fields.credit) end
    if has_debit and (is_split or (number_of(row.amount) or 0) == 0) then
        return "-" .. row.debit:gsub("^%-", ""), column_of(fields.debit)
    end
    if is_split then return row.credit, column_of(fields.credit) end
    return row.amount or nil, column_of(fields.amount)
end

--- Returns why a row is not money that has arrived, or nil.
local function obstacle_of(row, amount, written, trusts_direction)
    if row.is_shifted then return "unclear" end
    local is_debit = (amount or written):find "^[-(]" or trusts_direction and row.direction == "debit"
    local is_pending, is_reversal = row.state == "unpaid", false
    for _, cell in ipairs(row.cells) do
        local key = #cell < 30 and not cell:find "%d" and key_of(cell)
        is_debit, is_pending = is_debit or ranks[DEBIT_WORDS][key], is_pending or ranks[PENDING_WORDS][key]
        is_reversal = is_reversal or ranks[REVERSAL_WORDS][key]
    end
    if is_debit then return is_reversal and "taken_back" or "outgoing" end
    return is_pending and "pending" or (trusts_direction and row.direction == false or not amount) and "unclear" or nil
end

--- Returns the amounts by which the balance has changed in each row, whichever way the rows are sorted.
local function balance_changes(rows, column)
    local best, most, scale = {}, 0, rows[1].amounts == "cents" and 100 or 1
    local is_falling = (rows[1].date or "") > (rows[#rows].date or "")
    for _, step in ipairs(is_falling and { 1, -1 } or { -1, 1 }) do
        local changes, count = {}, 0
        for i, row in ipairs(rows) do
            local after = number_of(amounts.plain(trim(row.cells[column])))
            local before = rows[i + step] and number_of(amounts.plain(trim(rows[i + step].cells[column])))
            local change = after and before and (after - before) / scale
            if change and math.abs(math.abs(change) - (number_of(row.amount) or -1)) < 0.005 then
                changes[i], count = change, count + 1
            end
        end
        if count > most then best, most = changes, count end
    end
    return most * 2 >= #rows - 1 and best or {}
end

--- Where nothing else has a sign, a running balance shows the debits. Then a row that it does not explain is unclear.
local function mark_by_balance(rows, layout, fields)
    for _, column in ipairs(rows[2] and layout.columns or {}) do
        local is_candidate = column.field == fields.balance or not column.field -- Also one that is set aside.
        local changes = is_candidate and amounts.plain(column.cells[1] or "") and balance_changes(rows, column.number)
            or {}
        for i = 1, next(changes) and #rows or 0 do
            if (changes[i] or 0) < 0 then
                for at, row in ipairs(rows) do
                    row.direction = changes[at] and (changes[at] < 0 and "debit" or "credit") or false
                end
                return true
            end
        end
    end
    return false
end

local function text_of(row, fields, amount_column)
    local parts, date_column, currency_column = {}, row.date and column_of(fields.date), column_of(fields.currency)
    for i, cell in ipairs(row.cells) do
        cell = trim(cell)
        local is_figure = #cell < 16 and (i == amount_column or i == currency_column) or i == date_column
        parts[#parts + 1] = cell ~= "" and not is_figure and cell or nil -- A long amount may be shifted text.
    end
    return table.concat(parts, " ") .. (row.more or "")
end

--- Returns the booking day. One that cannot be read stays as it is written, so that two days remain different.
local function day_of(row, fields)
    if row.date then return row.date:sub(1, 10) end
    local cell = trim(row.cells[column_of(fields.date)])
    local day = cell:match "^%d%d?[./-]%d%d?[./-]%d%d%d?%d?" or cell:gsub("[^%w./-]+", "-"):sub(1, 20)
    return day:find "%d" and day or nil
end

--- Some banks continue a text in rows of its own. Joins those to the row above, if only they lack date and amount.
local function join_continuations(rows)
    for _, row in ipairs(rows) do
        if (row.date == nil) ~= (row.amount == nil and row.credit == nil and row.debit == nil) then return end
    end
    local count, total = 0, #rows
    for i = 1, total do
        local row, above = rows[i], rows[count]
        rows[i] = nil
        if row.date == nil and above and above.date ~= nil and row.line - above.line < CONTINUATIONS_MAX then
            above.more = (above.more or "") .. " " .. trim(table.concat(row.cells, " "))
        else
            count = count + 1
            rows[count] = row
        end
    end
end

local function names_balance(row)
    for _, cell in ipairs(row.cells) do
        if not cell:find "%d" and headings.mentions(headings.parse(cell), vocabulary.FIELDS.balance.headings) then
            return true
        end
    end
    return false
end

local function names_total(row)
    for _, cell in ipairs(row.cells) do
        if #cell < 30 and ranks[TOTAL_WORDS][key_of(cell)] then return true end
    end
    return false
end

local function lacks_number(row, column) return not (row.cells[column.number] or ""):find "[1-9]" end

--- Returns whether a column gives each movement a number of its own. A fee may share that of its payment.
local function has_entry_numbers(column)
    local seen, distinct, count = {}, 0, 0
    for _, cell in ipairs(not column.field and column.cells or {}) do
        if cell ~= "0" and not fields_of.is_code(cell) then return false end
        count, distinct, seen[cell] = count + 1, distinct + (seen[cell] and 0 or 1), true
    end
    return distinct > 1 and distinct * 4 >= count * 3
end

--- Some banks list balances and sums among the movements. Returns a function that recognises those rows: they name a
--- balance and have no date, or lack an entry's number or a value date, as a balance at an end of the file does.
local function summary_test(rows, layout, fields)
    local numbers
    for _, row in ipairs { rows[1], rows[#rows] } do
        for _, column in ipairs(names_balance(row) and layout.columns or {}) do
            numbers = numbers or lacks_number(row, column) and has_entry_numbers(column) and column
        end
    end
    local dates, is_balance = fields.date.columns[1], {}
    for _, row in ipairs { rows[1], rows[#rows] } do
        for _, column in ipairs(names_balance(row) and layout.columns or {}) do
            is_balance[row] = is_balance[row] or lacks_number(row, column) and #column.cells + 2 >= #layout.rows
                and fields_of.fits(fields.date, column.cells[1] or "")
        end
    end
    return function(row)
        return is_balance[row] or numbers and lacks_number(row, numbers)
            or dates and lacks_number(row, dates) and names_balance(row) or nil
    end
end

--- Returns the first line at which the movements do not lead from one balance to the next, whichever way the rows are
--- sorted. A bank may give a balance only once a day, and none for what is pending.
local function first_break(lines, balances)
    local first, fewest = nil, math.huge
    for _, step in ipairs { 1, -1 } do
        local expected, own, breaks = nil, nil, 0
        for i = step == 1 and 1 or #lines, step == 1 and #lines or 1, step do
            local line, balance = lines[i], balances[i]
            local is_booked = not line.is_summary and (line.status ~= "pending" or balance)
            if expected and is_booked then expected = expected + (number_of(line.amount) or 0) end
            if balance and expected and math.abs(balance - expected) >= 0.0005 then
                own, breaks = own or line.line, breaks + 1
            end
            expected = balance or expected
        end
        if breaks < fewest then first, fewest = own, breaks end
    end
    return first
end

--- Notes the first amounts whose sign or code is not their row's currency. Such a line is never recorded.
local function note_other_currencies(lines, notes)
    local count = 0
    for _, line in ipairs(lines) do
        local sign = (line.currency or ""):find "^%u%u%u$" and (line.amount or ""):match " (.*)$"
        if sign and count < NOTES_MAX and not amounts.read("1 " .. sign, line.currency) then
            count, notes[#notes + 1] = count + 1, { line = line.line, doubt = { option = "signs", is_advice = true },
                message = texts("other_sign", { cell = quote(line.written), currency = line.currency }) }
        end
    end
end

--- A cell beyond the header means that a separator in some text may have shifted the amount. Some banks add a cell for
--- each line of the last text, which only a person can confirm.
local function settle_surplus(rows, layout, notes)
    local first
    for _, row in ipairs(rows) do
        if row.is_shifted and #row.cells > #layout.columns then
            row.is_shifted = row.surplus ~= "ignore"
            first = first or row.is_shifted and row.line
        end
    end
    if first then notes[#notes + 1] = { line = first, message = texts "more_cells" } end
end

local function note_missing_amounts(rows, notes)
    for _, row in ipairs(rows) do
        if row.amount ~= nil or row.credit ~= nil or row.debit ~= nil then return end
    end
    notes[#notes + 1] = rows[1] and { message = texts "no_amounts" }
end

--- Turns the rows that the table reader has read into lines.
---@param rows table[]
---@param layout TableLayout
---@param fields table
---@param reading table
function M.finish(rows, layout, fields, reading)
    join_continuations(rows)
    settle_surplus(rows, layout, reading.notes)
    note_missing_amounts(rows, reading.notes)
    local balances = {}
    for i, row in ipairs(rows) do balances[i] = number_of(row.balance) end
    local direction, marks_debits = fields.direction.columns[1], false
    for _, row in ipairs(rows) do marks_debits = marks_debits or row.direction == "debit" end
    local is_marked = direction and not (layout.is_signed and direction.is_guessed)
        or not layout.is_signed and mark_by_balance(rows, layout, fields)
    local is_signed, is_summary = is_marked or layout.is_signed, summary_test(rows, layout, fields)
    for i, row in ipairs(rows) do
        local amount, column = movement_of(row, fields)
        local written = row.amounts == "cents" and amount or trim(row.cells[column])
        -- If a column marks only the credits, a row without a mark may be a debit.
        if row.direction == nil and direction and not marks_debits then row.direction = false end
        local trusts_direction = is_marked and not (layout.is_signed and row.direction == false)
        local status = obstacle_of(row, amount, written, trusts_direction)
        local is_total = fields.date.columns[1] and lacks_number(row, fields.date.columns[1]) and names_total(row)
        local is_debit = status == "outgoing" or status == "taken_back"
        local currency = column and layout.columns[column].heading.currency or row.currency
        if currency == false then currency = trim(row.cells[column_of(fields.currency)]) end
        if amount and currency then amount = amount:gsub(" (.*)$", { [currency] = "" }) end
        rows[i] = { line = row.line, date = day_of(row, fields), status = status, written = written,
            amount = amount and (is_debit and "-" .. amount:gsub("^%-", "") or amount), currency = currency,
            text = text_of(row, fields, column), is_summary = is_total or is_summary(row), is_total = is_total,
            lacks_amount = row.date and not (row.amount or row.credit or row.debit or names_balance(row)) or nil }
        is_signed = is_signed or is_debit
    end
    for _, line in ipairs(rows) do line.unsigned = not is_signed or nil end
    note_other_currencies(rows, reading.notes)
    local line = first_break(rows, balances)
    -- A statement that a bank has filtered does not fit its balances either, so a person can accept that.
    reading.notes[#reading.notes + 1] = line
        and { line = line, message = texts "running", doubt = { option = "balances" } }
end

--- Returns one line for each row of a table. Raises BADARG, NOTFOUND if the amounts are not found, or LIMIT.
---@param file string
---@param amount_column? integer
---@param kind? table The declaration for the table reader, if it has other formats too.
---@param choices? TableChoices
---@return StatementLine[] lines
---@return boolean unsigned Whether nothing in the file tells incoming from outgoing money.
---@return table reading
function M.read(file, amount_column, kind, choices)
    local reader = require "base.tables.reader"
    choices = choices or {}
    if amount_column then choices.columns = { amount = tostring(amount_column), credit = "" } end
    local reading, lines = reader.read(file, kind or M.KIND, choices)
    for _, question in ipairs(reading.questions) do
        if question.about == "sheet" then
            error({ code = "BADARG", message = question.message,
                hint = question.hint .. ", or use Import on the staff page" }, 0)
        end
        if question.field == "amount" or question.field == "credit" then
            error({ code = "NOTFOUND", message = question.message,
                hint = "give the number of the column with the amounts as --amount-column" }, 0)
        end
    end
    if not lines then
        reader.refuse(reading, "correct the reading with `import statement @FILE`, or under Import on the staff page")
    end
    ---@cast lines -nil
    return lines, (lines[1] or {}).unsigned == true, reading
end

M.KIND = { fields = M.fields, raw = true, lax = true, rows_max = limits.LINES, finish = M.finish }

return M
