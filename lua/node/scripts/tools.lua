--- Implements the module `usher.script` for client scripts. script_types.lua documents it for users.
local amounts = require "base.cells.amounts"
local dates = require "base.cells.dates"
local reject = require("base.errors").reject
local rows = require "base.cells.rows"
local status = require "base.cells.status"

local BAR_WIDTH = 30
local SQL_OPTIONS = { from = "string", contacts = "boolean", fields = "table" }

--- Implements script.sql. The client runs the query (features/export/script_queries.lua).
local function run_query(context, given)
    local usage = 'script.sql { "SELECT ... ?", VALUE..., from = FILE, contacts = true, fields = { ... } }'
    if type(given) ~= "table" then given = { given } end
    if type(given[1]) ~= "string" then reject("BADARG", "script.sql needs a query", usage) end
    local asked = { query = given[1], values = json.list() }
    for key, value in pairs(given) do
        if math.type(key) ~= "integer" then
            if type(value) ~= SQL_OPTIONS[key] then
                reject("BADARG", ("script.sql got an invalid option `%s`"):format(key), usage)
            end
            asked[key] = value
        elseif key ~= 1 then
            if given[key - 1] == nil or type(value) ~= "string" and type(value) ~= "number" then
                reject("BADARG", "the values of a query must be strings or numbers", usage)
            end
            asked.values[key - 1] = value
        end
    end
    local answer = assert(context.ask_client("sql", json.encode(asked)))
    return answer.rows or error({ code = answer.code, message = answer.message, hint = answer.hint }, 0)
end

---@param context ClientScriptContext
---@return ScriptModule
return function(context)
    local host, shown = context.host, nil
    local M = { dry_run = context.dry_run and not context.options.preview, rows = rows.read, clock = dates.clock,
        amount = amounts.read, status = status.read, started_at = context.journal.run.started_at }

    M.stdin, M.stdout, M.stderr, M.open = require "node.scripts.client_files"(context)

    function M.iso_date(text, order)
        dates.check_order(order)
        return dates.read(text, order)
    end

    function M.date_order(list, column)
        local texts = {}
        for _, row in ipairs(list) do texts[#texts + 1] = row[column] end
        return dates.order_of(texts)
    end

    function M.arguments(declaration) return require "node.scripts.arguments"(context, declaration) end

    function M.batch(commands, on_result) return require "node.scripts.batch"(context, commands, on_result) end

    function M.units(name, items, key) return require "node.scripts.runs.units"(context.journal, name, items, key) end

    function M.limit(limits) return context.journal.run:limit(limits) end

    function M.repeatable()
        local run = context.journal.run
        run.is_repeatable, run.details.again = true, true
    end

    function M.sql(query) return run_query(context, query) end

    function M.progress(done, total, text)
        local filled = total > 0 and math.floor(math.max(0, math.min(done, total)) * BAR_WIDTH / total) or BAR_WIDTH
        if filled == shown then return end
        shown = filled < BAR_WIDTH and filled or nil
        local bar = ("#"):rep(filled) .. ("."):rep(BAR_WIDTH - filled)
        local suffix = text and " " .. text or ""
        local ending = filled < BAR_WIDTH and "" or "\n"
        host.emit("progress", ("[%s] %s/%s%s%s"):format(bar, done, total, suffix, ending), "")
    end

    return M
end
