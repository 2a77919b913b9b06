--- The fields of each report's rows that are amounts of money. The node and the console write them as decimals.
local function words(text)
    local list = {}
    for word in text:gmatch "%S+" do list[#list + 1] = word end
    return list
end

return {
    takings = words "received refunded net test_net",
    sales = words [[ticket_prices charges total tickets_net tickets_gross items_net items_gross fees_net fees_gross
        discounts_net discounts_gross net tax gross gift_cards not_recorded test_gross tickets_tax items_tax fees_tax
        discounts_tax]],
    tax = words "gross sold_base sold_tax cancelled_base cancelled_tax base tax net test_tax test_gross",
    journal = words "gross net tax received",
    liabilities = words "total gift_cards refunds_owed expired test_refunds_owed",
}
