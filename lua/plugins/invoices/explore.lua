-- What a generated season needs before it can issue invoices.

-- From an order's first document on, each change of its bill gets one (docs/sell/reports.md#issue-invoices).
local function invoices(season, step, uninvoiced)
    local sums = {}
    for _, one in ipairs(step.changed[1] and season.commands["list-invoices"] and season:read "list-invoices" or {}) do
        sums[one.order] = (sums[one.order] or 0) + one.gross
    end
    for _, change in ipairs(step.changed) do
        local bill, sum, before = change.now.bill, sums[change.id], uninvoiced[change.id]
        if bill and sum then
            uninvoiced[change.id] = bill.gross - sum
            if before and bill.gross ~= sum and bill.gross - sum ~= before then
                return ("%s has a bill of %d, but its documents add up to %d"):format(change.id, bill.gross, sum)
            end
        end
    end
end

local function buy_on_account(draw)
    local hold = draw:order(function(one) return one.status == "held" and one.price > 0 end)
    for _, step in ipairs(hold and draw.season.steps or {}) do
        if step.ok and step.words[1] == "add-invoice-account" then
            return { "buy-on-account", hold.order, step.response.code }, "cashier"
        end
    end
end

local UNDO_INVOICES = "an undo also gives an invoice to a sale from before the plugin, because documents are never \z
    taken back (docs/operate/recover.md#undo-a-cancellation)"

--- That invoice is the buyer's, so it cannot be replaced once the order is passed on or its buyer is erased.
local function began_with_credit_note(season, step)
    for _, one in ipairs(not step.ok and season:read "list-invoices" or {}) do
        if one.order == step.words[2] then return one.gross < 0 and UNDO_INVOICES or nil end
    end
end

return { season = {
    moves = { ["buy on account"] = buy_on_account },
    laws = { invoices = invoices },
    sees_undoing = { ["request-invoice"] = UNDO_INVOICES, ["invoice-to"] = began_with_credit_note },
    settings = { iban = "DE02120300000000202051" },
    setup = { "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone UTC",
        "add-invoice-account school@example.org School 'Lane 2' 1010 Wien AT" },
} }
