--- Runs the examples of the guides to policies, scripts and the command line. See spec/support/manual.lua.
local manual = require "spec.support.manual"

--- Each page, the least number of examples that it has, and the setup that it assumes.
local PAGES = {
    { "concepts/consistency", 3, manual.CINEMA },
    { "guides/best-seats", 3, manual.CINEMA },
    { "guides/bills", 5 },
    { "guides/codes", 4, manual.CINEMA },
    { "guides/command-line", 6, manual.CINEMA },
    { "guides/console", 4, manual.CINEMA },
    { "guides/custom-commands", 6, manual.CINEMA },
    { "guides/debug-policy", 3, manual.CINEMA },
    { "guides/deploy-policy", 6, manual.CINEMA },
    { "guides/plugins", 8, manual.CINEMA },
    { "guides/write-plugin", 4, manual.CINEMA },
    { "guides/test-plugin", 3 },
    { "guides/guests", 2, manual.CINEMA },
    { "guides/hoarding", 2, manual.CINEMA },
    { "guides/items", 6 },
    { "guides/jobs", 5, manual.CINEMA },
    { "guides/policy-hooks", 5, manual.CINEMA },
    { "guides/prices", 8 },
    { "guides/price-lists", 4 },
    { "guides/privacy", 6, manual.CINEMA },
    { "guides/scripts", 2, manual.CINEMA },
    { "guides/season", 11 },
    { "guides/test-policy", 7 },
    { "guides/undo-removal", 8 },
    { "guides/waiting-list", 6 },
    { "guides/waiting-room", 12 },
    { "guides/write-policy", 10, manual.CINEMA },
}

describe("the examples", function()
    for _, entry in ipairs(PAGES) do
        local page, least, setup = table.unpack(entry)
        it("of " .. page .. " behave as shown", function()
            local count = manual.follow("docs/" .. page .. ".md", setup)
            assert.is_true(count >= least, count)
        end)
    end
end)
