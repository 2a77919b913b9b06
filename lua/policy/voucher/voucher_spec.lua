local test = require "usher.test"

describe("a voucher", function()
    local house
    before_each(function()
        house = test.house { policy = "policy.lua", rows = { "A: ........" } }
        house:grants "voucher SPRING 1000"
    end)

    it("appears as a line of the order and can be used only once", function()
        local order = house:grants("hold 1 ann A1 --code SPRING", { price = 1500 })
        assert.same({ "Voucher SPRING", -1000 }, { order.lines[2].text, order.lines[2].total })
        house:refuses("hold 1 bob A2 --code SPRING", "voucher")
        house:grants("hold 1 bob A2 --code WINTER", { price = 2500 })
    end)

    it("becomes valid again when its order expires or is cancelled", function()
        house:grants "hold 1 ann A1 --code SPRING"
        house:pass "11m"
        house:grants "book 1 bob A1 --code SPRING"
        house:grants "cancel $bob"
        house:grants("book 1 cid A1 --code SPRING", { price = 1500 })
    end)

    it("stays with a moved order, and cannot be duplicated by a split", function()
        house:grants "book 1 ann A1 A2 --code SPRING"
        house:grants("move $ann A1 A5", { price = 4000 })
        house:refuses("split $ann A2", "voucher")
        house:grants("cancel $ann A2", { price = 1500 })
    end)
end)
