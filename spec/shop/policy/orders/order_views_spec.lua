--- Tests which details of an order door staff and guests see.
local json = require "cjson"
local test = require "usher.test"

local POLICY = [[return policy {
    questions = { { "note", "string", label = "Note" } },
    codes = {
        ["PERSONAL-7Q4K-ZZ91"] = { kind = "voucher", percent = 50, uses = 5 },
        ANN50 = { kind = "voucher", percent = 50, uses = 5 },
    },
    price = function() return 1000 end,
    commands = { command { name = "cloakroom", access = "operator", staff_role = "door",
        args = { { "order", "order" } }, run = function(_, req) return { order = req.order, hook = 7 } end } },
}]]

describe("an order", function()
    local house, door
    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: ........" } }
        door = house:as { staff_role = "door" }
    end)

    it("shows door staff a name, but no other personal details", function()
        local order = house:grants([[book 1 ann@secret.example '{"seat":"A1","data":{"passport":"secret"}}'
            --metadata '{"name":"Ann","email":"ann@secret.example","street":"secret"}'
            --answers '{"note":"secret"}']]).order
        house:grants(("set-contact %s --phone 0207946000"):format(order))
        local code = house:grants("tickets " .. order).tickets[1].code
        for _, line in ipairs { "order " .. order, "lookup-orders " .. order, "cloakroom " .. order, "scan " .. code,
            "admissions 1", "admit " .. order .. " --undo" } do
            local text = json.encode(door:grants(line))
            assert.falsy(text:find "secret" or text:find "0207946000", line .. ": " .. text)
        end
        local seen = door:grants("order " .. order)
        assert.same({ order, "booked", { name = "Ann" }, { name = "Ann" }, "A1", 0 },
            { seen.order, seen.status, seen.contact, seen.metadata, seen.seats[1].seat, seen.balance })
        assert.equal("0207946000", house:as { staff_role = "cashier" }:grants("order " .. order).contact.phone)
    end)

    it("shows guests and door staff at most the last four characters of a voucher", function()
        local ann = house:as { guest = "ann" }
        assert.equal("Voucher", ann:grants("hold 1 ann A2 --code ANN50").lines[2].text)
        local order = house:grants("book 1 ann A1 --code PERSONAL-7Q4K-ZZ91").order
        assert.equal("Voucher ZZ91", ann:grants("confirm " .. order).lines[2].text)
        house:grants("cancel " .. order) -- The voucher has this use again.
        local whole = house:grants("order " .. order)
        assert.equal("Voucher PERSONAL-7Q4K-ZZ91", whole.lines[2].text)
        whole.lines[2].text, whole.refund_made = "Voucher ZZ91", 500 -- Only guests get `refund_made`.
        assert.same(whole, ann:grants("order " .. order))
        assert.same(whole.lines, door:grants("order " .. order).lines)
        assert.falsy(json.encode(house:as { guest = "ann", access = "operator" }:grants "orders"):find "PERSONAL")
    end)
end)
