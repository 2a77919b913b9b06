--- Sets up the fixture for one episode, and sends it commands.
local json = require("usher.house.core").json
local law = require "spec.shop.support.bill_model.law"
local tariffs = require "spec.shop.support.bill_model.tariffs"
local terms = require "spec.shop.support.bill_model.terms"
local test = require "usher.test"

local M = {}

--- The plugins' commands that can raise the price of a booking.
local PLUGIN_CHANGES = { ["add-extra"] = true, ["add-membership"] = true, ["return-date"] = true }

M.POLICY = [[
return policy {
    types = { "child" },
    codes = {},
    price = function(tx, ask, place)
        local tariff = tx:get "tariff"
        local price = tariff.prices[place.category or "default"][place.type or "full"]
        return ask.size >= 3 and math.max(0, price - tariff.group_off) or price
    end,
    charges = function(tx, ask)
        local charges = {}
        for _, entry in ipairs(tx:get("tariff").charges) do
            if ask.size >= entry.from_size then charges[#charges + 1] = entry.charge end
        end
        return charges
    end,
    commands = {
        command { name = "lines-of", summary = "List the lines of an order", args = { { "order", "string" } },
            run = function(tx, req) return { lines = tx:bill(req.order) } end },
        command { name = "amend", summary = "Set the price", args = { { "order", "order" }, { "price", "int" } },
            run = function(tx, req) return tx:amend(req.order, { price = req.price }) end },
        command { name = "add-line", summary = "Add a named line",
            args = { { "order", "order" }, { "text", "string" }, { "amount", "string" } },
            run = function(tx, req)
                local line = { text = req.text, amount = tonumber(req.amount), refundable = req.text ~= "Cover" }
                return tx:add_line(req.order, line)
            end },
    },
}]]

--- The tariff of each event.
local EVENTS = { a = "policy", b = "policy", ["play-1"] = "play", ["play-2"] = "play", ["gala-1"] = "gala",
    ["duo-1"] = "play" }
M.CARD = 9000

local SETUP = { "set-code CARD gift-card --currency EUR --amount " .. M.CARD,
    [=[add-chart pair '[{"row":"A","seats":2,"category":"stalls"}]']=],
    "add-production play --title Play --chart house --zone UTC --currency EUR",
    "add-production gala --title Gala --chart house --zone UTC --currency EUR",
    "add-production duo --title Duo --chart pair --zone UTC --currency EUR --price-list play",
    "add-dates play '2099-11-05 19:30' '2099-11-06 19:30'", "add-dates gala '2099-11-07 19:30'",
    "add-dates duo '2099-11-08 19:30'", "set-production play --status published",
    "set-production gala --status published", "set-production duo --status published" }

--- Runs a command that must succeed, and notes it in the history.
function M.run(world, line)
    local text = type(line) == "table" and ("%s %s '%s'"):format(table.unpack(line)) or line
    table.insert(world.history, text)
    local response, rejection = world.house:run(line)
    if not response then error(("rejected: %s %s"):format(rejection.code, rejection.message), 0) end
    world.response, world.is_by_plugin = response, PLUGIN_CHANGES[text:match "^%S+"]
    return response
end

function M.read(world, ...)
    local response, rejection = world.house:run { ... }
    return response or error(("%s: %s %s"):format(..., rejection.code, rejection.message), 0)
end

--- Returns the lines of an order that follow `order.read_text`, and the JSON text of all its lines.
function M.unread_lines(world, order)
    local ok, response, message = world.house:raw { "lines-of", order.id }
    assert(ok, message)
    local old, text = order.read_text or "", response:match "%[(.*)%]" or ""
    assert(text:sub(1, #old) == old, "a sold line has changed")
    local lines = json.decode("[" .. text:sub(#old == 0 and 1 or #old + 2) .. "]")
    for _, line in ipairs(lines) do
        local taxes = {}
        for _, tax in ipairs(line.taxes) do
            tax.rate = math.floor(tax.percent * 100 + 0.5)
            taxes[terms.tax_name(tax.name, tax.percent, tax.included)] = tax
        end
        line.taxes = taxes
    end
    return lines, text
end

--- Replaces a tariff by `new`, or else by a random one.
function M.edit_tariff(world, rng, name, new)
    local old = world.tariffs[name]
    if not new then
        new = name == "policy" and tariffs.random_policy(rng) or tariffs.random_list(rng)
        if old and rng:chance(50) then new.charges = old.charges end
    end
    world.tariffs[name], world.all_tariffs = new, world.all_tariffs or {}
    table.insert(world.all_tariffs, new)
    new.number = #world.all_tariffs
    law.declare_tariff(world, new)
    if name == "policy" then return M.run(world, { "set", "tariff", json.encode(tariffs.setting(new)) }) end
    if name == "play" then world.vouchers.PROMO = tariffs.random_voucher(rng, "PROMO", world.vouchers.PROMO) end
    local definition = tariffs.definition(new, name == "play" and world.vouchers.PROMO or nil)
    M.run(world, { "set-price-list", name, json.encode(definition) })
end

function M.edit_voucher(world, rng)
    local voucher = tariffs.random_voucher(rng, "SAVE", world.vouchers.SAVE)
    world.vouchers.SAVE = voucher
    M.run(world, ("set-code SAVE voucher --unlimited %s%s"):format(voucher.rate and "--percent " .. -voucher.rate / 100
        or "--amount " .. -voucher.amount, voucher.each and " --per ticket" or ""))
end

--- Returns the state of a new episode: the model's empty books, and `house`, which is a new fixture by default.
function M.open(rng, house)
    local world = { history = {}, orders = {}, by_id = {}, by_name = {}, tariffs = {}, vouchers = {}, events = {},
        serial = 0, card = M.CARD, entries = 0, staff = house and "staff" or "staff:desk" }
    world.house = house or test.house { policy = M.POLICY, rows = { "A stalls: ..........", "B circle: ........" },
        areas = { FLOOR = 200 }, events = { a = { currency = "EUR" }, b = { currency = "EUR" } },
        user = { name = "desk", access = "admin" } }
    for _, name in ipairs { "policy", "play", "gala" } do M.edit_tariff(world, rng, name) end
    for _, line in ipairs(SETUP) do assert(world.house:run(line), line) end
    M.edit_voucher(world, rng)
    for id, tariff in pairs(EVENTS) do world.events[id] = { id = id, tariff = tariff, status = "open" } end
    return world
end

return M
