--- The law that a ticket is priced in one way, for generated seasons (usher/test/season/parts.lua). It compares a
--- corrected order with the quote for selling it so, and knows nothing about the commands that sell.
local collections = require "base.collections"
local requests = require "usher.test.season.requests"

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
    season.direct_sale = { order = sale.order, price = require("usher.test.core").json.decode(quote).price }
    return true
end

--- A ticket whose type has changed, or that was added, costs what it would have cost if sold so.
local function one_price(season, step)
    if step.words[1] ~= "correct-sale" or not step.ok then return nil end
    local direct = season.direct_sale
    local price = season.views[direct.order].order.price
    if price ~= direct.price then
        return ("after %s, an order from %s costs %d, but %d if it is sold so")
            :format(step.words[4], step.words[6], price, direct.price)
    end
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

---@type SeasonPart
return {
    actions = { ["correct-sale"] = correct_sale },
    moves = { ["correct a sale"] = correct },
    laws = { one_price = one_price },
}
