--- Copies the later ledger entries of a CarryGroup.
local features = require "features.backups.carry_over.features"
local payment_methods = require "base.payment_methods"
local versions = require "features.backups.carry_over.versions"

local M = {}

local SIGNS = { payment = 1, transfer_in = 1, refund = -1, transfer_out = -1 }

--- An entry that the old cluster recorded after the restore point. Its numbers are those of the old ledger.
---@class (partial) LaterEntry
---@field entry integer
---@field order string
---@field kind string
---@field at integer
---@field recorded_at integer
---@field amount integer
---@field sold integer
---@field payment integer
---@field kept integer The order's total of kept fees after this entry.
---@field sells boolean Whether it records a sale or a cancellation.
---@field billed boolean Whether the order has a bill after this entry.
---@field copy string The whole entry, for tx:ledger_copy.
---@field method? string
---@field reference? string
---@field undoes? integer
---@field other_order? string
---@field overdraws? boolean Whether a refund exceeds what was left of its payment.
---@field earlier? LaterEntry[] In an order's first one, what identifies its earlier entries, newest first.

--- Internal methods. src/policy/tx/orders/tx_copy.c describes them.
---@class (partial) Tx
---@field order_copy fun(self: Tx, order_id: string, is_raw?: boolean): OrderCopy?
---@field request_put fun(self: Tx, result: table)
---@field ledger_put fun(self: Tx, order_id: string, entry: LaterEntry|{ kind: "sale" }): integer
---@field ledger_copy fun(self: Tx, id: string, run: { copies: string[], payment: integer, undoes: integer }): integer

-- ---- The ledger ---------------------------------------------------------------------

--- Two histories know nothing of each other, so only a reference can show that both have recorded the same money.
---@param history? string As in a CarryArchive.
local function identity_of(entry, history)
    local method = entry.kind == "payment" and entry.method or ""
    local is_own = payment_methods.of(method).is_prepaid -- Each cluster has its own references for such payments.
    local reference = not is_own and (entry.reference or ""):gsub(" chargeback$", "") or ""
    local is_money = (entry.kind == "payment" or entry.kind == "refund") and payment_methods.of(entry.method).is_counted
    if history and is_money and reference == "" then reference = ("at %d"):format(entry.at) end
    return ("%s %d %s %s %s"):format(entry.kind, entry.amount, method, entry.other_order or "", reference)
end

local function sells(entry) return entry.kind == "sale" or entry.sold ~= 0 end

--- Removes the entry from `ledger` that records the same as `entry`, and returns it. Its time differs if this cluster
--- had recorded the money by itself.
local function remove_equal(ledger, entry)
    local found
    for i, here in ipairs(ledger) do
        if here.amount == entry.amount and identity_of(here) == identity_of(entry) then
            if here.at == entry.at then return table.remove(ledger, i) end
            found = found or entry.kind ~= "sale" and i
        end
    end
    return found and table.remove(ledger, found) or nil
end

--- How an order's ledger here relates to the archive's before the later entries.
---@class LedgerComparison
---@field own table<string, integer[]> The numbers of the entries that only this cluster has, by identity.
---@field payments table<integer, integer> This ledger's numbers of the earlier payments, by their old numbers.
---@field entries table<integer, integer> Likewise, of all earlier entries.
---@field unowed table<integer, boolean> By number, the refunds that have reduced no debt, as if made at the provider.
---@field is_empty boolean
---@field has_same_sales boolean

