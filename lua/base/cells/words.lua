--- Text handling for seating plans: normalisation, and the words that plans use in English, German, French and
--- Spanish. The word lists are folded: they are in lower case and have no accents.
local M = {}

-- A Lua pattern that matches one letter. Every byte of a non-ASCII character counts as a letter.
M.LETTER = "[%a\128-\255]"

M.set = require("base.collections").set_of

--- Returns a table that calls `f` once for each key and remembers the result. `f` must not return nil.
---@generic T
---@param f fun(key: string): T
---@return table<string, T>
function M.memo(f)
    return setmetatable({}, { __index = function(known, key)
        local value = f(key)
        known[key] = value
        return value
    end })
end

M.ROW = M.set "row rows reihe reihen rang rangs rangee rangees fila filas"
M.SEAT = M.set "seat seats platz platze sitz sitze sitzplatze place places siege sieges asiento asientos butaca butacas"
M.SCREEN = M.set "screen leinwand ecran pantalla"
M.AND = M.set "& + and und et y"

local TOTAL = M.set [[total totals totaux totales subtotal subtotals sum summe gesamt gesamtsumme zwischensumme
    insgesamt somme suma]]
local TOTAL_FILLER = M.set "grand sub sous general number of no all capacity anzahl de"
local STAGE = M.set "stage screen buhne leinwand scene ecran escenario pantalla entrance exit eingang ausgang aisle"
local SECTION = M.set [[section block sector zone area stand level floor tier box boxes hall room screen stalls balcony
    circle gallery orchestra mezzanine terrace loge pit main left right centre center front rear upper lower parkett
    balkon galerie empore rang saal bereich tribune links rechts mitte orchestre parterre balcon corbeille salle bloc
    platea palco patio anfiteatro sala sector zona]]
local COMMENT = M.set "note notes nb remark remarks comment source hinweis anmerkung remarque nota"
local MONTHS = M.set [[jan feb mar apr may jun jul aug sep sept oct nov dec january february march april june july
    august
    september october november december mrz mai okt dez janv fevr mars avr juin juil aout ene abr ago dic]]

-- The replacements for special characters. Unusual spaces become a plain space, and invisible characters are removed.
local SPACE_REPLACEMENTS = {
    ["\u{a0}"] = " ", ["\u{2007}"] = " ", ["\u{2009}"] = " ", ["\u{202f}"] = " ", ["\u{3000}"] = " ",
    ["\u{200b}"] = "", ["\u{200e}"] = "", ["\u{200f}"] = "", ["\u{2060}"] = "", ["\u{feff}"] = "" }

--- Brings text into Unicode Normalization Form C, with ordinary spaces and without invisible characters.
---@param text string
---@return string
function M.normalize(text)
    if not text:find "[\128-\255]" then return text end
    return require("base.codecs").nfc((text:gsub(utf8.charpattern, SPACE_REPLACEMENTS)))
end

--- Normalises text and removes the whitespace around it.
---@param text string
---@return string
function M.trim(text)
    text = M.normalize(text)
    local first = text:find "%S"
    if not first then return "" end
    return text:match("^.*%S", first) -- From `first` up to the last character that is not whitespace.
end

--- Returns text in lower case and without accents.
---@param text string
---@return string
function M.fold(text)
    return text:find "[\128-\255]" and require("base.codecs").fold(text) or text:lower()
end

--- The first and last code point of each run of Latin, Greek and Cyrillic capitals, and the step between them.
local CAPITALS = { { 0x41, 0x5A, 1 }, { 0xC0, 0xD6, 1 }, { 0xD8, 0xDE, 1 }, { 0x100, 0x136, 2 }, { 0x139, 0x147, 2 },
    { 0x14A, 0x178, 2 }, { 0x179, 0x17D, 2 }, { 0x218, 0x21A, 2 }, { 0x391, 0x3A9, 1 }, { 0x400, 0x42F, 1 } }

local function is_capital(point)
    for _, run in ipairs(CAPITALS) do
        if point >= run[1] and point <= run[2] then return (point - run[1]) % run[3] == 0 end
    end
    return false
end

--- Returns a key for comparing names: the text's letters and digits, in lower case and without accents. Other non-ASCII
--- characters are kept too, except for the degree sign.
---@param text string
---@return string
function M.key(text) return (M.fold(text):gsub("\u{b0}", ""):gsub("[^%w\128-\255]+", "")) end

--- Makes text usable in a seat's label. It trims the text, replaces each run of forbidden characters with an
--- underscore, and removes leading dashes.
---@param text any
---@return string
function M.clean(text)
    return (M.trim(tostring(text or "")):gsub("[%s%c:%*=/,]+", "_"):gsub("^%-+", ""))
end

local function each_word(text) return M.fold(text):gmatch "[%a\128-\255]+" end

