--- With the module `usher.imports`, a plugin takes over its data from another system. The plugin turns a file's rows
--- into *entries*, and says how to add one. Usher previews the import, writes it in short transactions, repeats it with
--- only the differences, and takes it back. The plugin needs `"import"` in `needs.tx`.
---
---     local imports = require "usher.imports"
---     local commands = imports.commands {
---         name = "donors", title = "Donors", unit = "Donors", fields = { { "email", required = true }, { "name" } },
---         entries = function(rows)
---             for i, row in ipairs(rows) do
---                 rows[i] = { id = row.email, line = row.line, value = { email = row.email, name = row.name } }
---             end
---             return rows
---         end,
---         add = function(tx, donor) tx:records "donor":put(donor.email, donor) return donor.email end,
---         state = function(tx, id) return tx:records "donor":get(id) end,
---         remove = function(tx, id) tx:records "donor":delete(id) end,
---     }
local M = {}

--- One thing that the old system has, such as an order or a member. It may stem from several rows.
---@class ImportEntry
---@field id string Identifies it in every export. Usher stores only a hash.
---@field line integer The line of its first row.
---@field value? any What `add` receives. Without a value, the entry has ended, and is removed if it was imported
--- before.
---@field scope? string The event or other group that it belongs to. A file says nothing about other scopes.
---@field count? integer What it adds to the count in the totals. The default is 1.
---@field amount? integer What it adds to the amount in the totals.
---@field currency? string The currency of `amount`.

--- What `entries` can use.
---@class ImportJob
---@field set table The values that `--set` gave.
---@field ctx table The context of the node command.
---@field call function As `usher.call`.
---@field now integer The time.
---@field problem fun(row: table?, message: string|table) Reports a problem, which prevents the import.
---@field note fun(row: table?, message: string|table) Adds a warning to the preview.

--- The functions that run in transactions. A rejection with `TAKEN` skips the entry, and any other stops the preview.
---@class ImportWriter
---@field add fun(tx: Tx, value: any): Order|string Adds an entry. Returns the order from `tx:import_order`, or a text
--- by which `state` and `remove` find the entry. Usher stores that text, so it should not be personal.
---@field state? fun(tx: Tx, ref: string): any Returns a value that differs once the entry has been used or changed.
--- Usher then neither replaces nor removes the entry. It watches an order by itself, and also what plugins store about
--- it: a key or a record with the order's ID, a record that an index finds by its field `order`, and one that retires
--- with the order.
---@field remove? fun(tx: Tx, ref: string) Removes an entry. Usher removes an order by itself, with the records that
--- retire with it.
---@field label? fun(tx: Tx, ref: string): string? Returns what reports call an entry that is not an order. The default
--- is `ref`.

--- A kind of list.
---@class ImportKind
---@field name string The kind, as in `import NAME @FILE`.
---@field title string|table What the staff page calls it.
---@field unit string|table What the totals count. Like any message, it may be a table of texts by language.
---@field entry_unit? string|table What an entry is called, if the old system counts entries instead of `unit`.
---@field fields TableField[] The fields of a row.
---@field options? fun(job: { ctx: table, call: function }): table<string, ImportOption[]> As for an `Importer`.
---@field entries fun(rows: table[], job: ImportJob): ImportEntry[] Reads the rows. It runs outside a transaction.
---@field describe? fun(entry: ImportEntry, job: ImportJob): string|table Says for the preview what an entry's value
--- will do. Usher itself describes an entry with tickets.

--- A plugin's kind of list. It has the fields of [ImportKind](#importkind) and of [ImportWriter](#importwriter).
---@class PluginImport: ImportKind, ImportWriter

--- Returns the commands through which `import` and `undo-import` reach a kind.
---@param kind PluginImport The kind.
---@return table[] commands The definitions, for the plugin's `commands`.
function M.commands(kind)
    local step = "import-step-" .. kind.name
    local importer = require("features.imports.runs").importer(kind, function(ctx)
        return { command = { step }, call = ctx.usher.call, sleep = ctx.sleep, now = ctx.now,
            progress = function(text) ctx:progress(text) end }
    end)
    return { require("usher.tables").command(importer), {
        name = step, group = "orders", access = "operator", staff_role = "manager", audience = "usher",
        summary = "Write or list a part of an import", args = { { "step", "json", means = "internal", secret = true,
            help = "the step" } },
        run = function(tx, req) return tx:import(kind.name, kind, req.step) end,
    } }
end

--- Adds a row's tickets to an entry, whose `value` becomes an `ImportedSale`. The function reads the fields `seats`,
--- `section`, `row`, `seat`, `quantity`, `ticket_type`, `barcode`, `scanned`, `price`, `unit_price`, `currency`,
--- `booked_at`, `order`, `reference` and those of the buyer. It needs `"usher:seats"` in `needs.commands`.
---@param job ImportJob The job, which gets any problem.
---@param entry ImportEntry The entry.
---@param row table The row.
---@param events table[] The events at each of which the row has these places, as the command `event` returns them.
function M.add_tickets(job, entry, row, events)
    require("features.imports.sales").add_tickets(job, entry, row, events)
end

--- Lets the doors refuse the barcodes of a row whose `status` is `"ended"` as void, instead of not knowing them.
---@param entries ImportEntry[] The list that `entries` will return.
---@param row table The row. Any other status changes nothing.
---@param events table[] As for `add_tickets`.
function M.add_voids(entries, row, events) require("features.imports.sales").add_voids(entries, row, events) end

--- Reports a problem if an earlier row had the same ID with another name or email address. A kind that joins the rows
--- of one person calls it for each row, so that nobody is lost.
---@param job ImportJob The job, which gets the problem.
---@param row table The row.
---@param id string What identifies the person, such as a member's number.
function M.identify(job, row, id) require("features.imports.sales").identify(job, row, id) end

--- Converts the value of a date field to a time. A day means its noon, or with `is_end` its end.
---@param job ImportJob The job, which gets a problem if the date is invalid.
---@param row table The row.
---@param date? string The value.
---@param zone? string The time zone of a date without one, unless the import has a field `zone` that is set.
---@param is_end? boolean Whether the date is the last day of a period.
---@return integer|nil ms The time.
function M.time(job, row, date, zone, is_end)
    return require("features.imports.sales").time(job, row, date, zone, is_end)
end

return M
