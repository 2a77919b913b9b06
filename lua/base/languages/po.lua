--- Reads and writes gettext's PO files, as "The Format of PO Files" in its manual describes them.
local M = {}

---@class PoEntry
---@field context? string
---@field id string
---@field plural_id? string
---@field texts string[] The translation, or its plural forms. An empty text is not translated.
---@field flags? table<string, true> Such as `fuzzy`.
---@field note? string A comment for the translator. It is only written.
---@field comments? string[] The translator's own comments, as whole lines.
---@field is_obsolete? boolean It is only written.
---@field line? integer It is only read.

local UNESCAPED = { a = "\a", b = "\b", f = "\f", n = "\n", r = "\r", t = "\t", v = "\v", ["\\"] = "\\", ['"'] = '"',
    ["'"] = "'", ["?"] = "?" }
local ESCAPED = { ["\n"] = "\\n", ["\r"] = "\\r", ["\t"] = "\\t", ["\\"] = "\\\\", ['"'] = '\\"' }

local function fail(line, text, ...) error({ message = ("line %d: %s"):format(line, text:format(...)) }) end

--- Returns the byte of the escape sequence whose backslash is at `at`, and the position after it.
local function read_escape(source, at, line)
    local letter = source:sub(at + 1, at + 1)
    if UNESCAPED[letter] then return UNESCAPED[letter], at + 2 end
    local octal, after = source:match("^([0-7][0-7]?[0-7]?)()", at + 1)
    local byte = octal and tonumber(octal, 8)
    if not octal then
        local hex
        hex, after = source:match("^x0*(%x%x?)%f[%X]()", at + 1)
        byte = hex and tonumber(hex, 16)
    end
    if not byte or byte > 255 then fail(line, "a backslash starts no valid escape; write \\\\ for a backslash") end
    return string.char(byte), after
end

