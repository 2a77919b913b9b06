-- Labels: slow first
--- Runs the examples of the guides, and those of the core's part on usher-core. See spec/support/manual.lua.
local manual = require "spec.support.manual"

--- Each page, the least number of examples that it has, and the setup that it assumes. Pages that continue each
--- other are separated by spaces.
local PAGES = {
    { "concepts/money.md:bills", 5 },
    { "concepts/waiting-list.md", 5 },
    { "operate/configure.md:profiles", 2 },
    { "operate/privacy.md", 6, manual.CINEMA },
    { "operate/retire.md", 4 },
    { "operate/sql.md", 6 },
    { "program/apply.md", 5, manual.CINEMA },
    { "program/best-seats.md", 3, manual.CINEMA },
    { "program/commands.md:custom-commands", 9, manual.CINEMA },
    { "program/console.md", 9, manual.CINEMA },
    { "program/hooks.md", 2, manual.CINEMA },
    { "program/lua.md:overview", 1, manual.CINEMA },
    { "program/node-scripts.md:nightly", 3 },
    { "program/plugins.md:plugins", 5, manual.CINEMA },
    { "program/plugins.md:test-plugin", 3 },
    { "program/prices.md:prices", 2 },
    { "program/prices.md:terms", 10 },
    { "program/routes.md:jobs", 4, manual.CINEMA },
    { "program/scratch.md", 4, manual.CINEMA },
    { "program/scripts.md:scripts", 2, manual.CINEMA },
    { "program/test-policy.md program/change-policy.md program/debug-policy.md", 16, manual.CINEMA },
    { "program/test-scripts.md", 5, manual.CINEMA },
    { "program/write-policy.md", 10, manual.CINEMA },
    { "reference/console.md", 1, manual.CINEMA },
    { "sell/codes.md", 4, manual.CINEMA },
    { "sell/high-demand.md:waiting-room", 12 },
    { "sell/move-in.md", 10 },
    { "sell/plugins.md:plugin-views", 3 },
    { "sell/policies.md:guests", 2, manual.CINEMA },
    { "sell/season.md:items", 4 },
    { "sell/season.md:price-lists", 1 },
    { "sell/season.md:season", 6 },
    { "start/any-seat.md:berths", 8 },
    { "start/any-seat.md:coach", 9 },
    { "start/any-seat.md:desks", 6 },
    { "start/any-seat.md:season", 5 },
}

describe("the examples", function()
    for _, entry in ipairs(PAGES) do
        local page, least, setup = table.unpack(entry)
        it("of " .. page .. " behave as shown", function()
            local paths = page:gsub("%S+", "docs/%0")
            local count = manual.follow(paths, setup, not page:find "^sell/" and manual.CORE or nil)
            assert.is_true(count >= least, count)
        end)
    end
end)
