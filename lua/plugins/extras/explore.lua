-- What `usher plugin explore` can buy, and the law of a generated season.
local SETUP = { "set-extra gift Card 5000 EUR", "set-extra goods Programme 400 EUR --shop tickets" }

--- Returns an order's pizzas with their dates, and what the order owes and is owed.
local function state_of(season, id)
    local order, pizzas = season:read("usher:order", id), ""
    for _, item in ipairs(order.status == "booked" and order.items or {}) do
        if item.item:find "^pizza%." then pizzas = pizzas .. (item.item .. " "):rep(item.count) end
    end
    return pizzas, ("%d due and %d owed"):format(order.balance or 0, order.refund_owed or 0)
end

--- Each of these changes an order that has one seat and two pizzas at the event 1. It returns what is wrong, or false
--- if a request is rejected.
local DETOURS = {}

function DETOURS.again(season, send, id)
    local before = table.concat({ state_of(season, id) })
    if not (send("cancel-items", "pizza.1*1") and send("add-extra", "pizza", "--event=1")) then return false end
    local after = table.concat({ state_of(season, id) })
    return after ~= before and ("cancelling a pizza and adding it again has led from %s to %s"):format(before, after)
end

function DETOURS.move(season, send, id, seat)
    if not (send("add-seats", "3:" .. seat) and send("move", "1:" .. seat, "2:" .. seat)) then return false end
    local pizzas = state_of(season, id)
    return pizzas:find "pizza%.1" and "a pizza has stayed on the date that its ticket has left"
end

function DETOURS.cancel(season, send, id, seat)
    if not send("cancel", "1:" .. seat) then return false end
    return state_of(season, id) ~= "" and "a pizza has outlasted its last ticket"
end

--- A manager may have changed the extra since the set-up.
local function goes_with_tickets(season, id)
    local items = season:read("usher:order", id).items
    for _, offer in ipairs(season:read("extras-for", id).offers) do
        if offer.extra == "pizza" then return not offer.alone and items[#items].refundable ~= false end
    end
    return false
end

--- The action `correct-extra SEAT DETOUR`.
local function correct_extra(season, seat, detour)
    season.extra_problem = nil
    local sold = season:send("admin", { "book", "1", "ann", seat, "--method=cash" })
    local id = sold.ok and sold.text:match '"order":"(%w+)"'
    local function send(command, ...) return season:send("admin", { command, id, ... }).ok end
    if not (id and send("add-extra", "pizza", "--event=1", "--count=2") and send("pay", "--method=cash")) then
        return false
    end
    if not goes_with_tickets(season, id) then return false end
    season.extra_problem = DETOURS[detour](season, send, id, seat) or nil
    return true
end

local function draw_correction(draw)
    local seat = draw:pick { "A", "B" } .. draw.random:int(1, 8)
    return { "correct-extra", seat, draw:pick { "again", "move", "cancel" } }, "admin"
end

--- A change to an extra and its opposite leave the debt and the refund as they were, and an extra goes where its
--- tickets go.
local function kept_extras(season, step) return step.words[1] == "correct-extra" and season.extra_problem or nil end

return { setup = SETUP, season = {
    setup = { SETUP[1], SETUP[2], "set-extra dated Pizza 900 EUR --shop tickets" },
    actions = { ["correct-extra"] = correct_extra }, moves = { ["correct an extra"] = draw_correction },
    laws = { kept_extras = kept_extras } } }
