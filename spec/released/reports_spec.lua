--- The reports of days on which version 0.3.0 sold the tickets.
local recordings = require "spec.support.recordings"
local release = require("spec.support.released")[3]

local POLICY = [[return policy { price = function() return 4000 end, codes = {},
    charges = { { text = "Fee", per = "order", price = 200 }, { text = "VAT", percent = 25, included = true } } }]]

describe("reports after an upgrade from version 0.3.0", function()
    it("keep the rows of past days, and do not guess their taxes or gift cards", function()
        local c, seen
        local function past(name, ...) return c:must(1, name, "--from", "2025-05-01", "--to", "2025-05-01", ...) end
        local function reports() return { past "sales", past "takings", past("sales", "--csv") } end
        c, seen = recordings.upgraded(release, "reports", {}, function(old)
            c = old
            c:must(1, "deploy-policy", POLICY)
            for _, id in ipairs { "1", "2" } do
                c:must(1, "add-event", id, '[{"row":"A","seats":9}]', "--currency", "EUR")
            end
            c:must(1, "set-code", "CARD", "gift-card", "--amount", "5000", "--currency", "EUR")
            local order = c:must(1, "book", "1", "ann", "A1", "2:A1", "--booked-at", "2025-05-01T10:00:00Z").order
            return { order, reports() }
        end)
        finally(function() c:close() end)
        local order, before = table.unpack(seen)
        c:must(1, "cancel", order) -- This writes an opening entry.

        assert.same(before, reports())
        local tax, journal = past "tax", past "journal"
        assert.same({ 1, "not_recorded", 8200 }, { #tax, tax[1].kind, tax[1].gross, tax[1].tax })
        assert.same({ 2, "not_recorded", 8200 }, { #journal, journal[1].kind, journal[1].gross })
        local recent = c:must(1, "tax", "--from", "yesterday")
        assert.same({ 1, 0, -1640, -8200 }, { #recent, recent[1].sold_tax, recent[1].cancelled_tax, recent[1].gross })
        local both = c:must(1, "sales", "--from", "2025-05-01", "--by", "currency")[1]
        assert.same({ 0, -8200, 8200 }, { both.total, both.gross, both.not_recorded })
        assert.equal(1, c:must(1, "liabilities", "--day", "yesterday")[1].uncertain_cards)
    end)
end)
