--- Matches the lines of a bank statement with the transfers that buyers were asked to make.
local amounts = require "base.cells.amounts"
local bank_codes = require "features.payments.bank_codes"
local codecs = require "base.codecs"
local limits = require "features.payments.statement.limits"
local money = require "usher.money"
local pairing = require "features.payments.statement.pairing"

local M = {}

local TEXT_CHARACTERS_MAX, AMOUNT_CHARACTERS_MAX = 300, 40

--- The fields are those of the response type StatementMatch. A reader sets `status` if the line must not be recorded.
---@class StatementLine
---@field line integer
---@field written string
---@field text string
---@field ids? string[] The bank's IDs of the transfer. They are not in the response.
---@field [string] any

local function read(bytes, amount_column)
    if #bytes > limits.FILE_BYTES then limits.exceeded "more than 8 MiB" end
    if bytes:find "^PK\3\4" or bytes:find "^%%PDF" or bytes:find "^data:" then
        error({ code = "BADARG", message = "the file is a PDF, a workbook or an archive",
            hint = "use the bank's CSV or CAMT.053 file, unpacked" }, 0)
    end
    local text = codecs.text(bytes) or require "base.windows_1252"(bytes)
    if text:find "^%s*<" then return require("features.payments.statement.camt").read(text), false end
    return require("features.payments.statement.csv").read(text, amount_column)
end

local function shortened(text, length)
    return (text:sub(1, (utf8.offset(text, length + 1) or 0) - 1):gsub("[%c ]+", " "):gsub("^ ", ""):gsub(" $", ""))
end

--- Returns the transfers that a text names, one for each order.
local function named_in(text, find, find_invoices)
    local all, found, seen = {}, {}, {}
    for _, reference in ipairs(bank_codes.references_in(text)) do all[#all + 1] = find(reference) end
    for _, invoice in ipairs(find_invoices and find_invoices(text) or {}) do all[#all + 1] = invoice end
    for _, one in ipairs(all) do
        if one.payment or not seen[one.orders[1]] then found[#found + 1] = one end
        for _, order in ipairs(one.orders) do seen[order] = true end
    end
    return found
end

local function is_debit(line) return line.status == "outgoing" or line.status == "taken_back" end

--- Sets a line's status to "new", or to why it cannot be recorded. Returns the transfer that it belongs to, if any.
local function identify(line, found)
    if #found ~= 1 then
        if not is_debit(line) then
            line.status = found[2] and "several" or "unknown"
        elseif found[2] then
            line.reason = "it names several references; if the bank has taken a payment back, record each part by hand"
        end
        return nil
    end
    local transfer = found[1]
    line.reference, line.order, line.name = transfer.reference, transfer.orders[1], transfer.name
    line.lapsed = transfer.lapsed
    if (line.currency or transfer.currency) ~= transfer.currency then
        line.status = line.status or "currency"
    elseif is_debit(line) or not line.status then
        local unsigned = is_debit(line) and (line.written:match "%d.*%d" or line.written:match "%d")
        local amount = amounts.read(unsigned or line.written, transfer.currency)
        line.amount = amount and amount > 0 and amount or nil
        line.status = line.status or line.amount and "new" or "unclear"
        line.currency, line.due = transfer.currency, transfer.due
    end
    return transfer
end

--- Returns the transfer of each line that has one. A debit without a reference gets that of its credit.
local function identify_all(lines, find, find_invoices)
    local transfers, by_id = {}, {}
    for _, of_debits in ipairs { false, true } do
        for _, line in ipairs(lines) do
            if is_debit(line) == of_debits then
                local found = named_in(line.text, find, find_invoices)
                for _, id in ipairs(line.ids or {}) do
                    local key = id .. " " .. line.written
                    if of_debits then found[1] = found[1] or by_id[key] else by_id[key] = found[1] or by_id[key] end
                end
                transfers[line], line.ids = identify(line, found), nil
            end
        end
    end
    return transfers
end

--- Reads a statement, and says what each line means. Raises BADARG, NOTFOUND or LIMIT if the file cannot be read.
---@param bytes string
---@param find fun(reference: string): table? Returns a row of the command `transfers`.
---@param amount_column? integer
---@param find_invoices? fun(text: string): table[] Returns rows of the command `invoice-transfers`.
---@return StatementLine[] lines Without outgoing payments and rows without an amount, unless they have a reference.
---@return boolean unsigned Whether nothing in the file tells incoming from outgoing money.
function M.match(bytes, find, amount_column, find_invoices)
    local all, unsigned = read(bytes, amount_column)
    local transfers, lines, groups = identify_all(all, find, find_invoices), {}, {}
    for _, line in ipairs(all) do
        local transfer, status = transfers[line], line.status
        if transfer and line.amount then
            local group = groups[transfer.reference] or { transfer = transfer, credits = {}, debits = {} }
            groups[transfer.reference] = group
            table.insert(status == "new" and group.credits or group.debits, line)
        end
        if transfer or line.reason or status ~= "outgoing" and (status ~= "unknown" or line.written:find "[1-9]") then
            line.text = shortened(line.text, TEXT_CHARACTERS_MAX)
            lines[#lines + 1], line.written = line, shortened(line.written, AMOUNT_CHARACTERS_MAX)
        end
    end
    for _, group in pairs(groups) do pairing.mark(group.transfer, group.credits, group.debits) end
    for _, line in ipairs(lines) do
        if line.id then line.written = money.decimal(line.amount, line.currency) end
    end
    return lines, unsigned
end

return M
