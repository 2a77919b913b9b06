--- The command `import-statement`, which records the bank transfers on a statement. The file stays on the node that
--- receives it, and only references, amounts and days enter the log.
local node = ...

local LINE_ERRORS = { BADARG = true, CONFLICT = true, LIMIT = true, NOTFOUND = true }
local TEXT_BYTES_MAX = 2000 -- As in `invoice-transfers`.

local function find(reference)
    local rows, message, code, hint = usher.call("usher:transfers", { text = reference })
    if not rows then error({ code = code, message = message, hint = hint }, 0) end
    return rows[1]
end

local function find_invoices(text)
    if not text:find "%d" then return {} end
    -- An order's ID alone is no reference, so the text starts with a space.
    local rows, message, code, hint = usher.call("usher:invoice-transfers",
        { text = (" " .. text:gsub("[^!-~]+", " ")):sub(1, TEXT_BYTES_MAX) })
    if code == "NOTFOUND" then return {} end -- The leader's release lacks the command.
    return rows or error({ code = code, message = message, hint = hint }, 0)
end

local function warn_of_reversal(ctx, line)
    local advice = line.id and ("run `transfer-received %s %s --reversed --id %s`")
        :format(line.reference:gsub("%s", ""), line.written, line.id)
    if line.status == "taken_back" then
        line.reason = "the bank has taken back a payment, unless this is your own refund; "
            .. (advice or "record it with `transfer-received --reversed`")
    elseif advice then
        line.reason = "a refund or reversal of this amount is recorded; if this is another reversal, " .. advice
    end
    if line.reason then ctx:progress(("line %d: %s"):format(line.line, line.reason)) end
end

local function record(line)
    local result, message, code = usher.call("usher:transfer-received", { reference = line.reference, id = line.id,
        amount = line.written })
    if result then
        line.status, line.reason = result.already and "already" or "recorded", result.reason
        line.due, line.refund_owed = result.due, result.refund_owed
    elseif LINE_ERRORS[code] then
        line.status, line.reason = "failed", message
    else
        error({ code = code, message = ("the import stopped at line %d: %s"):format(line.line, message),
            hint = "import the same file again" }, 0)
    end
end

local function import_statement(ctx, req)
    local matching, count = node.require "features.payments.statement.matching", 0
    local lines, unsigned = matching.match(req.statement, find, req.amount_column, find_invoices)
    for _, line in ipairs(lines) do
        if line.status == "new" then
            count, line.unsigned = count + 1, unsigned or nil
            if req.record then record(line) end
        elseif line.status == "taken_back" or line.status == "outgoing" then
            warn_of_reversal(ctx, line)
        end
    end
    if count > 0 and not req.record then
        if unsigned then ctx:progress "the file marks no line as outgoing; check that these are all incoming" end
        ctx:progress "nothing was recorded; add --record to record the new transfers"
    end
    return json.list(lines), { columns = { "line", "date", "written", "currency", "status", "reference", "order", "id",
        "reason", "text" } }
end

return command {
    name = "import-statement", kind = "node", group = "orders", access = "operator", staff_role = "cashier",
    since = "0.4.0", response = "StatementMatch[]",
    summary = "Find and record the bank transfers on a statement",
    example = "import-statement 'RF807H2K09X3M1QA;35,00' --amount-column 2",
    description = [[Reads a bank's CSV or CAMT.053 file, and lists its incoming payments with the orders that their
        references or invoice numbers belong to. With `--record`, it runs `transfer-received` for each line whose status
        is `new`. Importing the same or an overlapping statement again records nothing twice.]],
    args = { { "statement", "string", secret = true, help = "the file's contents, or @FILE" } },
    options = {
        { "record", "bool", help = "record the new transfers instead of only listing them" },
        { "amount-column", "int", help = "the number of the CSV column with the amounts, if it is not recognized" },
    },
    errors = {
        BADARG = "The file cannot be read.",
        NOTFOUND = "The column with the amounts was not found.",
        LIMIT = "The file has more than 8 MiB or 10,000 lines.",
    },
    run = import_statement,
}
