--- Tests `refund --mistake`.
local priced = require "spec.shop.support.priced_house"

local h

local function last_entry() return table.remove(h:grants "ledger $o") end
local function take_back(payment) return ("refund $o --mistake --payment %d"):format(payment.entry) end

before_each(function() h = priced.new() end)

it("a payment that is taken back is due again, and counts as no refund", function()
    h:play "o = sell show-1 ann A1 --method card"
    local payment = last_entry()
    local settlement = h:grants(take_back(payment) .. " --dry-run").settlement
    assert.same({ 0, payment.amount }, { settlement.hand_back, settlement.due })
    local order = h:grants(take_back(payment), { paid = 0, balance = payment.amount, status = "booked" })
    assert.is_nil(order.refund_made)
    local entry = last_entry()
    assert.same({ "refund", "card", true, true, payment.entry },
        { entry.kind, entry.method, entry.correction, entry.mistake, entry.undoes })
    h:refuses(take_back(payment), { code = "CONFLICT" })
end)

it("neither it nor its refund can get another method", function()
    h:play "o = sell show-1 ann A1 --method card"
    h:grants(take_back(last_entry()))
    h:refuses("correct-method $o cash --refund " .. last_entry().entry, { code = "NOTFOUND" })
    h:play "pay $o --method cash"
    h:refuses("correct-method $o cash", { code = "NOTFOUND" })
    h:grants "correct-method $o card"
    assert.is_nil(last_entry().mistake)
    h:grants(take_back(last_entry()), { paid = 0 })
end)

it("a fee that the venue has kept stays", function()
    h:play "o = sell show-1 ann A1 A2 --method card\ncancel $o A2\nrefund $o"
    local balance = h:grants "add-seats $o A3".balance
    h:play "pay $o --method cash"
    h:grants(take_back(last_entry()), { balance = balance })
end)

it("only a whole payment that staff have recorded can be a mistake", function()
    h:play "o = sell show-1 ann A1 A2 --method card"
    local payment = last_entry()
    for _, words in ipairs { "", "100 --payment 1", "--payment 1 --owed", "--payment 1 --method cash" } do
        h:refuses("refund $o --mistake " .. words:gsub("payment 1", "payment " .. payment.entry), { code = "BADARG" })
    end
    h:play "cancel $o A2"
    h:refuses(take_back(payment), { code = "CONFLICT" })
    h:play "o = book show-1 bob A5 --method transfer --reference STATEMENT-1"
    h:refuses(take_back(last_entry()), { code = "CONFLICT" })
end)
