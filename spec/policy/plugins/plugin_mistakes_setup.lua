--- The set-up that plugin_mistakes_spec.lua shares with the shop's spec of that name.
local assert = require "luassert"
local test = require "usher.test"
local json = require("usher.house.core").json

local FLAT = "price = function() return 3000 end"

local function new_house(policy)
    return test.house { policy = ("return policy { %s }"):format(policy or FLAT), rows = { "A: ......" },
        charts = { hall = { "A: ...." } }, events = { ["1"] = { currency = "EUR" }, ["2"] = { currency = "EUR" } } }
end

local function source(body) return ('return plugin { name = "p", %s }'):format(body) end

local function go(body) return ('commands = { command { name = "go", run = function(tx) %s end } }'):format(body) end

local function install_line(body, ...)
    return { "install-plugin", json.encode { ["plugin.lua"] = source(body) }, "--yes", ... }
end

local function has(text, part) assert.matches(part, text, 1, true) end

local function rejection(house, line) return assert(select(2, house:run(line))) end

return {
    FLAT = FLAT, new_house = new_house, source = source, go = go, install_line = install_line, has = has,
    rejection = rejection,
}
