-- Labels: slow
-- Long form: INVOICE_EPISODES=60
--- Runs the histories of the bill's model with the plugin `invoices`. INVOICE_EPISODES sets their number, and
--- INVOICE_XML names a folder that receives the electronic invoices, for a validator.
local checks = require "spec.shop.support.bill_model.checks"
local episode = require "spec.shop.support.bill_model.episode"
local test = require "usher.test"
local venue = require "spec.shop.support.bill_model.venue"

local EPISODES, FOLDER = tonumber(os.getenv "INVOICE_EPISODES" or 3), os.getenv "INVOICE_XML"

local function add(sums, order, one)
    checks.add(sums, order .. " net", one.net)
    checks.add(sums, order .. " gross", one.gross)
    for _, tax in ipairs(one.taxes) do
        local key = ("%s %s %g"):format(order, tax.name, tax.percent)
        checks.add(sums, key .. " base", tax.base)
        checks.add(sums, key, tax.amount)
    end
end

local function run(seed)
    local house, orders = test.house { policy = venue.POLICY, rows = { "A stalls: ..........", "B circle: ........" },
        areas = { FLOOR = 200 }, events = { a = { currency = "EUR" }, b = { currency = "EUR" } },
        user = { name = "desk", access = "admin" } }, {}
    house:install("usher:invoices", { iban = "DE02120300000000202051" })
    house:grants("set-seller Playhouse Quay 1 Kiel DE --zone UTC " .. (seed % 2 == 0 and "DE123456789" or "20/1/5"))
    episode.run_on_node(house, seed, function(world)
        orders, world.staff = world.orders, "staff:desk"
        local order = orders[#orders]
        if order and order.status == "booked" then -- A free or passed-on order is refused.
            house:run("invoice-to " .. order.id .. " 'Bär & <Co>' Lane 1 Wien AT --on-account --tax-number "
                .. (seed % 3 == 0 and "ATU12345678" or "12-345"))
        end
    end)
    local billed, invoiced = {}, {}
    for _, order in ipairs(orders) do
        for _, line in ipairs(house:grants("lines-of " .. order.id).lines) do
            if line.entry then add(billed, order.id, line) end
        end
    end
    for _, document in ipairs(house:grants "list-invoices") do
        add(invoiced, document.order, document)
        local name = document.serial .. (document.xml and ".xml" or ".html")
        local response = house:as { name = "desk", access = "operator" }:request("GET /x/invoices/document/" .. name)
        assert.equal(200, response.status, response.error)
        if FOLDER and document.xml then
            local file <close> = assert(io.open(("%s/%d-%s"):format(FOLDER, seed, name), "w"))
            file:write(response.body)
        end
    end
    assert(next(billed))
    checks.same("the invoices of episode " .. seed, billed, invoiced)
end

it("the documents of each order add up to its bill", function()
    for seed = 1, EPISODES do run(seed) end
end)
