--- Writes the template for a translation, and checks a translation against the English texts. The build does this for
--- the shipped languages, and a node for those that a venue adds.
local plural_forms = require "base.languages.plural_forms"
local po = require "base.languages.po"

local M = {}

--- An English text. Its entry in a PO file has the context "GROUP:KEY".
---@class SourceText
---@field group string
---@field key string
---@field text string
---@field plural? string
---@field note? string For the translator.
---@field may_use? string Further placeholders, with their braces. A translation then chooses among all of
--- them, and may have several lines.
---@field items? integer The text is a list of so many items, with commas between them.

--- A text, or the `choices` of PluralForms followed by the forms.
---@alias TranslatedText string|string[]

---@class Translation
---@field language string A code without a region, such as "pt".
---@field groups table<string, table<string, TranslatedText>> The usable texts, by group and key.
---@field translated integer
---@field missing string[] The contexts of the texts that are absent, empty, fuzzy or made for another English text.
---@field unused string[] The contexts of the entries that Usher has no text for.
---@field problems string[] Each starts with its line. A translation that has any must not be used.

local TEXT_BYTES_MAX = 2000
local NUMBERS = { ["{count}"] = true, ["{number}"] = true }
local FEW = 5 -- A form for at most so many numbers may spell the number out, as msgfmt allows.
local DECIMAL_MARKS = { ["."] = true, [","] = true, ["\u{66b}"] = true } -- The last one is Arabic.
--- The codes of ISO 639-1. Those of three letters are too many to tell a mistake.
local TWO_LETTER_CODES = [[
aa ab ae af ak am an ar as av ay az ba be bg bh bi bm bn bo br bs ca ce ch co cr cs cu cv cy da de dv dz ee el en eo
es et eu fa ff fi fj fo fr fy ga gd gl gn gu gv ha he hi ho hr ht hu hy hz ia id ie ig ii ik io is it iu ja jv ka kg
ki kj kk kl km kn ko kr ks ku kv kw ky la lb lg li ln lo lt lu lv mg mh mi mk ml mn mr ms mt my na nb nd ne ng nl nn
no nr nv ny oc oj om or os pa pi pl ps pt qu rm rn ro ru rw sa sc sd se sg si sk sl sm sn so sq sr ss st su sv sw ta
te tg th ti tk tl tn to tr ts tt tw ty ug uk ur uz ve vi vo wa wo xh yi yo za zh zu]]

local function context_of(source) return source.group .. ":" .. source.key end

local function placeholders(text)
    local set = {}
    for name in text:gmatch "{[%w_]+}" do set[name] = true end
    return set
end

--- Returns what is wrong with one form of a translation, or nil.
local function form_problem(source, text, is_rare)
    local english = source.plural or source.text
    if #text > TEXT_BYTES_MAX then return ("is longer than %d bytes"):format(TEXT_BYTES_MAX) end
    -- A text of one line may become a header of a mail.
    local has_lines = source.may_use or english:find "\n"
    if text:find(has_lines and "[^\n%C]" or "%c") then return "has a line break or a control character" end
    if english == "." and not DECIMAL_MARKS[text] then return 'must be a decimal mark, such as "," or "."' end
    if source.items and not (text .. ","):find("^" .. ("[^,]+,"):rep(source.items) .. "$") then
        return ("must have %d items, with commas between them"):format(source.items)
    end
    if not (text:find "{" or english:find "{") then return nil end
    local known = placeholders(source.text .. english .. (source.may_use or ""))
    for name in text:gmatch "{[^{}]*}" do
        if not known[name] then return ("has the unknown placeholder %s"):format(name) end
    end
    for name in (source.may_use and "" or english):gmatch "{[%w_]+}" do
        local is_optional = is_rare and (NUMBERS[name] or not source.text:find(name, 1, true))
        if not is_optional and not text:find(name, 1, true) then return ("lacks the placeholder %s"):format(name) end
    end
end

