--- Reads the cells of .xlsx workbooks (ECMA-376, SpreadsheetML) and .ods workbooks (OASIS OpenDocument).
---
--- Every cell becomes text. A formula gives its stored result, a date becomes "2026-01-12", a percentage "20%", and a
--- merged cell is repeated in the lines that it covers. Comments and drawings are not cells and are skipped.
local calendar = require "base.calendar"
local codecs = require "base.codecs"
local report = require "base.cells.report"
local words = require "base.cells.words"
local zip = require "base.cells.zip"

local M = {}

--- The maximum number of cells in a workbook. Empty cells count too if a cell further right in their line has text.
M.CELLS_MAX = 2000000
local COLUMNS_MAX, LINES_MAX = 16384, 1 << 24
local SHEETS_MAX = 1000
local TARGET_BYTES_LIMIT = 300 -- A link to an archive member is ignored unless its path is shorter than this.
local LINE_COST = 4 -- A line or a merged range takes about as much memory as this many cells.
local FORMAT_BYTES_MAX = 255 -- A longer number format is ignored.
local PADDED_DIGITS_MAX = 15 -- A number is padded with zeros to at most this many digits.
local NO_RESULT = "#FORMULA!" -- stands for a formula that was never calculated

---@class WorkbookSheet
---@field name string
---@field hidden boolean
---@field lines PlanLine[]
---@field hidden_line? PlanLine the first line with text that is hidden

--- Iterates over an XML part like codecs.xml(), but rejects the workbook if the part is missing or malformed.
local function events(document, name)
    if not document then zip.damaged("its part %s is missing", report.quote(name)) end
    local next_event = codecs.xml(document)
    return function()
        local kind, value, attributes = next_event()
        if kind == "error" then zip.damaged("its part %s is not valid XML (%s)", report.quote(name), value) end
        return kind, value, attributes
    end
end

--- Parses an XML attribute as an integer from 1 to `max`, or rejects the workbook. Returns `default` if `text` is nil.
local function positive(text, default, max)
    if not text then return default end
    local number = text:find "^%d+$" and math.tointeger(tonumber(text))
    if not number or number < 1 or number > max then zip.damaged("%s is out of range", report.quote(text)) end
    return number
end

local function is_true(text) return text == "1" or text == "true" end

--- Rounds a number, given as text, to 15 significant digits, as a spreadsheet does for display. For example,
--- "0.30000000000000004" becomes "0.3". Text that has only digits, or is not a number, is returned unchanged.
local function number_text(text)
    local number = not text:find "^%d+$" and tonumber(text)
    return number and ("%.15g"):format(number) or text
end

--- What a stored number is multiplied by for each kind of format with a percent sign. A "sign" only adds it as text.
local PERCENT_FACTORS = { percent = 100.0, sign = 1.0 }

--- Converts the number that a spreadsheet stores for a percentage to what it shows: "0.2" becomes "20%".
local function percent_text(text, kind)
    local number = tonumber(text)
    return number and ("%.15g%%"):format(number * PERCENT_FACTORS[kind]) or text
end

-- ---- Cells, for both formats ----

local Book = {}
Book.__index = Book

