--- Reads PO files and checks translations.
local plural_forms = require "base.languages.plural_forms"
local po = require "base.languages.po"
local translation = require "base.languages.translation"

local POLISH = "nplurals=3; plural=n==1 ? 0 : n%10>=2 && n%10<=4 && (n%100<10 || n%100>=20) ? 1 : 2;"
local RUSSIAN = "nplurals=3; plural=n%10==1 && n%100!=11 ? 0 : n%10>=2 && n%10<=4 && (n%100<10 || n%100>=20) ? 1 : 2;"
local SOURCES = {
    { group = "g", key = "row", text = "Row {row}" },
    { group = "g", key = "left", text = "{count} seat", plural = "{count} seats" },
    { group = "g", key = "days", text = "Sat,Sun", items = 2 },
    { group = "g", key = "letter", text = 'Say "hello"\n\\ again' },
}

local function file(body, forms, charset)
    return ('msgid ""\nmsgstr "Language: pl_PL\\nContent-Type: text/plain; charset=%s\\n"\n"Plural-Forms: %s\\n"\n%s')
        :format(charset or "UTF-8", forms or POLISH, body)
end
local function row(text) return ('msgctxt "g:row"\nmsgid "Row {row}"\nmsgstr "%s"\n'):format(text) end
local function left(...)
    local lines = { 'msgctxt "g:left"\nmsgid "{count} seat"\nmsgid_plural "{count} seats"' }
    for i, form in ipairs { ... } do lines[i + 1] = ('msgstr[%d] "%s"'):format(i - 1, form) end
    return table.concat(lines, "\n")
end
local function read(...) return assert(translation.read(file(...), SOURCES)) end
local function refusal(text) return select(2, translation.read(text, SOURCES)) end

