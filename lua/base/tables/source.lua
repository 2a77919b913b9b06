--- Opens a file as people upload it: text in any encoding, a workbook, or a ZIP archive of those.
local code_pages = require "base.tables.code_pages"
local codecs = require "base.codecs"
local refusals = require "base.tables.refusals"
local reject = require("base.errors").reject
local report = require "base.cells.report"
local zip = require "base.zip"

local M = {}

local UNPACKED_BYTES_MAX, FILES_MAX = 32 << 20, 1000

--- A text or a sheet.
---@class TablePart
---@field name? string Its name in the workbook or the archive.
---@field text? string UTF-8.
---@field lines? PlanLine[] The rows of a sheet.
---@field encoding? string The code page of a text that was not Unicode.
---@field encodings? { name: string, example: string }[] The code pages that it may have, if there is doubt.
---@field possible_encodings? { name: string, example: string }[] Those to show a person, if the evidence is thin.
---@field first? integer If it is one of several tables in its text or sheet, its first line.
---@field last? integer Its last line, if another table follows.
---@field line? integer The line of its header, or else of its first row.
---@field separator? string

local function is_workbook(bytes)
    if bytes:sub(1, 4) == "\xd0\xcf\x11\xe0" then return true end
    for _, entry in ipairs(bytes:sub(1, 4) == "PK\3\4" and zip.entries(bytes) or {}) do
        if entry.name == "content.xml" or entry.name:find "^xl/" then return true end
    end
    return false
end

--- Returns nil if the bytes are not text.
---@return TablePart?
local function text_part(bytes, name, encoding)
    local text = codecs.text(bytes)
    if bytes:find "^%%PDF" or (text or bytes):sub(1, 4096):find "[\2\4-\8\14-\25]" then return nil end
    if text and utf8.len(text) then return { name = name, text = text } end
    local candidates, is_clear, possible = code_pages.guess(bytes)
    local page = encoding or candidates[1].name
    return { name = name, text = code_pages.decode(bytes:gsub("^\u{feff}", ""), page), encoding = page,
        encodings = not (encoding or is_clear) and candidates or nil,
        possible_encodings = not encoding and possible or nil }
end

--- Returns the sheets of a workbook that have text: the one named `name`, or else the visible ones.
---@param url string
---@param name? string
---@param keeps_fractions? boolean Whether 20% becomes "0.2".
---@return WorkbookSheet[]
function M.sheets(url, name, keeps_fractions)
    local function is_wanted(sheet) return sheet.name == name or not name and not sheet.hidden end
    local sheets, names = {}, {}
    local ok, all = pcall(require("base.cells.workbook").read, url, is_wanted, true, keeps_fractions)
    if not ok then error(report.unprefixed(all), 0) end
    for i, sheet in ipairs(all) do
        names[i], sheets[#sheets + 1] = sheet.name, sheet.lines[1] and sheet or nil
    end
    if not sheets[1] then
        reject("BADARG", ("%s has any text; the workbook's sheets are %s")
            :format(name and "no sheet named " .. report.quote(name) or "no visible sheet", report.list(names)))
    end
    return sheets
end

local function add_sheets(parts, url, file_name, wanted)
    for _, sheet in ipairs(M.sheets(url, not file_name and wanted or nil)) do
        parts[#parts + 1] = { name = file_name and file_name .. "/" .. sheet.name or sheet.name, lines = sheet.lines }
    end
end

local function url_of(bytes) return "data:;base64," .. codecs.crypto.base64(bytes) end

local function damaged(problem) refusals.raise("BADARG", "archive", { problem = problem }) end

local function add_archive(parts, others, bytes, choices)
    local entries, size = zip.entries(bytes) or damaged "it is incomplete" or {}, 0
    for _, entry in ipairs(entries) do size = size + entry.size end
    if #entries > FILES_MAX or size > UNPACKED_BYTES_MAX then refusals.raise("LIMIT", "large_archive") end
    table.sort(entries, function(a, b) return a.name < b.name end)
    for _, entry in ipairs(entries) do
        local name = utf8.len(entry.name) and entry.name or assert(code_pages.decode(entry.name, "ibm850"))
        if entry.size > 0 and not ("/" .. name):find "/%.[^./]" and not name:find "^__MACOSX/" then
            if entry.encrypted then damaged "it is protected by a password" end
            local content = zip.unpack(bytes, entry) or damaged(report.quote(name) .. " is damaged") or ""
            if is_workbook(content) then
                add_sheets(parts, url_of(content), name)
            elseif content:sub(1, 4) == "PK\3\4" then
                damaged(report.quote(name) .. " is another archive")
            else
                local part = text_part(content, name, choices.encoding)
                table.insert(part and parts or others, part or name)
            end
        end
    end
end

--- Returns the texts and sheets of a file, and the names of an archive's other files. Raises BADARG or LIMIT.
---@param file string The bytes, or a `data:` URL.
---@param choices { encoding?: string, sheet?: string }
---@return TablePart[] parts At least one.
---@return string[] others
function M.open(file, choices)
    local parts, others, start = {}, {}, file:match "^data:[^,\n]*;base64,()"
    local bytes = not start and file or codecs.crypto.unbase64(file:sub(start, file:find("^%s", -1) and -2 or -1))
        or reject("BADARG", "the data: URL is not in base64") or ""
    if choices.encoding and not code_pages.decode("", choices.encoding) then
        reject("BADARG", "the encoding must be one of " .. table.concat(code_pages.NAMES, ", "))
    end
    if is_workbook(bytes) then
        add_sheets(parts, start and file or url_of(bytes), nil, choices.sheet)
    elseif bytes:sub(1, 4) == "PK\3\4" then
        add_archive(parts, others, bytes, choices)
    else
        parts[1] = text_part(bytes, nil, choices.encoding)
    end
    if not parts[1] then refusals.raise("BADARG", bytes:find "^%%PDF" and "pdf" or "binary") end
    if not choices.sheet or not parts[1].name then return parts, others end
    local names = {}
    for i, part in ipairs(parts) do
        if part.name == choices.sheet then return { part }, others end
        names[i] = part.name
    end
    error({ code = "BADARG", message = ("the archive has no file %s"):format(report.quote(choices.sheet)),
        hint = "choose one of " .. report.list(names) }, 0)
end

return M
