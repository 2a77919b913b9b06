--- Tests the default policy's category behind a code.
local adjustable_default = require "features.policies.adjustable_default"
local test = require "usher.test"

local function house_with(policy)
    return test.house { policy = policy, rows = { "A: ." },
        charts = { ground = { areas = { { name = "HOME", category = "home", capacity = 9 },
            { name = "AWAY", category = "away", capacity = 9 } } } }, events = {} }
end

local FAN = "guest-" .. ("a"):rep(32)
local house, fan

before_each(function()
    local files = adjustable_default.files()
    files["setting_values.lua"] =
        'return { category_behind_code = "away", category_code = "ROVERS", category_only = true }'
    house = house_with(files)
    house:grants "add-event 1 ground"
    fan = house:as { guest = FAN }
end)

it("an order never has both ends, whenever the code is entered", function()
    local order = fan:grants(("hold 1 %s HOME*2"):format(FAN)).id
    local function seats(words) return ("set-seats %s %s"):format(order, words) end
    fan:grants(seats "HOME*1 --code ROVERS")
    fan:refuses(seats "HOME*1 AWAY*1 --code ROVERS", { rule = "only_category", seat = "HOME" })
    fan:grants(seats "AWAY*1 --code ROVERS")
    fan:refuses(seats "AWAY*1 HOME*1", { rule = "only_category", seat = "HOME" })
end)

it("the prices name the category", function()
    assert.same({ "away" }, fan:grants "prices 1".code_categories)
end)

it("the prices name no category that a channel has released, or that no code opens", function()
    house = house_with [[return policy { rules = { require("usher.rules").channels {
        { categories = { "away" }, keys = { "K" }, release = 1 },
        { categories = { "home" }, roles = { "club" } } } } }]]
    house:grants "add-event 1 ground"
    assert.is_nil(house:grants "prices 1".code_categories)
end)
