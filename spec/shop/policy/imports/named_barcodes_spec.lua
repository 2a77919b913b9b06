--- An imported barcode names its ticket in the commands that change an order.
local setup = require "spec.shop.policy.imports.imports_setup"

describe("an imported barcode", function()
    local house, order
    before_each(function()
        house = setup.open_house()
        setup.import("bookings", "Order,Event,Section,Price,Barcode\n7,1,Pit,10.00,99870\n7,1,Pit,20.00,99871\n"
            .. "7,1,Pit,30.00,99872\n8,1,Pit,10.00,55501\n")
        order = setup.order_of "99871"
    end)

    it("names exactly its standing ticket", function()
        house:grants { "cancel", order, "99871" }
        house:refuses("scan 99871 --event 1", { code = "DENIED" })
        house:refuses({ "cancel", order, "99871" }, { code = "NOTFOUND" })
        house:grants { "move", order, "99870", "A1" }
        house:grants("ticket 99870", { seat = "A1" })
        house:grants("ticket 99872", { seat = "PIT", status = "booked" })
    end)

    it("names nothing in another order, or for a client", function()
        house:refuses({ "cancel", order, "55501" }, { code = "NOTFOUND" })
        house:as { name = "app", access = "client" }:refuses({ "cancel", order, "99871" }, { code = "NOTFOUND" })
    end)
end)
