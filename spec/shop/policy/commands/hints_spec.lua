--- The core's rejections point to the shop's commands, through `hint` in engine/order_features.lua.
local test = require "usher.test"

local POLICY = [[return policy { price = function() return 1000 end,
    questions = { { "note", "string", label = "Note" } },
    commands = { command { name = "lock", summary = "Lock", args = { { "order", "order" } }, run = function(tx, req)
        tx:set_order_field(req.order, "payment_lock", { expires_at = tx.now + 60000 })
        return {}
    end } } }]]

it("a rejection names the command that helps", function()
    local house = test.house { policy = POLICY, rows = { "A: ...." }, events = { ["1"] = { currency = "EUR" } } }
    local function names(command, line) assert.matches(command, house:refuses(line).hint, 1, true) end
    names("`questions EVENT`", [[hold 1 ann A1 --answers '{"other":"x"}']])
    house:play "hold 1 ann A1\nhold 1 bob A2"
    names("set-answers", "confirm $ann $bob --answers {}")

    house:grants [[set-item mug '{"name":"Mug","price":500,"currency":"EUR"}']]
    local items = house:grants "sell-items cy mug --method cash".order
    names("cancel-items", ("goodwill %s 900 --reason Sorry"):format(items))

    house:grants "lock $ann"
    names("expire-payment", "give $ann cy")
    house:play "confirm $bob\nlock $bob"
    names("expire-payment", "goodwill $bob 100 --reason Sorry")
end)
