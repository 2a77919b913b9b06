local test = require "usher.test"

describe("ballot", function()
    local function new_house(seed)
        return test.house { rows = { "A stalls: ...." }, plugins = { "." }, seed = seed,
            events = { gala = { attributes = { ballot = true } }, plain = {} } }
    end

    --- Returns the command line that enters a guest into the ballot for two tickets.
    local function entry(name, email)
        return ('enter-ballot gala %s 2 {"name":"%s","email":"%s@example.com"}'):format(name, name, email or name)
    end

    it("accepts one entry for each guest and each address", function()
        local house = new_house()
        house:as { guest = "ann" }:grants(entry "ann")
        house:as { guest = "ann" }:refuses(entry("ann", "other"), { code = "DENIED" })
        house:as { guest = "bob" }:refuses(entry("bob", "ANN"), { code = "DENIED" })
        house:refuses((entry "cy":gsub("gala", "plain")), { code = "DENIED" })
    end)

    it("keeps guests from buying around the ballot", function()
        local ann = new_house():as { guest = "ann" }
        ann:refuses("hold gala ann A1", "ballot/by_lot")
        ann:grants "hold plain ann A1"
    end)

    it("books seats for random winners until the event is full", function()
        local first = {}
        for seed = 1, 20 do
            local house = new_house(seed)
            for _, name in ipairs { "ann", "bob", "cy" } do house:grants(entry(name)) end
            local winners = house:grants "draw-ballot gala 3"
            assert.is_true(#winners > 0 and #winners < 3)
            local order = house:order(winners[1].order)
            assert.same({ "booked", winners[1].email }, { order.status, order.contact.email })
            first[winners[1].name] = true
        end
        assert.same({ ann = true, bob = true, cy = true }, first)
    end)

    it("erases the entries of a forgotten customer", function()
        local house = new_house()
        house:grants(entry "ann")
        house:grants "forget ann"
        assert.same({}, house:grants("plugin-keys ballot").keys)
    end)
end)