--- The entries before another history may have been carried over themselves, so they are found by their contents.
---@param first LaterEntry The order's first.
---@return LedgerComparison
local function compare_ledger(tx, first, entries_before, history)
    local ledger = tx:order(first.order) and tx:ledger(first.order) or {}
    local result = { own = {}, payments = {}, entries = {}, unowed = {}, is_empty = not ledger[1],
        has_same_sales = true }
    for i = 2, #ledger do
        local here = ledger[i]
        result.unowed[here.entry] = here.kind == "refund" and here.refund_owed == ledger[i - 1].refund_owed
    end
    local earlier = history and first.earlier or {}
    for i = #earlier, 1, -1 do
        local entry = earlier[i]
        local here = remove_equal(ledger, entry)
        if here then result.entries[entry.entry] = here.entry end
        if here and entry.payment ~= 0 then result.payments[entry.payment] = here.payment or here.entry end
        if here and here.sold ~= entry.sold or not here and sells(entry) then result.has_same_sales = false end
    end
    for _, here in ipairs(ledger) do
        if history or here.entry > entries_before then
            local identity = identity_of(here, history)
            result.own[identity] = result.own[identity] or {}
            table.insert(result.own[identity], here.entry)
            if sells(here) then result.has_same_sales = false end
        end
    end
    return result
end

--- Returns the orders whose ledgers can continue with the old cluster's sales, one by one and with their own lines.
--- The sales of any other order are derived from its last version. Call it before the orders are stored.
---@param tx Tx
---@param entries LaterEntry[]
---@param entries_before integer The length of the ledger at the restore point.
---@param history? string As in a CarryArchive.
---@return table<string, boolean>
function M.continuing_orders(tx, entries, entries_before, history)
    local continues, ledgers = {}, {}
    for _, entry in ipairs(entries) do
        local id = entry.order
        if not ledgers[id] then
            ledgers[id] = compare_ledger(tx, entry, entries_before, history)
            continues[id] = ledgers[id].has_same_sales
        end
        -- Storing the order gives it a bill, which a sale without one would contradict.
        if entry.sells and not entry.billed and not ledgers[id].is_empty then continues[id] = false end
    end
    return continues
end

local function kept_of(order)
    local is_live = order.status == "held" or order.status == "booked"
    return order.balance + order.paid - (is_live and math.max(order.price, 0) or 0)
end

--- Returns whether a refund exceeds what the order still has of its payment.
local function overdraws(tx, refund)
    local left = 0
    for _, entry in ipairs(tx:order(refund.order) and tx:ledger(refund.order) or {}) do
        local sign = (entry.payment or entry.entry) == refund.payment and SIGNS[entry.kind] or 0
        left = left + sign * entry.amount
    end
    return refund.amount > left
end

--- Returns this ledger's number of the payment that `entry` returns or moves.
---@param archive CarryArchive
local function payment_of(entry, numbers, archive)
    if archive.history and entry.payment ~= 0 and entry.kind ~= "payment" and not numbers[entry.payment] then
        error(("it returns or moves a payment that order %s lacks here"):format(entry.order), 0)
    end
    return numbers[entry.payment] or entry.payment
end

--- Returns this ledger's number of the entry that `entry` undoes, or 0 if there is none here.
---@param archive CarryArchive
local function undone_by(entry, renumbered, archive)
    if not entry.undoes then return 0 end
    if not archive.history and entry.undoes <= archive.entries_before then return entry.undoes end
    return renumbered[entry.undoes] or 0
end

--- One effect can name only one undone entry, so a sale that names another begins a new run.
local function continues_run(first, entry)
    if not entry or entry.order ~= first.order or entry.kind ~= "sale" then return false end
    if first.kind == "sale" then return entry.undoes == first.undoes end
    return entry.undoes == nil
end

