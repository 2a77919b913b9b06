---@type table<string, StoredData>
return {
    deposit = { prefix = "\1deposit/", personal = false, restore = "order", retire = "order", order = "^(%w+)\1" },
    event_deposit = { prefix = "\1event-deposit/", personal = false, restore = "order", retire = "stays",
        order = "^[^\1]+\1(%w+)\1", expires = "when the deposit ends or is refunded" },
    deposit_sweep = { key = "\1deposit-sweep", personal = false, restore = "restored", retire = "stays",
        expires = "at the end of a round" },
}
