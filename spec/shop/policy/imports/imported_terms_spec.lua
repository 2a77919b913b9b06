--- An imported ticket has the terms that a sale would have given it.
local priced = require "spec.shop.support.priced_house"
local setup = require "spec.shop.policy.imports.imports_setup"

local house
before_each(function()
    house = setup.open_house { rows = { "A: .." }, now = "2027-01-01 10:00", policy = "return policy {}" }
    house:grants { "add-chart", "big", '[{"row":"A","seats":8},{"row":"B","seats":8,"category":"best"}]' }
    priced.add_production(house, "show", priced.LIST, 2)
end)

local function import(rows) setup.import("bookings", "Order;Seats;Price;Barcode\n" .. rows, { event = "show-1" }) end
local function costs(change, barcode, price)
    house:grants(change:format(house:grants(("ticket %s --event show-1"):format(barcode)).order), { price = price })
end

describe("an import", function()
    it("makes a ticket without a price a free one", function()
        import "1;A1;0;old-1"
        costs("move %s A1 A2", "old-1", 0)
    end)

    it("keeps a ticket's price through a change of type and back", function()
        house:install "usher:invoices"
        house:grants "set-seller Playhouse Quay 20095 Hamburg DE DE123456789 --zone UTC"
        import "1;A1;25.00;old-1"
        house:grants { "set-price-list", "show", (priced.LIST:gsub('"20"', '"22"')) }
        costs("change-type %s A1=child --reason age", "old-1", 2000)
        costs("change-type %s A1 --reason mistake", "old-1", 2500)
        assert.same({}, house:grants("my-invoices " .. house:grants "ticket old-1 --event show-1".order))
    end)

    it("gives a subscriber the series' price, which stays in a move by one seat", function()
        house:install "usher:subscriptions"
        house:grants "set-series all All 'default=70; default/child=30' show-1 show-2"
        setup.import("subscribers", "Series,Name,Seat,Price,Barcode\nall,Bo Lind,A5,50.00,card-1")
        costs("move %s show-1:A5 show-1:A6", "card-1", 5000)
        costs("change-type %s show-1:A6=child --reason age", "card-1", 2500 + 1500)
        costs("change-type %s show-1:A6 --reason mistake", "card-1", 5000)
        costs("move %s show-1:A6 show-1:B6", "card-1", 2500 + 6820)
    end)

    describe("at a venue with an order fee and VAT", function()
        before_each(function()
            house:grants { "set-price-list", "show", [[{"currency":"EUR","prices":{"default":"40"},
                "fees":[{"text":"Order fee","amount":"2","per":"order"}],
                "taxes":[{"text":"VAT","percent":25,"included":true}]}]] }
        end)

        it("has paid that fee", function()
            import "1;A1;40.00;old-1"
            costs("move %s A1 A2", "old-1", 4000)
            costs("move %s A2 show-2:A2", "old-1", 4000)
        end)

        it("of a single booking has paid both, so that a move is taxed on its difference", function()
            house:play "o = import-booking show-1 ann 7 A1 A2 --price 6001 --booked-at 2026-12-01T10:00Z --method card"
            local before = house:grants "bill $o".tax
            house:grants("move $o A1 A3", { price = 6001 })
            house:grants("move $o A3 show-2:A3", { price = 7001 })
            assert.same({ 1200, 1400 }, { before, house:grants "bill $o".tax })
        end)
    end)

    it("reads a list of barcodes in brackets", function()
        import "1;A1, A2;50.00;[11, '22']\n2;A3;25.00;[33]"
        for _, code in ipairs { "11", "22", "33" } do house:grants(("scan %s --event show-1"):format(code)) end
    end)
end)
