--- The module `usher.tables` reads the lists that people export from other systems: CSV in any common form, workbooks,
--- and either of them in a ZIP archive. It judges each column by its heading and by its contents, and asks instead of
--- guessing.
---
--- An *importer* declares the fields of one kind of list, and writes the rows. The command `import` and the staff
--- page's view *Import* then serve it: they show the reading, take a person's corrections, and call `write` only when
--- no question and no problem is left. A plugin lists `tables.command(importer)` among its commands.
---
---     local tables = require "usher.tables"
---     local importer = {
---         name = "donors", title = "Donors",
---         fields = { { "email", required = true }, { "gift", "money", headings = "donation, spende" } },
---         check = function(_, rows) return { totals = { { title = "Donors", count = #rows } } } end,
---         write = function(ctx, rows) for _, row in ipairs(rows) do ctx:set(row.email, row.gift) end end,
---     }
---     local reading, rows = tables.read("E-Mail;Spende\nann@example.org;1.200,50\n", importer)
local M = {}

--- One field of a row. Its first element is its name, and its second its type. A name that Usher knows brings its type,
--- title, headings and values with it: `event`, `customer`, `order`, `seats`, `section`, `row`, `seat`, `ticket_type`,
--- `quantity`, `price`, `unit_price`, `currency`, `method`, `reference`, `booked_at`, `status`, `barcode`, `scanned`,
--- `name`, `first_name`, `last_name`, `email`, `phone`, `code`, `amount`, `balance`, `number`, `level`, `starts`,
--- `ends`, `date`, `time`, `pin`, and `time_zone`, which becomes the zone of the row's times. Every kind also has
--- the options `amounts`, `digits` and `conflicts`, which the reader applies itself.
---
--- | Type | The value in a row |
--- |---|---|
--- | `text` | The cell without surrounding spaces. |
--- | `code` | The same, but a number that a spreadsheet has rounded, such as `4.01E+12`, is a problem. |
--- | `email` | A valid address. |
--- | `count` | An integer that is not negative. |
--- | `money` | Text such as `"-1200.50"` or `"35 $"`, for `tables.amount`. |
--- | `percent` | Text such as `"7.5"` or `"7.5%"`. |
--- | `currency` | A code such as `"EUR"`. |
--- | `date` | `"2027-05-01"` or `"2027-05-01 19:30"`, with any seconds, offset or zone that the cell has. |
--- | `clock` | `"19:30"` |
--- | `flag` | `true` or `false`. A date means `true`. |
--- | `choice` | The name of one of the field's `values`. Those of `status` are `valid`, `ended` and `unpaid`. |
---@class TableField
---@field [1] string The name.
---@field [2]? string The type.
---@field like? string The known name to start from, if it is not the field's own.
---@field title? string|table<string, string> What the staff page calls the field.
---@field headings? string Further headings, the best first and separated by commas. Case and accents do not matter.
---@field values? string[][] For a choice, each meaning and its words, as in `{ { "adult", "full, normal" } }`.
---@field required? boolean Whether each row needs a value.
---@field column? false Makes the field an option of the import, such as a time zone, which only `--set` gives.
---@field watch? boolean Whether an unused column that could be the field stops the import. It defaults to true for
--- `status`, `quantity`, `order`, `number`, `barcode`, `scanned` and dates.
---@field flags? string For a status, further headings of columns in which "yes" means that the row has ended.
---@field subject? string For a status, the words that a cell may have beside it, as in "Active member".
---@field names? boolean Whether a text names something in Usher, such as an event. The reading then lists its values,
--- so that staff can translate them.
---@field years? boolean For a date, whether a year such as 1998 stands for its first day.
---@field yields? string[] The fields that the importer prefers to this one. If a row has both and they differ, a
--- person must decide.
---@field lenient? boolean Whether a cell that cannot be read becomes `false`, instead of a problem.

--- What `check` or `write` has found. All fields are optional.
---@class ImportReport
---@field totals? table[] Each has a `title`, and a `count`, or an `amount` in minor units with its `currency`, or both.
---@field problems? table[] Each has a `message`, and the `line` of its row. After `check`, they prevent `write`.
---@field notes? table[] Warnings, in the same form. A title or a message may be a table of texts by language.
---@field compared? table[] The totals whose count and sum must agree with the old system's. The default is the first of
--- `totals`, or else the number of rows.
---@field consequences? table[] What a few entries would do, in the form of `notes`. One may be marked as the `largest`.

--- A value that a field of text can have.
---@class ImportOption
---@field value string The value.
---@field title? string What the staff page shows for it.

--- The declaration of a kind of list. Usher's own are in the lists that the files `features/*/importers.lua` return.
---@class Importer
---@field name string The kind, as in `import NAME @FILE`.
---@field title string|table<string, string> What the staff page calls it.
---@field fields TableField[] The fields, in the order in which they are shown.
---@field staff_role? string Who may import it. The default is `manager`.
---@field options? fun(ctx: table): table<string, ImportOption[]> By field, what exists in Usher, such as the series.
--- The staff page offers these values, and an unused column that has them stops the import.
---@field check? fun(ctx: table, rows: table[], set: table, stated?: table): ImportReport?, any Changes nothing.
--- `stated.source` is the name of the saved choices, if there is one. Each row has its `line`
--- in the file, and the fields whose cells are not empty. `set` has the values that `--set FIELD=VALUE` gave, which
--- rows without such a cell have too. If such a value replaces a column with one text, `set.replaced[FIELD]` has that
--- text. `ctx` is that of a node command.
---@field write? fun(ctx: table, rows: table[], set: table, plan: any): ImportReport? `plan` is the second result of
--- `check`. Either function may raise `{ code =, message =, hint = }`.

--- A person's corrections. A column is given by its heading or its number. `columns` and `set` may also have
--- calculations, under names such as `price:minus`.
---@class TableChoices
---@field columns? table<string, string> The column of each field, or `""` for none.
---@field ignore? string[] The columns that do not matter.
---@field values? table<string, table<string, string>> For each field, the meaning of each cell.
---@field set? table<string, string> For each field, the text for rows that have no cell for it.
---@field date_order? "dmy"|"mdy"|"ymd" How to read a date such as 01/05/2027.
---@field decimal? "point"|"comma" How to read an amount such as 1.200.
---@field encoding? string The code page of a file that is not Unicode, such as `windows-1250`.
---@field sheet? string The sheet of a workbook, the file in an archive, or one of several tables, as in `table-2`.
---@field header? integer The line with the headings, or 0 if there is none.

--- Reads a file. It raises `BADARG` if the file is not a table, or if a choice is invalid.
---@param file string The file's bytes, or a `data:` URL with them in base64.
---@param importer Importer|{ fields: TableField[], lax?: boolean } The kind of list. With `lax`, an unused column stops
--- the reading only if it looks like a field, and not already if its cells would fit one.
---@param choices? TableChoices The corrections.
---@return table reading How the file was understood, as in the response of `import`.
---@return table[]|nil rows The rows, or nil if the reading has `questions` or `problems`.
---@return table set The values of `choices.set`, converted to the types of their fields.
function M.read(file, importer, choices) return require("base.tables.reader").read(file, importer, choices or {}) end

--- Converts the value of a field of the type `money` to minor units.
---@param value string The value.
---@param currency? string An ISO 4217 code. If the cell has a currency's sign, the two must agree.
---@return integer|nil amount The amount, or nil if it is not a clear amount in that currency.
---@return string? message The error message.
function M.amount(value, currency) return require("base.cells.amounts").read(value, currency) end

--- Returns the node command `importer-NAME`, through which `import` reaches a plugin's importer.
---@param importer Importer The importer.
---@return table command The definition, for the plugin's `commands`.
function M.command(importer) return require("base.tables.importer").command(importer) end

return M
