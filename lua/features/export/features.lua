--- Calls what the features add to an export.

--- What a feature's file `export.lua` returns. For each declaration with `export = "own"`, it also has a KeyExporter of
--- that name. Only one feature can add to the table `tickets`, because a backup loads only one policy.
---@class ExportFeature
---@field ticket_columns? string The last columns of `tickets` as in schema.lua, each after a space.
---@field ticket_reader? fun(backup: LoadedBackup): DetailReader
---@field [string] KeyExporter

---@class DetailReader
---@field add_event fun(id: string): any Call it for each event, before `of`. Tells whether its tickets have details.
--- Returns a value for each column. `position` is that of a ticket in a booked order. Without an order, all are nil.
---@field of fun(order: string?, event: string, position: integer): ...

return require("base.feature_files").caller "export"
