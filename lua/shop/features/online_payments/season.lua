--- What this feature brings to a generated season (usher/house/season/parts.lua).
local function transfer_of(draw) return draw:pick(draw.season:read "usher:transfers" or {}) end

local function open_attempt(draw)
    local attempts = draw.season:read("usher:payments", "--open", draw:pick { "transfer", "test-pay", "own-server" })
    return (draw:pick(attempts or {}) or {}).payment
end

local function statement(draw)
    local transfer = transfer_of(draw) or { reference = "RF18539007547034", amount = 100 }
    if draw.random:chance(50) then
        return { "transfer-received", transfer.reference, ("%.2f"):format(transfer.amount / 100) }, "cashier"
    end
    return { "import-statement", ("Date,Amount,Reference\n%s,%.2f,%s"):format(draw:date("%Y-%m-%d", 0, 0),
        transfer.amount / 100, transfer.reference), "--record" }, "cashier"
end

---@type SeasonPart
return {
    needs = { "test-pay", "transfer" },
    shipped = { transfer = { settings = { holder = "Playhouse", iban = "DE02120300000000202051" } },
        stripe = { absent = "it needs Stripe, and shares all but its requests with test-pay" },
        mollie = { absent = "it needs Mollie, and shares all but its requests with test-pay" } },
    values = { reference = function(draw) return (transfer_of(draw) or {}).reference end, payment = open_attempt,
        provider = function(draw) return draw:pick { "test-pay", "transfer", "own-server" } end },
    moves = { ["begin a payment"] = function(draw)
        if draw.random:chance(20) then return statement(draw) end
        local order = draw:order(function(one) return one.status == "held" and one.price > 0 end)
        if not order then return nil end
        if not order.contact then return { "set-contact", order.order, "--name=Ann", "--email=payer@example.org" } end
        return { "POST", ("/x/%s/pay"):format(draw:pick { "transfer", "test-pay" }),
            ('{"orders":["%s"],"amount":%d}'):format(order.order, order.balance or order.price) }, order.customer
    end },
}
