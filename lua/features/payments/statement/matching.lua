--- Matches the lines of a bank statement with the transfers that buyers were asked to make.
---
--- A line's ID consists of its day, its amount and its number among equal lines, because banks' own IDs differ between
--- formats or are missing. Even if the IDs differ, an import never leaves a reference with more transfers of one amount
--- than the file has or than it had before.
---
--- A reader gives the status "taken_back" to a debit with which the bank reverses a credit. It becomes "reversed", and
--- so does the credit, if there is nothing in the ledger to undo.
local amounts = require "base.cells.amounts"
local bank_codes = require "features.payments.bank_codes"
local codecs = require "base.codecs"
local limits = require "features.payments.statement.limits"
local money = require "usher.money"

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

--- Sets a line's status to "new", or to why it cannot be recorded. Returns the transfer that it belongs to, if any.
local function identify(line, found)
    local is_taken = line.status == "taken_back"
    if #found ~= 1 then
        line.status = (is_taken or line.status == "outgoing") and line.status or found[2] and "several" or "unknown"
        return nil
    end
    local transfer = found[1]
    line.reference, line.order, line.name = transfer.reference, transfer.orders[1], transfer.name
    line.lapsed = transfer.lapsed
    if (line.currency or transfer.currency) ~= transfer.currency then
        line.status = line.status or "currency"
    elseif is_taken or not line.status then
        local unsigned = is_taken and (line.written:match "%d.*%d" or line.written:match "%d")
        local amount = amounts.read(unsigned or line.written, transfer.currency)
        line.amount = amount and amount > 0 and amount or nil
        line.status = line.status or line.amount and "new" or "unclear"
        line.currency, line.due = transfer.currency, transfer.due
        if line.amount then line.written = money.decimal(line.amount, line.currency) end
    end
    return transfer
end

local function give_ids(lines)
    local counts = {}
    for _, line in ipairs(lines) do
        local stem = ("%s/%d"):format(line.date or "undated", line.amount or 0)
        counts[stem] = (counts[stem] or 0) + 1
        line.id = ("%s/%d"):format(stem, counts[stem])
    end
end

--- Marks the credits of one reference that are, or may be, recorded already. Returns whether the reference has
--- further transfers, which the file lacks.
local function mark_repeats(lines, transfer)
    local unclaimed, by_amount, others = {}, {}, #transfer.instalments
    for i, one in ipairs(transfer.instalments) do unclaimed[one.id or i] = one.amount end
    for _, line in ipairs(lines) do
        if unclaimed[line.id] then line.status, unclaimed[line.id] = "already", nil end
    end
    for _, amount in pairs(unclaimed) do by_amount[amount] = (by_amount[amount] or 0) + 1 end
    for _, line in ipairs(lines) do
        if line.status == "new" and (by_amount[line.amount] or 0) > 0 then
            line.status, by_amount[line.amount] = "similar", by_amount[line.amount] - 1
        end
        if line.status ~= "new" then others = others - 1 end
    end
    return others > 0
end

local function is_later(a, b)
    local ISO = "^%d%d%d%d%-"
    return (a.date or ""):find(ISO) and (b.date or ""):find(ISO) and a.date > b.date
end

--- Removes and returns the credit that a reversal undoes. It prefers the same amount, and then one that is new.
local function take_credit(credits, reversal)
    local best, best_rank = nil, -1
    for i, credit in ipairs(credits) do
        local rank = (credit.amount == reversal.amount and 2 or 0) + (credit.status == "new" and 1 or 0)
        if rank > best_rank and not is_later(credit, reversal) then best, best_rank = i, rank end
        if best_rank == 3 then break end
    end
    return best and table.remove(credits, best)
end

local function mark_group(group)
    give_ids(group.credits)
    give_ids(group.reversals)
    local has_others = mark_repeats(group.credits, group.transfer)
    for _, reversal in ipairs(group.reversals) do
        local credit = take_credit(group.credits, reversal)
        if credit and credit.status == "new" and (credit.amount == reversal.amount or not has_others) then
            credit.status, reversal.status = credit.amount == reversal.amount and "reversed" or "unclear", "reversed"
        elseif not (credit or has_others) then
            reversal.status = "reversed"
        end
    end
end

--- Returns the transfer of each line that has one. A reversal without a reference gets that of its credit.
local function identify_all(lines, find, find_invoices)
    local transfers, by_id = {}, {}
    for _, of_reversals in ipairs { false, true } do
        for _, line in ipairs(lines) do
            if (line.status == "taken_back") == of_reversals then
                -- The venue's own payments name its suppliers' invoices.
                local found = named_in(line.text, find, line.status ~= "outgoing" and find_invoices)
                for _, id in ipairs(line.ids or {}) do
                    local key = id .. " " .. line.written
                    if of_reversals then found[1] = found[1] or by_id[key] else by_id[key] = found[1] or by_id[key] end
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
        if transfer and (status == "new" or status == "taken_back") then
            local group = groups[transfer.reference] or { transfer = transfer, credits = {}, reversals = {} }
            groups[transfer.reference] = group
            table.insert(status == "new" and group.credits or group.reversals, line)
        end
        if transfer or status ~= "outgoing" and (status ~= "unknown" or line.written:find "[1-9]") then
            line.text = shortened(line.text, TEXT_CHARACTERS_MAX)
            lines[#lines + 1], line.written = line, shortened(line.written, AMOUNT_CHARACTERS_MAX)
        end
    end
    for _, group in pairs(groups) do mark_group(group) end
    return lines, unsigned
end

return M
