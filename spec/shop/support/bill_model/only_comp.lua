--- Returns whether the method `comp` alone has paid the order with this ledger, which then gets no new invoice.
return function(ledger)
    local has_comp, sold = false, 0
    for _, entry in ipairs(ledger) do has_comp, sold = has_comp or entry.method == "comp", sold + entry.sold end
    return has_comp and require("usher.money").paid_by(ledger, "comp") == sold
end
