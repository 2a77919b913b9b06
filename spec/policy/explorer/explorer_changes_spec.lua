-- Labels: slow
--- The explorer's search for closed sales and changed metadata, its advice, and its list of commands.
local core = require "usher.house.core"
local explorer = require "usher.house.explorer"

local function explore(fields)
    local report, findings, search = explorer.run { depth = 1, walks = 2, rows = { "A: ...." },
        policy = ('local rules = require "usher.rules"\nreturn policy { %s }'):format(fields) }
    local advice = {}
    for _, finding in ipairs(findings) do advice[finding.name] = finding.advice or "" end
    return advice, report, search
end

describe("the explorer", function()
    local CUTOFF = [[rules = { rule { name = "cutoff", %s
        check = function(tx, ask) return tx.now < ask.event.starts_at - 1800000 end } }]]

    it("moves into a date whose sale has ended", function()
        local advice, report = explore(CUTOFF:format 'on = "take",')
        assert.matches('add "reseat"', advice.cutoff)
        assert.matches("book 2 ann.*pass.*move", report)
        assert.same({}, (explore(CUTOFF:format "")))
    end)

    it("moves into a date that staff have closed, and advises nothing that the rule would ignore", function()
        local advice = explore [[rules = { rule { name = "boarding",
            check = function(tx, ask) return ask.verb ~= "take" or not tx:get(ask.event.id) end } },
            commands = { command { name = "depart", access = "operator", args = { { "event", "event" } },
                run = function(tx, req) tx:set(req.event.id, true) return {} end } }]]
        assert.same({ boarding = "Reject the last change with a hook." }, advice)
    end)

    it("changes the metadata on which a price depends", function()
        for _, condition in ipairs { "data.resident", 'data.vehicle == "van"', "(tonumber(data.length) or 0) > 600" } do
            local advice, report = explore(([[price = function(_, ask)
                local data = json.decode(ask.metadata or "{}")
                return %s and 900 or 500
            end]]):format(condition))
            assert.truthy(advice.metadata, report)
            assert.matches("cost 500, but 900", report)
        end
    end)

    it("advises `always` where that stops the sequence", function()
        local NO_DOGS = [[rules = { rule { name = "dogs", %s
            check = function(_, ask) return not json.decode(ask.metadata or "{}").dog end } }]]
        assert.matches('add on = "always"', explore(NO_DOGS:format "").dogs)
        assert.same({}, (explore(NO_DOGS:format 'on = "always",')))
        assert.matches('add on = "always"', explore("rules = { rules.party { min = 2 } }").party)
    end)

    it("tries its advice on a plugin, and lists the plugin's node commands", function()
        local report = explorer.run { depth = 2, walks = 0, rows = { "A: ...." }, plugin = [[return plugin {
            name = "pairs", rules = { rule { name = "two", check = function(_, ask) return #ask.seats > 1 end } },
            commands = { command { name = "ping-me", kind = "node", run = function() return {} end } } }]] }
        assert.matches('add on = "always"', report)
        assert.matches("node command[^\n]*ping%-me", report)
    end)

    it("names every write that a client can send", function()
        local _, report, search = explore ""
        local house, named = search.world.house, {}
        for list in report:gmatch "xplored[^:\n]*: ([^.]*)" do
            for name in list:gmatch "[%w-]+" do named[name] = true end
        end
        for _, text in ipairs(house.store:commands(house.vm)) do
            local command = core.json.decode(text)
            if command.access == "client" and not command.read then assert(named[command.name], command.name) end
        end
    end)
end)

it("under prices that follow demand, a seat that is added evades no price that a second order gets too", function()
    local _, _, search = require "spec.policy.explorer.explorer_setup".explore([[
        rules = { rules.max_per_customer(6) }, price = function(_, _, place)
            local counts = place.event.counts
            return 4000 + 400 * math.min((counts.held + counts.booked) * 10 // place.event.seats_total, 5)
        end]], { depth = 1, rows = { "A: ..............", "B: ......" } })
    local moves = {}
    for line in ("book 1 ann 1:A1, book 1 bob 1:A2..A7, add-seats $1 1:A8"):gmatch "[^,]+" do
        local words = require "usher.house.words".split(line)
        moves[#moves + 1] = { kind = words[1], words = words }
    end
    assert.is_nil(search:replay(moves))
end)
