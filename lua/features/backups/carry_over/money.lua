--- Copies the later ledger entries of a CarryGroup.
local features = require "features.backups.carry_over.features"
local payment_methods = require "base.payment_methods"
local versions = require "features.backups.carry_over.versions"

local M = {}

--- An entry that the old cluster recorded after the restore point. Its numbers are those of the old ledger.
---@class (partial) LaterEntry
---@field entry integer
---@field order string
---@field kind string
---@field at integer
---@field recorded_at integer
---@field amount integer
---@field payment integer
---@field kept integer The order's total of kept fees after this entry.
---@field sells boolean Whether it records a sale or a cancellation.
---@field billed boolean Whether the order has a bill after this entry.
---@field copy string The whole entry, for tx:ledger_copy.
---@field method? string
---@field reference? string
---@field other_order? string
---@field overdraws? boolean Whether a refund exceeds what was left of its payment.

--- Internal methods. src/policy/tx/orders/tx_copy.c describes them.
---@class (partial) Tx
---@field order_copy fun(self: Tx, order_id: string, is_raw?: boolean): OrderCopy?
---@field ledger_put fun(self: Tx, order_id: string, entry: LaterEntry|{ kind: "sale" }): integer
---@field ledger_copy fun(self: Tx, order_id: string, run: { copies: string[], payment: integer }): integer

-- ---- The ledger ---------------------------------------------------------------------

--- Two histories know nothing of each other, so only a reference can show that both have recorded the same money.
---@param archive CarryArchive
local function identity_of(entry, archive)
    local method = entry.kind == "payment" and entry.method or ""
    local is_own = payment_methods.of(method).is_prepaid -- Each cluster has its own references for such payments.
    local reference = not is_own and (entry.reference or ""):gsub(" chargeback$", "") or ""
    local is_money = (entry.kind == "payment" or entry.kind == "refund") and payment_methods.of(entry.method).is_counted
    if archive.history and is_money and reference == "" then reference = ("at %d"):format(entry.at) end
    return ("%s %d %s %s %s"):format(entry.kind, entry.amount, method, entry.other_order or "", reference)
end

--- Returns the numbers of the entries that this cluster has added to the order since the restore, by identity.
local function own_entries(tx, id, archive)
    local numbers = {}
    for _, entry in ipairs(tx:order(id) and tx:ledger(id) or {}) do
        if entry.entry > archive.entries_before then
            local identity = identity_of(entry, archive)
            numbers[identity] = numbers[identity] or {}
            table.insert(numbers[identity], entry.entry)
        end
    end
    return numbers
end

local function kept_of(order)
    local is_live = order.status == "held" or order.status == "booked"
    return order.balance + order.paid - (is_live and math.max(order.price, 0) or 0)
end

--- Returns the orders whose ledgers can continue with the old cluster's sales, one by one and with their own lines.
--- The sales of any other order are derived from its last version. Call it before the orders are stored.
---@param tx Tx
---@param entries LaterEntry[]
---@param entries_before integer The length of the ledger at the restore point.
---@return table<string, boolean>
function M.continuing_orders(tx, entries, entries_before)
    local continues, has_entries = {}, {}
    for _, entry in ipairs(entries) do
        local id = entry.order
        if continues[id] == nil then
            continues[id] = true
            for _, here in ipairs(tx:order(id) and tx:ledger(id) or {}) do
                has_entries[id] = true
                if here.entry > entries_before and (here.kind == "sale" or here.sold ~= 0) then
                    continues[id] = false
                end
            end
        end
        -- Storing the order gives it a bill, which a sale without one would contradict.
        if entry.sells and not entry.billed and has_entries[id] then continues[id] = false end
    end
    return continues
end

--- Copies entry `first` together with the sales that follow it, because a long bill fills several entries. Returns the
--- entry's number in this cluster, and the position of the last entry that it has copied.
---@param entries LaterEntry[]
local function copy_run(tx, entries, first, payment)
    local id, last, copies = entries[first].order, first, { entries[first].copy }
    while entries[last + 1] and entries[last + 1].order == id and entries[last + 1].kind == "sale" do
        last = last + 1
        copies[#copies + 1] = entries[last].copy
    end
    return tx:ledger_copy(id, { copies = copies, payment = payment }), last
end

--- Appends `entries` to the ledger, except for those that this cluster has recorded too, for example after a webhook.
---@param tx Tx
---@param entries LaterEntry[]
---@param archive CarryArchive
---@param follows table<string, boolean> The orders that now have the same tickets as in the archive.
---@param continues table<string, boolean> The result of M.continuing_orders.
---@return table<integer, integer> numbers Each entry's number in this cluster.
---@return table<integer, true> known The entries that were here already, by their old numbers.
function M.copy_entries(tx, entries, archive, follows, continues)
    local numbers, known, own = {}, {}, {}
    for _, entry in ipairs(entries) do
        own[entry.order] = own[entry.order] or own_entries(tx, entry.order, archive)
    end
    local copied = 0 -- The position up to which copy_run has copied the entries.
    for i, entry in ipairs(entries) do
        local copy = versions.with(entry, { payment = numbers[entry.payment] or entry.payment, kept = 0 })
        local equal = own[entry.order][identity_of(entry, archive)]
        local is_whole = follows[entry.order] and continues[entry.order] and not entry.other_order
        if follows[entry.order] then copy.kept = entry.kept - kept_of(tx:order(entry.order)) end
        local refunded = archive.history and entry.kind == "refund" and tx:order(entry.order)
        if refunded and entry.amount > refunded.paid then copy.overdraws = true end -- Both histories have paid it back.
        if entry.kind == "sale" then
            if is_whole and i > copied then
                copied = select(2, copy_run(tx, entries, i, 0))
            elseif follows[entry.order] and not is_whole then
                tx:ledger_put(entry.order, copy)
            end
        elseif equal and equal[1] then
            numbers[entry.entry], known[entry.entry] = table.remove(equal, 1), true
            if is_whole and entry.sells then copied = select(2, copy_run(tx, entries, i, numbers[entry.entry])) end
        elseif is_whole and copy.overdraws == entry.overdraws then
            numbers[entry.entry], copied = copy_run(tx, entries, i, entry.kind == "payment" and 0 or copy.payment)
            features.each("entry_copied", tx, copy, numbers[entry.entry])
        elseif entry.kind ~= "transfer_in" then -- The outgoing half writes both.
            numbers[entry.entry] = tx:ledger_put(entry.order, copy)
            features.each("entry_copied", tx, copy, numbers[entry.entry])
        end
    end
    return numbers, known
end

return M
