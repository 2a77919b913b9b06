--- What the client knows about these commands (console/declared.lua).

local function period_note(rows, line)
    local is_report = next(rows) == nil or type(rows[1]) == "table" and rows[1].zone -- A policy can replace commands.
    if is_report and not line:find "%f[%w]from%f[%W]" then return "The report begins today. --from DAY adds more." end
end

---@type FeatureConsole
return {
    commands = { journal = { csv_parts = "journal-csv" }, ["takings sales tax"] = { note = period_note } },
    csv_rows = function(rows, columns)
        if rows[1] and rows[1].serial then return require "console.invoice_columns"(rows, columns) end
    end,
    text = function(context, value, columns, grid)
        local command = (context.command or ""):lower():gsub("^usher:", "")
        local is_report = (command == "sales" or command == "tax") and type(value[1]) == "table" and value[1].zone
        if not is_report or context.piped or not (columns and columns[1]) then return nil end
        return require "console.report_tables"(context, value, columns, require("node.report_amounts")[command], grid)
    end,
}
