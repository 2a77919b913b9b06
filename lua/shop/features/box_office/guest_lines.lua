--- Reads a guest list that someone has typed, or copied from a spreadsheet. Each line is one party, or
--- has the addresses of a mail, each of which is one.
---
--- A count is never guessed. It is a cell of its own after the name, a cell in the column of the tickets or the
--- companions, or "+1" to "+9". Any other number or column rejects the list, until the user says what it is.
local contact = require "engine.contact"
local deny = require("engine.policy").deny
local fields_of = require "base.tables.fields"
local grid = require "base.tables.grid"
local headings = require "base.tables.headings"
local layouts = require "base.tables.layout"
local quote = require("base.cells.report").quote
local record = require "base.tables.record"
local words = require "base.cells.words"

local M = {}

local PARTIES_MAX, PARTY_MAX, LINE_BYTES_MAX, TITLE_LINES_MAX = 200, 100, 600, 10
local TITLES_MAX = 4
local ROWS_MAX = 2 * PARTIES_MAX -- A row may have only a running number or a sum.
local FIELDS = {
    { "name", headings = "names, guest, guests, guest list, gast, gäste, invité, invités, invitado, invitados" },
    { "first_name" }, { "last_name" }, { "email" },
    { "quantity", headings = "karten, freikarten, personen, billets, entradas, party size, pax, comps" },
    { "companions", "count", headings = "plus one, plus ones, begleitpersonen" },
}
local JOINING = words.set "& and und et y plus"
local NAME_HEADINGS = words.set "name names namen nom noms nombre nombres" -- Unlike Gast, nobody is called so.
local RECIPIENT_LABELS = words.set "to cc bcc an kopie blindkopie à À cci para cco"

---@class GuestLine
---@field line integer
---@field name string
---@field count integer
---@field email? string
---@field same_as_line? integer

local function refuse(line)
    deny { code = "BADARG", reason = "guest_line", values = { line = line },
        message = ("line %d needs the name of one guest"):format(line),
        hint = "write, for example: Ann Baker, 2, ann@example.org" }
end

local function ask_for_count(line, cell)
    deny { code = "BADARG", reason = "guest_number",
        values = { line = line, cell = record.shortened(cell), max = PARTY_MAX },
        message = ("line %d: it is unclear how many tickets %s means"):format(line, quote(cell)),
        hint = ("give one number from 1 to %d in a cell of its own, as in: Ann Baker, 2"):format(PARTY_MAX) }
end

local function ask_about_column(line, column, cell)
    local word, heading = layouts.word(column), column.text ~= "" and record.shortened(column.text) or column.number
    deny { code = "BADARG", reason = "guest_column",
        values = { line = line, column = column.number, heading = tostring(heading), cell = record.shortened(cell) },
        message = ("line %d: it is unclear what %s in the column %s is"):format(line, quote(cell),
            layouts.name(column)),
        hint = ("use --ignore %s, or --column FIELD=%s with quantity, companions, name, first_name, last_name or email")
            :format(word, word) }
end

--- Rejects the request because its list is too long.
---@param max integer
function M.refuse_more_than(max)
    deny { code = "LIMIT", reason = "guest_list_long", values = { max = max },
        message = ("a list has at most %d names"):format(max), hint = "add it in parts" }
end

-- ---- Rows ----

--- Returns the cells of a line, and its separator. Lines from several sources may have different separators.
local function typed_row(text, line)
    if #text > LINE_BYTES_MAX then refuse(line) end
    local part, row = { text = text }, { number = line, is_typed = true }
    local separator = grid.separators(part)[1]
    local is_read, cells = pcall(grid.rows(part, separator, true))
    if not is_read then refuse(line) end
    for i, cell in ipairs(cells or {}) do row[i] = grid.trim(cell) end
    return row, separator
end

