--- The code that version 0.9.0 has stored either sells as it did, or the upgrade check names the lines to change.
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"
local stored = require "spec.released.stored_code"

local release = releases[9]

local GROUP_PRICE = [[return policy { usher = "0.8",
    price = function(_, ask) return ask.size >= 3 and 3500 or 4000 end,
}]]
local REQUIRES_INTERNAL = [[local calendar = require "engine.calendar"
return policy { usher = "0.8", price = function() return calendar and 4000 end }]]

local SETTINGS = { transfer = { "holder=The Playhouse", "iban=DE02120300000000202051" }, blocklist = { "message=no" } }

local function add_events(c)
    for _, id in ipairs { "1", "2" } do
        c:must(1, "add-event", id, "A 1-20", "--currency", "EUR", "--attributes", '{"start":"2099-03-05T19:30Z"}')
    end
end

local function sell(c, customer, ...) return c:must(1, "book", "1", customer, "--method", "card", ...).order end

--- Returns the IDs of the orders by their customers, and all that the release shows of them.
local function outcome(c, ids)
    local shown = {}
    for customer, id in pairs(ids) do shown[customer] = recordings.show_order(c, id) end
    return { ids = ids, shown = shown }
end

local SCENES = {}

SCENES["harmless-policy"] = function(c)
    add_events(c)
    stored.deploy(c, GROUP_PRICE)
    local ids = { ann = sell(c, "ann", "A1", "A2", "A3"), bob = c:must(1, "hold", "1", "bob", "A4").order }
    stored.deploy(c, stored.HARMLESS)
    for _, name in ipairs(releases.names_in(release, "lua/plugins")) do
        local words = { "install-plugin", name, "--yes" }
        for _, setting in ipairs(SETTINGS[name] or {}) do words[#words + 1] = "--set=" .. setting end
        process.wait_for(name .. " is installed", 30, function() return c:call(1, table.unpack(words)) end)
    end
    ids.cid = sell(c, "cid", "A5", "A6", "2:A1", "2:A2")
    return outcome(c, ids)
end

SCENES["price-by-size"] = function(c)
    add_events(c)
    stored.deploy(c, stored.READS_SIZE)
    return outcome(c, { ann = sell(c, "ann", "A1", "A2", "2:A1", "2:A2") })
end

SCENES["deleted-forms"] = function(c)
    add_events(c)
    stored.deploy(c, stored.CALLS_TAKE)
    stored.install(c, stored.CALLS_FINISH)
    local ids = { ann = sell(c, "ann", "A1", "A2"), door = c:must(1, "walk-in", "1", "A3").order,
        bob = sell(c, "bob", "A4") }
    c:must(1, "no-show", ids.bob)
    return outcome(c, ids)
end

SCENES["earlier-policy"] = function(c)
    add_events(c)
    stored.deploy(c, REQUIRES_INTERNAL)
    local ids = { ann = sell(c, "ann", "A1", "A2"), bob = sell(c, "bob", "A3", "A4") }
    stored.deploy(c, 'return policy { usher = "0.9", price = function() return 3000 end }')
    ids.cid = sell(c, "cid", "A5", "A6")
    return outcome(c, ids)
end

for name, scene in pairs(SCENES) do
    it("the data of " .. name .. " opens whole", function()
        local c, seen = recordings.upgraded(release, name, {}, scene)
        finally(function() c:close() end)
        for customer, id in pairs(seen.ids) do
            recordings.assert_kept(seen.shown[customer], recordings.show_order(c, id), customer)
        end
    end)
end
