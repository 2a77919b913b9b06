--- Prepares the lines of a table for reading. It separates the lines with seats from titles, headings and totals,
--- fills in merged cells, selects a hall, and works out each line's section.
local report = require "base.cells.report"
local words = require "base.cells.words"

local M = {}

local quote = report.quote

--- Rejects the plan if a cell holds a date or a spreadsheet error such as #REF!. A date is usually a range such as 1-12
--- that the spreadsheet has converted. Text such as "May 1" could be a real name, so only the seat column rejects it.
---@param line PlanLine
---@param column integer
---@param what string the cell's role, such as "seat"
function M.check_cell(line, column, what)
    local text = line[column] or ""
    if words.is_error(text) then
        report.reject(line, column,
            "correct the formula, or open the workbook in a spreadsheet program and save it again",
            "the %s is %s: a formula failed or has no stored result", what, quote(text))
    elseif words.is_date(text) and (what == "seat" or text:find "^%d") then
        report.reject(line, column,
            "a spreadsheet turns a range such as 1-12 into a date; format the column as text and type it again",
            "the %s %s is a date", what, quote(text))
    end
end

--- Rejects a cell that cannot be the name of a section, a row or a table.
---@param line PlanLine
---@param column integer
---@param what string
function M.check_name(line, column, what)
    M.check_cell(line, column, what)
    local text = line[column] or ""
    if text ~= "" and (#text > 128 or not text:find "[%w\128-\255]") then
        report.reject(line, column, "write a name of at most 128 bytes with a letter or a digit in it",
            "%s is not the name of a %s", quote(text), what)
    end
end

--- Joins a line's non-empty cells with spaces.
local function text_of(line)
    local cells = {}
    for _, cell in ipairs(line) do
        if cell ~= "" then cells[#cells + 1] = cell end
    end
    return table.concat(cells, " ")
end

--- Returns the first column that has text, and whether another one has text too.
local function first_cell(line)
    local first
    for column = 1, #line do
        if line[column] ~= "" then
            if first then return first, true end
            first = column
        end
    end
    return first, false
end

--- Returns true if a line repeats the table's header, whose cells are `names`.
local function is_header_again(line, names)
    for column, name in ipairs(names) do
        if (line[column] or "") ~= name then return false end
    end
    return #names > 0
end

--- Returns a function that checks whether a line of the table holds a total, such as "Stalls total". A section name
--- such as "Total Arena" does not count as a total. `at` maps column roles, such as "row", to column numbers.
local function total_detector(at)
    local known_sections = {}
    -- Maps a cell's text to its subject, which is the thing that it is a total of: "stalls" for "Stalls total", and ""
    -- for "Total". Text that is not the label of a total maps to false.
    local subject_of = words.memo(function(text) return #text < 100 and text:find "%a%a" and words.total_of(text)
        or false end)
    return function(line, first) -- `first` is the line's first column with text.
        local section, row = line[at.section] or "", line[at.row] or ""
        -- Look for a label such as "Total" in the section cell, then in the row cell, and then in the first non-empty
        -- cell. The first non-empty cell is skipped if it is in the category column.
        local section_cell_subject = subject_of[section]
        local subject = section_cell_subject or subject_of[row] or first ~= at.category and subject_of[line[first]]
        if not subject then
            known_sections[section] = true
            return false
        end
        -- A line whose row name is one or two letters describes seats, even if its section has a name such as "Total".
        if section_cell_subject and row:find "^%a%a?$" then return false end
        if subject == "" or section == "" or row == "" then return true end
        -- A section name such as "Total Arena" does not mark a total if an earlier line has used it as a section.
        if known_sections[section] and section_cell_subject then return false end
        -- A line labelled "Stalls total" is a total if an earlier section has a name such as "Stalls" or "Stalls 2".
        for name in pairs(section_cell_subject and known_sections or {}) do
            if words.key(name):gsub("%d", "") == subject then return true end
        end
        known_sections[section] = true
        return not section_cell_subject and subject == words.key(section) -- As in "Stalls,Stalls total,120".
    end
end

--- Interprets a table line whose only text is in `column`. If that text is a heading, returns the section's name and
--- either "section" or "title". Raises an error if the text looks like a row or a row's name. Other text is ignored.
--- `is_last` is true for the table's last line, which cannot be a heading because no seats follow it.
local function read_heading(line, column, layout, is_last, notes)
    local at, text = layout.at, line[column]
    local kind, name = words.classify(text)
    -- Text that looks like a row of seats is rejected below. An exception is text that starts with a word of four or
    -- more letters, as in "Stalls 1-12", because such a word is unlikely to be a row's name.
    local like_row = kind == "row" and not text:find "^%a%a%a%a+%s"
    local is_separator = kind == "rule" -- A drawn line such as "-----".
    local is_row_name = column == at.row and #text <= 2 and not is_separator
    local like_heading = kind == "section" or kind == "title"
    local in_section_column = not at.section or column == at.section
    if like_row or is_row_name then
        report.reject(line, column, "write the row's seats, or delete the line", "%s has no seats", quote(text))
    elseif like_heading and in_section_column and not is_last then
        return name, kind
    elseif not is_separator then
        notes:note(line, column, "%s has no seats and was ignored", quote(text))
    end
end

--- Returns true if the text in `column` names a seat, and false if it is a heading. The line's other cells must be
--- empty. `layout.cells` is set if the spreadsheet is a grid with one cell for each seat.
local function only_cell_is_seat(line, column, layout)
    local at, text = layout.at, line[column]
    if layout.cells then
        -- A cell such as "12", "A1" or "#1" may be a seat, but a cell with three consecutive letters is not a seat.
        return column >= layout.cells[1] and not text:find "%a%a%a" and text:find "[%w?#]" ~= nil
            and words.classify(text) ~= "comment"
    end
    -- In a table with one column, the text is a seat if it has a digit that is not part of a "#" comment.
    if #layout.names == 1 then return text:find "^[^#]*%d" ~= nil end
    if column ~= at.seat and column ~= at.label then return false end
    -- Headings are usually in the first column. Text in that column is therefore a seat only if it does not start with
    -- "#", and ends with a digit and an optional letter, as in "A12" or "7b".
    return column > 1 or text:find "^[^#].*%d%a?$" ~= nil or text:find "^%d%a?$" ~= nil
end

--- Returns whether a number that is alone in the table's last line is a total rather than a seat. It counts as a total
--- if it is in the seat or count column, and every earlier line (`data`) has a row name. At least two earlier lines
--- are required.
local function is_bare_total(line, column, data, at)
    if #data < 2 or not at.row then return false end
    if column ~= at.seat and column ~= at.count then return false end
    if not line[column]:find "^%d+$" then return false end
    for _, other in ipairs(data) do
        if (other[at.row] or "") == "" then return false end
    end
    return true
end

--- Adds a warning for each heading that does not clearly name a section. If such a heading is the plan's only heading
--- and is above all seats, it is treated as the document's title and ignored.
local function report_headings(headings, data, notes)
    -- A heading has the field `title` if it does not clearly name a section. `data` lists the lines that have seats,
    -- and data[1].heading is set if a heading is above the first of those lines.
    if #headings == 1 and headings[1].title and data[1].heading then
        notes:note(headings[1], nil, "%s was read as a title and ignored", quote(headings[1].title))
        for _, line in ipairs(data) do line.heading = nil end
        return
    end
    for _, line in ipairs(headings) do
        if line.title then
            notes:note(line, nil, "%s was read as the section of the lines below it", quote(line.title))
        end
    end
end

--- Returns whether a line is a comment or a drawn line such as "---,---". `first` is its first column with text.
--- A comment starts with "# ". A drawn line has no characters other than "-", ":" and "=".
local function is_comment_or_rule(line, first)
    return line[first]:find "^# " ~= nil or not table.concat(line):find "[^%-:=]"
end

--- Returns the table's lines that describe seats. Skips headings, totals, comments and repeated headers. In a returned
--- line, `heading` is the section heading above the line, and `total` is the line of totals below the line, if any.
local function select_lines(lines, layout, notes)
    local data, is_total = {}, total_detector(layout.at)
    local heading -- The section name of the latest heading.
    local unused_heading -- The line of the latest heading, or nil once a line with seats has followed it.
    local names, section_column = layout.names, layout.at.section
    local headings = {} -- The lines of the headings that became section names.
    -- If no seats have followed the latest section heading, discards that heading with a warning.
    local function drop_unused_heading()
        if not (unused_heading and heading) then return end
        notes:note(unused_heading, nil, "%s has no seats and was ignored", quote(heading))
        unused_heading = nil
    end
    for i = layout.header + 1, #lines do
        local line = lines[i]
        local first, has_more_cells = first_cell(line) -- `first` is the column of the first non-empty cell.
        if line.item then -- An item of a JSON list is never a heading or a total.
            data[#data + 1] = line
        elseif line[first] == names[first] and is_header_again(line, names) then
            goto continue -- Skip the header, which a printed table repeats on each page.
        elseif is_total(line, first)
            or i == #lines and not has_more_cells and is_bare_total(line, first, data, layout.at) then
            notes:note(line, nil, "%s is a total and was ignored", quote(text_of(line)))
            if data[#data] then data[#data].total = line end
        elseif not has_more_cells and not only_cell_is_seat(line, first, layout) then
            local name, kind = read_heading(line, first, layout, i == #lines, notes)
            if name then
                drop_unused_heading()
                heading, unused_heading = name, line
                line.title = kind == "title" and name or nil -- A "title" might be a section's name or just a caption.
            end
        elseif line[first]:find "^[%-:=#]" and is_comment_or_rule(line, first) then
            if line[first]:find "^#" then
                notes:note(line, nil, "%s is a comment and was ignored", quote(text_of(line)))
            end
        else -- The line describes seats.
            if not section_column then -- The table has no section column, so the latest heading names the section.
                if unused_heading then headings[#headings + 1] = unused_heading end
                line.heading, unused_heading = heading, nil
            elseif unused_heading and (line[section_column] or "") == "" then
                line[section_column], unused_heading = heading, nil -- The heading fills the empty section cell.
            end
            drop_unused_heading()
            data[#data + 1] = line
        end
        ::continue::
    end
    drop_unused_heading()
    report_headings(headings, data, notes)
    return data
end

--- Handles the lines above the table's header row. These lines are ignored with a warning, with one exception. If the
--- first seats in `data` lack a section heading but later seats have one, the line directly above the header row can
--- supply the missing heading.
local function read_titles(lines, layout, data, notes)
    for i = 1, layout.header - 1 do
        local text = text_of(lines[i])
        local kind, name = words.classify(text)
        local is_heading = kind == "section" or kind == "title"
        local first_heading_is_missing = data[1] and not data[1].heading and data[#data].heading
        if i == layout.header - 1 and is_heading and first_heading_is_missing then
            for _, line in ipairs(data) do line.heading = line.heading or name end
        elseif kind ~= "rule" then -- A drawn line such as "-----" needs no warning.
            notes:note(lines[i], nil, "%s is above the header and was ignored", quote(text))
        end
    end
end

--- Copies each value in `column` down into the empty cells below it. This restores merged cells, for which CSV stores
--- the value only in the first line. `parent` is an optional second column, such as the section. Copying stops where
--- the value in `parent` changes.
local function fill_merged(data, column, parent, layout, notes)
    -- First check whether the column has merged cells. An empty cell suggests that it does, unless the cell's line has
    -- a capacity. Such a line can describe a standing area, which leaves most columns empty.
    local capacity, previous, first_empty = layout.at.capacity, nil, nil
    for _, line in ipairs(data) do
        local text = line[column] or ""
        if text == "" and (line[capacity] or "") == "" then
            if not previous then return end -- This is the first line, so there is no cell above to copy from.
            first_empty = first_empty or line
        elseif text ~= "" and text == previous then
            return -- A value is repeated in consecutive lines, so this column does not use merged cells.
        end
        previous = text
    end
    if not first_empty then return end
    -- Now fill the empty cells. Skip standing areas, which have a capacity but no row name.
    local value, above = "", nil
    for _, line in ipairs(data) do
        if (line[column] or "") ~= "" then
            value = line[column]
        elseif (line[capacity] or "") == "" or (line[layout.at.row] or "") ~= "" then -- Not a standing area.
            if parent and above and line[parent] ~= above[parent] then value = "" end
            for blank = #line + 1, column do line[blank] = "" end -- Pad a line that ends before this column.
            line[column] = value
        end
        above = line
    end
    notes:note(first_empty, column, "the empty cells of this column were read as merged with the cell above")
end

--- Joins a line's cells in the listed columns with "/".
local function values_of(line, list)
    local values = {}
    for i, column in ipairs(list) do values[i] = line[column] or "" end
    return table.concat(values, "/")
end

--- Returns the columns in `list` whose value is not the same in all lines, because only those columns can distinguish
--- one hall from another. Returns all of `list` if no column varies.
local function varying_columns(data, list)
    local varying = {}
    for _, column in ipairs(list) do
        for _, line in ipairs(data) do
            if line[column] ~= data[1][column] then
                varying[#varying + 1] = column
                break
            end
        end
    end
    return #varying > 0 and varying or list
end

--- Returns the hall name in `names` that matches the text `wanted`. Rejects the plan unless exactly one hall matches.
--- A hall's name can span several columns (`hall_columns`). `wanted` may match the whole name or one column's text.
--- `first_lines` maps each hall's name to the first table line of that hall.
local function find_hall(names, first_lines, hall_columns, wanted)
    if first_lines[wanted] then return wanted end
    local found, key = {}, words.key(wanted)
    for _, name in ipairs(names) do
        local matches = words.key(name) == key
        for _, column in ipairs(hall_columns) do
            matches = matches or words.key(first_lines[name][column] or "") == key
        end
        if matches then found[#found + 1] = name end
    end
    if #found ~= 1 then
        report.reject("--hall", nil, "choose one of them", "%s does not identify a hall; the halls are %s",
            quote(wanted), report.list(names))
    end
    return found[1]
end

--- Returns the lines of the hall `wanted`. If `wanted` is nil, returns all lines, so that all halls form one seating
--- chart. In that case, the plan is rejected if two halls have the same combination of section and row.
local function select_hall(data, layout, wanted, notes)
    if #layout.halls == 0 or #data == 0 then return data end
    local at, hall_columns = layout.at, varying_columns(data, layout.halls)
    local names, first_lines = {}, {} -- The names of the halls, and the first line of each.
    local hall_of_row = {} -- Maps a section and row to the hall in which it was last seen.
    local clash -- The first line whose row also occurs in another hall.
    for _, line in ipairs(data) do
        local name = values_of(line, hall_columns)
        if not first_lines[name] then
            for _, column in ipairs(hall_columns) do M.check_cell(line, column, "hall") end
            names[#names + 1], first_lines[name] = name, line
        end
        -- The key is the section and the row name. If there is no "row" column, use "table", "seat" or "label" instead.
        local key = (line[at.section] or "") .. "\0" .. (line[at.row or at.table or at.seat or at.label] or "")
        if not clash and hall_of_row[key] and hall_of_row[key] ~= name then clash = line end
        line.hall, hall_of_row[key] = name, name
    end
    -- The name "" stands for lines without a hall. Such lines are an error if the halls must be told apart.
    if first_lines[""] and #names > 1 and (wanted or clash) then
        report.reject(first_lines[""], hall_columns[1], "write the hall in every line", "the hall is missing")
    elseif not wanted and clash then
        report.reject(clash, hall_columns[1],
            ("choose one with --hall, or read them as sections with --columns section=%d"):format(hall_columns[1]),
            "the file has %d halls: %s", #names, report.list(names))
    elseif not wanted then
        if #names > 1 then
            notes:note(first_lines[names[2]], hall_columns[1],
                "the halls %s were read as one chart; choose one with --hall", report.list(names))
        end
        return data
    end
    local chosen, selected = find_hall(names, first_lines, layout.halls, wanted), {}
    for _, line in ipairs(data) do
        line.total = nil -- Skip the check against the file's totals, which may include halls that were not selected.
        if line.hall == chosen then selected[#selected + 1] = line end
    end
    return selected
end

--- Returns whether any two lines have the same values in `key_columns` but different values in `column`.
local function distinguishes_lines(data, column, key_columns)
    local seen = {}
    for _, line in ipairs(data) do
        local key, value = values_of(line, key_columns), line[column] or ""
        if (seen[key] or value) ~= value then return true end
        seen[key] = value
    end
    return false
end

--- Returns the columns whose values make up a section's name. That is the section column or, if there is none, the
--- column for the level (floor). If a section appears on several levels, both columns are used.
--- `layout.blocks` lists more columns that subdivide sections. Such a column is used only if it distinguishes lines
--- that would otherwise describe the same row or seat.
local function section_columns(data, layout)
    local at = layout.at
    local list = { at.section or at.level }
    if at.section and at.level and distinguishes_lines(data, at.level, list) then table.insert(list, 1, at.level) end
    for _, column in ipairs(layout.blocks) do
        -- `key` starts as a copy of the section columns in `list`. The row and seat columns are added below.
        local key = table.move(list, 1, #list, 1, {})
        key[#key + 1] = at.row
        -- A line can describe several seats if the table is a grid (`cells`) or its seat column has counts (`plural`).
        local names_one_seat = not layout.cells and not layout.plural
        key[#key + 1] = names_one_seat and at.seat or nil
        if distinguishes_lines(data, column, key) then
            -- A column to the left of the section column goes first in the name, and any other goes last.
            local position = column < at.section and 1 or #list + 1
            table.insert(list, position, column)
        end
    end
    return list
end

--- Returns the lines that hold seats or areas, and the columns that make up a section's name.
---@param lines PlanLine[] all lines of the table; their cells may be changed
---@param layout PlanLayout
---@param hall string|nil the hall to read
---@param notes PlanReport
---@return PlanLine[] data
---@return integer[] section_columns
function M.prepare(lines, layout, hall, notes)
    local at, data = layout.at, select_lines(lines, layout, notes)
    read_titles(lines, layout, data, notes)
    local merged = table.move(layout.halls, 1, #layout.halls, 1, {}) -- The columns that may have merged cells.
    merged[#merged + 1] = at.level
    merged[#merged + 1] = at.section
    for _, column in ipairs(merged) do fill_merged(data, column, nil, layout, notes) end
    -- The column of row names can also have merged cells, unless the spreadsheet is a grid with one cell per seat.
    if (at.row or at.table) and not layout.cells then
        fill_merged(data, at.row or at.table, at.section, layout, notes)
    end
    data = select_hall(data, layout, hall, notes)
    return data, section_columns(data, layout)
end

return M
