--- Adds up settlements, which features/payments/types.lua describes, and lists the refunds that are still open.
local json = json or require("base.host").json -- The client has no such global.

local M = {}

local TOTALS = { "collect", "hand_back", "elsewhere", "sold", "due" }
local LISTS = { "automatic", "covered" }

---@alias SettledPayment { payment?: integer, method: string, amount: integer }

---@class Settlement
---@field collect integer
---@field hand_back integer
---@field automatic SettledPayment[]
---@field covered SettledPayment[]
---@field elsewhere integer
---@field sold integer
---@field due integer
---@field fees? { text: string, amount: integer }[]
---@field currency? string
---@field order? string
---@field orders? Settlement[]

---@return Settlement
local function empty(currency)
    return { collect = 0, hand_back = 0, elsewhere = 0, sold = 0, due = 0, automatic = json.list(),
        covered = json.list(), currency = currency ~= "" and currency or nil }
end

local function add_row(rows, method, amount)
    for _, row in ipairs(rows) do
        if row.method == method then
            row.amount = row.amount + amount
            return
        end
    end
    rows[#rows + 1] = { method = method, amount = amount }
end

--- Returns whether a plugin pays back what is owed from a payment. It cannot find one that has no reference.
local function is_refunded_by_provider(method, has_reference)
    local plugin = require("engine.active_plugins").providers[method]
    return plugin ~= nil and plugin.refunds and has_reference
end

---@class OpenRefund: LedgerEntry
---@field open integer The part of the payment that is still owed.
---@field automatic boolean Whether a plugin pays it back.

--- Returns the newest `refund_owed` entry for each payment of which a part is still owed.
---@param entries LedgerEntry[] All entries of one order.
---@return OpenRefund[]
function M.open_refunds(entries)
    local open, newest, owed_before, rows = {}, {}, 0, json.list()
    for _, entry in ipairs(entries --[[@as table[] ]]) do
        if entry.payment then open[entry.payment] = (open[entry.payment] or 0) + entry.refund_owed - owed_before end
        if entry.kind == "refund_owed" then newest[entry.payment] = entry end
        owed_before = entry.refund_owed
    end
    for _, entry in ipairs(entries --[[@as table[] ]]) do
        if newest[entry.payment] == entry and open[entry.payment] > 0 then
            entry.open = open[entry.payment]
            entry.automatic = is_refunded_by_provider(entry.method, entry.payment_reference ~= nil)
            rows[#rows + 1] = entry
        end
    end
    return rows
end

--- Adds `part` to `total`, with a row for each method. If the currencies differ, `total` stays as it is.
---@param total? Settlement
---@param part Settlement
---@return Settlement
function M.add(total, part)
    total = total or empty(part.currency)
    if total.currency ~= part.currency then return total end
    for _, name in ipairs(TOTALS) do total[name] = total[name] + part[name] end
    for _, name in ipairs(LISTS) do
        for _, row in ipairs(part[name]) do add_row(total[name], row.method, row.amount) end
    end
    return total
end

return M
