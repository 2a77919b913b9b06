---@type table<string, CarryKeyReader>
return {
    payment = function(plan, change)
        plan.cards[assert(math.tointeger(change.rest))] = change.after and json.decode(change.after).code
    end,
    used = function(plan, change)
        if not change.rest:find "\1" then table.insert(plan.used_codes, change.rest) end
    end,
    code = function(plan, change)
        if not change.after then return table.insert(plan.removed_codes, { code = change.rest, at = change.at }) end
        local kind = json.decode(change.after).kind
        local was_sold = kind == "gift-card" or kind == "pass" and not change.before
        table.insert(was_sold and plan.always or plan:subject("codes").keys, change.at)
    end,
    reserved = function(plan, change)
        local order = plan:order(change.rest:match "^(%w+)\1")
        table.insert(order.reserved, change.at)
        plan:link_purchases(order, change.before, change.after)
    end,
}