local function add_row(rows, row)
    rows[#rows + 1] = table.concat(row) ~= "" and row or nil
    if #rows > ROWS_MAX then M.refuse_more_than(PARTIES_MAX) end
end

--- Returns the name and the address of the mailbox (RFC 5322) that starts at `at`, and the position after it. In
--- `masked`, quoted pairs are hidden. An unquoted name has none of `separators`.
local function mailbox_at(text, masked, at, separators)
    local first, last, address, after = masked:match('^%s*"()[^"]*()"%s*<([^<>@]*@[^<>]*)>()', at)
    local name = first and text:sub(first, last - 1):gsub("\\(.)", "%1")
    if not name then name, address, after = text:match('^([^"<>\t|' .. separators .. "]*)<([^<>@]*@[^<>]*)>()", at) end
    if name then return words.trim(name):gsub("^'(.*)'$", "%1"), words.trim(address), after end
    return "", text:match('^%s*([^%s"<>,;@]+@[^%s"<>,;]+)()', at)
end

--- Returns a row for each mailbox that a line starts with, as in `"Lee, Ann" <ann@example.org>, Bo <bo@example.org>`.
--- The rest of the line, such as a count, belongs to the last one.
local function mailbox_rows(text, line)
    if not text:find("<", 1, true) then return nil end
    text = words.normalize(text):gsub("<mailto:[^<>]*>>", ">") -- In plain text, a link follows its address.
    local rows, rest, masked = {}, 1, text:gsub("\\.", "__")
    local separators = text:find ">%s*;" and ";" or ",;" -- With semicolons, Outlook does not quote a comma.
    local label, after_label = text:match "^%s*([^%s:]+) ?:%s*()"
    local at = label and RECIPIENT_LABELS[label:lower()] and after_label or 1
    while at do
        local name, address, after = mailbox_at(text, masked, at, separators)
        if not after then break end
        add_row(rows, { ("%s <%s>"):format(name == address and "" or name, address), number = line, is_typed = true })
        rest, at = after, text:match("^%s*[,;]()", after)
    end
    local last = rows[#rows]
    if not last then return nil end
    for i, cell in ipairs((typed_row(text:sub(rest), line))) do last[i] = i == 1 and last[1] .. " " .. cell or cell end
    return rows
end

--- Returns how many cells are headings of fields. In "Gast, 2", the number shows that Gast is a name.
local function count_headings(row, fields)
    local count, has_number = 0, false
    for _, cell in ipairs(table.concat(row):find "@" and {} or row) do
        local heading, is_known = headings.parse(cell), false
        for _, field in ipairs(fields) do is_known = is_known or headings.match(heading, field) == headings.EXACT end
        count, has_number = count + (is_known and 1 or 0), has_number or cell:find "^%d+$" ~= nil
    end
    return has_number and count == 1 and 0 or count
end

--- Returns the header and the rows of the text below it. A cell may have several lines, and a line without the table's
--- separator may have been typed below it.
local function table_rows(header, text, separator)
    local rows, next_row = { header }, grid.rows({ text = text }, separator, true)
    while true do
        local is_read, cells = pcall(next_row)
        if not is_read then refuse(rows[#rows].number + 1) end
        if not cells then return rows end
        local row = { number = header.number + cells.number }
        for i, cell in ipairs(cells) do row[i] = grid.trim(cell) end
        for i = #header + 1, #row do header[i] = "" end
        add_row(rows, row[2] and row or typed_row(cells[1], row.number))
    end
end

--- Moves the rows above the headings in `line` to `titles`. One with an address or a count is a guest, and is refused.
local function take_titles(rows, line, titles)
    for i, row in ipairs(rows) do
        local text = table.concat(row, "\t")
        if text:find "@" or text:find "%+ ?%d" or text:find "\t%d%d?%f[\t\0]" or #rows > TITLES_MAX then
            deny { code = "BADARG", reason = "guest_headings", values = { line = line },
                message = ("line %d has the headings, and must be the first"):format(line),
                hint = "delete the lines above it, or move them to the end" }
        end
        titles[#titles + 1], rows[i] = words.trim((text:gsub("\t+", " "))), nil
    end
end

--- Returns the rows that are not blank, and whether the first one has headings. It appends to `titles`.
local function rows_of(text, fields, titles)
    local rows, line = {}, 0
    for written, after in text:gmatch "([^\n]*)\n?()" do
        line = line + 1
        local mailboxes = mailbox_rows(written, line)
        local row, separator = typed_row(mailboxes and "" or written, line)
        local known = #rows < TITLE_LINES_MAX and count_headings(row, fields) or 0
        local is_header = known > 1 or known == 1 and NAME_HEADINGS[row[1]:lower()]
        if is_header then take_titles(rows, line, titles) end
        if mailboxes then
            for _, one in ipairs(mailboxes) do add_row(rows, one) end
        elseif not rows[1] and row[2] and (known > 0 or not written:find "[%d@]"
            and layouts.heads_figures(row, (typed_row(text:match("^[^\n]*", after), line + 1)))) then
            return table_rows(row, text:sub(after), separator), true
        elseif rows[1] or known == 0 then
            add_row(rows, row)
        end
    end
    return rows, false
end

--- Returns the columns. One keeps its `field` only if that is certain: "Extra tickets" is not the number of tickets.
local function columns_of(rows, has_header, fields, choices)
    for name in pairs(choices.columns or {}) do
        if not fields[name] then deny { code = "BADARG", message = "there is no field " .. quote(name) } end
    end
    local layout = layouts.find({ lines = rows }, fields, { header = has_header and rows[1].number or 0 })
    layouts.assign(layout, fields, choices, function(_, _, missing)
        if missing then deny { code = "BADARG", message = "there is no column " .. quote(missing) } end
    end)
    for _, column in ipairs(layout.columns) do
        local field = not column.is_chosen and column.field
        if field and (not has_header
            or field.type == "count" and headings.match(column.heading, field) ~= headings.EXACT) then
            column.field = nil
        end
    end
    return layout.columns
end

-- ---- Parties ----

--- Returns the number in a text as spreadsheets write it, such as "2" or "2.00", or else -1.
local function number_of(text) return math.tointeger(text:match "^%d+$" or text:match "^(%d+)[.,]00?$") or -1 end

local function add_count(party, count, cell)
    if party.count or count < 1 or count > PARTY_MAX then ask_for_count(party.line, cell) end
    party.count = count
end

local function add_email(party, cell)
    local email = cell:match "<(.*)>$" or cell
    if party.email or not contact.is_email(email) then
        deny { code = "BADARG", reason = "guest_email", values = { line = party.line, cell = record.shortened(cell) },
            message = ("line %d may have one valid email address, but has %s"):format(party.line, quote(cell)) }
    end
    party.email = email
end

--- Takes addresses and companions out of a cell, and returns the rest.
local function take_additions(party, cell)
    local rest = {}
    -- "Ann+1", "Ann + 1" and "Ann (+1)" all become "Ann +1".
    for word in cell:gsub("%(%s*%+%s*(%d+)%s*%)", " +%1 "):gsub("%+%s*(%d+)%f[%s\0]", " +%1"):gmatch "%S+" do
        if word:find("@", 1, true) then
            add_email(party, word)
        elseif word:find "^%+%d+$" then -- With more digits, it may be a country's dialling code.
            add_count(party, #word == 2 and tonumber(word) + 1 or 0, cell)
            party.has_plus = true
        else
            rest[#rest + 1] = word
        end
    end
    return table.concat(rest, " ")
end

--- Returns whether a name may also say how many people come, as "Ann x2" and "Ann and guest" do.
local function may_have_count(name, has_plus)
    for word in name:gmatch "[^%s,;:()]+" do
        if word:find "%d" or word:find "^%+" or not has_plus and JOINING[word:lower()] then return true end
    end
    return false
end

--- Adds a cell that no heading explains. In a typed line, the first text is the name, and a number after it the count.
local function add_typed(party, names, cell, column)
    local text = take_additions(party, cell)
    local is_number = text:find "^[%d%p ]+$"
    if is_number and names[1] then
        add_count(party, number_of(text), cell)
    elseif text ~= "" then
        if is_number or names[1] then ask_about_column(party.line, column, cell) end
        names[1] = text
    end
end

---@return GuestLine? party Nil if the row has only ignored cells.
local function party_of(row, columns, has_header)
    local party, names, filled = { line = row.number }, {}, {}
    local is_apart = has_header and row.is_typed -- The columns do not apply to a line that was typed below a table.
    for i, cell in ipairs(row) do
        local column = not is_apart and columns[i] or { number = i, text = "" }
        local role = column.field and column.field.name
        if cell ~= "" and not column.is_ignored then
            if not role and not row.is_typed then ask_about_column(party.line, column, cell) end
            if #cell > LINE_BYTES_MAX then refuse(party.line) end
            filled[#filled + 1], cell = cell, words.normalize(cell)
            if role == "quantity" or role == "companions" then
                add_count(party, number_of(cell) + (role == "companions" and 1 or 0), cell)
            elseif role == "email" then
                add_email(party, cell)
            elseif role then
                names[#names + 1] = take_additions(party, cell):match ".+"
            else
                add_typed(party, names, cell, column)
            end
        end
    end
    if not filled[1] then return nil end
    local name = table.concat(names, " ")
    if name == "" or not contact.is_name(name) or not party.count and name:find ":$" then refuse(party.line) end
    if (party.has_plus or not party.count) and may_have_count(name, party.has_plus) then
        ask_for_count(party.line, table.concat(filled, " "))
    end
    return { line = party.line, name = name, count = party.count or 1, email = party.email }
end

--- Returns whether a row is a total, and rejects one that does not have the number of the tickets so far.
local function is_total(row, sum)
    local text = table.concat(row, " ")
    if not text:find "%d" or words.total_of(text) ~= "" then return false end
    for number in text:gmatch "%d[%d.,]*" do
        if number_of(number) == sum then return true end
    end
    deny { code = "BADARG", reason = "guest_total", values = { line = row.number, count = sum },
        message = ("line %d is a total, but the tickets above it add up to %d"):format(row.number, sum),
        hint = "correct the list, or delete that line" }
end

--- Returns the parties of a list, without blank lines, sums and a first line of headings. Rejects the request if there
--- is none, or if a line is unclear.
---@param text string
---@param choices TableChoices Its `columns` and `ignore` count.
---@return GuestLine[] parties
---@return string[] titles The lines above the headings.
function M.read(text, choices)
    -- Input methods for East Asian scripts type a wide plus, a wide comma and wide digits.
    text = text:gsub("\r\n?", "\n"):gsub("\xef\xbc([\x8b\x8c\x90-\x99])", function(last)
        return string.char(last:byte() - 0x60)
    end)
    local fields, parties, titles, sum = fields_of.resolve(FIELDS), {}, {}, 0
    local rows, has_header = rows_of(text, fields, titles)
    local columns = columns_of(rows, has_header, fields, choices)
    for i = has_header and 2 or 1, #rows do
        local party = not is_total(rows[i], sum) and party_of(rows[i], columns, has_header)
        if party then parties[#parties + 1], sum = party, sum + party.count end
        if #parties > PARTIES_MAX then M.refuse_more_than(PARTIES_MAX) end
    end
    if not parties[1] then refuse(1) end
    return parties, titles
end

return M
