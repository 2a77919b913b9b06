--- What the client knows about these commands (base/console_declarations.lua).
local COLUMNS = { "run", "user", "script", "writes", "rejected", "outcome", "started_at" }

local function legend(runs)
    for _, run in ipairs(runs) do
        if require("base.run_advice").hides_argument(run) then
            return "? is an argument that was left out for privacy; the run's machine has it"
        end
    end
end

---@type FeatureConsole
return {
    commands = { runs = { columns = table.concat(COLUMNS, " "), deciding = "outcome", legend = legend } },
    text = function(context, value, columns, grid)
        if context.expand and not context.piped then return nil end
        local first, last = value[1], value[#value]
        if context.command ~= "runs" or columns[1] or type(first) ~= "table" or not (first.run and first.outcome) then
            return nil
        end
        local rows = table.move(value, 1, last.more and #value - 1 or #value, 1, {})
        return grid(context, rows, COLUMNS) .. (last.more and "\nmore: " .. last.next or "")
    end,
}
