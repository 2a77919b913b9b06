-- Tests the views, checks and metrics of plugins, and the seat maps of guest forms.
local json = require "cjson"
local test = require "usher.test"

local function source(parts, name)
    return ('return plugin { name = %q, %s }'):format(name or "club", parts)
end

local function view(body, more)
    return source(([[commands = { command { name = "act", run = print },
        command { name = "show", view = { place = "menu", title = "Club" }, %s
            run = function(tx, req) %s end } }]]):format(more or "", body))
end

describe("a plugin", function()
    local house
    before_each(function() house = test.house { rows = { "A: ......" } } end)

    local function refused(text, message)
        house:refuses({ "install-plugin", json.encode { ["plugin.lua"] = text }, "--yes" },
            { code = "BADARG", message = message })
    end

    describe("with a view", function()
        it("returns blocks to managers, from either VM", function()
            local blocks = [[return { "Hello", false, { "table", columns = { { en = "Fee" }, "" },
                rows = { { { "money", amount = 5, currency = "EUR" }, false } } },
                { "form", command = "act", button = "Go", fields = { { "n", "int", max = 3 } } } }]]
            local installed = house:install(view(blocks, 'options = { { "first-day", "string" } },'))
            assert.same({ kind = "views", names = { "show (menu)" } }, installed.grants[#installed.grants])
            assert.same({ { plugin = "club", command = "show", place = "menu", title = "Club",
                takes = { "first_day" } } }, house:grants "plugin-views")
            local shown = house:as { access = "client", staff_role = "manager" }:grants("show").blocks
            assert.same({ "Hello", { type = "table", columns = { { en = "Fee" }, "" },
                rows = { { { type = "money", amount = 5, currency = "EUR" }, "" } } } }, { shown[1], shown[2] })
            assert.equal("number", shown[3].fields[1].type)
            house:as { access = "client", staff_role = "cashier" }:refuses("show", { code = "NOPERM" })
            house:install(view(blocks, 'kind = "node",'))
            assert.same(shown, house:node_command("show").blocks)
            house:grants "change-plugin club disable"
            assert.same({}, house:grants "plugin-views")
        end)

        it("cannot use the viewer's login, or change anything when it is opened", function()
            for block, message in pairs {
                ['{ "form", command = "cancel", button = "Save" }'] = "command must be one of the plugin's own",
                ['{ "link", text = "x", view = "act" }'] = "view must be one of the plugin's views",
                ['{ "link", text = "x", route = "/../../staff/door/CODE" }'] = "route must be the path",
                ['{ "link", text = "x", route = "/%2E%2e/other/" }'] = "route must be the path",
                ['{ "link", text = "x", href = "javascript:1" }'] = "unknown key 'href'",
                ['{ "html", text = "<b>" }'] = "unknown type 'html'",
                ['tx:set("seen", true)'] = "read",
            } do
                house:install(view(("return { %s }"):format(block)))
                house:refuses("show", { code = "INTERNAL", message = message })
            end
            assert.is_nil(house:plugin_data("club", "seen"))
        end)

        it("has pickers", function()
            local function install(fields)
                house:install(([[return plugin { name = "club", commands = { command { name = "show",
                    view = { place = "menu", title = "Club" },
                    run = function() return { { "form", button = "Go", fields = { %s } } } end } } }]])
                    :format(fields))
            end
            install '{ "dates", "event", many = true, default = { "1" } }, { "p", "prices", of = "dates" }'
            assert.same({ { name = "dates", type = "event", label = "dates", many = true, default = { "1" },
                required = false }, { name = "p", type = "prices", label = "p", of = "dates", required = false } },
                house:grants("show").blocks[1].fields)
            for fields, message in pairs {
                ['{ "p", "prices" }'] = "either event or of",
                ['{ "a", "string" }, { "p", "seats", of = "a" }'] = "an earlier field of type event",
                ['{ "a", "event", default = { "1" } }'] = "default must be",
                ['{ "a", "customer", mny = true }'] = "unknown key 'mny'",
                ['{ "a", "zone" }, { "a", "string" }'] = "the same name",
            } do
                install(fields)
                house:refuses("show", { code = "INTERNAL", message = message })
            end
        end)

        it("shows a default that is beyond its field's limits", function()
            house:install [[local FORM = { "form", button = "Go", fields = { { "a", "int", max = 9, default = 10 },
                    { "b", "string", max = 2, default = "long" } } }
                return plugin { name = "club", usher = "0.5", commands = { command { name = "show",
                    view = { place = "menu", title = "Club" }, run = function() return { FORM } end } } }]]
            for _ = 1, 2 do
                local fields = house:grants("show").blocks[1].fields
                assert.same({ 10, "long" }, { fields[1].default, fields[2].default })
            end
        end)

        it("is told where its mistakes are", function()
            for block, message in pairs {
                ['"a", nil, "b"'] = "is nil",
                ['{ "table", columns = { "a" }, rows = { { 1 }, { 1, 2 } } }'] = "has 2 cells instead of 1",
                ['{ "facts", rows = { { "a", { "heading", text = "b" } } } }'] = "a cell cannot contain a heading",
                ['{ "money", amount = 1.5 }'] = "amount must be an integer",
                ['{ "link", text = "x" }'] = "exactly one of",
                ['{ "form", button = "x", fields = { { "a", "colour" } } }'] = "the type must be",
                ['"\\xff"'] = "must be text in UTF",
            } do
                house:install(view(("return { %s }"):format(block)))
                house:refuses("show", { code = "INTERNAL", message = message })
            end
            house:install(view 'return nil, "no such season", "NOTFOUND"')
            house:refuses("show", { code = "NOTFOUND" })
            refused(view "":gsub('"menu"', '"door"'), "place must be")
        end)

        it("such as blocklist pages through its data", function()
            house:install "blocklist"
            for i = 100, 200 do house:grants("blocklist add c" .. i) end
            local first = house:grants("blocklist-all").blocks
            assert.same({ 100, { after = "c199" } }, { #first[2].rows, first[3].values })
            local rows = house:grants("blocklist-all --after c199").blocks[2].rows
            assert.same({ 1, { verb = "remove", customer = "c200" } }, { #rows, rows[1][2].values })
        end)
    end)

    describe("with a seat map in a guest form", function()
        local function field(map, args, names)
            house:install(source(([[commands = { command { name = "pick", run = print, args = { %s },
                guest = { args = { %s }, form = { details = function() return { maps = { seats = %s } } end } } } }]])
                :format(args or '{ "event", "event" }, { "seats", "seat", many = true }', names or '"event", "seats"',
                    map)))
            local forms, rejection = house:run "guest-forms 1"
            return forms and forms[1].fields[#forms[1].fields] or rejection.message
        end

        it("takes the map from the form's event, or from a series", function()
            assert.same({ name = "seats", type = "seats", label = "Seats", required = true, min = 1, max = 10,
                event = "event" }, field "{}")
            house:grants { "add-event", "2", house:grants("event 1").chart }
            local series = field '{ events = { "2", "1" }, max = 2 }'
            assert.same({ { "2", "1" }, "2:", 2 }, { series.events, series.prefix, series.max })
            local single = field("{ any = true }", '{ "seats", "string" }', '"seats"')
            assert.same({ { "1" }, 1, true }, { single.events, single.max, single.any, single.prefix })
        end)

        it("is told what is wrong with the map", function()
            house:grants { "add-event", "other", '[{"row":"Z","seats":2}]' }
            assert.matches("different seating charts", field '{ events = { "1", "other" } }')
            assert.matches("no event 'gone'", field '{ events = { "gone" } }')
            assert.matches("ascending", field "{ min = 3, max = 2 }")
            assert.matches("unknown key 'event'", field '{ event = "1" }')
            assert.matches("not in guest.args", field("{}", '{ "event", "event" }', '"event"'))
        end)
    end)
end)
