--- The commands that add, remove and list a venue's own languages.
local audit = require "features.access.audit"
local plugin_keys = require "features.plugins.stored"
local reject = require("base.errors").reject
local stored = require "features.languages.stored"

local ADDED_MAX = 20 -- LANGUAGES_MAX in src/base/limits.h has room for these and the shipped ones.

local function is_shipped(language)
    local labels = require "base.labels"
    return labels.language(language) == language and not labels.is_added(language)
end

local function row_of(language, record)
    return { language = language, shipped = not record, translated = record and record.translated,
        missing = record and record.missing, sha256 = record and record.sha256 }
end

--- Replaces or removes a language. Plugins make their labels when they load, so a new generation loads them again.
local function store(tx, list, language, record, groups)
    local prefix = ("%s%s/"):format(stored.words.prefix, language)
    for _, key in ipairs(tx:keys(prefix)) do tx:set(key, nil) end
    for group, texts in pairs(groups) do tx:set(prefix .. group, texts) end
    audit.record(tx, "setting", not record and "removed" or list[language] and "changed" or "created",
        "language " .. language, record)
    list[language] = record
    tx:set(stored.list.key, next(list) and list or nil)
    tx:set(plugin_keys.generation.key, tx:random(1 << 52))
end

local function add(tx, req)
    local language, row, groups = tx:compute("features.languages.reading", "compile", req.file)
    if is_shipped(language) then
        reject("CONFLICT", ("Usher ships the language %s"):format(language),
            "correct the header Language, or replace single texts with web.files and the plugin mail's `texts`")
    end
    local list, record, count = tx:get(stored.list.key) or {}, json.decode(row), 0
    for other in pairs(list) do count = count + (other == language and 0 or 1) end
    if count >= ADDED_MAX then reject("LIMIT", ("%d languages are added already"):format(count), "remove one") end
    store(tx, list, language, record, json.decode(groups))
    return row_of(language, record)
end

local function remove(tx, req)
    local list = tx:get(stored.list.key) or {}
    local record = list[req.language]
        or reject("NOTFOUND", ("no language '%s' has been added"):format(req.language), "`languages` lists them")
    store(tx, list, req.language, nil, {})
    return row_of(req.language, record)
end

local function list_all(tx)
    local rows, list = json.list {}, tx:get(stored.list.key) or {}
    for i, language in ipairs(require("base.labels").languages()) do
        rows[i] = row_of(language, not is_shipped(language) and list[language] or nil)
    end
    return rows
end

return {
    command {
        name = "add-language", group = "cluster", kind = "transaction", access = "admin",
        since = "0.6.0", response = "Language",
        summary = "Add or replace a language",
        example = [[add-language 'msgid "" msgstr "Language: fi\nPlural-Forms: nplurals=2; plural=n != 1;" ]]
            .. [[msgctxt "alarms:since" msgid "Since" msgstr "Alkaen"']],
        description = "Checks a translation, and stores it for all nodes. `usher language add FILE` sends a file to "
            .. "this command. Texts that the translation lacks stay in English.",
        args = { { "file", "string", means = "contents", meta = "TEXT", help = "the contents of a gettext PO file" } },
        errors = { BADARG = "The file is malformed, or has a wrong placeholder or plural form.",
            CONFLICT = "Usher ships this language.",
            LIMIT = "20 languages are added already.", TOOBIG = "The file is larger than 4 MiB." },
        run = add,
    },
    command {
        name = "remove-language", group = "cluster", kind = "transaction", access = "admin",
        since = "0.6.0", response = "Language",
        summary = "Remove a language that was added",
        example = "remove-language fi",
        description = "Buyers and staff who chose the language get another one from then on.",
        args = { { "language", "string", means = "language", meta = "CODE", help = "the language's code" } },
        errors = { NOTFOUND = "No such language has been added." },
        run = remove,
    },
    command {
        name = "languages", group = "cluster", kind = "transaction", access = "client", read = "local",
        since = "0.6.0", response = "Language[]",
        summary = "List the languages",
        example = "languages",
        description = "Lists the languages that Usher ships, and then those that the venue has added.",
        run = list_all,
    },
}
