--- The pages show the right amount in every currency, and the right time in every zone.
local play = require "spec.page.support.play"
local theatre = require "spec.page.support.theatre"

describe("the pages", function()
    local c
    setup(function()
        c = theatre.open { n = 1,
            policy = 'return policy { price = require("usher.rules").price_zones { default = 450000 } }' }
    end)
    teardown(function() c:close() end)

    it("use the ISO 4217 exponent of every currency", function() play(c, "buyer/local", "currencies") end)
end)
