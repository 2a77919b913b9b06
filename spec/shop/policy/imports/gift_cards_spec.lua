-- Labels: slow
-- Importing gift cards.
local setup = require "spec.shop.policy.imports.imports_setup"

local GUEST = setup.GUEST
local import, undo, says = setup.import, setup.undo, setup.says

local house
before_each(function() house = setup.open_house() end)

describe("an import of gift cards", function()
    local LONG = "K7Q2-M9XD-4TRB-8WZC"
    local function cards(balance, ...)
        return import("gift-cards", ("Code,Initial value,Balance,Expires\n%s,50.00,%s,2026-12-31\n1001,20,15.00,\n"
            .. "1002,20,0.00,\n"):format(LONG, balance), ...)
    end
    local function card(code) return house:grants("codes " .. code)[1] end

    it("makes the balances liabilities, and keeps what was spent", function()
        assert.same({ 2, 5500 }, cards "40.00"["Gift cards imported so far"])
        assert.same({ 1 }, cards "35.00".Changed)
        assert.equal(3500, house:grants(("codes %s --as-of %d"):format(LONG, house.now + 1))[1].left)
        assert.equal(0, house:as { guest = GUEST }:grants(("hold 1 %s A1 --code %s"):format(GUEST, LONG)).balance)
        assert.same({ 1 }, cards "30.00"["Kept as they are in Usher"])
        local undone = undo "gift-cards"
        assert.same({ 1, 1500 }, { undone.removed, card(LONG).left })
        assert.matches(card(LONG).code, undone.reasons[1], 1, true)
        house:refuses("codes 1001", { code = "NOTFOUND" })
    end)

    it("removes a card that the file lacks or that is empty now", function()
        cards "40.00"
        assert.same({ 1 }, cards "0.00".Removed)
        assert.same({ 1 }, import("gift-cards", "Code,Balance\n7,5", { missing = "remove" }).Removed)
        for _, code in ipairs { LONG, "1001" } do house:refuses("codes " .. code, { code = "NOTFOUND" }) end
    end)

    it("asks about an amount that may be the balance", function()
        local kind = require "features.imports.gift_cards_list"
        assert.equal("balance", require("usher.tables").read("Code,Value,Sisa\nA,50,20\n", kind).questions[1].field)
    end)

    it("leaves out a card that has expired", function()
        local file = "Code,Balance,Expires\n1,5,2020-01-31\n2,7,2099-01-31"
        assert.same({ 1, 700 }, import("gift-cards", file)["Gift cards imported so far"])
    end)

    it("takes a short code only at the counter, which can exchange it", function()
        says(cards "40.00", "Codes that are easy to guess: 1")
        local function answer(who, line)
            local order, rejection = who:run(line)
            return order and order.paid or rejection.message
        end
        assert.equal(0, answer(house:as { guest = GUEST }, ("hold 1 %s A1 --code 1001"):format(GUEST)))
        assert.equal(0, answer(house:as { access = "client" }, "hold 1 cy A2 --code 1001"))
        local cashier = house:as { staff_role = "cashier" }
        local order = cashier:grants "hold 1 di A3 --code 1001"
        assert.equal(1500, order.paid)
        cashier:refuses("exchange-gift-card 1001", { code = "CONFLICT" })
        house:grants("release " .. order.order)
        local new = cashier:grants "exchange-gift-card 1001"
        assert.same({ 0, 1500 }, { card "1001".left, new.left })
        assert.equal(1500, answer(house:as { guest = GUEST }, ("hold 2 %s A1 --code %s"):format(GUEST, new.code)))
        cashier:refuses("exchange-gift-card " .. LONG, { code = "CONFLICT" })
    end)

    it("takes long codes that count up for guessable, and overwrites no code of Usher's", function()
        house:grants "set-code GIFT-2026-0000-0002 gift-card --amount 700"
        local report = import("gift-cards", "Code,Balance\nGIFT-2026-0000-0001,5\nGIFT-2026-0000-0002,5\n")
        assert.same({ { 1 }, true, 700 },
            { report.Rejected, card "GIFT-2026-0000-0001".counter_only, card "GIFT-2026-0000-0002".left })
    end)
end)
