--- Matches the lines of a bank statement with the transfers that buyers were asked to make.
---
--- A line's ID consists of its day, its amount and its number among equal lines, because banks' own IDs differ between
--- formats or are missing. Even if the IDs differ, an import never leaves a reference with more transfers of one amount
--- than the file has or than it had before.
local amounts = require "base.cells.amounts"
local bank_codes = require "features.payments.bank_codes"
local codecs = require "base.codecs"
local money = require "usher.money"

local M = {}

local FILE_BYTES_MAX, LINES_MAX, TEXT_CHARACTERS_MAX, AMOUNT_CHARACTERS_MAX = 8 << 20, 10000, 300, 40

--- The fields are those of the response type StatementMatch. A reader sets `status` if the line must not be recorded.
---@class StatementLine
---@field line integer
---@field written string
---@field text string
---@field [string] any

local function reject(code, message, hint) error({ code = code, message = message, hint = hint }, 0) end

local function read(bytes, amount_column)
    if #bytes > FILE_BYTES_MAX then reject("LIMIT", "the statement is larger than 8 MiB", "export a shorter period") end
    if bytes:find "^PK\3\4" or bytes:find "^%%PDF" or bytes:find "^data:" then
        reject("BADARG", "the file is a PDF, a workbook or an archive", "use the bank's CSV or CAMT.053 file, unpacked")
    end
    local text = codecs.text(bytes) or require "features.payments.statement.encoding"(bytes)
    if text:find "^%s*<" then return require("features.payments.statement.camt").read(text), false end
    return require("features.payments.statement.csv").read(text, amount_column)
end

local function shortened(text, length)
    return (text:sub(1, (utf8.offset(text, length + 1) or 0) - 1):gsub("[%c ]+", " "):gsub("^ ", ""):gsub(" $", ""))
end

--- Sets a line's status to "new", or to why it cannot be recorded. Returns the transfer that it belongs to, if any.
local function identify(line, find)
    local found = {}
    for _, reference in ipairs(bank_codes.references_in(line.text)) do found[#found + 1] = find(reference) end
    if #found ~= 1 then
        line.status = line.status == "outgoing" and "outgoing" or found[2] and "several" or "unknown"
        return nil
    end
    local transfer = found[1]
    line.reference, line.order, line.name = transfer.reference, transfer.orders[1], transfer.name
    line.lapsed = transfer.lapsed
    if (line.currency or transfer.currency) ~= transfer.currency then
        line.status = line.status or "currency"
    elseif not line.status then
        local amount = amounts.read(line.written, transfer.currency)
        line.amount = amount and amount > 0 and amount or nil
        line.status, line.currency, line.due = line.amount and "new" or "unclear", transfer.currency, transfer.due
        if line.amount then line.written = money.decimal(line.amount, line.currency) end
    end
    return transfer
end

--- Gives the "new" lines of one reference their IDs, and marks those that are, or may be, recorded already.
local function mark_repeats(lines, transfer)
    local counts, unclaimed, by_amount = {}, {}, {}
    for i, one in ipairs(transfer.instalments) do unclaimed[one.id or i] = one.amount end
    for _, line in ipairs(lines) do
        local stem = ("%s/%d"):format(line.date or "undated", line.amount)
        counts[stem] = (counts[stem] or 0) + 1
        line.id = ("%s/%d"):format(stem, counts[stem])
        if unclaimed[line.id] then line.status, unclaimed[line.id] = "already", nil end
    end
    for _, amount in pairs(unclaimed) do by_amount[amount] = (by_amount[amount] or 0) + 1 end
    for _, line in ipairs(lines) do
        if line.status == "new" and (by_amount[line.amount] or 0) > 0 then
            line.status, by_amount[line.amount] = "similar", by_amount[line.amount] - 1
        end
    end
end

--- Reads a statement, and says what each line means. Raises BADARG, NOTFOUND or LIMIT if the file cannot be read.
---@param bytes string
---@param find fun(reference: string): table? Returns a row of the command `transfers`.
---@param amount_column? integer
---@return StatementLine[] lines Without outgoing payments and rows without an amount, unless they have a reference.
---@return boolean unsigned Whether nothing in the file tells incoming from outgoing money.
function M.match(bytes, find, amount_column)
    local all, unsigned = read(bytes, amount_column)
    if #all > LINES_MAX then reject("LIMIT", "the statement has more than 10,000 lines", "export a shorter period") end
    local lines, groups = {}, {}
    for _, line in ipairs(all) do
        local transfer = identify(line, find)
        if transfer and line.status == "new" then
            groups[transfer.reference] = groups[transfer.reference] or { transfer = transfer }
            table.insert(groups[transfer.reference], line)
        end
        if transfer or line.status == "several" or line.status == "unknown" and line.written:find "[1-9]" then
            line.text = shortened(line.text, TEXT_CHARACTERS_MAX)
            lines[#lines + 1], line.written = line, shortened(line.written, AMOUNT_CHARACTERS_MAX)
        end
    end
    for _, group in pairs(groups) do mark_repeats(group, group.transfer) end
    return lines, unsigned
end

return M
