--- Finds a table's separator and header in its first rows, and decides which column has which field.
local amounts = require "base.cells.amounts"
local fields_of = require "base.tables.fields"
local grid = require "base.tables.grid"
local headings = require "base.tables.headings"
local people = require "base.tables.people"
local refusals = require "base.tables.refusals"
local report = require "base.cells.report"
local vocabulary = require "base.tables.vocabulary"

local M = {}

local HEADER_SEARCH_ROWS = 40 -- Titles and an account's details may precede the header.
local SAMPLE_ROWS, JUDGED_CELLS, SINGLE_CELLS_MAX = 240, 24, 2000

---@class TableColumn
---@field number integer
---@field text string Its heading as it is written, or "".
---@field heading Heading
---@field cells string[] Its first cells that are not empty.
---@field field? table
---@field is_guessed? boolean Whether only its contents speak for the field.
---@field is_ignored? boolean
---@field is_surplus? boolean Whether it may be only the rest of a cell that has a separator.
---@field [string] any What the reader collects.

---@class TableLayout
---@field part TablePart
---@field separator string
---@field header? PlanLine
---@field above PlanLine[] The rows before the header.
---@field rows PlanLine[] The first rows after it, with trimmed cells.
---@field matches integer The number of known headings.
---@field width integer The number of columns that are not empty.
---@field score number
---@field columns TableColumn[]
---@field calculations? TableCalculation[] The reader sets them.
---@field last_cells? TableRow The last row of data. The reader sets it.
---@field is_signed? boolean Whether the amounts alone tell incoming from outgoing money. The reader sets it.

--- Returns what a message calls a column.
---@param column TableColumn
---@return string
function M.name(column) return column.text ~= "" and report.quote(column.text) or tostring(column.number) end

--- Returns the word that stands for a column in an option.
---@param column TableColumn
---@return string
function M.word(column)
    local is_plain = column.text:find "^[%a\128-\255][%w\128-\255 _/.-]*$" and #column.text < 40 and not column.is_twin
    return is_plain and column.text:lower():gsub(" ", "_") or tostring(column.number)
end

--- Returns what stands for a column in saved choices. Unlike a bare number, it fits no other column of a later file.
---@param column TableColumn
---@return string
function M.lasting_word(column)
    local word = M.word(column)
    return word:find "%D" and word or ("#%d %s"):format(column.number, column.text)
end

local function count(cells, test)
    local found = 0
    for _, cell in ipairs(cells) do found = found + (cell ~= "" and (not test or test(cell)) and 1 or 0) end
    return found
end

