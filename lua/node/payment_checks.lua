--- The checks of `doctor` for payments and refunds that staff must resolve manually.
-- luacheck: read globals now usher
local M = {}

local OWED_DAYS, DAY_MS = 7, 86400000
local ROWS_MAX = 200

local function count_of(list) return #list >= ROWS_MAX and ROWS_MAX .. " or more" or tostring(#list) end

--- Appends a warning row if there are payments that the ledger could not record ("unmatched"), and another if refunds
--- have been outstanding for more than OWED_DAYS. It reads this node's own state, because `doctor` must also work
--- without a leader.
---@param rows table[] The rows of `doctor`.
function M.add(rows)
    local unmatched = usher.call("usher:payments", { unmatched = true, ["local"] = true }) or {}
    if #unmatched > 0 then
        rows[#rows + 1] = { check = "payments", status = "warn",
            text = ("unmatched payments: %s; the oldest is %s, because %s"):format(count_of(unmatched),
                unmatched[1].payment, unmatched[1].reason),
            advice = "refund each of `payments --unmatched` at its provider, then run `set-payment ID --resolved`" }
    end
    local owed = usher.call("usher:ledger",
        { owed = true, to = now() - OWED_DAYS * DAY_MS, limit = ROWS_MAX, ["local"] = true }) or {}
    if #owed > 0 then
        rows[#rows + 1] = { check = "refunds", status = "warn",
            text = ("orders that have been owed a refund for over %d days: %s, such as %s"):format(OWED_DAYS,
                count_of(owed), owed[1].order),
            advice = "see `ledger --owed` and `jobs`; after you pay one back yourself, record that with `refund`" }
    end
end

return M