describe("a PO file", function()
    it("has C's escapes and continued strings, also with a byte order mark and any line ends", function()
        for _, line_end in ipairs { "\r\n", "\r" } do
            local text = "\u{feff}" .. file("# Note\n" .. row [[\"\303\263\x21\\" "{row}]]):gsub("\n", line_end)
            local result = assert(translation.read(text, SOURCES))
            assert.same({ "pl", '"ó!\\{row}' }, { result.language, result.groups.g.row })
        end
    end)

    it("leaves fuzzy, obsolete, empty and outdated entries in English", function()
        for _, body in ipairs { "#, python-brace-format, fuzzy\n" .. row "{row}", row "{row}":gsub("[^\n]+", "#~ %0"),
            row "", (row "{row}":gsub("Row", "Line")) } do
            assert.same({ 0, {} }, { read(body).translated, read(body).problems })
        end
        assert.equal(1, read('#, fuzzy\n#~ msgid "a"\n#~ msgstr "b"\n\n' .. row "{row}").translated)
        assert.same({ "g:gone" }, read('msgctxt "g:gone" msgid "a" msgstr "b"').unused)
    end)

    it("is refused with the line if it is malformed", function()
        for body, message in pairs { [row 'a"b'] = "^line 6: a quote ends", [row 'a "b" c'] = "^line 6: a quote ends",
            [row "a\nb"] = "^line 6: a string does not end",
            [row "\\q"] = "^line 6: a backslash", [row "\xf3"] = "^line 4: the text is not in UTF%-8",
            [row "a" .. row "b"] = "^line 7: line 4 has this entry", ['msgid "a"'] = "^line 4: expected msgstr" } do
            assert.matches(message, refusal(file(body)))
        end
        assert.matches("but in ISO%-8859%-2", refusal(file(row "Ăł", nil, "ISO-8859-2")))
        assert.matches("header is missing", refusal(row "a"))
        assert.matches("language's code", refusal(translation.write(SOURCES)))
    end)

    it("keeps the translator's comments and unused translations through updates", function()
        local function updated(text) return translation.write(SOURCES, assert(po.read(text)), true) end
        local text = updated("# By Ola\n#\n" .. file("# Short!\n#. stale\n" .. row "{row}"
            .. '# Why?\nmsgctxt "g:gone" msgid "a" msgstr "b"\n\n#~ msgid "c"\n#~ msgstr "d"\n'))
        assert.matches('^# By Ola\n#\nmsgid "".*\n# Why%?\n#~ msgctxt "g:gone".*#~ msgstr "d"\n$', text)
        assert.same({ "# Short!" }, assert(po.read(text)).entries[1].comments)
        assert.equal(text, updated(text))
    end)

    it("is written as it is read, and an update marks what has changed", function()
        assert.equal(SOURCES[4].text, assert(po.read(translation.write(SOURCES))).entries[4].id)
        local earlier = assert(po.read(file(row "{row}":gsub("Row", "Line") .. left("a", "{count}", "{count}"))))
        local entries = assert(po.read(translation.write(SOURCES, earlier))).entries
        assert.same({ true, { "{row}" } }, { entries[1].flags.fuzzy, entries[1].texts })
        assert.same({ nil, 3 }, { entries[2].flags.fuzzy, #entries[2].texts })
    end)
end)

describe("a translation", function()
    it("has each problem named, and that text left out", function()
        for body, problem in pairs { [row "Rząd"] = "lacks the placeholder {row}",
            [row "{row} {rząd}"] = "unknown placeholder {rząd}", [row "{row}\\r\\nBcc: a@example.org"] = "line break",
            [left("{count}", "{count}")] = "has 2 plural forms", [left("a", "", "{count}")] = "msgstr[1] is empty",
            [left("a", "b", "{count}")] = "msgstr[1] lacks the placeholder {count}",
            ['msgctxt "g:days" msgid "Sat,Sun" msgstr "sob niedz"'] = "must have 2 items" } do
            local result = read(body)
            assert.matches(problem, result.problems[1], 1, true)
            assert.equal(0, result.translated)
        end
    end)

    it("may leave out the plural form for millions, which no count takes", function()
        local result = read(left("{count}", "", "{count}"), "nplurals=3; plural=n<2 ? 0 : n%1000000==0 ? 1 : 2;")
        assert.same({ {}, 1 }, { result.problems, result.translated })
    end)

    it("needs a language's code, and not a country's", function()
        assert.matches("'cz' is no language", refusal((file(row "{row}"):gsub("pl_PL", "cz"))))
        assert.is_table(translation.read(file(row "{row}"):gsub("pl_PL", "fil"), SOURCES))
    end)

    it("has a point or a comma as its decimal mark", function()
        for mark, count in pairs { [","] = 0, ["."] = 0, ["\u{66b}"] = 0, ["tečka"] = 1, [", "] = 1 } do
            local text = file(('msgctxt "g:mark" msgid "." msgstr "%s"'):format(mark))
            assert.equal(count, #assert(translation.read(text, { { group = "g", key = "mark", text = "." } })).problems)
        end
    end)

    it("may spell out the number only in a form that stands for few numbers", function()
        local body = left("jedno", "{count} a", "{count} b")
        assert.same({}, read(body).problems)
        assert.matches("msgstr[0] lacks", read(body, RUSSIAN).problems[1], 1, true)
    end)
end)

describe("a plural expression", function()
    local function choices(expression) return assert(plural_forms.read("nplurals=9; plural=" .. expression)).choices end

    it("chooses the forms as C would", function()
        local polish = assert(plural_forms.read(POLISH)).choices
        assert.same({ "2011122222222222222222111", "22111" }, { polish:sub(1, 25), polish:sub(101, 105) })
        assert.equal("7", choices "1 + 2 * 3":sub(1, 1))
        assert.equal("2", choices "8 - 4 - 2":sub(1, 1))
        assert.equal("1000", choices "!n":sub(1, 4))
        assert.equal("0110", choices "n && 2 / n":sub(1, 4))
    end)

    it("is refused if it is anything else", function()
        for _, expression in ipairs { "os.exit()", "n n", "(n", "n ? 1", "", "1 / n", "n", "0 - 1", ("("):rep(600) } do
            assert.is_string(select(2, plural_forms.read("nplurals=2; plural=" .. expression)), expression)
        end
    end)
end)