--- Returns an entry's text, or nil and what is wrong with it.
local function text_of(source, entry, forms)
    if not source.plural then
        local problem = form_problem(source, entry.texts[1])
        return not problem and entry.texts[1] or nil, problem and "msgstr " .. problem
    end
    if #entry.texts ~= forms.count then
        return nil, ("it has %d plural forms, but Plural-Forms says %d"):format(#entry.texts, forms.count)
    end
    local texts = { forms.choices }
    for i, text in ipairs(entry.texts) do
        local _, uses = forms.choices:gsub(tostring(i - 1), "")
        if text == "" and uses == 0 then text = source.plural end -- Translators leave out the form for millions.
        local problem = text == "" and "is empty" or form_problem(source, text, uses <= FEW and not
            forms.choices:find(tostring(i - 1), 101))
        if problem then return nil, ("msgstr[%d] %s"):format(i - 1, problem) end
        texts[i + 1] = text
    end
    return texts
end

--- Reads a PO file. Returns nil and a message if it is malformed, or if its header is of no use.
---@param file string
---@param sources SourceText[]
---@return Translation? translation
---@return string? message
function M.read(file, sources)
    local parsed, message = po.read(file)
    if not parsed then return nil, message end
    local language = ((parsed.header.language or "") .. "_"):match "^(%l%l%l?)[_@-]"
    if not language then return nil, 'the header needs the language\'s code, as in "Language: pl\\n"' end
    if #language == 2 and not TWO_LETTER_CODES:find(language, 1, true) then
        return nil, ("'%s' is no language's code in ISO 639-1; a country's code may differ, as Czech is cs")
            :format(language)
    end
    local forms, fault = plural_forms.read(parsed.header["plural-forms"] or "")
    if not forms then return nil, "the header Plural-Forms is not valid: " .. fault end

    local out = { language = language, groups = {}, translated = 0, missing = {}, unused = {}, problems = {} }
    local by_context = {}
    for _, source in ipairs(sources) do by_context[context_of(source)] = source end
    for _, entry in ipairs(parsed.entries) do
        local source = by_context[entry.context]
        if not source then
            table.insert(out.unused, entry.context or entry.id)
        elseif entry.id == source.text and entry.plural_id == source.plural and table.concat(entry.texts) ~= ""
            and not (entry.flags or {}).fuzzy then
            local text, problem = text_of(source, entry, forms)
            out.problems[#out.problems + 1] = problem and ("line %d: %s: %s"):format(entry.line, entry.context, problem)
            out.groups[source.group] = out.groups[source.group] or {}
            out.groups[source.group][source.key] = text
        end
    end
    for _, source in ipairs(sources) do
        if not (out.groups[source.group] or {})[source.key] then table.insert(out.missing, context_of(source)) end
    end
    out.translated = #sources - #out.missing
    return out
end

local HEADER = [[
Project-Id-Version: Usher
PO-Revision-Date: %s
Last-Translator: %s
Language-Team: %s
Language: %s
MIME-Version: 1.0
Content-Type: text/plain; charset=UTF-8
Content-Transfer-Encoding: 8bit
%s]]

--- Returns a PO file with an entry for each text. Without `earlier`, that is the template. Otherwise it keeps that
--- file's translations, comments and headers, and marks as fuzzy those whose English text has changed.
---@param sources SourceText[]
---@param earlier? PoFile
---@param keeps_unused? boolean Whether translations without a text stay as obsolete entries.
---@return string
function M.write(sources, earlier, keeps_unused)
    local header, kept = earlier and earlier.header or {}, {}
    for _, entry in ipairs(earlier and earlier.entries or {}) do kept[entry.context or ""] = entry end
    local entries = { { id = "", texts = { HEADER:format(header["po-revision-date"] or "YEAR-MO-DA HO:MI+ZONE",
        header["last-translator"] or "", header["language-team"] or "", header.language or "",
        header["plural-forms"] and ("Plural-Forms: %s\n"):format(header["plural-forms"]) or "") } } }
    local head = entries[1]
    head.comments = earlier and earlier.head.comments
    for line, name in (earlier and earlier.head.texts[1] or ""):gmatch "(([%w-]+:)[^\n]*)" do
        local is_written = ("\n" .. head.texts[1]):lower():find("\n" .. name:lower(), 1, true)
        if not is_written then head.texts[1] = head.texts[1] .. line .. "\n" end
    end
    local forms = plural_forms.read(header["plural-forms"] or "") or { count = 2 }
    for _, source in ipairs(sources) do
        local empty = {}
        for i = 1, source.plural and forms.count or 1 do empty[i] = "" end
        local old = kept[context_of(source)]
        local comments = old and old.comments
        kept[context_of(source)] = nil
        if old and (old.plural_id == nil) ~= (source.plural == nil) then old = nil end
        local is_fuzzy = old and (old.id ~= source.text or old.plural_id ~= source.plural or (old.flags or {}).fuzzy)
        local has_fixed_placeholders = not source.may_use and (source.plural or source.text):find "{[%w_]+}"
        local notes = { source.note }
        notes[#notes + 1] = source.may_use and ("Use the placeholders that you need. %s"):format(
            source.may_use ~= "" and "You also have " .. source.may_use or ""):gsub(" $", "")
        notes[#notes + 1] = source.items and ("A list of %d items, with commas between them."):format(source.items)
        entries[#entries + 1] = { context = context_of(source), id = source.text, plural_id = source.plural,
            note = notes[1] and table.concat(notes, "\n"), texts = old and old.texts or empty, comments = comments,
            flags = { fuzzy = is_fuzzy or nil, ["python-brace-format"] = has_fixed_placeholders and true or nil } }
    end
    if not (earlier and keeps_unused) then return po.write(entries) end
    for _, entry in ipairs(earlier.entries) do
        if kept[entry.context or ""] and table.concat(entry.texts) ~= "" then
            entries[#entries + 1] = setmetatable({ is_obsolete = true }, { __index = entry })
        end
    end
    return po.write(entries) .. (earlier.obsolete ~= "" and "\n" .. earlier.obsolete or "")
end

return M