local function sample_of(part, separator)
    local rows = {}
    for cells in grid.rows(part, separator) do
        local row = { number = cells.number }
        for i, cell in ipairs(cells) do row[i] = grid.trim(cell) end
        rows[#rows + 1] = row
        if #rows == SAMPLE_ROWS then break end
    end
    return rows
end

--- Counts the fields that a row names if it is taken as the header.
local function matches_of(row, fields, chosen)
    local found, matches, least = {}, 0, count(row) > 1 and headings.QUALIFIED or headings.EXACT
    for _, cell in ipairs(row) do
        local heading = headings.parse(cell)
        for _, field in ipairs(heading.key ~= "" and fields or {}) do
            local level = field.column ~= false and not found[field] and headings.match(heading, field) or 0
            if chosen[heading.key] or level >= least then
                found[field], matches = true, matches + 1
                break
            end
        end
    end
    return matches
end

--- Returns the number of fields that a row names.
---@param row string[]
---@param fields table
---@return integer
function M.matches(row, fields) return matches_of(row, fields, {}) end

--- Returns whether a row has words where the next one has figures.
---@param row string[]
---@param below? string[]
---@return boolean
function M.heads_figures(row, below)
    if table.concat(row, " "):find "%d[./:-]%d" then return false end
    for i, cell in ipairs(below or {}) do
        if (row[i] or "") ~= "" and fields_of.is_figure(cell) then return count(row) * 2 > count(below) end
    end
    return false
end

--- Returns the position of the header among the rows, or 0, and the number of its known headings.
local function find_header(rows, fields, choices)
    local chosen, best, best_matches, best_score, data_rows, data_width = {}, 0, 0, 0, 0, 0
    for _, given in pairs(choices.columns or {}) do
        for _, name in ipairs(type(given) == "table" and given or { given }) do
            local text = name:match "^#%d+ (.*)$" or name
            chosen[headings.parse(text).key] = text:find "%D" and true
        end
    end
    for i, row in ipairs(rows) do
        if choices.header then
            if row.number == choices.header then return i, matches_of(row, fields, chosen) end
        elseif i <= HEADER_SEARCH_ROWS then
            local filled, figures = count(row), count(row, fields_of.is_figure)
            local odd = figures - (i == 1 and row[1] == "0" and 1 or 0) -- Some programs head the first column with 0.
            local matches = odd * 3 < filled and matches_of(row, fields, chosen) or 0
            local is_known = matches > (odd > 0 and 2 or 0) and (matches > 1 or filled >= data_width)
            local score = matches * 3 + filled
            if score > best_score and (is_known or figures == 0 and best_matches < 2
                and (data_rows == 0 or filled > data_width) and M.heads_figures(row, rows[i + 1])) then
                best, best_matches, best_score, data_rows = i, matches, score, 0
            elseif figures > 0 then
                data_rows, data_width = data_rows + 1, math.max(data_width, filled)
                if best_matches > 2 and data_rows > 5 and #row >= #rows[best] and #row > 6 then break end
            end
        end
    end
    if (choices.header or 0) ~= 0 then refusals.raise("BADARG", "header", { line = choices.header }) end
    return best, best_matches
end

local function add_column(layout, text)
    local number = #layout.columns + 1
    local column = { number = number, text = text, heading = headings.parse(text), cells = {} }
    for _, row in ipairs(layout.rows) do
        local cell = row[number] or ""
        column.cells[#column.cells + 1] = cell ~= "" and cell ~= text and not fields_of.IS_NULL[cell] and cell or nil
    end
    for _, other in ipairs(layout.columns) do
        if other.heading.key == column.heading.key then other.is_twin, column.is_twin = true, true end
    end
    layout.columns[number], layout.width = column, layout.width + (column.cells[1] and 1 or 0)
    return column
end

local function layout_with(part, separator, fields, choices)
    local rows = sample_of(part, separator)
    local at, matches = find_header(rows, fields, choices)
    local layout = { part = part, separator = separator, header = rows[at], matches = matches, columns = {}, width = 0,
        above = table.move(rows, 1, at - 1, 1, {}), rows = table.move(rows, at + 1, #rows, 1, {}) }
    local widths, regular, width = {}, 0, 0
    for i = math.max(at, 1), #rows do
        local own = #rows[i]
        widths[own], width = (widths[own] or 0) + 1, math.max(width, own)
        if own > 1 then regular = math.max(regular, widths[own]) end
    end
    local is_split = regular > 0 and (at == 0 or #rows[at] > 1)
    layout.score = matches + (is_split and 1 + regular / (#rows + 1) or 0)
    for i = 1, rows[at] and #rows[at] or width do add_column(layout, (rows[at] or {})[i] or "") end
    return layout
end

--- Adds the columns that all rows have beyond the header. After an empty one, they cannot be shifted cells.
---@param layout TableLayout
function M.widen(layout)
    local named, width, last = #layout.columns, #(layout.rows[1] or {}), 0
    for _, row in ipairs(layout.rows) do
        if #row ~= width and count(row) > 1 then return end
        for i = named + 1, #row do last = row[i] ~= "" and math.max(last, i) or last end
    end
    for i = named + 1, last do
        local column = add_column(layout, "")
        column.is_surplus = i == named + 1 and column.cells[1] ~= nil or nil
    end
end

--- Returns the lines of a text as rows of one cell, or nil unless all are such from some line on.
local function single_cells(text, as_one_cell)
    local lines, number, has_begun = {}, 0, false
    for line in text:gmatch "([^\r\n]*)\r?\n?" do
        local cell = as_one_cell(line)
        number, has_begun = number + 1, has_begun or cell ~= nil
        if line:find "%w" then
            local is_title = not has_begun and #lines < HEADER_SEARCH_ROWS and not line:find "%d:%d%d"
            if not (cell or is_title) or #lines > SINGLE_CELLS_MAX then return nil end
            lines[#lines + 1] = { cell or line, number = number }
        end
    end
    return has_begun and lines or nil
end

local function best_layout(part, fields, choices)
    local separators = part.lines and { "" } or grid.separators(part)
    local best, failure, most = nil, nil, -1
    for _, separator in ipairs(separators) do
        local ok, layout = pcall(layout_with, part, separator, fields, choices)
        if not ok and type(layout) ~= "table" then error(layout, 0) end
        if ok and (not best or layout.score > best.score) then best = layout end
        local uses = #separators > 1 and select(2, (part.text or ""):sub(1, 8192):gsub(separator, "")) or 0
        if uses > most then failure, most = not ok and layout or nil, uses end
    end
    if not best or failure and best.matches < 2 then error(failure, 0) end
    return best
end

--- Returns whether a text has the headings of several fields, and one cell per row could not supply the required ones.
local function needs_columns(part, fields, choices)
    local needed = 0
    for _, field in ipairs(fields) do
        if field.required and not (choices.set or {})[field.name] then needed = needed + 1 end
    end
    if needed < 2 then return false end
    local is_table, layout = pcall(best_layout, part, fields, choices)
    return is_table and layout.matches > 1
end

--- Returns the layout of a text or a sheet, with the separator that gives the most known headings and regular rows.
---@param part TablePart
---@param fields table
---@param choices TableChoices
---@param as_one_cell? fun(line: string): string? See reader.lua.
---@return TableLayout
function M.find(part, fields, choices, as_one_cell)
    local lines = as_one_cell and part.text and single_cells(part.text, as_one_cell)
    if lines and not needs_columns(part, fields, choices) then part.lines = lines end
    return best_layout(part, fields, choices)
end

--- Returns the share of a column's cells that fit a field, or nil if the column is empty.
---@param column TableColumn
---@param field table
---@param is_named? boolean
---@return number?
function M.fit(column, field, is_named)
    local fitting, judged = 0, 0
    for i = 1, #column.cells, math.max(1, #column.cells // JUDGED_CELLS) do
        local cell = column.cells[i]
        if not fields_of.is_empty(field, cell) then
            judged, fitting = judged + 1, fitting + (fields_of.fits(field, cell, is_named) and 1 or 0)
        end
    end
    return judged > 0 and fitting / judged or nil
end

--- Returns the column with this heading, or else with this number.
---@param layout TableLayout
---@param name string
---@return TableColumn?
function M.column(layout, name)
    if name:find "^%d+$" then return layout.columns[math.tointeger(tonumber(name))] end
    local number, text = name:match "^#(%d+) (.*)$"
    local placed = layout.columns[tonumber(number)]
    if placed and placed.text == text then return placed end
    local key = fields_of.key(name)
    for _, column in ipairs(text and text ~= "" and layout.columns or {}) do
        if column.text == text and not column.is_twin then return column end
    end
    for _, column in ipairs(layout.columns) do
        if column.text ~= "" and fields_of.key(column.text) == key then return column end
    end
end

local function is_text(field) return field.type == "text" or field.type == "code" end

local function is_free(column) return not column.field and not column.is_ignored end

--- Returns whether a column has the heading of another field. "Start time" is not the time of day if it has dates.
local function is_for_other(column, field)
    return headings.is_known(column.heading, field.concept, function(known)
        return known[1] ~= "clock" or field.type ~= "date" or (M.fit(column, { type = "clock" }, true) or 1) > 0
    end)
end

local function is_status_flag(column, field)
    local flags = { headings = vocabulary.FLAGS .. "," .. (field.flags or "") }
    local is_flag = (headings.match(column.heading, flags) or 0) >= headings.QUALIFIED
    if not (is_flag or headings.ranks[vocabulary.WHOLE_FLAGS][column.heading.key:gsub("^is", "")]) then return false end
    for _, cell in ipairs(column.cells) do
        if not is_flag and cell:find "[2-9]" then return false end
        if #cell > 1 and cell:find "%d" or fields_of.truth(cell) == nil then return false end
    end
    return column.cells[1] ~= nil
end

--- Returns how well a column suits a field, or nil.
local function candidate_of(column, field)
    if field.concept == "status" and not field.lenient and is_status_flag(column, field) then
        return { column = column, field = field, level = headings.QUALIFIED, score = headings.QUALIFIED * 1000 }
    end
    local level, rank = headings.match(column.heading, field)
    if not level or level < headings.EXACT and is_for_other(column, field) then return nil end
    local is_status = field.concept == "status"
    if is_status and level < headings.EXACT and headings.names_other(column.heading, field) then return nil end
    local fit, is_own_name = M.fit(column, field, true), level == headings.EXACT and rank == 1
    if is_text(field) then
        if level == headings.PARTIAL then return nil end
    elseif field.type == "choice" then
        if (rank < 0 or level == headings.PARTIAL and not is_status) and (fit or 0) < 0.5 then
            return nil
        end
    elseif (fit or level == headings.EXACT and 1 or 0) < (field.scheduled and level < headings.EXACT and 1 or 0.5)
        and not is_own_name then
        return nil
    end
    local score = level * 1000 - math.abs(rank) * 2 - (column.heading.currency and 1 or 0) + (fit and 0 or -1500)
    return { column = column, field = field, level = level, is_own_name = is_own_name, is_empty = not fit,
        score = score + (not is_text(field) and (fit or 0) >= 0.5 and 500 or 0) }
end

local function have_same_cells(a, b) return table.concat(a.cells, "\n") == table.concat(b.cells, "\n") end

--- Returns whether a person must choose between two columns for one field.
local function is_rival(best, other)
    local field = best.field
    if other.field ~= field or not is_free(other.column) or other.is_empty or other.level < best.level
        or have_same_cells(best.column, other.column) then
        return false
    end
    if other.score == best.score and (field.required or field.type == "money" or best.column.is_twin) then
        return true
    end
    return not (is_text(field) or field.ranked or best.is_own_name or field.type == "flag")
end

local function assign_by_headings(layout, open, rivals)
    local candidates = {}
    for _, field in ipairs(open) do
        for _, column in ipairs(layout.columns) do
            local candidate = is_free(column) and column.heading.key ~= "" and candidate_of(column, field)
            if candidate then candidate.position, candidates[#candidates + 1] = #candidates, candidate end
        end
    end
    table.sort(candidates, function(a, b)
        return a.score > b.score or a.score == b.score and a.position < b.position
    end)
    for _, best in ipairs(candidates) do
        local field, column = best.field, best.column
        if is_free(column) and (field.concept == "status" or not field.columns[1] and not rivals[field]) then
            for _, other in ipairs(field.concept ~= "status" and not field.any and candidates or {}) do
                if other ~= best and is_rival(best, other) then
                    rivals[field] = rivals[field] or { column }
                    table.insert(rivals[field], other.column)
                end
            end
            if not rivals[field] then column.field, field.columns[#field.columns + 1] = field, column end
        end
    end
end

--- Returns the unused columns whose contents suit a field, and whose headings do not speak against it.
---@param layout TableLayout
---@param field table
---@return TableColumn[]
function M.fitting(layout, field)
    local found, with_decimals = {}, {}
    for _, column in ipairs(layout.columns) do
        local is_other = not field.any and is_for_other(column, field)
            or headings.mentions(column.heading, field.never)
        local least = field.type ~= "date" and field.type ~= "money" and field.type ~= "clock" and 1 or 0.6
        if is_free(column) and not is_other and (M.fit(column, field) or 0) >= least then
            found[#found + 1] = column
            local has_decimals = field.type == "money" and table.concat(column.cells, " "):find "%d[.,]%d%d%f[%D]"
            with_decimals[#with_decimals + 1] = has_decimals and column or nil
        end
    end
    return with_decimals[1] and with_decimals or found
end

--- Returns the share of different cells in a column of codes, or nil if it has many other cells or gaps.
---@param layout TableLayout
---@param column TableColumn
---@return number?
function M.code_variety(layout, column)
    if not column.cells[1] or #column.cells * 2 <= #layout.rows then return nil end
    if headings.mentions(column.heading, vocabulary.NOT_CODES) then return nil end
    if count(column.cells, fields_of.is_code) < #column.cells * 0.8 then return nil end
    local seen, distinct = {}, 0
    for _, cell in ipairs(column.cells) do
        if not seen[cell] then seen[cell], distinct = true, distinct + 1 end
    end
    return distinct / #column.cells
end

--- Returns the unused columns with a code for each row. A few repeated codes are left for the importer to report.
local function code_columns(layout)
    local found = {}
    for _, column in ipairs(layout.header and layout.columns or {}) do
        local is_other = headings.is_known(column.heading, "number") and headings.is_known(column.heading, "barcode")
            or headings.match(column.heading, vocabulary.FIELDS.order)
        found[#found + 1] = is_free(column) and not is_other and (M.code_variety(layout, column) or 0) > 0.75
            and column or nil
    end
    return found
end

--- The only column of amounts must be the one with a statement's movements, if some of them are negative.
local function has_only_movements(layout, field)
    local found = field.unless and not layout.header and M.fitting(layout, field) or {}
    return #found == 1 and (" " .. table.concat(found[1].cells, " ")):find " %-%d[%d.,]*[.,]%d%d" ~= nil
end

--- Returns the unused column that has a cell to which a person has given a meaning.
local function column_with(layout, meanings)
    for cell in pairs(meanings or {}) do
        for _, column in ipairs(layout.columns) do
            for _, own in ipairs(is_free(column) and column.cells or {}) do
                if fields_of.key(own) == fields_of.key(cell) then return column end
            end
        end
    end
end

local function assign_by_telling_words(layout, open, rivals)
    for _, field in ipairs(open) do
        local found = {}
        for _, column in ipairs(field.telling and not field.columns[1] and not rivals[field]
            and M.fitting(layout, field) or {}) do
            found[#found + 1] = headings.tells(column.heading, field) and column or nil
        end
        if found[2] and field.type ~= "flag" then
            rivals[field] = found
        elseif found[1] then
            found[1].field, field.columns[1] = field, found[1]
        end
    end
end

--- Returns whether a cell names something that Usher has for a field. A small number could be anything.
---@param field table
---@param cell string
---@return boolean
function M.is_name(field, cell) return field.known[cell] == true and not cell:find "^%d%d?$" end

local function columns_of_names(layout, field)
    local found = {}
    for _, column in ipairs(layout.columns) do
        local names = is_free(column) and count(column.cells, function(cell) return M.is_name(field, cell) end) or 0
        found[#found + 1] = names > 0 and names == #column.cells and column or nil
    end
    return found
end

--- A column of labels such as A4 has the seats, if its heading mentions seats or it has none.
local function assign_seats(layout, fields)
    local field, found = fields.seats, {}
    for _, name in ipairs { "seats", "seat" } do
        if not fields[name] or fields[name].columns[1] or fields[name].is_declined then return end
    end
    for _, column in ipairs(layout.columns) do
        local is_named = headings.match(column.heading, field) or headings.match(column.heading, fields.seat)
        local initials = {}
        for _, cell in ipairs(column.cells) do initials[cell:sub(1, 1)] = true end
        local has_rows = next(initials) and next(initials, (next(initials))) -- Other numbers have one prefix.
        found[#found + 1] = is_free(column) and (is_named or column.text == "" and has_rows) and column.cells[1]
            and count(column.cells, fields_of.is_seats) == #column.cells and column or nil
    end
    if #found == 1 then found[1].field, found[1].is_guessed, field.columns[1] = field, true, found[1] end
end

--- Returns the amount in a column of a row, without its currency.
---@param row PlanLine
---@param column? TableColumn
---@return number?
function M.number(row, column)
    return column and tonumber((amounts.plain(row[column.number] or "") or ""):match "^%S*")
end

--- Returns the one of some columns that has amounts in just those rows in which a column has none.
local function complement_of(layout, column, others)
    for _, other in ipairs(others) do
        local own, theirs, both = 0, 0, other == column
        for _, row in ipairs(layout.rows) do
            if both then break end
            local a, b = (M.number(row, column) or 0) ~= 0, (M.number(row, other) or 0) ~= 0
            own, theirs, both = own + (a and 1 or 0), theirs + (b and 1 or 0), a and b
        end
        if not both and own > 0 and theirs > 0 and (own + theirs) * 4 >= #layout.rows * 3 then return other end
    end
end

--- Two columns of amounts that take turns are debits and credits. Returns them, unless it is known which is which.
local function unclear_sides(layout, fields)
    local amount, credit, debit = fields.amount, fields.credit, fields.debit
    if not (amount and credit and debit) or credit.is_declined or debit.is_declined then return nil end
    local free = M.fitting(layout, credit)
    if debit.columns[1] then
        local other = not (credit.columns[1] or amount.columns[1]) and complement_of(layout, debit.columns[1], free)
        if other then other.field, other.is_guessed, credit.columns[1] = credit, true, other end
        return nil
    end
    for _, column in ipairs(amount.columns[1] and amount.columns or credit.columns[1] and {} or free) do
        local other = complement_of(layout, column, credit.columns[1] and credit.columns or free)
        if other then return { column, other } end
    end
end

local function assign_by_contents(layout, open, rivals)
    for _, field in ipairs(open) do
        local may_guess = field.guess or field.required and field.type == "code" and layout.width == 1
            or has_only_movements(layout, field)
            or not layout.header and (field.concept == "status" and not field.lenient or field.concept == "price")
        local found = not field.columns[1] and not rivals[field] and (may_guess and M.fitting(layout, field)
            or field.required and field.type == "code" and code_columns(layout)
            or next(field.known) and columns_of_names(layout, field)) or {}
        if found[1] and (not found[2] or field.any or next(field.known)) then
            found[1].field, found[1].is_guessed, field.columns[1] = field, true, found[1]
        elseif found[2] and field.type ~= "currency" then
            rivals[field] = found
        end
    end
end

--- Gives each field its `columns`: first the chosen ones, then by headings, and then by contents alone. Only a status
--- can have several. Calls `ask` for each field whose column a person must choose.
---@param layout TableLayout
---@param fields table
---@param choices TableChoices
---@param ask fun(field: table, candidates: TableColumn[], missing: string?)
---@param is_lax? boolean See reader.lua.
function M.assign(layout, fields, choices, ask, is_lax)
    local open, rivals, set = {}, {}, choices.set or {}
    for _, name in ipairs(choices.ignore or {}) do (M.column(layout, name) or {}).is_ignored = true end
    for _, field in ipairs(fields) do
        local given = (choices.columns or {})[field.name]
        if not given and ((choices.columns or {})[field.unless] or "") ~= "" then given = "" end
        field.columns, field.is_declined = {}, given == ""
        for _, name in ipairs(type(given) == "table" and given or { given ~= "" and given or nil }) do
            local column = M.column(layout, name)
            if column and not column.field then
                column.field, column.is_ignored, column.is_chosen = field, nil, true
                field.columns[#field.columns + 1] = column
            else
                field.is_asked = true
                ask(field, {}, name)
            end
        end
        local is_open = not given or field.concept == "status" and given ~= ""
        open[#open + 1] = is_open and field.column ~= false and field or nil
    end
    if not is_lax then people.disown_numbers(layout, fields) end
    assign_by_headings(layout, open, rivals)
    for _, field in ipairs(open) do
        local column = not field.columns[1] and column_with(layout, (choices.values or {})[field.name])
        if column then column.field, field.columns[1], rivals[field] = field, column, nil end
    end
    assign_by_telling_words(layout, open, rivals)
    assign_seats(layout, fields)
    assign_by_contents(layout, open, rivals)
    people.settle(layout, fields, rivals)
    local sides = unclear_sides(layout, fields)
    if sides and not is_lax then
        fields.amount.is_asked, fields.debit.is_asked = true, true
        ask(fields.debit, sides)
    end
    for _, field in ipairs(fields) do
        local is_replaced = field.unless and (fields[field.unless].columns[1] or set[field.unless])
        local is_missing = field.required and not (field.columns[1] or set[field.name] or is_replaced)
        if not field.is_asked and (rivals[field] and not set[field.name] or is_missing) then
            field.is_asked = true
            ask(field, rivals[field] or field.column ~= false and not is_text(field) and M.fitting(layout, field) or {})
        end
    end
end

--- Returns whether it is unclear where the data starts: a row above the header looks like data, or the first row of a
--- list without a header looks unlike the others.
---@param layout TableLayout
---@return PlanLine? row
function M.doubtful_start(layout)
    for _, row in ipairs(layout.above) do
        local is_data = count(row) >= count(layout.header) * 0.7 and (#layout.columns > 1 or not row[1]:find " ")
        for _, column in ipairs(layout.columns) do
            local cell, field = row[column.number] or "", column.field
            if field and (field.required or field.type == "date") then
                is_data = is_data and cell ~= "" and fields_of.fits(field, cell, true)
            end
        end
        if is_data and (#layout.columns == 1 or count(row, fields_of.is_figure) > 0) then return layout.header end
    end
    local only = not layout.columns[2] and (layout.columns[1] or {}).field
    if only and layout.header and layout.matches == 0
        and (only.type == "code" or not headings.match(layout.columns[1].heading, only)) then
        return layout.header
    end
    if layout.header or not layout.rows[2] then return nil end
    for _, column in ipairs(layout.columns) do
        local first, cells = layout.rows[1][column.number] or "", column.cells
        local has_digits, has_one_length, has_capitals = not first:find "%d", #cells > 2, first:find "[%l ]" ~= nil
        for i = 2, #cells do
            has_digits = has_digits and cells[i]:find "%d" ~= nil
            has_one_length = has_one_length and #cells[i] == #cells[2] and #first ~= #cells[i]
            has_capitals = has_capitals and not cells[i]:find "[%l ]"
        end
        local is_odd = has_digits and (has_one_length or has_capitals) or has_one_length and has_capitals
            or has_capitals and first:find " "
        if column.field and column.field.type == "code" and is_odd then return layout.rows[1] end
    end
end

return M
