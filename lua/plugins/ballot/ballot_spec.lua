local test = require "usher.test"

local POLICY = [[
local rules = require "usher.rules"
return policy { price = rules.price_zones { default = 2000 }, rules = { rules.max_per_customer(1) } }
]]

describe("ballot", function()
    local house
    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: ..." },
            events = { final = { attributes = { ballot = true } }, friendly = {} } }
        house:install "."
    end)

    ---Returns the command line that enters a customer, by default with the address CUSTOMER@example.com.
    ---@param customer string
    ---@param email string?
    ---@return string
    local function entry(customer, email)
        local line = [[enter-ballot final %s '{"email":"%s","consent":true}']]
        return line:format(customer, email or customer .. "@example.com")
    end

    ---Enters the ballot as a guest.
    ---@param customer string
    local function enter(customer) house:as { guest = customer }:grants(entry(customer)) end

    it("shows its form only for events with a ballot", function()
        local form = house:grants("guest-forms final")[1]
        assert.same({ "Enter the ballot", "Enter" }, { form.title, form.button })
        assert.same({}, house:grants "guest-forms friendly")
        house:refuses([[enter-ballot friendly ann '{"email":"ann@example.com"}']], { message = "no open ballot" })
    end)

    it("accepts one entry for each address", function()
        house:as { guest = "ann" }:grants(entry "ann", { message = "You are in the ballot." })
        house:as { guest = "bob" }:refuses(entry("bob", "ANN@example.com"), { code = "CONFLICT" })
    end)

    it("accepts entries only from guests", function()
        house:refuses(entry "ann", { message = "in the shop" })
    end)

    it("stops only guests from buying directly", function()
        local guest = house:as { guest = "ann" }
        guest:refuses("hold final ann A1", "ballot/ballot-only")
        guest:refuses("wait final ann 1", "ballot/ballot-only")
        guest:grants "hold friendly ann A1"
        guest:refuses("set-seats $ann final:A1", "ballot/ballot-only")
        house:grants "book final bob A1"
    end)

    it("books an unpaid ticket for each winner, and draws no entry twice", function()
        enter "ann"
        enter "bob"
        local first, second = house:grants "draw-ballot final 1", house:grants "draw-ballot final 5"
        assert.same({ 1, 1 }, { #first, #second })
        assert.not_equal(first[1].email, second[1].email)
        local order = house:order(first[1].order)
        assert.same({ "booked", 2000, first[1].email }, { order.status, order.balance, order.contact.email })
        house:as { guest = "ann" }:refuses(entry "ann", { code = "CONFLICT" })
    end)

    it("draws no wheelchair space or companion seat, and keeps the remaining entries", function()
        house = test.house { rows = { "A: wc." }, events = { final = { attributes = { ballot = true } } } }
        house:install "."
        enter "ann"
        enter "bob"
        local winners = house:grants "draw-ballot final 2"
        assert.equal(1, #winners)
        house:refuses("draw-ballot final 1", { code = "TAKEN" })
        house:grants("cancel " .. winners[1].order)
        assert.equal(1, #house:grants "draw-ballot final 1")
    end)

    it("skips an entry that a rule rejects", function()
        house:grants "book final ann A1"
        enter "ann"
        enter "bob"
        local winners = house:grants "draw-ballot final 2"
        assert.same({ 1, "bob@example.com" }, { #winners, winners[1].email })
    end)

    it("stops when the seats run out", function()
        for i = 1, 1100 do enter("c" .. i) end
        assert.equal(3, #house:grants "draw-ballot final 10")
        house:refuses("draw-ballot final 1", { code = "TAKEN" })
    end)

    it("erases the entries of a forgotten customer", function()
        enter "ann"
        enter "anna"
        house:grants "forget ann"
        assert.equal(1, #house:records("ballot", "entry"))
        assert.equal("anna@example.com", house:grants("draw-ballot final 2")[1].email)
    end)
end)
