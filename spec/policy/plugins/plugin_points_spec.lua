-- Tests the views, checks and metrics of plugins, and the seat maps of guest forms.
local json = require "cjson"
local test = require "usher.test"

local function source(parts, name)
    return ('return plugin { name = %q, %s }'):format(name or "club", parts)
end

describe("a plugin", function()
    local house
    before_each(function() house = test.house { rows = { "A: ......" } } end)

    local function refused(text, message)
        house:refuses({ "install-plugin", json.encode { ["plugin.lua"] = text }, "--yes" },
            { code = "BADARG", message = message })
    end

    describe("with checks and metrics", function()
        it("reports under its own name, and cannot write or break the others", function()
            local granted = house:install(source [[
                checks = { stock = function(tx) return "error", "no programmes: " .. #tx:keys "", "order more" end,
                    writer = function(tx) tx:set("x", 1) end, vague = function() return "fine" end },
                metrics = { members = { help = "Members.", label = "tier",
                        run = function() return { gold = 2, ['a"} 1 \\'] = 0.5 } end },
                    visits_total = { help = "Visits.", type = "counter", run = function() return 7 end },
                    forged = { help = "", label = "x", run = function() return { ["a\nusher_leader 0"] = 1 } end },
                    huge = { help = "", label = "x", run = function()
                        local all = {}
                        for i = 1, 101 do all["k" .. i] = i end
                        return all
                    end } }]]).grants
            assert.same({ "read", "checks", "metrics" }, { granted[1].kind, granted[2].kind, granted[3].kind })
            house:install(source('metrics = { total = { help = "Other.", run = function() return 1 end } }',
                "club-visits"))
            local rows, found = house:grants "plugin-checks", {}
            assert.same({ check = "club/stock", status = "error", text = "no programmes: 0", advice = "order more" },
                rows[1])
            for i = 2, #rows do found[i - 1] = rows[i].status .. " " .. rows[i].check end
            assert.same({ "warn club/vague", "warn club/writer", "warn club/forged", "warn club/huge" }, found)
            assert.is_nil(house:plugin_data("club", "x"))
            local text = house:grants("plugin-metrics").text
            assert.same([[
usher_x_club_members{plugin="club",tier="a\"} 1 \\"} 0.5
usher_x_club_members{plugin="club",tier="gold"} 2
usher_x_club_visits_total{plugin="club"} 7
usher_x_club_visits_total{plugin="club-visits"} 1
]], (text:gsub("#[^\n]*\n", "")))
            assert.equal(1, select(2, text:gsub("# TYPE usher_x_club_visits_total counter\n", "")))
        end)

        it("is stopped if one never ends, and sales go on", function()
            house:install(source "checks = { spin = function() while true do end end }")
            house:refuses("plugin-checks", { code = "INTERNAL", message = "club" })
            house:grants "book 1 ann A1"
        end)

        it("declares them properly", function()
            refused(source 'metrics = { ["a b"] = { help = "", run = print } }', "is not a name")
            refused(source 'metrics = { a = { help = "x\\ny", run = print } }', "one line")
            refused(source 'metrics = { a = { help = "", label = "plugin", run = print } }', "other than 'plugin'")
        end)
    end)
end)