--- Adds an empty sheet to the workbook and returns it. Rejects a workbook with too many sheets.
function Book:add_sheet(name, hidden)
    if #self.sheets == SHEETS_MAX then report.too_big(nil, "the workbook has more than %d sheets", SHEETS_MAX) end
    local sheet = { name = words.trim(name or ""), hidden = hidden, lines = {}, by_number = {}, merges = {} }
    self.sheets[#self.sheets + 1] = sheet
    return sheet
end

--- Adds `cells` to the workbook's size, and rejects the workbook if it is too large.
function Book:count(cells)
    self.cells = self.cells + cells
    if self.cells > M.CELLS_MAX then
        report.too_big("save the sheet as CSV", "the workbook has more than %d cells", M.CELLS_MAX)
    end
end

--- Stores a cell's text at line `number` of a sheet, filling skipped columns with "". `hidden` is true for a hidden
--- line.
function Book:set(sheet, number, column, text, hidden)
    local line = sheet.by_number[number]
    if not line then
        self:count(LINE_COST) -- The line itself counts toward the limit on cells.
        line = { number = number, sheet = sheet.name }
        local last = sheet.lines[#sheet.lines]
        if last and last.number > number then
            zip.damaged("the lines of %s are out of order", report.quote(sheet.name))
        end
        sheet.by_number[number], sheet.lines[#sheet.lines + 1] = line, line
        if hidden and not sheet.hidden_line then sheet.hidden_line = line end
    end
    self:count(math.max(1, column - #line)) -- Count this cell and the empty cells that are added before it.
    for blank = #line + 1, column - 1 do line[blank] = "" end
    line[column] = text
end

--- Copies the text of each vertically merged cell into every spreadsheet row that the cell spans. Empty rows are
--- skipped.
function Book:fill_merges(sheet)
    local last_line = sheet.lines[#sheet.lines]
    for _, merge in ipairs(sheet.merges) do
        local text = (sheet.by_number[merge.top] or {})[merge.column] or ""
        -- `bottom` is the last spreadsheet row to fill. If `text` is empty, `bottom` is `merge.top` and no row is
        -- filled.
        local bottom = text ~= "" and math.min(merge.bottom, last_line.number) or merge.top
        self:count(math.max(0, bottom - merge.top)) -- The covered cells count toward the workbook's size limit.
        for number = merge.top + 1, bottom do
            if sheet.by_number[number] then self:set(sheet, number, merge.column, text) end
        end
    end
    sheet.by_number, sheet.merges = nil, nil -- Free the memory.
end

-- ---- .xlsx ----

--- Returns the links from the file `part` to other files of the same .xlsx archive. Each link is a table with the
--- fields `type` and `path`. The result is indexed both by position and by link ID. `unpack` is a function that reads a
--- file from the archive.
local function relationships(unpack, part)
    local folder, file = part:match "^(.-)([^/]*)$"
    local name, found = folder .. "_rels/" .. file .. ".rels", {}
    for kind, element, attributes in events(unpack(name), name) do
        local is_link = kind == "open" and element == "Relationship" and attributes.Id
        local target = is_link and (attributes.Target or "")
        if target and #target < TARGET_BYTES_LIMIT then
            if not target:find "^/" then target = folder .. target end
            local path = {}
            for segment in target:gmatch "[^/]+" do
                -- Resolve the segments ".." and ".".
                if segment == ".." then path[#path] = nil elseif segment ~= "." then path[#path + 1] = segment end
            end
            -- The Type attribute is a URL. Keep its last segment, such as "worksheet".
            local type_name = (attributes.Type or ""):match "^.*/(.*)"
            local relationship = { type = type_name, path = table.concat(path, "/") }
            found[attributes.Id], found[#found + 1] = relationship, relationship
        end
    end
    return found
end

--- Returns the path of the first .xlsx relationship of the wanted type, or nil.
local function path_of_type(list, wanted)
    for _, relationship in ipairs(list) do
        if relationship.type == wanted then return relationship.path end
    end
end

--- Reads the text of an .xlsx string, up to the closing tag of the element `parent`. Pieces with different formatting
--- are joined. Pronunciation hints, which Japanese workbooks store with the text, are skipped.
local function read_string(next_event, parent)
    local parts, in_text, phonetic = {}, false, false
    for kind, value in next_event do
        if kind == "text" then
            if in_text and not phonetic then parts[#parts + 1] = value end
        elseif value == "t" then -- <t> holds text, and <rPh> holds a pronunciation hint.
            in_text = kind == "open"
        elseif value == "rPh" then
            phonetic = kind == "open"
        elseif value == parent then
            break
        end
    end
    -- XLSX escapes characters by their code, as in "_x000D_".
    local unescaped = table.concat(parts):gsub("_x(%x%x%x%x)_", function(hex)
        local code = tonumber(hex, 16)
        return (code < 0xd800 or code > 0xdfff) and utf8.char(code) or nil -- A UTF-16 surrogate stays escaped.
    end)
    return words.trim(unescaped)
end

--- Returns the list of shared strings of an .xlsx file, which is empty if `path` is nil. `unpack` reads an archive
--- member.
local function read_shared_strings(book, unpack, path)
    if not path then return {} end
    local strings, next_event = {}, events(unpack(path), path)
    for kind, element in next_event do
        if kind == "open" and element == "si" then -- Each <si> element is one string.
            book:count(1) -- Each string counts as one cell toward the workbook's size limit.
            strings[#strings + 1] = read_string(next_event, "si")
        end
    end
    return strings
end

--- The first and last ID of each range of built-in date formats, including those of Asian locales.
local DATE_FORMAT_IDS = { { 14, 22 }, { 27, 36 }, { 45, 47 }, { 50, 58 }, { 71, 81 } }
local PERCENT_FORMAT_IDS = { [9] = true, [10] = true, [67] = true, [68] = true }

--- Classifies an .xlsx number format. Returns "date", a key of PERCENT_FACTORS, the number of digits for a zero-padded
--- format such as "000", and false for any other format. `code` is the format string. It is nil for a built-in format,
--- which has only an `id`.
local function format_kind(id, code)
    if not code then
        for _, ids in ipairs(DATE_FORMAT_IDS) do
            if id >= ids[1] and id <= ids[2] then return "date" end
        end
        return PERCENT_FORMAT_IDS[id] and "percent" or false
    end
    if #code > FORMAT_BYTES_MAX then return false end
    -- A format such as "000" pads numbers with zeros.
    if code:find "^00+$" then return math.min(#code, PADDED_DIGITS_MAX) end
    -- Remove quoted text, escaped characters and parts such as "[Red]", whose letters are not date symbols.
    local symbols = code:gsub('"[^"]*"', ""):gsub("[\\_%*].", ""):gsub("%[[^%]]*%]", "")
    return symbols:find "[dmyhsDMYHS]" ~= nil and "date" or symbols:find "%%" ~= nil and "percent"
        or code:gsub("[_*].", ""):find "%%" ~= nil and "sign"
end

--- Reads the cell styles of an .xlsx file into a map from their index (a cell's `s` attribute) to the result of
--- format_kind. `unpack` reads a file from the archive.
local function read_formats(unpack, path)
    if not path then return {} end
    local format_strings, kind_by_style, style_index, inside = {}, {}, 0, nil
    for kind, element, attributes in events(unpack(path), path) do
        -- <numFmts> lists the custom number formats. <cellXfs> lists the cell styles, as one <xf> element each.
        if element == "numFmts" or element == "cellXfs" then
            inside = kind == "open" and element
        elseif kind == "open" and element == "numFmt" and inside == "numFmts" then
            format_strings[attributes.numFmtId or ""] = attributes.formatCode
        elseif kind == "open" and element == "xf" and inside == "cellXfs" then
            local id = attributes.numFmtId or "0"
            kind_by_style[tostring(style_index)] = format_kind(tonumber(id) or 0, format_strings[id]) or nil
            style_index = style_index + 1
        end
    end
    return kind_by_style
end

--- Converts a spreadsheet's date, which is a count of days, to YYYY-MM-DD. `from_1904` is true if the workbook counts
--- from 1904 instead of 1900. With `with_times`, a time of day follows, or stands alone if the cell has no day.
local function date_text(serial, from_1904, with_times)
    serial = math.max(0, math.min(serial, 2958465)) -- 2958465 is 9999-12-31.
    local seconds = math.tointeger((serial * 86400 + (with_times and 0.5 or 0)) // 1) or 0
    local first_day = from_1904 and calendar.days(1904, 1, 1) or calendar.days(1899, 12, 30)
    local date = ("%04d-%02d-%02d"):format(calendar.date(first_day + seconds // 86400))
    if not with_times or seconds > 0 and seconds % 86400 == 0 then return date end
    local clock = ("%02d:%02d:%02d"):format(seconds // 3600 % 24, seconds // 60 % 60, seconds % 60):gsub(":00$", "")
    return seconds < 86400 and clock or date .. " " .. clock
end

--- Converts a reference such as "B3" to its column and line.
local function cell_position(reference)
    -- "B3" or "$B$3"
    local letters, digits = reference:match "^%$?(%u%u?%u?)%$?(%d+)$"
    if not letters then zip.damaged("%s is not a cell", report.quote(reference)) end
    local column = 0
    for i = 1, #letters do column = column * 26 + letters:byte(i) - 64 end -- "A" is byte 65 and column 1.
    return column, positive(digits, nil, LINES_MAX)
end

--- Reads the value of an .xlsx cell (a <c> element) as text, from the XML iterator `next_event`.
local function read_xlsx_cell(next_event, attributes, context)
    local parts, in_value, formula, inline = {}, false, false, nil
    -- `value` is the text of a "text" event, and otherwise an element's name.
    for kind, value in next_event do -- In a cell, <v> is the value, <is> an inline string, and <f> a formula.
        if kind == "text" then
            if in_value then parts[#parts + 1] = value end
        elseif value == "v" then
            in_value = kind == "open"
        elseif value == "c" then
            break
        elseif value == "is" then
            inline = read_string(next_event, "is")
        elseif value == "f" then
            formula = true
        end
    end
    local text, cell_type = table.concat(parts), attributes.t or "n" -- The type "n" is a number, and "b" a boolean.
    if inline then return inline end
    if text == "" then
        -- If a formula has no value, its result was not saved. The exception is type "str", where "" is a valid result.
        return formula and cell_type ~= "str" and NO_RESULT or ""
    end
    if cell_type == "s" then -- The value is an index into the shared strings, counted from 0.
        return context.strings[(tonumber(text) or -1) + 1] or zip.damaged("a shared string is missing")
    elseif cell_type == "b" then
        return is_true(text) and "true" or "false"
    elseif cell_type ~= "n" then -- a formula's text, an error value, or an ISO 8601 date
        return words.trim(text)
    end
    local format, number = context.formats[attributes.s or "0"], tonumber(text)
    if format == "date" and number then return date_text(number, context.from_1904, context.with_times) end
    if PERCENT_FACTORS[format] and not context.keeps_fractions then return percent_text(text, format) end
    text = words.trim(number_text(text))
    if type(format) ~= "number" or not text:find "^%d+$" then return text end
    -- Here `format` is a number of digits. Pad the text with leading zeros to that length.
    return ("0"):rep(format - #text) .. text
end

--- Reads a worksheet's cells and merged ranges from the XML iterator `next_event` into `sheet`.
local function read_xlsx_sheet(book, sheet, next_event, context)
    local line_number, column, hidden = 0, 0, false
    for kind, element, attributes in next_event do
        if kind == "open" and element == "c" then -- A cell. The optional attribute `r` is its position, such as "B3".
            column = attributes.r and cell_position(attributes.r) or column + 1
            local text = read_xlsx_cell(next_event, attributes, context)
            if text ~= "" then book:set(sheet, line_number, column, text, hidden) end
        elseif kind == "open" and element == "row" then
            line_number = positive(attributes.r, line_number + 1, LINES_MAX)
            column, hidden = 0, is_true(attributes.hidden)
        elseif kind == "open" and element == "mergeCell" then
            local from, to = (attributes.ref or ""):match "^([^:]*):?(.*)$" -- "A1:A5", or only "A1".
            local left, top = cell_position(from)
            book:count(LINE_COST) -- The merged range counts toward the limit on cells.
            local _, bottom = cell_position(to ~= "" and to or from)
            table.insert(sheet.merges, { column = left, top = top, bottom = bottom })
        end
    end
end

--- Adds the sheets of an .xlsx file to `book`. A sheet's cells are read only if the function `is_wanted` accepts the
--- sheet. The function `unpack` reads a file from the ZIP archive.
local function read_xlsx(book, unpack, is_wanted)
    local main = path_of_type(relationships(unpack, ""), "officeDocument")
    if not main or not main:find "%.xml$" then zip.damaged("it is not an .xlsx or .ods file") end
    local links, path_by_sheet = relationships(unpack, main), {}
    local context = { with_times = book.with_times, keeps_fractions = book.keeps_fractions,
        strings = read_shared_strings(book, unpack, path_of_type(links, "sharedStrings")),
        formats = read_formats(unpack, path_of_type(links, "styles")) }
    for kind, element, attributes in events(unpack(main), main) do
        if kind == "open" and element == "workbookPr" then
            context.from_1904 = context.from_1904 or is_true(attributes.date1904)
        elseif kind == "open" and element == "sheet" then
            local link = links[attributes.id or ""]
            if not link then zip.damaged("a sheet is missing") end
            local is_hidden = (attributes.state or "visible") ~= "visible"
            local sheet = book:add_sheet(attributes.name, is_hidden)
            path_by_sheet[sheet] = link.type == "worksheet" and link.path or nil
        end
    end
    for index, sheet in ipairs(book.sheets) do
        local path = is_wanted(sheet, index) and path_by_sheet[sheet]
        if path then read_xlsx_sheet(book, sheet, events(unpack(path), path), context) end
    end
end

-- ---- .ods ----

local INLINE = words.set "p h span a s tab line-break"

--- Reads the value of an .ods cell (a <table:table-cell> element) as text, from the XML iterator `next_event`.
local function read_ods_cell(next_event, attributes, book)
    -- While the parser is inside an element that is being skipped, `skipped_depth` is that element's depth.
    local parts, depth, skipped_depth = {}, 0, nil
    for kind, value in next_event do
        if kind == "open" then
            depth = depth + 1
            if not INLINE[value] then -- Skip any element that is not part of the text, such as a comment.
                skipped_depth = skipped_depth or depth
            elseif not skipped_depth and value ~= "span" and value ~= "a" then -- A paragraph, space, tab or line break.
                parts[#parts + 1] = " "
            end
        elseif kind == "close" then
            if depth == 0 then break end -- The cell itself ends.
            if depth == skipped_depth then skipped_depth = nil end
            depth = depth - 1
        elseif depth > 0 and not skipped_depth then
            parts[#parts + 1] = value
        end
    end
    local text, value_type = #parts > 0 and words.trim(table.concat(parts)) or "", attributes["value-type"]
    if book.with_times and value_type == "date" then return attributes["date-value"] or text end
    if book.with_times and value_type == "time" then
        return ((attributes["time-value"] or text):gsub("^PT(%d+)H(%d%d)M([%d.]+)S$", "%1:%2:%3"))
    end
    if value_type == "date" or value_type == "time" then
        -- A cell with only a time of day gets the date 1899-12-30, from which spreadsheets count days.
        return (attributes["date-value"] or "1899-12-30"):sub(1, 10)
    end
    if value_type == "boolean" then return is_true(attributes["boolean-value"]) and "true" or "false" end
    local format = value_type == "percentage" and "percent" or value_type == "float" and text:find "%%" and "sign"
    if attributes.value and format and not book.keeps_fractions then return percent_text(attributes.value, format) end
    if attributes.value and value_type ~= "string" and value_type ~= "error" then
        -- Prefer the displayed text if it shows the stored number with only leading zeros or letters added (01, A1).
        -- Otherwise use the stored number.
        local shown = value_type == "float" and text:match "^%a*(%d+)$"
        if shown and tonumber(shown) == tonumber(attributes.value) then return text end
        return words.trim(number_text(attributes.value))
    end
    if text == "" then text = words.trim(attributes["string-value"] or "") end
    if text ~= "" then return text end
    local is_uncalculated = attributes.formula and not value_type and #parts == 0
    return is_uncalculated and NO_RESULT or ""
end

--- Reads an .ods row (a <table:table-row> element), and stores it in `sheet` as `repeats` identical lines. The first of
--- them has the line number `first_line`. If `sheet` is nil, the row is read but not stored.
local function read_ods_row(book, sheet, next_event, first_line, repeats, hidden)
    local column, cells = 1, {}
    for kind, element, attributes in next_event do
        if kind == "open" then -- A cell starts. One cell element can stand for several identical cells.
            local copies = positive(attributes["number-columns-repeated"], 1, LINES_MAX)
            local text = read_ods_cell(next_event, attributes, book)
            if text ~= "" and element == "table-cell" and sheet then
                if column + copies - 1 > COLUMNS_MAX then
                    zip.damaged("a line has more than %d cells", COLUMNS_MAX)
                end
                for at = column, column + copies - 1 do cells[#cells + 1] = { column = at, text = text } end
                local height = positive(attributes["number-rows-spanned"], 1, LINES_MAX)
                if height > 1 then -- The cell is merged with the cells below it.
                    table.insert(sheet.merges, { column = column, top = first_line, bottom = first_line + height - 1 })
                end
            end
            column = column + copies
        elseif kind == "close" then
            break
        end
    end
    -- If the repeated row alone exceeds the limit on cells, fail before copying it. book:count raises the error.
    if #cells * repeats > M.CELLS_MAX then book:count(#cells * repeats) end
    if #cells == 0 then return end
    for line = first_line, first_line + repeats - 1 do
        for _, cell in ipairs(cells) do book:set(sheet, line, cell.column, cell.text, hidden) end
    end
end

--- Adds the sheets of an .ods file to `book`. `content` is the file's content.xml. A sheet's cells are read only if the
--- function `is_wanted` accepts the sheet.
local function read_ods(book, content, is_wanted)
    local next_event = events(content, "content.xml")
    local hidden_styles, style, sheet, row_number, is_spreadsheet = {}, nil, nil, 1, false
    for kind, element, attributes in next_event do
        if kind ~= "open" then element = nil end -- Only opening tags matter here.
        if element == "style" then -- A sheet is hidden through its style. Styles are defined before the sheets.
            style = attributes.name
        elseif element == "table-properties" and style then
            hidden_styles[style] = attributes.display == "false"
        elseif element == "spreadsheet" then
            is_spreadsheet = true
        elseif element == "table" and is_spreadsheet and attributes.name then
            local is_hidden = hidden_styles[attributes["style-name"] or ""] == true
            sheet, row_number = book:add_sheet(attributes.name, is_hidden), 1
            -- While `sheet` is nil, rows are read but not stored.
            sheet = is_wanted(sheet, #book.sheets) and sheet or nil
        elseif element == "table-row" then
            local repeats = positive(attributes["number-rows-repeated"], 1, LINES_MAX)
            local is_hidden = (attributes.visibility or "visible") ~= "visible"
            read_ods_row(book, sheet, next_event, row_number, repeats, is_hidden)
            row_number = row_number + repeats
        end
    end
end

--- Reads a workbook. A sheet that the function `is_wanted` does not accept is listed, but has no lines.
---@param url string the file as a base64 `data:` URL
---@param is_wanted fun(sheet: WorkbookSheet, index: integer): boolean
---@param with_times? boolean whether a date keeps its time of day
---@param keeps_fractions? boolean whether 20% becomes "0.2"
---@return WorkbookSheet[]
function M.read(url, is_wanted, with_times, keeps_fractions)
    local bytes = codecs.crypto.unbase64(url:match "^data:[^,]*;base64,(%S*)%s*$" or "?") -- "?" is invalid base64.
    if not bytes then zip.damaged("the data: URL is not in base64") end
    if bytes:sub(1, 4) == "\xd0\xcf\x11\xe0" then -- The signature of Microsoft's older container format (OLE).
        zip.damaged("it is in the old .xls format or is protected by a password")
    end
    local book = { sheets = {}, cells = 0, with_times = with_times, keeps_fractions = keeps_fractions }
    setmetatable(book, Book)
    local unpack = zip.open(bytes)
    local content = unpack "content.xml" -- Only an .ods file has this member.
    if content then read_ods(book, content, is_wanted) else read_xlsx(book, unpack, is_wanted) end
    if #book.sheets == 0 then zip.damaged("it has no sheets") end
    for _, sheet in ipairs(book.sheets) do book:fill_merges(sheet) end
    return book.sheets
end

return M
