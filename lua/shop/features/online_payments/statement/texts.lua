--- The name of a statement, and the warnings about it and its lines.
return require("base.labels").catalog("online_payments/statement", {
    title = "Bank statement",
    unbalanced = "the entries do not add up to the closing balance, so the file may have been changed",
    balances = "Balances that do not fit",
    signs = "Amounts in another currency than their row",
    other_sign = "{cell} is not an amount in {currency}, which is its row's currency, so the line cannot be recorded",
    surplus = "Lines with more cells than headings",
    more_cells = "lines with more cells than headings are unclear, because their amounts may have shifted; if the "
        .. "extra cells only continue the last column, import the statement with surplus=ignore",
    no_amounts = "no line has an amount; if the file has some, choose their column",
    searched = "Text with the reference",
    unfinished = "the closing balance is missing, so the file may be incomplete",
    unsigned = "The file marks no line as outgoing. Check that these are all incoming.",

    -- These are the statuses of lines.
    similar = "a transfer of this amount is already recorded; if this is another one, record it by hand",
    several = "the line names several orders",
    currency = "the currency is not the order's",
    unclear = "the amount or its direction is unclear",
    pending = "the money has not arrived yet",
    reversal = "the bank has reversed a debit",
    reversed = "the bank has reversed this transfer",
    debit = { "{reason}", may_use = "" },
    running = "the amounts do not lead to this line's balance, so a line is missing or an amount is misread",
    references = "Usher looks for payment references in all columns, also in those that you set aside.",
    pays_all = "With these {amount}, the order {order} is fully paid.",
    pays_part = "After these {amount}, the order {order} still owes {rest}.",
    pays_more = "These {amount} are {rest} more than the order {order} owes.",
    pays_lapsed = "These {amount} are recorded for the order {order}, whose time to pay has ended.",
})