--- Appends the pieces of the string whose quote is at `at`, and returns the position after it.
local function read_string(source, at, line, pieces)
    at = at + 1
    while true do
        local plain, stop = source:match('^([^"\\\n]*)()', at)
        local mark = source:sub(stop, stop)
        pieces[#pieces + 1] = plain
        if mark == '"' then return stop + 1 end
        if mark ~= "\\" then fail(line, 'a string does not end in this line; write \\" for a quote inside it') end
        pieces[#pieces + 1], at = read_escape(source, stop, line)
    end
end

--- Returns the keywords, each as { name, line, flags, comments, pieces of its string }, and the lines of the
--- obsolete entries.
local function read_keywords(source)
    local list, at, line, flags, pieces = {}, 1, 1, nil, nil
    local comments, obsolete = {}, {}
    while at <= #source do
        at = source:match("^[ \t]*()", at)
        local mark = source:sub(at, at)
        if mark == "\n" or mark == "" then
            at, line = at + 1, line + 1
        elseif mark == "#" then
            local kind, comment, after = source:match("^#([,~.:|]?)([^\n]*)()", at)
            for flag in (kind == "," and comment or ""):gmatch "[^,%s]+" do
                flags = flags or {}
                flags[flag] = true
            end
            if kind == "" then comments[#comments + 1] = "#" .. comment end
            if kind == "~" then -- The comments and flags belong to this obsolete entry.
                comments[#comments + 1] = flags and flags.fuzzy and "#, fuzzy"
                comments[#comments + 1] = "#~" .. comment .. (source:find("^\n#~", after) and "" or "\n")
                table.move(comments, 1, #comments, #obsolete + 1, obsolete)
                comments, flags = {}, nil
            end
            at, pieces = after, nil
        elseif mark == '"' and pieces then
            at = read_string(source, at, line, pieces)
            if not (source:find('^[ \t]*["#\n]', at) or source:find("^[ \t]*msg", at) or source:find("^%s*$", at)) then
                fail(line, 'a quote ends the string too early; write \\" for a quote inside it')
            end
        else
            local name, after = source:match("^(msg[%l_]+%[?%d*%]?)()", at)
            if not name then fail(line, "expected msgctxt, msgid, msgstr or a comment; is this a PO file?") end
            pieces = {}
            list[#list + 1], at, flags = { name = name, line = line, flags = flags, pieces = pieces }, after, nil
            if comments[1] then list[#list].comments, comments = comments, {} end
        end
    end
    return list, obsolete
end

local function read_entries(keywords)
    local at, entries, lines = 1, {}, {}
    local function take(name)
        local keyword = keywords[at]
        if not keyword or keyword.name ~= name then return nil end
        if not keyword.pieces[1] then fail(keyword.line, "%s needs a string in straight double quotes", name) end
        at = at + 1
        return table.concat(keyword.pieces)
    end
    local function need(name)
        return take(name) or fail((keywords[at] or keywords[at - 1]).line, "expected %s", name)
    end
    while keywords[at] do
        local entry = { line = keywords[at].line, flags = keywords[at].flags, comments = keywords[at].comments }
        entry.context = take "msgctxt"
        entry.id = need "msgid"
        entry.plural_id = take "msgid_plural"
        entry.texts = { need(entry.plural_id and "msgstr[0]" or "msgstr") }
        while entry.plural_id do
            local form = take(("msgstr[%d]"):format(#entry.texts))
            if not form then break end
            table.insert(entry.texts, form)
        end
        local name = (entry.context and entry.context .. "\4" or "") .. entry.id
        if lines[name] then fail(entry.line, "line %d has this entry too; remove one of them", lines[name]) end
        entries[#entries + 1], lines[name] = entry, entry.line
    end
    return entries
end

local function read(source)
    local keywords, obsolete = read_keywords((source:gsub("^\u{feff}", ""):gsub("\r\n?", "\n")))
    local entries, header = read_entries(keywords), {}
    local first = table.remove(entries, 1)
    if not first or first.id ~= "" or first.context then
        fail(first and first.line or 1, 'the header is missing, which is a first entry with msgid ""')
    end
    for name, value in first.texts[1]:gmatch "%f[^\n\0]([%w-]+):[ \t]*([^\n]*)" do
        header[name:lower()] = value:match "^.*%S" or ""
    end
    local charset = (header["content-type"] or ""):match "charset=([%w_-]+)" or "UTF-8"
    local is_utf8 = charset:upper():find "^UTF%-?8$" or charset == "CHARSET" -- As in a template of xgettext.
    for _, entry in ipairs(entries) do
        for _, text in ipairs(entry.texts) do
            if not utf8.len(text) or not is_utf8 and text:find "[\128-\255]" then
                fail(entry.line, "the text is not in UTF-8%s; convert the file with msgconv --to-code=UTF-8",
                    is_utf8 and "" or " but in " .. charset)
            end
        end
    end
    return { header = header, entries = entries, head = first, obsolete = table.concat(obsolete, "\n") }
end

---@class PoFile
---@field header table<string, string> Its names are in lower case.
---@field head PoEntry The header as an entry.
---@field entries PoEntry[]
---@field obsolete string The text of the obsolete entries.

--- Parses a file in UTF-8.
---@param source string
---@return PoFile? file
---@return string? message It starts with the line.
function M.read(source)
    local ok, result = pcall(read, source)
    if ok then return result end
    if type(result) ~= "table" then error(result, 0) end
    return nil, result.message
end

local function keyword(name, text)
    local quoted = text:gsub('[\n\r\t\\"]', ESCAPED)
    if not text:find "\n." then return ('%s "%s"\n'):format(name, quoted) end
    local lines = { name .. ' ""\n' }
    for line in text:gmatch "[^\n]*\n?" do
        lines[#lines + 1] = line ~= "" and ('"%s"\n'):format((line:gsub('[\n\r\t\\"]', ESCAPED))) or nil
    end
    return table.concat(lines)
end

--- Returns a file's text. The header is its first entry.
---@param entries PoEntry[]
---@return string
function M.write(entries)
    local out = {}
    for i, entry in ipairs(entries) do
        local lines, flags = { entry.note and ("#. %s\n"):format((entry.note:gsub("\n", "\n#. "))) }, {}
        for flag in pairs(entry.flags or {}) do flags[#flags + 1] = flag end
        table.sort(flags)
        lines[#lines + 1] = flags[1] and ("#, %s\n"):format(table.concat(flags, ", "))
        lines[#lines + 1] = entry.context and keyword("msgctxt", entry.context)
        lines[#lines + 1] = keyword("msgid", entry.id)
        lines[#lines + 1] = entry.plural_id and keyword("msgid_plural", entry.plural_id)
        for n, text in ipairs(entry.texts) do
            lines[#lines + 1] = keyword(entry.plural_id and ("msgstr[%d]"):format(n - 1) or "msgstr", text)
        end
        local text = table.concat(lines)
        if entry.is_obsolete then text = text:gsub('%f[^\n\0][m"]', "#~ %0") end
        out[i] = (entry.comments and table.concat(entry.comments, "\n") .. "\n" or "") .. text
    end
    return table.concat(out, "\n")
end

return M
