--- Runs an importer's functions on rows. For a plugin, that happens in its own VM, behind a node command.
local control_totals = require "base.tables.control_totals"

local M = {}

local LISTED_MAX = 200

local function list_of(items)
    return json.list(table.move(items or {}, 1, math.min(#(items or {}), LISTED_MAX), 1, {}))
end

--- Checks the rows, and writes them if that is wanted, the check has found no problem, and the totals agree.
---@param importer Importer
---@param ctx table
---@param rows table[]
---@param set table
---@param should_write? boolean
---@param stated? StatedTotals
---@return table report The fields of the response of `import` that the importer decides.
function M.run(importer, ctx, rows, set, should_write, stated)
    local found, plan, count = nil, nil, #rows
    if importer.check then found, plan = importer.check(ctx, rows, set, stated) end
    found = found or {}
    local control = not (found.problems or {})[1] and control_totals.of(found, count)
    if control then found.problems = control_totals.differences(control, stated or {}) end
    local is_written = should_write == true and not found.problems[1]
    local done = is_written and importer.write and importer.write(ctx, rows, set, plan) or {}
    local problems = done.problems or found.problems
    return { totals = list_of(done.totals or found.totals), problems = list_of(problems), problem_count = #problems,
        notes = list_of(done.notes or found.notes), written = is_written, consequences = list_of(found.consequences),
        control = control and control_totals.describe(control) or nil }
end

--- Implements `command` of usher/tables.lua. Without rows, the command responds with the declaration.
---@param importer Importer
---@return table
function M.command(importer)
    if type(importer.name) ~= "string" or type(importer.fields) ~= "table" then
        error("an importer needs a name and a list of fields", 3)
    end
    local function run(ctx, req)
        if req.rows then
            local given = json.decode(req.rows)
            if type(given) ~= "table" or type(given.rows) ~= "table" then return nil, "use `import`", "BADARG" end
            return M.run(importer, ctx, given.rows, given.set or {}, req.write, given.stated)
        end
        local fields = json.list {}
        for i, field in ipairs(importer.fields) do -- JSON has no table with both positions and names.
            fields[i] = {}
            for key, value in pairs(field) do fields[i][key == 1 and "name" or key == 2 and "type" or key] = value end
        end
        return { title = importer.title, fields = fields, options = importer.options and importer.options(ctx) }
    end
    return { name = "importer-" .. importer.name, kind = "node", access = "operator", group = "orders", run = run,
        staff_role = importer.staff_role or "manager", summary = ("Used by `import %s`"):format(importer.name),
        args = { { "rows", "string", means = "internal", optional = true, secret = true,
            help = "the rows that `import` has read" } },
        options = { { "write", "bool", help = "write the rows" } } }
end

return M
