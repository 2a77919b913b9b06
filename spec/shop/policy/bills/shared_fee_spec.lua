--- A fee per order has the tax of its whole amount, however many tickets share it.
local priced = require "spec.shop.support.priced_house"

local LIST = [[{"currency":"EUR","prices":{"default":"6"},"fees":[{"text":"Fee","amount":"1.50","per":"order"}],
    "taxes":[{"text":"VAT","percent":20,"included":%s}]}]]

for included, tax in pairs { ["true"] = 25, ["false"] = 30 } do
    it("a class pays the right tax on its fee, with included = " .. included, function()
        local h = priced.new()
        priced.add_production(h, "moon", LIST:format(included), 1)
        local order = h:grants "sell moon-1 school FLOOR*22 --method cash".order
        local function fee_tax()
            local sum = 0
            for _, line in ipairs(h:grants("bill " .. order).lines) do
                if line.kind == "fee" then sum = sum + line.gross - line.net end
            end
            return sum
        end
        assert.equal(tax, fee_tax())
        h:grants(("add-seats %s FLOOR*14"):format(order))
        assert.equal(tax, fee_tax())
        h:grants("cancel " .. order)
        assert.equal(0, fee_tax())
    end)
end