--- Copies entry `first` together with the sales that follow it, because a long bill fills several entries. Returns the
--- entry's number in this cluster, and the position of the last entry that it has copied.
---@param entries LaterEntry[]
---@param renumbered table<integer, integer> Gets the new numbers of the sales.
local function copy_run(tx, entries, first, payment, undoes, renumbered)
    local id, last, copies = entries[first].order, first, { entries[first].copy }
    while continues_run(entries[first], entries[last + 1]) do
        last = last + 1
        copies[#copies + 1] = entries[last].copy
    end
    local number = tx:ledger_copy(id, { copies = copies, payment = payment, undoes = undoes })
    -- They are counted from the end, because the store skips the opening of a bill that the order already has.
    for i = first, last do renumbered[entries[i].entry] = tx:ledger_count() - (last - i) end
    return number, last
end

--- Returns the entries `refund_owed` whose refund this cluster has recorded without owing it first. A copy of one would
--- owe the buyer the same money again.
---@param entries LaterEntry[]
---@param ledgers table<string, LedgerComparison>
---@return table<LaterEntry, boolean>
local function paid_debts(entries, ledgers, history)
    local paid, debts = {}, {}
    for _, entry in ipairs(entries) do
        local name, ledger = ("%s %d %d"):format(entry.order, entry.payment, entry.amount), ledgers[entry.order]
        debts[name] = debts[name] or {}
        if entry.kind == "refund_owed" then table.insert(debts[name], entry) end
        local debt = entry.kind == "refund" and table.remove(debts[name], 1)
        if debt and entry.reference then
            local equal = ledger.own[identity_of(entry, history)] or {}
            paid[debt] = ledger.unowed[equal[1]]
        end
    end
    return paid
end

--- Appends `entries` to the ledger, except for those that this cluster has recorded too, for example after a webhook.
---@param tx Tx
---@param entries LaterEntry[]
---@param archive CarryArchive
---@param follows table<string, boolean> The orders that now have the same tickets as in the archive.
---@param continues table<string, boolean> The result of M.continuing_orders.
---@return table<integer, integer> numbers The numbers of the entries and of earlier payments in this cluster.
---@return table<integer, true> known The entries that were here already, by their old numbers.
function M.copy_entries(tx, entries, archive, follows, continues)
    local numbers, known, ledgers, renumbered = {}, {}, {}, {}
    for _, entry in ipairs(entries) do
        if not ledgers[entry.order] then
            local ledger = compare_ledger(tx, entry, archive.entries_before, archive.history)
            ledgers[entry.order] = ledger
            for old, number in pairs(ledger.payments) do numbers[old] = number end
            for old, number in pairs(ledger.entries) do renumbered[old] = number end
        end
    end
    local is_paid = paid_debts(entries, ledgers, archive.history)
    local copied = 0 -- The position up to which copy_run has copied the entries.
    for i, entry in ipairs(entries) do
        local copy = versions.with(entry, { payment = payment_of(entry, numbers, archive), kept = 0,
            undoes = undone_by(entry, renumbered, archive) })
        local equal = ledgers[entry.order].own[identity_of(entry, archive.history)]
        local is_whole = follows[entry.order] and continues[entry.order] and not entry.other_order
        if follows[entry.order] then copy.kept = entry.kept - kept_of(tx:order(entry.order)) end
        -- Both histories may have paid it back.
        if archive.history and entry.kind == "refund" and overdraws(tx, copy) then copy.overdraws = true end
        if entry.kind == "sale" then
            if is_whole and i > copied then
                copied = select(2, copy_run(tx, entries, i, 0, copy.undoes, renumbered))
            elseif follows[entry.order] and not is_whole then
                tx:ledger_put(entry.order, copy)
            end
        elseif equal and equal[1] then
            numbers[entry.entry], known[entry.entry] = table.remove(equal, 1), true
            if is_whole and entry.sells then
                copied = select(2, copy_run(tx, entries, i, numbers[entry.entry], 0, renumbered))
            end
        elseif is_paid[entry] then
            numbers[entry.entry] = nil -- It gets no entry here, and so no job.
        elseif is_whole and copy.overdraws == entry.overdraws then
            numbers[entry.entry], copied = copy_run(tx, entries, i, entry.kind == "payment" and 0 or copy.payment,
                copy.undoes, renumbered)
            features.each("entry_copied", tx, copy, numbers[entry.entry])
        elseif entry.kind ~= "transfer_in" then -- The outgoing half writes both.
            numbers[entry.entry] = tx:ledger_put(entry.order, copy)
            features.each("entry_copied", tx, copy, numbers[entry.entry])
        end
        if entry.kind ~= "sale" then renumbered[entry.entry] = numbers[entry.entry] end
    end
    return numbers, known
end

return M
