--- The tables of an export. docs/operate/sql.md promises them to users, so tables and columns may only be added.
local features = require "features.export.features"

local M = {}

local TYPES = { [""] = "TEXT", int = "INTEGER", real = "REAL", key = "INTEGER PRIMARY KEY", time = "TEXT" }
local WRITER_KINDS = { [""] = "t", int = "i", real = "r", key = "i", time = "d" }

--- A table's name and columns. A `time` is inserted as milliseconds.
---@alias TableDefinition [string, string]

---@type TableDefinition[]
local TABLES = {
    { "export", "version log_index:int at:time" },
    { "events", "event title production starts_at:time status chart currency seats:int" },
    { "orders", "order_id buyer:int status created_at:time booked_at:time currency price:int paid:int balance:int "
        .. "refunded:int refund_owed:int" },
    { "contacts", "order_id customer name email phone language" },
    { "tickets", "order_id event seat category type standing:int count:int price:int"
        .. table.concat(features.list "ticket_columns") },
    { "check_ins", "order_id event seat type count:int at:time door" },
    { "ledger", "entry:key order_id other_order method reference kind at:time event currency amount:int sold:int "
        .. "payment:int user" },
    { "ticket_sales", "entry:int event category type count:int amount:int" },
    { "lines", "line:key entry:int kind text source event seat category type item count:int net:int gross:int "
        .. "credit:int liability:int" },
    { "taxes", "line:int name percent:real included:int base:int amount:int" },
    { "records", "plugin kind id data order_id event" },
    { "retirements", "number:int until:time file orders:int" },
}

local PAYMENTS = [[CREATE VIEW payments AS
SELECT entry, order_id, kind, at, event, method, reference, user, currency,
    CASE kind WHEN 'refund' THEN -amount ELSE amount END AS amount
FROM ledger WHERE kind IN ('payment', 'refund') AND user IS NOT 'usher:import']]

local WRITERS = { __close = function(writers)
    for _, writer in pairs(writers) do writer:close() end
end }

--- Creates tables. Returns a writer for each, in a table for a `<close>` variable.
---@param db Database
---@param definitions? TableDefinition[] The default is the tables of an export, with their view.
---@return table<string, TableWriter>
function M.create(db, definitions)
    local kinds, writers = {}, setmetatable({}, WRITERS)
    for _, definition in ipairs(definitions or TABLES) do
        local name, columns = definition[1], {}
        for column, kind in definition[2]:gmatch "([%w_]+):?(%a*)" do
            columns[#columns + 1] = column .. " " .. TYPES[kind]
            kinds[name] = (kinds[name] or "") .. WRITER_KINDS[kind]
        end
        db:execute(("CREATE TABLE %s (%s)"):format(name, table.concat(columns, ", ")))
    end
    if not definitions then db:execute(PAYMENTS) end
    for name, of_columns in pairs(kinds) do writers[name] = db:writer(name, of_columns) end
    return writers
end

--- Tells whether a query may read a table. It cannot without naming the table, or the view of it.
---@param query string
---@param name string
---@return boolean
function M.may_read(query, name)
    query = query:lower()
    return query:find(name, 1, true) ~= nil or name == "ledger" and query:find("payments", 1, true) ~= nil
end

return M
