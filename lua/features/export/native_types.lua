---@meta
--- The client's C functions for exports (native_sqlite*.c and native_backup.c in src/console/native). They raise a
--- Problem if they fail. A `<close>` variable can hold each of the objects.

---@class Native
--- Opens a database for reading, or creates one that only this user can read. With the path "", it is temporary.
---@field open_database fun(path: string, create?: boolean): Database
--- Returns nil if the file is encrypted and there are no keys. `keys` is the `handle` of a Profile. After a large
--- file, the process has idle priority.
---@field load_backup fun(path: string, keys?: Closable): LoadedBackup?

---@class Database
---@field execute fun(self: Database, sql: string)
--- Compiles the first statement, and returns it with the text that follows. Returns nil if there is none.
---@field prepare fun(self: Database, sql: string): SqlStatement?, string
--- Returns a writer for a table. `kinds` has a letter for each column: t for text, i for an integer, r for a real
--- number, and d for a date, which is given as text or in milliseconds.
---@field writer fun(self: Database, name: string, kinds: string): TableWriter
---@field close fun(self: Database)

---@class TableWriter
---@field run fun(self: TableWriter, ...: string|number|nil) Adds a row, which a later call may store.
---@field finish fun(self: TableWriter): integer Stores the last rows, and returns a checksum of all rows.
---@field close fun(self: TableWriter)

--- A caught Ctrl-C ends a long statement with an error.
---@class SqlStatement
---@field checksum fun(self: SqlStatement): integer Returns what a TableWriter would for the statement's rows.
--- Takes one value for each parameter.
---@field rows fun(self: SqlStatement, ...: string|number|nil): rows: any[][], columns: string[]
---@field close fun(self: SqlStatement)

---@class LoadedBackup
---@field load_policy fun(self: LoadedBackup, source: string) Call it once. The stored policy and plugins never run.
--- Runs a read command of that policy as an admin, and returns its response as JSON. A visitor may call it.
---@field read fun(self: LoadedBackup, words: string[]): string
--- Takes key prefixes. Returns the number of the last ledger entry that is not retired, or 0.
---@field scan fun(self: LoadedBackup, visitor: StateVisitor, ...: string): integer

--- A journal has the entries from before the time `before`, unless they are from before the time `from` and have a
--- number of at most `after_entry`.
---@alias JournalPeriod { from: integer, before: integer, after_entry: integer }

--- Each receiver is a function, a TableWriter or absent. They get rows in this order: `state`; `event` for each event;
--- for each order, `secret_id` if its ID is a ticket, and `order`, which returns true to get its `check_in`s, `scanned`
--- tickets and `ticket`s; for each entry, the rows of the tables `ledger`, `ticket_sales`, `lines`, `taxes` and
--- `journal`; and `value` for each key with a prefix. `progress` gets the numbers of finished and of all objects.
--- An empty text is nil, and a boolean is 0 or 1.
---@class StateVisitor
---@field aliases? table<string, string> Replacements for order IDs in the ledger. It is read after the last order.
---@field entries? table<integer, true> Only these entries give rows, except in the journal.
--- Takes the place of `ticket` for an order without a secret ID, check-ins and scans. It is read after the last event.
---@field plain_ticket? TableWriter
---@field period? JournalPeriod
---@field [string] any
