--- Implements `script.rows`. The table reader supplies the cells, but a script names its columns exactly.
local codecs = require "base.codecs"
local delimited = require "base.tables.delimited"
local grid = require "base.tables.grid"
local reject = require("base.errors").reject
local report = require "base.cells.report"
local source = require "base.tables.source"

local M = {}

local HEADER_SEARCH_ROWS = 20 -- Titles may precede the header.

---@class RowOptions
---@field columns? string
---@field synonyms? table<string, string[]>
---@field optional? string[]
---@field sheet? string

local function trim(text)
    text = grid.trim(text)
    return text ~= "" and text or nil
end

local function name_of(cell) return (grid.trim(cell):lower():gsub("[ -]", "_")) end

---@param text string
---@return boolean
function M.is_workbook(text) return text:find "^data:[^,\n]*;base64," ~= nil end

--- A percentage is returned as the number that it stores, so that a script can calculate with it.
---@param url string
---@param name? string
---@return WorkbookSheet[]
function M.sheets(url, name) return source.sheets(url, name, true) end

--- Parses an option such as "start=Date,event=2" into a map from names to the file's own names or column numbers.
local function parse_mapping(text)
    local mapping = {}
    for entry in (text or ""):gmatch "[^,]+" do
        local name, own = entry:match "^([^=]+)=(.+)$"
        if not name then
            reject("BADARG", ("--columns: %s lacks ="):format(report.quote(entry)), "write it like start=Date,event=2")
        end
        mapping[name_of(name)] = name_of(own)
    end
    return mapping
end

--- Treats a row as the header. Returns the position of each column by name, and the wanted names that it lacks.
local function header_of(cells, required, mapping, synonyms)
    local own, positions, missing, repeated = {}, {}, {}, nil
    for i, cell in ipairs(cells) do
        local name = name_of(cell)
        if name ~= "" then repeated, own[name], positions[name] = own[name] and name or repeated, i, i end
    end
    for name, others in pairs(synonyms) do
        for _, other in ipairs(others) do positions[name] = positions[name] or own[other] end
    end
    for name, given in pairs(mapping) do
        local number = math.tointeger(given:find "^%d+$" and tonumber(given))
        positions[name] = own[given] or cells[number] and number
        if not positions[name] then missing[#missing + 1] = given end
    end
    for _, name in ipairs(required) do
        if not positions[name] and not mapping[name] then missing[#missing + 1] = name end
    end
    for _, name in ipairs(required) do -- A row of data could otherwise pass for the header of numbered columns.
        if positions[name] and not own[mapping[name] or name] and (mapping[name] or ""):find "^%d+$"
            and cells[positions[name]]:find "^%A*%d%A*$" then
            missing[#missing + 1] = name
        end
    end
    if repeated and not missing[1] then
        reject("BADARG", ("two columns are named `%s`"):format(repeated), "rename one of them")
    end
    return positions, missing
end

--- Returns a made-up header for rows that have none, or nil. That is so if the user has numbered all required columns,
--- and their first cells are not all words.
local function missing_header(rows, required, mapping)
    local has_data = false
    for _, name in ipairs(required) do
        local number = math.tointeger(tonumber((mapping[name] or ""):match "^%d+$" or ""))
        if not number or not rows[1] or not rows[1][number] then return nil end
        has_data = has_data or rows[1][number]:find "%d"
    end
    local header = {}
    for i = 1, #rows[1] do header[i] = "column_" .. i end
    return has_data and header or nil
end

local function all_rows(part, separator)
    local rows = {}
    for cells in grid.rows(part, separator, true) do rows[#rows + 1] = cells end
    return rows
end

--- Returns the separators to try. The one that is most frequent in the first line comes first.
local function separators_of(text)
    return { delimited.declared(text, delimited.STRICT) or delimited.most_frequent(text), ",", ";", "\t", "|" }
end

--- Iterates over the ways to read a file as rows of cells: by each sheet, or with each separator. A step returns the
--- rows or false, and the sheet's name or the reason why the text is not CSV.
local function tables_in(file, sheet)
    local text = not M.is_workbook(file)
        and (codecs.text(file) or reject("BADARG", 'the file is not UTF-8 text; save it as "CSV UTF-8"'))
    local choices, i = text and separators_of(text) or M.sheets(file, sheet), 0
    return function()
        i = i + 1
        local choice = choices[i]
        if type(choice) == "table" then return choice.lines, choice.name end
        if choice == nil then return nil end
        local ok, rows = pcall(all_rows, { text = text }, choice)
        if not ok and type(rows) ~= "table" then error(rows, 0) end
        return ok and rows, not ok and i == 1 and rows.message .. "; " .. rows.hint or nil
    end
end

--- Returns the rows of the file, the number of the header among them, and the position of each column by name.
local function find_header(text, required, options)
    local mapping, found, sheets, closest, malformed = parse_mapping(options.columns), nil, {}, nil, nil
    for rows, about in tables_in(text, options.sheet) do
        malformed = malformed or not rows and about
        rows = rows or {}
        local made_up = required[1] and missing_header(rows, required, mapping)
        if made_up then table.insert(rows, 1, made_up) end
        for i = 1, math.min(#rows, HEADER_SEARCH_ROWS) do
            local columns, missing = header_of(rows[i], required, mapping, options.synonyms or {})
            if not missing[1] then
                found, sheets[#sheets + 1] = { rows, i, columns }, about
                break
            end
            local score = #rows[i] - #missing * 1000
            if not closest or score > closest.score then
                closest = { score = score, cells = rows[i], lacks = missing }
            end
        end
        if found and not sheets[1] then break end
    end
    if sheets[2] then
        reject("BADARG", ("several sheets have a list: %s"):format(report.list(sheets)), "choose one with --sheet NAME")
    end
    if found then return table.unpack(found) end
    if malformed then reject("BADARG", malformed) end
    local message = "the file needs a header row with the columns " .. table.concat(required, ", ")
    if not closest then reject("BADARG", message) end
    if text:find "^[^\r\n,;]+%.%a+$" then reject("BADARG", message, "to pass a file's text, put @ before its name") end
    reject("BADARG", ("%s; %s lacks %s"):format(message, report.list(closest.cells), table.concat(closest.lacks, ", ")),
        ("add or rename columns, or name them as in --columns %s=NAME"):format(closest.lacks[1]))
end

--- Implements `rows` of the module `usher.script`, which script_types.lua describes.
---@param text string
---@param required string[]
---@param options? RowOptions
---@return table<string, string>[] rows
---@return string[] others
function M.read(text, required, options)
    options = options or {}
    local rows, header, columns = find_header(text, required, options)
    local records, names, width = {}, rows[header], #rows[header]
    for i = header + 1, #rows do
        local cells, record = rows[i], {}
        for name, position in pairs(columns) do record[name] = trim(cells[position] or "") end
        if #cells > width and trim(table.concat(cells, "", width + 1)) then
            reject("BADARG", ("data row %d has too many cells"):format(#records + 1),
                "put quotes around text that contains the separator")
        end
        if next(record) then
            records[#records + 1] = record
            for _, name in ipairs(required) do
                if not record[name] then
                    reject("BADARG", ("data row %d: the cell `%s` is empty"):format(#records, name))
                end
            end
        end
        rows[i] = false -- Free the row's memory.
    end
    local used, others = {}, {}
    for _, list in ipairs { required, options.optional or {} } do
        for _, name in ipairs(list) do used[columns[name] or 0] = true end
    end
    for i, cell in ipairs(names) do
        if not used[i] and name_of(cell) ~= "" then others[#others + 1] = name_of(cell) end
    end
    return records, others
end

return M