--- Returns whether the text is a date. Spreadsheets often turn a seat range such as 1-12 into a date.
---@param text string
---@return boolean
function M.is_date(text)
    -- Match a numeric date, such as "1.12.2026", "1/12/26" or "2026-12-01 00:00".
    if text:find "^%d+[%./%-]%d+[%./%-]%d%d+$" or text:find "^%d%d%d%d%-%d%d%-%d%d[ T]" then return true end
    local folded = M.fold(text)
    -- Match a date with the name of a month, such as "1-Dec", "1. Dez 2026" or "Jan-12".
    local month = folded:match "^%d%d?[%-%./ ]+(%a+)[%-%./ %d]*$" or folded:match "^(%a+)[%-%./ ]+%d[%-, %d]*$"
    return MONTHS[month or ""] == true
end

--- Checks whether the text is a spreadsheet's error value, such as #REF! or #N/A.
---@param text string
---@return boolean
function M.is_error(text)
    -- Matches spreadsheet errors such as "#DIV/0!", "#NAME?", "#N/A", "#NV", "###" and "Err:502".
    return text:find "^#[%u/%d]+[!?]$" ~= nil or text:find "^#N/?[AVD]$" ~= nil or text:find "^###+$" ~= nil
        or text:find "^Err:%d+$" ~= nil
end

--- Recognizes the label of a total. If the text contains a word such as "total", returns its other words, joined and
--- in lower case. Filler words such as "grand", "seats" and "rows" are left out. So "Stalls total" gives "stalls", and
--- "Grand total" gives "". Returns nil if the text has no word such as "total".
---@param text string
---@return string|nil
function M.total_of(text)
    local found, rest = false, {}
    for word in each_word(text) do
        found = found or TOTAL[word] == true
        if not (TOTAL[word] or TOTAL_FILLER[word] or M.SEAT[word] or M.ROW[word]) then rest[#rest + 1] = word end
    end
    return found and table.concat(rest) or nil
end

--- Checks whether a word has the usual form of a row's name: A, BB or 12.
---@param word string
---@return boolean
function M.is_row_name(word)
    if not word:find "[\128-\255]" then return word:find "^%u%u?$" ~= nil or word:find "^%d%d?%d?$" ~= nil end
    if (utf8.len(word) or 3) > 2 then return false end
    for _, point in utf8.codes(word) do
        if not is_capital(point) then return false end
    end
    return true
end

--- Classifies a line of a seating plan in which no seats were recognized.
---@param text string trimmed and not empty
---@return "rule"|"total"|"comment"|"row"|"section"|"title" kind "rule" is a separator line, such as "-----".
---"total" is a line such as "Total 120". "comment" is a remark or a caption.
---"row" is a line that looks like a row of seats, but could not be parsed.
---"section" is a section's name, recognized by a final colon or by a word such as "balcony".
---"title" is any other text, which may be a section's name or only a heading.
---@return string name the text without surrounding marks: "Stalls" for "== Stalls ==" or "Stalls:"
function M.classify(text)
    local plain = text:gsub("\u{2500}", "-"):gsub("\u{2550}", "="):gsub("\u{2014}", "-") -- Line-drawing characters.
    if not plain:find "[%w?\128-\255]" then return "rule", text end -- The line has no letter, digit or "?".
    if text:find "^[#(]" or text:find "^//" or #text > 120 then return "comment", text end
    -- Remove the decoration around the name, as in "== Stalls ==" or "[Stalls]". Otherwise remove only a final colon.
    local name = text:match "^[%-=%*_~%[%s]+(.-)[%-=%*_~%]:%s]*$" or text:match "^(.-)%s*:?$"
    local count, has_section_word, first = 0, false, nil -- A section word is a word such as "balcony".
    for word in each_word(name) do
        count = count + 1
        first = first or word
        if SECTION[word] then has_section_word = true end
    end
    -- "Total" alone is always a total. A line with other words, such as "Stalls total", must also contain a number.
    local total_subject = M.total_of(name) -- It is "" for "Total" alone.
    if total_subject == "" or total_subject and name:find "%d" then return "total", name end
    if text:find ":$" then return "section", name end
    local is_sentence = count > 6 or count > 2 and name:find "[%.!]$"
    if COMMENT[first] or is_sentence then return "comment", name end
    -- A line that consists of one word such as "Stage" or "Row" is a caption. "Rang" is an exception: it means "row" in
    -- French, but it is the name of a balcony section in German.
    local is_caption = STAGE[first] or M.ROW[first] and first ~= "rang"
    if count == 1 and is_caption and not name:find "%d" then return "comment", name end
    -- The line is a row with unreadable seats if it has a range such as "1-12", a question mark, a spreadsheet error
    -- such as "#REF!", or a date.
    if name:find "%d%s*%-%s*%d" or name:find "?" or name:find "#%u" or M.is_date(name) then return "row", name end
    local starts_as_row = M.is_row_name(name:match "^([^%s:;,]+)[%s:;,]" or "") or M.ROW[first]
    -- A line that starts like a row and has a number later, such as "A Balcony 12", is a row even if it names a
    -- section. This does not apply if the first word is "Rang", which means "row" in French but "balcony" in German.
    local is_numbered_row = starts_as_row and name:find "%s.*%d" and first ~= "rang"
    if has_section_word and not is_numbered_row then
        -- A section's name has at most three words, and no word of one or two characters in the middle.
        local is_short_name = count <= 3 and not name:find "%s%w%w?%s"
        return is_short_name and "section" or "title", name
    end
    return starts_as_row and "row" or "title", name
end

return M
