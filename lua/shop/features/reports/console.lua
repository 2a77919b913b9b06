--- What the client knows about these commands (base/console_declarations.lua).

--- In the shell, --user logs in and selects nothing, so a person must hear whose amounts these are.
local function scope_note(rows, line, login)
    local is_report = next(rows) == nil or type(rows[1]) == "table" and rows[1].zone -- A policy can replace commands.
    if not is_report then return nil end
    local notes = {}
    local has_period = line:find "%f[%w]from%f[%W]" or line:find "%-%-day%f[%W]"
    if not has_period then notes[1] = "The report begins today. --from DAY adds more." end
    if login and not line:find "%-%-recorded[_-]by" then
        notes[#notes + 1] = "It covers all users. --recorded-by NAME selects one."
    end
    return notes[1] and table.concat(notes, " ")
end

---@type FeatureConsole
return {
    commands = {
        journal = { columns = "day order kind event gross received currency method text",
            csv_parts = "journal-csv" },
        ["takings sales tax"] = { note = scope_note },
    },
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
