--- The law that a ticket is priced in one way, for generated seasons (usher/house/season/parts.lua). It compares a
--- corrected order with the quote for selling it so, and knows nothing about the commands that sell.
local collections = require "base.collections"
local line_sources = require "base.line_sources"
local notation = require "usher.house.season.notation"
local requests = require "usher.house.season.requests"

local PASS, VOUCHER = "CARNET", "PROMO"
local SET_VOUCHER = "set-code " .. VOUCHER .. " voucher --percent 20 --unlimited"

local function with_seats(sale, seats)
    local words = {}
    for _, word in ipairs(sale) do
        for part in (word == "SEATS" and seats or ""):gmatch "[^+]+" do words[#words + 1] = part end
        words[#words + 1] = word ~= "SEATS" and word or nil
    end
    return words
end

--- The action `correct-sale SOLD WANTED COMMAND SEAT SALE...`. It sends SALE with SOLD in place of the word SEATS, and
--- then COMMAND with SEAT for each date. That should give the tickets WANTED. A "+" separates seats.
local function correct_sale(season, sold, wanted, command, seat, ...)
    season.direct_sale = nil
    local is_sold, quote = requests.command(season, collections.append(with_seats({ ... }, wanted), { "--dry-run" }),
        requests.ADMIN)
    local sale = is_sold and season:send("admin", with_seats({ ... }, sold)).response
    if not (sale and sale.seats and sale.seats[1]) then return false end
    local words, is_listed = { command, sale.order, command == "change-type" and "--reason=mistake" or nil }, {}
    for _, place in ipairs(sale.seats) do
        for part in (is_listed[place.event] and "" or seat):gmatch "[^+]+" do
            words[#words + 1] = place.event .. ":" .. part
        end
        is_listed[place.event] = true
    end
    -- Added seats are single tickets, also beside a series or a package (docs/sell/season.md#correct-a-subscription).
    if command == "add-seats" and words[4] or not season:send("admin", words).ok then return false end
    season.direct_sale = { order = sale.order, price = require("usher.house.core").json.decode(quote).price }
    return true
end

local function fees_of_terms(season, id)
    local sum = 0
    for _, line in ipairs(season:read("usher:bill", id).lines) do
        if line.source == "terms" then sum = sum + line.gross end
    end
    return sum
end

--- A ticket whose type has changed, or that was added, costs what it would have cost if sold so. The terms'
--- fees come on top.
local function one_price(season, step)
    if step.words[1] ~= "correct-sale" or not step.ok then return nil end
    local direct = season.direct_sale
    local price = season.views[direct.order].order.price - fees_of_terms(season, direct.order)
    if price ~= direct.price then
        return ("after %s, an order from %s costs %d, but %d if it is sold so")
            :format(step.words[4], step.words[6], price, direct.price)
    end
end

local function tickets_of(season, id) return (season:read("usher:tickets", id) or {}).tickets or {} end

--- Returns what a change and its opposite must leave as it was.
local function standing_of(season, id)
    local order, uses = season:read("usher:order", id), {}
    for _, code in ipairs(season:read "usher:codes" or {}) do
        uses[#uses + 1] = code.kind ~= "gift-card" and ("%s %d"):format(code.code, code.used or 0) or nil
    end
    local is_by_hand = true -- A provider's refund leaves at once, so the buyer then has to pay again.
    for _, entry in ipairs(season:read("usher:ledger", id)) do
        is_by_hand = is_by_hand and (entry.kind == "sale" or entry.method == "cash" or entry.method == "card")
    end
    local balance, owed, granted = order.balance or 0, order.refund_owed or 0, 0
    for _, line in ipairs(season:read("usher:bill", id).lines) do
        if line.kind == "discount" and line.source:find "^plugin:" then granted = granted + line.count end
    end
    return { price = order.price, granted = granted, uses = table.concat(uses, ", "),
        debts = is_by_hand and balance * owed == 0 and ("%d due and %d owed"):format(balance, owed) or nil }
end

--- Returns what one ticket costs, by the lines of its seat, and how much of that is from staff.
local function cost_of(season, id, ticket)
    local cost, from_staff = 0, 0
    for _, line in ipairs(season:read("usher:bill", id).lines) do
        if line.event == ticket.event and line.seat == ticket.seat and not line.kept then
            cost, from_staff = cost + line.gross, from_staff + (line_sources.is_from_staff(line) and line.gross or 0)
        end
    end
    return cost, from_staff
end

--- Each of these makes a correction to a ticket, and then its opposite. It returns false if one is rejected, and what
--- is wrong if it sees anything itself. `send` gets a command and its arguments after the order.
local DETOURS = {}

function DETOURS.type(_, send, _, ticket)
    return send("change-type", ticket.code .. (ticket.type and "" or "=child"), "--reason=age")
        and send("change-type", ticket.code .. (ticket.type and "=" .. ticket.type or ""), "--reason=mistake")
end

function DETOURS.gift(season, send, id, ticket)
    local before = standing_of(season, id)
    if not send("add-seats", ticket.event .. ":B6", "--waive-price") then return false end
    local uses = standing_of(season, id).uses
    return send("cancel", ticket.event .. ":B6"),
        uses ~= before.uses and ("a gift has changed the uses of codes from %s to %s"):format(before.uses, uses) or nil
end

--- The child's price is measured first. The manager's price lies between it and the ticket's own.
function DETOURS.price(season, send, id, ticket)
    if ticket.type or ticket.seat == "FLOOR" or not send("change-type", ticket.code .. "=child", "--reason=age") then
        return false
    end
    local usual, from_staff = cost_of(season, id, ticket)
    if not send("change-type", ticket.code, "--reason=mistake") then return false end
    local cost = cost_of(season, id, ticket)
    if not (usual < cost - 1 and send("set-price", tostring((usual + cost) // 2), ticket.code, "--reason=group")
        and send("change-type", ticket.code .. "=child", "--reason=age")) then return false end
    local child = cost_of(season, id, ticket)
    local is_wrong = child < usual or child > usual and from_staff == 0 -- The new price replaces an earlier one.
    return send("change-type", ticket.code, "--reason=mistake")
        and send("set-price", tostring(cost), ticket.code, "--reason=mistake"),
        is_wrong and ("with a manager's price of %d, a child's ticket of %d costs %d")
            :format((usual + cost) // 2, usual, child) or nil
end

--- A manager's price for a child's ticket does not pay for an adult's.
function DETOURS.upgrade(season, send, id, ticket)
    if ticket.type or ticket.seat == "FLOOR" or not DETOURS.type(season, send, id, ticket) then return false end
    local cost = cost_of(season, id, ticket)
    if not send("change-type", ticket.code .. "=child", "--reason=age") then return false end
    local given = cost_of(season, id, ticket) - 1
    if not (given > 0 and given < cost // 2 and send("set-price", tostring(given), ticket.code, "--reason=group")
        and send("change-type", ticket.code, "--reason=mistake")) then return false end
    local adult = cost_of(season, id, ticket)
    return send("set-price", tostring(cost), ticket.code, "--reason=mistake"),
        adult <= given and ("a manager's price of %d for a child has bought a ticket of %d"):format(given, cost) or nil
end

--- Goodwill takes no other discount from a ticket. It cannot be taken back, so this detour never counts as done.
function DETOURS.goodwill(season, send, id, ticket)
    if not (DETOURS.type(season, send, id, ticket) and send("goodwill", "1", "--reason=draught")) then return false end
    local before = standing_of(season, id)
    local after = DETOURS.type(season, send, id, ticket) and standing_of(season, id) or before
    return false, after.granted < before.granted and "after goodwill, a change of type has ended a discount" or nil
end

--- The action `correct-again ORDER POSITION DETOUR...`.
local function correct_again(season, id, position, ...)
    season.detour_problem = nil
    local ticket = tickets_of(season, id)[tonumber(position)]
    local function send(command, ...) return season:send("admin", { command, id, ... }).ok end
    if not ticket then return false end
    for _, name in ipairs { ... } do
        local before = standing_of(season, id)
        local is_done, problem = DETOURS[name](season, send, id, ticket)
        local after = standing_of(season, id)
        -- A change asks a discount's source again, whose allowance may differ by now (docs/reference/prices.md).
        local is_comparable = is_done and before.granted == after.granted
        for _, field in ipairs(is_comparable and { "price", "uses", "debts" } or {}) do
            if before[field] and before[field] ~= after[field] and (field ~= "debts" or name == "type") then
                problem = problem or ("a change of %s and its opposite have changed the %s of %s from %s to %s")
                    :format(name, field, id, before[field], after[field] or "both a debt and a refund")
            end
        end
        season.detour_problem = problem
        if problem or not is_done then return problem ~= nil end
    end
    return true
end

--- Each of these changes something that a sale has depended on. It edits a copy of the price list `show`, or the
--- words that define the voucher.
local UPHEAVALS = {}

function UPHEAVALS.cut(list) list.prices = { default = "7", best = "8" } end
function UPHEAVALS.rise(list) list.prices = { default = "77", best = "88" } end
function UPHEAVALS.fee(list) list.fees = { { text = "Service", amount = "3.33", per = "ticket" } } end
function UPHEAVALS.tax(list) list.taxes = { { text = "VAT", percent = 19, included = false } } end
function UPHEAVALS.type(list) list.types = { { type = "junior", name = "Junior", prices = { default = "5" } } } end
function UPHEAVALS.code(_, voucher) voucher[#voucher + 1] = "--event=show-2" end

-- A step has only the message of its rejection.
local JUDGED_AGAIN = { "there is no ticket type", "the code is not valid for", "the code is valid only for" }

--- Moves a ticket to a free seat of its row. Returns whether it has, and what is wrong.
local function move_along_row(season, id, ticket)
    local before, fees = standing_of(season, id), fees_of_terms(season, id)
    for number = 1, 8 do
        local seat = ticket.seat:gsub("%d+$", number)
        local words = { "move", id, ticket.code, ticket.event .. ":" .. seat }
        local step = seat ~= ticket.seat and season:send("admin", words)
        if step and step.ok then
            local after, fee = standing_of(season, id), fees_of_terms(season, id) - fees
            if after.price ~= before.price + fee then
                return true, ("has changed the price from %d to %d, with a fee of %d")
                    :format(before.price, after.price, fee)
            end
            return true, after.uses ~= before.uses and ("has changed the uses of codes to %s"):format(after.uses) or nil
        end
        for _, message in ipairs(JUDGED_AGAIN) do
            if step and step.text:find(message, 1, true) then return false, "is rejected: " .. step.text end
        end
    end
    return false
end

--- The action `move-equally ORDER POSITION UPHEAVAL...`. It puts the prices and the code back afterwards.
local function move_equally(season, id, position, ...)
    season.detour_problem = nil
    local ticket, json = tickets_of(season, id)[tonumber(position)], require("usher.house.core").json
    local list = season:read("usher:price-list", "show")
    if not (ticket and list and ticket.seat:find "%d$") then return false end
    local text = json.encode(list.definition)
    local changed, voucher, has_moved, problem = json.decode(text), notation.words(SET_VOUCHER), false, nil
    for _, name in ipairs { ... } do UPHEAVALS[name](changed, voucher) end
    if season:send("admin", { "set-price-list", "show", json.encode(changed) }).ok
        and season:send("admin", voucher).ok then
        has_moved, problem = move_along_row(season, id, ticket)
    end
    season:send("admin", { "set-price-list", "show", text })
    season:send("admin", SET_VOUCHER)
    season.detour_problem = problem and ("a move of %s to an equal seat %s"):format(id, problem)
    return has_moved or problem ~= nil
end

--- A change followed by its opposite leaves the price, the debt, the refund and the uses of codes as they were. So does
--- a move to an equal seat, whatever has happened to prices, codes and types. The terms' fees come on top.
local function kept_terms(season, step)
    local is_judged = step.words[1] == "correct-again" or step.words[1] == "move-equally"
    return is_judged and step.ok and season.detour_problem or nil
end

--- Moves a ticket of any booking after some upheavals. Chance would rarely sell seats with a type and the voucher.
local function move_after_upheavals(draw)
    local order = draw.random:chance(80) and draw:order(function(one)
        return one.status == "booked" and one.seats[1] and not one.seats[1].area
    end)
    if not order then
        local row, number = draw:pick { "A", "B" }, draw.random:int(1, 5)
        return { "book", draw:pick { "show-1", "show-2" }, draw:guest(), row .. number, row .. number + 1 .. "=child",
            "--method=cash", "--code=" .. VOUCHER }
    end
    local words = { "move-equally", order.order, tostring(draw.random:int(1, math.min(#order.seats, 3))) }
    for _ = 1, draw.random:int(0, 2) do words[#words + 1] = draw:pick(collections.sorted_keys(UPHEAVALS)) end
    return words, "admin"
end

local function has_pass(order)
    for _, line in ipairs(order.lines or {}) do
        if line.text == "Pass" then return true end
    end
    return false
end

--- Makes two or three pairs of corrections to a ticket of any booking, however it was sold or imported. Chance would
--- rarely sell one with a pass.
local function correct_twice(draw)
    local wants_pass = draw.random:chance(30)
    local order = draw:order(function(one)
        return one.status == "booked" and one.seats[1] and (not wants_pass or has_pass(one))
    end)
    if wants_pass and not order then
        return { "book", draw:pick { "show-1", "show-2" }, draw:guest(), "FLOOR*2", "--method=cash", "--code=" .. PASS }
    end
    if not order then return nil end
    local words = { "correct-again", order.order, tostring(draw.random:int(1, math.min(#order.seats, 3))) }
    for _ = 1, draw.random:int(2, 3) do words[#words + 1] = draw:pick { "type", "gift", "price", "upgrade" } end
    words[#words + 1] = draw:pick { "type", "goodwill" }
    return words, "admin"
end

--- Returns the words of a step that has sold tickets, with SEATS in place of its seats. A manager's price stays with
--- the tickets for which it was given.
local function sale_of(step)
    local sale, has_seats, is_new = {}, false, false
    for _, change in ipairs(step.ok and step.command and step.changed or {}) do
        is_new = is_new or not change.before.order and change.id == step.response.order
    end
    for _, word in ipairs(is_new and step.move.words or {}) do
        if word:find "^%-%-set%-price" or word:find "^%-%-price" or word:find "^%-%-free" then return nil end
        local is_seat = word:find "%f[^%z:][AB]%d" or word:find "%f[^%z:]FLOOR"
        sale[#sale + 1] = not is_seat and word or not has_seats and "SEATS" or nil
        has_seats = has_seats or is_seat ~= nil
    end
    return has_seats and sale or nil
end

local CORRECTIONS = {
    { "FLOOR*1", "FLOOR*1=child", "change-type", "FLOOR*1=child" },
    { "FLOOR*3", "FLOOR*2+FLOOR*1=child", "change-type", "FLOOR*1=child" },
    { "FLOOR*3=child", "FLOOR*2=child+FLOOR*1", "change-type", "FLOOR*1" },
    { "A3=child+B3", "B3+A3", "change-type", "A3" },
    { "FLOOR*2", "FLOOR*1+FLOOR*1=child", "move", "FLOOR*1+FLOOR*1=child" },
    { "FLOOR*1", "FLOOR*2", "add-seats", "FLOOR*1" },
    { "FLOOR*2=child", "FLOOR*2=child+B2", "add-seats", "B2" },
}

--- Repeats one of the season's sales with a mistake.
local function correct(draw)
    local sales = {}
    for _, step in ipairs(draw.season.steps) do sales[#sales + 1] = sale_of(step) end
    local sale = draw:pick(sales)
    return sale and collections.append({ "correct-sale", table.unpack(draw:pick(CORRECTIONS)) }, sale)
end

local occasions = {}
for name in pairs(UPHEAVALS) do
    occasions["a ticket moves to an equal seat after the upheaval " .. name] = function(step)
        return step.words[1] == "move-equally" and (step.words[4] == name or step.words[5] == name)
    end
end

---@type SeasonPart
return {
    occasions = occasions,
    setup = { "set-code " .. PASS .. " pass --uses 12", SET_VOUCHER },
    actions = { ["correct-sale"] = correct_sale, ["correct-again"] = correct_again, ["move-equally"] = move_equally },
    moves = { ["correct a sale"] = correct, ["correct a ticket again"] = correct_twice,
        ["move to an equal seat"] = move_after_upheavals },
    laws = { one_price = one_price, kept_terms = kept_terms },
}
