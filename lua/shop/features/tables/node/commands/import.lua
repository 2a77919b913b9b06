--- The command `import`, which serves every importer. The file stays on the node that receives it.
local node = ...

local OPTIONS_MAX = 2000
local LISTS = { "sheets", "columns", "values", "first_rows", "left_out", "questions", "problems", "fields", "examples",
    "encodings", "meanings", "totals", "notes", "unused", "consequences", "samples", "groups", "operations" }

--- Marks the lists of a response, so that empty ones are not encoded as objects.
local function with_lists(object)
    for _, name in ipairs(LISTS) do
        for _, item in ipairs(object[name] and json.list(object[name]) or {}) do
            if type(item) == "table" and name ~= "first_rows" then with_lists(item) end
        end
    end
    if object.control then json.list(object.control.sums) end
    return object
end

local function list_kinds(ctx)
    local kinds, reader = node.require "features.tables.node.kinds", node.require "base.tables.reader"
    local list = json.list {}
    for i, name in ipairs(kinds.names(node, ctx.user)) do
        local importer = kinds.find(node, ctx.user, name)
        list[i] = with_lists { kind = name, title = importer.title or name, fields = reader.describe(importer) }
    end
    return list, { columns = { "kind" } }
end

--- Reads the file, and raises an error in the request's language if that is impossible.
local function read(req, importer, choices, options)
    local refusals = node.require "base.tables.refusals"
    local is_read, reading, rows, set = pcall(function()
        local found = table.pack(node.require("base.tables.reader").read(req.file, importer, choices, options,
            req.strict))
        if found[1].header and not found[1].columns[1] then refusals.raise("BADARG", "empty") end
        return table.unpack(found, 1, found.n)
    end)
    if not is_read then error(refusals.translated(reading, req.language), 0) end
    return reading, rows, set
end

