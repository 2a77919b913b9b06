--- A shop does not begin to give tickets on credit because its payment provider is disabled.
local test = require "usher.test"

local ANN = "guest-" .. ("a"):rep(32)
local CONFIRM = [[confirm %s --metadata '{"name":"Ann","email":"ann@example.org","consent":true}']]

describe("with a disabled payment provider", function()
    local house, guest

    local function confirm(seat) return CONFIRM:format(guest:grants(("hold 1 %s %s"):format(ANN, seat)).order) end

    before_each(function()
        house = test.house { rows = { "A: ...." }, events = { ["1"] = { currency = "EUR" } },
            policy = "return policy { price = function(_, _, seat) return seat.label == 'A4' and 0 or 2000 end }",
            user = { name = "desk", access = "admin" } }
        house:install("lua/plugins/transfer", { holder = "Theatre", iban = "DE02120300000000202051" })
        house:grants "change-plugin transfer disable"
        guest = house:as { guest = ANN }
    end)

    it("a guest books only free tickets, and staff book on credit", function()
        guest:grants(confirm "A4")
        guest:refuses(confirm "A1", "online_payment")
        house:grants "book 1 bob A2 --unpaid"
    end)

    it("a guest books unpaid if the provider allows payment at the door", function()
        house:grants "change-plugin transfer set --set pay_at_door=true"
        guest:grants(confirm "A1")
    end)

    it("a guest books unpaid once the provider is removed", function()
        house:grants "change-plugin transfer remove"
        guest:grants(confirm "A1")
    end)
end)
