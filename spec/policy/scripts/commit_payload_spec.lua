--- Tests what the payload of the hook `commit` says about an entry.
local json = require "cjson"
local test = require "usher.test"

local SCRIPT = [[
on("commit", function(entry) append("commits", json.encode(entry) .. "\n") end)]]

describe("the payload of `commit`", function()
    local house
    before_each(function()
        house = test.house { rows = { "A: ........." } }
        house:script(SCRIPT)
    end)

    local function payload_of(line)
        house:grants(line)
        return json.decode(house:appended("commits"):match "([^\n]+)\n$")
    end

    local function reasons_of(line)
        local words = {}
        for i, change in ipairs(payload_of(line).changes) do
            words[i] = ("%s %s%s"):format(change.seat, change.to, change.reason and " " .. change.reason or "")
        end
        return table.concat(words, ", ")
    end

    it("tells moves from sales, and gives a single seat the reason of a whole order", function()
        local ann, bob = house:run("book 1 ann A1 A2 A3").order, house:run("hold 1 bob A6 A7 A8").order
        assert.equal("A3 free cancelled", reasons_of(("cancel %s A3"):format(ann)))
        assert.matches("A8 free released$", reasons_of(("release %s A8"):format(bob)))
        assert.equal("A2 free moved, A4 booked moved", reasons_of(("move %s A2 A4"):format(ann)))
        assert.equal("A5 booked", reasons_of(("add-seats %s A5"):format(ann)))
        assert.equal("A5 free moved, A5 booked moved", reasons_of(("split %s A5"):format(ann)))
        assert.equal("A7 free released", reasons_of(("set-seats %s A6"):format(bob)))
        assert.equal("A6 free moved, A7 held, A8 held moved", reasons_of(("set-seats %s A7 A8"):format(bob)))
        local eve = house:run("book 1 eve A9").order
        for change in reasons_of(("swap %s A1 %s A9"):format(ann, eve)):gmatch "[^,]+" do
            assert.matches("moved$", change)
        end
    end)

    it("names the orders and events that change without their seats", function()
        local order = house:run("book 1 ann A1").order
        for _, line in ipairs { "give %s bob", [[set-order %s --metadata '{"a":1}']], "forget bob" } do
            assert.same({ order }, payload_of(line:format(order)).orders, line)
        end
        local payload = payload_of "close-event 1"
        assert.same({ { "1" }, {} }, { payload.events, payload.orders })
    end)
end)