--- Names the columns with values that are not used. With `strict`, it asks about those that nobody has set aside,
--- once no other question can give them a meaning.
local function account_for_columns(reading, importer, is_strict)
    local numbers, names, options = json.list {}, {}, {}
    reading.unused = {}
    for _, column in ipairs(reading.columns) do
        if column.overruled or not (column.field or column.calculation) and column.examples[1] then
            local name = column.heading ~= "" and column.heading or tostring(column.column)
            table.insert(reading.unused, name)
            if not column.ignored then
                numbers[#numbers + 1], names[#names + 1] = column.column, ("'%s'"):format(name)
                options[#options + 1] = "--ignore " .. (column.word:find "^#" and column.column or column.word)
            end
        end
    end
    if is_strict and numbers[1] and not reading.questions[1] then
        reading.questions[1] = { about = "aside", columns = numbers,
            message = "these columns have values, but are not used: " .. table.concat(names, ", "),
            hint = "use --column FIELD=COLUMN, or set them aside with " .. table.concat(options, " ") }
        reading.notes[#reading.notes + 1] = importer.about_unused and { message = importer.about_unused }
    end
end

--- The next file may have another column at the same position, so a number must not set that one aside.
local function name_ignored_columns(choices, reading)
    for i, name in ipairs(choices.ignore) do
        choices.ignore[i] = (name:find "^%d+$" and reading.columns[tonumber(name)] or { word = name }).word
    end
end

local function refuse(reading, language)
    local problem = not reading.questions[1] and reading.problems[1]
    if not (problem and problem.total) then return node.require("base.tables.reader").refuse(reading) end
    local messages = {}
    for i, one in ipairs(reading.problems) do messages[i] = one.message[language] or one.message.en end
    local is_english = messages[1] == problem.message.en
    error({ code = "BADARG", message = table.concat(messages, is_english and "; " or " "), hint = not language
        and "nothing was written; check the preview, and give --count and --sum, or --without-totals" or nil }, 0)
end

local function import(ctx, req)
    if not req.kind then return list_kinds(ctx) end
    local reader = node.require "base.tables.reader"
    local importer, run = node.require("features.tables.node.kinds").find(node, ctx.user, req.kind)
    if not req.file then return nil, "the file is missing", "BADARG", ("use `import %s @FILE`"):format(req.kind) end
    local choices, source = node.require("features.tables.node.choices").of(req.kind, req)
    local options = importer.options and importer.options(ctx) or {}
    local reading, rows, set = read(req, importer, choices, options)
    node.require("features.tables.node.constants").review(reading, choices, req.ignore or {})
    account_for_columns(reading, importer, req.strict)
    if req.strict then name_ignored_columns(choices, reading) end
    if req.save then
        local saved, message, code, hint = usher.call("usher:set-import-source",
            { kind = req.kind, source = req.save, choices = json.encode(choices) })
        if not saved then return nil, message, code, hint end
    end
    reading.kind, reading.fields, reading.choices = req.kind, reader.describe(importer), choices
    for _, field in ipairs(reading.fields) do
        local own = options[field.name] or {}
        field.options = own[1] and #own <= OPTIONS_MAX and own or nil
    end
    local notes = reading.notes
    reading.totals, reading.notes, reading.consequences, reading.written = {}, {}, {}, false
    local may_write = req.write and not reading.questions[1]
    local stated = { count = req.count, sums = req.sum and req.sum[1] and req.sum, source = source,
        are_required = may_write and req.strict and not req.without_totals }
    for key, value in pairs(rows and run(ctx, rows, set, may_write, stated) or {}) do reading[key] = value end
    table.move(notes, 1, #notes, #reading.notes + 1, reading.notes)
    if req.write and not reading.written then refuse(reading, req.language) end
    return with_lists(reading)
end

return command {
    name = "import", kind = "node", group = "orders", access = "operator", staff_role = "cashier",
    since = "0.5.0", response = "ImportReading|ImportKind[]",
    summary = "Read a list from another system, show the reading, and import it",
    example = "import",
    description = [[Reads a CSV file, a workbook or a ZIP archive with one. It shows what each column was taken for, the
        totals, what some entries would do, and what was left out. It asks if a column or a value is unclear, and the
        options answer its questions. It writes only with `--write`, and only if no question or problem is left and the
        totals agree. The staff page uses `--strict`, and so does a terminal, unless you add `--yes`. Without arguments,
        the command lists the kinds. A column is given by its heading or its number. A field can be worked out, as with
        `--column price:minus=Donation` or `--set ends:years=2`.]],
    args = {
        { "kind", "string", selects = true, means = "import_kind", optional = true,
            help = "the kind of list, such as statement or codes",
            complete = function(ctx) return node.require("features.tables.node.kinds").names(node, ctx.user) end },
        { "file", "string", means = "contents", optional = true, secret = true,
            help = "@FILE, the file's text, or its data: URL" },
    },
    options = {
        { "write", "bool", help = "import the rows instead of only showing them" },
        { "column", "string", means = "text", many = true, meta = "FIELD=COLUMN",
            help = "where a field is; FIELD= means nowhere" },
        { "ignore", "string", means = "text", many = true, meta = "COLUMN", help = "a column that does not matter" },
        { "value", "string", means = "text", many = true, meta = "FIELD:CELL=MEANING",
            help = "what a cell means, if anything" },
        { "set", "string", means = "text", many = true, meta = "FIELD=VALUE",
            help = "the value for rows that have none" },
        { "date-order", "one_of", choices = { "dmy", "mdy", "ymd" }, help = "how to read a date such as 01/05/2027" },
        { "decimal", "one_of", choices = { "point", "comma" }, help = "the decimal mark in an amount such as 1.200" },
        { "encoding", "string", means = "encoding", meta = "NAME", help = "the code page, such as windows-1250" },
        { "sheet", "string", means = "text", meta = "NAME",
            help = "the sheet, the file or the table, if there are several" },
        { "header", "int", meta = "LINE", help = "the line with the headings, or 0 if there is none" },
        { "choices", "json", means = "import_choices", help = "several choices, as in the response" },
        { "source", "string", means = "import_source", meta = "NAME",
            help = "the source of the entries, whose saved choices apply" },
        { "save", "string", means = "id", meta = "NAME",
            help = "name the source, and save the choices, even if the list is rejected" },
        { "language", "string", means = "language", meta = "CODE",
            help = "the language of an error about the whole file" },
        { "strict", "bool", help = "need each column with values to be used or ignored, and need the totals" },
        { "count", "int", meta = "N", help = "the old system's count; a difference stops the import" },
        { "sum", "string", means = "amount", many = true, meta = "AMOUNT",
            help = "its sum, such as 62.50; one for each currency" },
        { "without-totals", "bool", help = "with --strict, say that you lack the count or the sum" },
    },
    errors = {
        BADARG = "The file or a choice is invalid, or `--write` met a question, a problem or a total that differs.",
        NOTFOUND = "The kind or the source does not exist, or the user may not import this kind.",
        LIMIT = "The file has more than 200,000 rows or 500 columns.",
    },
    run = import,
}
