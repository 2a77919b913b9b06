--- Tests `correct-method --refund`.
local priced = require "spec.shop.support.priced_house"

it("a refund's method is corrected once, and can be corrected back", function()
    local h = priced.new()
    h:play "o = sell show-1 ann A1 A2 --method card\ncancel $o A2\nrefund $o --method cash"
    --- Returns the money of each method, the number of entries that are corrections, and the last entry.
    local function books()
        local sums, marked, entries = { cash = 0, card = 0 }, 0, h:grants "ledger $o"
        for _, entry in ipairs(entries) do
            local sign = ({ payment = 1, refund = -1 })[entry.kind]
            if sign then sums[entry.method] = sums[entry.method] + sign * entry.amount end
            marked = marked + (entry.correction and 1 or 0)
        end
        return sums, marked, entries[#entries].entry
    end
    local before, _, refund = books()
    h:grants("correct-method $o card --refund " .. refund, { paid = 4840, balance = 0 })
    assert.same({ { cash = 0, card = 4840 }, 2, refund + 2 }, { books() })
    h:refuses("correct-method $o card --refund " .. refund, { code = "NOTFOUND" })
    h:refuses("correct-method $o card", { code = "NOTFOUND" })
    h:grants("correct-method $o cash --refund " .. refund + 2, { paid = 4840, balance = 0 })
    assert.same({ before, 4, refund + 4 }, { books() })
    h:play "cancel $o\nrefund $o"
    assert.same({ cash = -4400, card = 4840 }, (books()))
end)
