---@type table<string, CarryKeyReader>
return {
    sold_cards = function(plan, change)
        table.insert(plan:order(change.rest).keys, change.at)
        for _, card in ipairs(change.before and json.decode(change.before).cards or {}) do
            plan.card_sellers[card.code] = change.rest
        end
    end,
}
