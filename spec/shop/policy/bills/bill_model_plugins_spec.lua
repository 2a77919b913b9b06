-- Labels: slow
-- Long form: BILL_STEPS=4000
--- Runs the model of bill_model_spec.lua with the plugins invoices, extras, members and subscriptions, whose
--- products it buys too.
local audience = require "spec.shop.support.bill_model.audience"
local books = require "spec.shop.support.bill_model.books"
local episode = require "spec.shop.support.bill_model.episode"
local venue = require "spec.shop.support.bill_model.venue"

local STEPS, FIRST_SEED = tonumber(os.getenv "BILL_STEPS" or 360), tonumber(os.getenv "BILL_SEED" or 1)

local function install(world)
    for _, name in ipairs { "invoices", "extras", "members", "subscriptions" } do
        world.house:install("usher:" .. name)
    end
    venue.run(world, "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone UTC")
    for kind in ("goods dated donation gift"):gmatch "%S+" do
        venue.run(world, ("set-extra %s %s 200 EUR"):format(kind, kind))
    end
    world.documents, world.invoiced = 0, {}
end

local function check_invoices(world)
    local invoiced = world.invoiced
    for _, document in ipairs(venue.read(world, "list-invoices", "--after", tostring(world.documents))) do
        world.documents = world.documents + 1
        assert.equal(world.documents, document.serial)
        invoiced[document.order] = (invoiced[document.order] or 0) + document.gross
    end
    for _, order in ipairs(world.orders) do
        local charged = (order.status == "booked" and books.price(order) or 0) + books.kept(order)
        assert.equal(charged, invoiced[order.id] or 0, "the invoices of " .. order.id)
    end
end

it("the bills and the invoices are as the model's books say", function()
    local counts = {}
    for seed = FIRST_SEED, FIRST_SEED + (STEPS - 1) // episode.STEPS do
        episode.run(seed, counts, { prepare = install, check = check_invoices, actions = audience })
    end
    for name in pairs(STEPS >= 360 and audience or {}) do
        assert(counts[name], name .. " was never possible, so the test does not cover it")
    end
end)
