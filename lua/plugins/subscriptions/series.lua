-- What is for sale. The key series/EVENT lists the IDs of the series that include an event.
local budget = require "usher.budget"
local money = require "usher.money"
local price_lists = require "usher.price_lists"
local prices = require "prices"
local texts = require "phrases"
local words = require "words"

local M = {}

local DATES_MAX, TICKETS_MAX, NAME_BYTES_MAX = 100, 100, 50
local DURATION_MINUTES_DEFAULT = 180

---@class Series
---@field id string
---@field name string
---@field dates string[] The IDs of its events.
---@field price? string The argument of `set-series`.
---@field prices SeriesPrices
---@field currency string
---@field online? boolean Whether the shop sells it.
---@field tickets? integer Makes it a pass for this many tickets.
---@field tax? number The percentage that the price of a pass includes.
---@field categories? string[] Those that a pass can book, unless it can book all.
---@field returns? integer Replaces the setting `returns`.

local function reject(problem, ...) deny { code = "BADARG", message = problem:format(...) } end

local function is_id(id) return #id <= 32 and id:find "^%w[%w_-]*$" end

---@param tx Tx
---@param id string
---@return Series|nil
function M.get(tx, id) return is_id(id) and tx:records "series":get(id) or nil end

---@param tx Tx
---@param id string
---@return Series
function M.need(tx, id)
    local series = M.get(tx, id)
    if not series then deny { code = "NOTFOUND", message = ("there is no series '%s'"):format(id) } end
    return series --[[@as Series]]
end

--- Returns the dates that have not been called off or removed.
---@param tx Tx
---@param series Series
---@return Event[]
function M.events(tx, series)
    local events = {}
    for _, id in ipairs(series.dates) do
        local event = tx:event(id)
        if event and event.attributes.cancelled ~= true then events[#events + 1] = event end
    end
    return events
end

--- Returns for how many minutes after its start a date is sold: at the counter until its end, and online as it says.
local function late_minutes(event, channel)
    local duration = tonumber(event.attributes.duration) or 0
    duration = duration > 0 and duration or DURATION_MINUTES_DEFAULT
    if channel == "counter" then return duration end
    return channel and math.max(0, math.min(tonumber(event.attributes.online_after) or 0, duration)) or 0
end

--- Returns why a date can no longer be part of a sale, or not yet.
---@param event? Event
---@return "removed"|"cancelled"|"over"|"draft"|nil
local function loss_of(tx, event, channel)
    if not event then return "removed" end
    if event.attributes.cancelled == true then return "cancelled" end
    if (event.starts_at or math.huge) + late_minutes(event, channel) * 60000 <= tx.now then return "over" end
    return event.attributes.production_draft and "draft" or nil
end

--- Returns the published dates that are still to come, by their start. Returns nil unless that is all of them, or any
--- for a pass.
---@param tx Tx
---@param series Series
---@param channel? "online"|"counter" Includes the dates that have begun, but are still sold there.
---@return Event[]|nil
function M.upcoming(tx, series, channel)
    local events = {}
    for _, event in ipairs(M.events(tx, series)) do
        if not loss_of(tx, event, channel) then
            local at = #events + 1
            while at > 1 and (events[at - 1].starts_at or math.huge) > (event.starts_at or math.huge) do at = at - 1 end
            table.insert(events, at, event)
        end
    end
    return #events >= (series.tickets and 1 or #series.dates) and events or nil
end

---@param tx Tx
---@param series Series
---@param channel? "online"|"counter"
---@return Event[]
function M.need_upcoming(tx, series, channel)
    return M.upcoming(tx, series, channel) or deny { code = "CONFLICT", hint = "publish the date, or change the series",
        message = ("a date of the series %s is a draft, has begun or was called off"):format(series.id) }
end

---@param tx Tx
---@return "online"|"counter"
function M.channel(tx) return tx.user.guest and "online" or "counter" end

--- Returns how many dates a subscriber can give back in the shop.
---@param tx Tx
---@param id? string The ID of the series, which may have been removed.
---@return integer
function M.returns(tx, id) return (id and M.get(tx, id) or {}).returns or tx.plugin.settings.returns end

--- Returns the series with this event that the user can buy.
---@param tx Tx
---@param event Event
---@param wants_passes boolean
---@return Series[]
function M.offered(tx, event, wants_passes)
    local list = {}
    for _, id in ipairs(tx:get("series/" .. event.id) or {}) do
        local series = M.need(tx, id)
        if (series.tickets ~= nil) == wants_passes and (series.online or not tx.user.guest)
            and M.upcoming(tx, series, M.channel(tx)) then
            list[#list + 1] = series
        end
    end
    return list
end

--- Returns the definition of the code that a pass gives.
---@param series Series
---@return CodeSpec
function M.pass_code(series)
    return { kind = "pass", uses = series.tickets, events = series.dates, categories = series.categories,
        text = series.name }
end

--- Returns the categories whose seats the series does not offer.
---@param tx Tx
---@param series Series
---@return string[]
function M.left_out(tx, series)
    local list, event = json.list {}, M.events(tx, series)[1]
    for _, category in ipairs(event and event:categories() or {}) do
        list[#list + 1] = not prices.get(series.prices, category) and category or nil
    end
    return list
end

---@param series Series
---@param event Event
---@return boolean
function M.has_standing(series, event)
    for _, area in ipairs(series.tickets and {} or event:areas()) do
        if prices.get(series.prices, area.category) then return true end
    end
    return false
end

--- Returns the name, the size and the prices in one line.
---@param series Series
---@return table<string, string>
function M.label(series)
    local low, high = math.maxinteger, 0
    for _, price in pairs(series.prices) do
        if price then low, high = math.min(low, price), math.max(high, price) end
    end
    local label, key = {}, series.tickets and "pass_offer" or "series_offer"
    for language in pairs(words[key]) do
        label[language] = texts.text(language, key, { name = series.name, count = series.tickets or #series.dates,
            price = (low < high and money.localized(low, series.currency, language) .. "–" or "")
                .. money.localized(high, series.currency, language) })
    end
    return label
end

local function read_dates(tx, ids, is_pass)
    if #ids < 2 or #ids > DATES_MAX then reject("dates: a series needs 2 to %d event IDs", DATES_MAX) end
    local events, seen = {}, {}
    for i, id in ipairs(ids) do
        events[i] = tx:event(id) or reject("dates: there is no event '%s'", id)
        if seen[id] then reject("dates: event %s is listed twice", id) end
        if events[i].currency == "" then reject("dates: event %s has no currency", id) end
        if events[i].currency ~= events[1].currency then reject("dates: event %s has another currency", id) end
        if events[i].chart ~= events[1].chart and not is_pass then
            reject("dates: event %s has another seating chart than event %s", id, ids[1])
        end
        seen[id] = true
    end
    return events
end

local function read_categories(req, events)
    if not (req.categories or {})[1] then return nil end
    if not req.uses then reject "categories: only a pass has them, and a series offers those with a price" end
    local known = {}
    for _, event in ipairs(events) do
        for _, category in ipairs(event:categories()) do known[category] = true end
    end
    for _, category in ipairs(req.categories) do
        if not known[category] then reject("categories: no seat has the category '%s'", category) end
    end
    return req.categories
end

local function read_tax(req)
    if not req.uses then
        return req.tax and reject "tax: only a pass has its own, and seats have the tickets' tax"
    end
    if req.uses < 1 or req.uses > TICKETS_MAX then reject("uses: a pass has 1 to %d tickets", TICKETS_MAX) end
    return money.parse_rate(req.tax or "")
        or reject "tax: a pass needs the percentage that its price includes, such as 7 or 0"
end

local function list_under_dates(tx, series, is_listed)
    for _, date in ipairs(series.dates) do
        local ids = { is_listed and series.id or nil }
        for _, id in ipairs(tx:get("series/" .. date) or {}) do ids[#ids + 1] = id ~= series.id and id or nil end
        table.sort(ids)
        tx:set("series/" .. date, ids[1] and ids)
    end
end

--- A renewal has blocked seats on the dates, so only those that were called off can be taken out.
local function check_change(tx, old, new)
    if (old.tickets == nil) ~= (new.tickets == nil) then reject "uses: a series cannot change its kind" end
    local renewal, before, after = tx:records "renewal":get(old.id), M.events(tx, old), M.events(tx, new)
    for i = 1, renewal and renewal.stage ~= "done" and math.max(#before, #after) or 0 do
        if before[i] ~= after[i] then
            deny { code = "CONFLICT", message = "the dates cannot change during a renewal", hint = "end it first" }
        end
    end
end

local function set(tx, req)
    if not is_id(req.series) then reject "series: the ID must have up to 32 letters, digits, - and _" end
    if #req.title > NAME_BYTES_MAX or not req.title:find "%S" or req.title:find "%c" then
        reject("title: it must be a line of text with 1 to %d bytes", NAME_BYTES_MAX)
    end
    if req.returns and (req.uses or req.returns < 0) then
        reject "returns: it must be 0 or more, and a pass has no such limit"
    end
    local dates, old = texts.split(req.dates), tx:records "series":get(req.series)
    if old and req.new then reject("series: the ID %s is in use", old.id) end
    if not old and tx:records "subscription":find({ series = req.series }, { limit = 1 })[1] then
        reject("series: the ID %s belongs to the subscribers of a removed series", req.series)
    end
    local events, is_pass = read_dates(tx, dates, req.uses), req.uses ~= nil
    local first, read = events[1], req.price and prices.read_text or prices.read_grid
    local series = { id = req.series, name = req.title, dates = dates, price = req.price, currency = first.currency,
        online = req.online, tickets = req.uses, tax = read_tax(req), categories = read_categories(req, events),
        returns = req.returns,
        prices = read(tx, req.price and "price" or "prices", req.price or req.prices, first, is_pass) }
    -- If the venue accepts no codes, the manager should get that error now, and not a buyer who has paid.
    if series.tickets then tx:revoke_code(tx:issue_code(M.pass_code(series)).code) end
    if old then
        check_change(tx, old, series)
        list_under_dates(tx, old, false)
    end
    list_under_dates(tx, series, true)
    tx:records "series":put(series.id, series)
    return series
end

local function set_by_hand(tx, req)
    local series = set(tx, req) --[[@as table]]
    local left_out = M.left_out(tx, series)
    series.left_out = left_out[1] and left_out
    return series
end

local function is_taken(tx, id)
    return tx:records "series":get(id) or tx:records "subscription":find({ series = id }, { limit = 1 })[1]
end

local function has_new_date(old, new)
    local is_old = {}
    for _, id in ipairs(old.dates) do is_old[id] = true end
    for _, id in ipairs(new.dates) do
        if not is_old[id] then return true end
    end
    return false
end

--- A new series gets its ID from its title.
local function save(tx, req)
    local stem = req.title:lower():gsub("%W+", "-"):sub(1, 24):match "%w.*%w" or "series"
    local id, number = req.series and M.need(tx, req.series).id or stem, 1
    while not req.series and is_taken(tx, id) do
        number = number + 1
        id = stem .. "-" .. number
    end
    local old, subscriber = M.get(tx, id), tx:records "subscription":find({ series = id }, { limit = 1 })[1]
    local new = set(tx, { series = id, title = req.title, dates = req.dates, prices = req.prices, online = req.online,
        uses = req.uses, tax = req.tax, categories = req.categories, returns = req.returns })
    return { series = id, message = old and subscriber and has_new_date(old, new) and words.date_added or nil }
end

local function check_unused(tx, series)
    for renewal in tx:records "renewal":each {} do
        if renewal.stage ~= "done" and (renewal.id == series.id or renewal.from == series.id) then
            deny { code = "CONFLICT", message = "the series is part of a renewal", hint = "end that first" }
        end
    end
    local is_over = true
    for _, event in ipairs(M.events(tx, series)) do is_over = is_over and (event.starts_at or math.huge) <= tx.now end
    if is_over then return end
    for subscription in tx:records "subscription":each { series = series.id } do
        if not subscription.expires_at then
            deny { code = "CONFLICT", message = "the series has subscribers, and dates to come",
                hint = "take it out of the shop instead" }
        end
    end
end

--- Orders and cards do not need their series. The claims of a very large renewal take several calls to delete.
local function remove(tx, req)
    local series, claims = M.need(tx, req.series), tx:records "claim"
    check_unused(tx, series)
    for claim in claims:each { series = series.id } do
        if budget.is_spent(tx, "page") then return { removed = false, message = words.remove_again } end
        claims:delete(claim.id)
    end
    list_under_dates(tx, series, false)
    tx:set("choices/" .. series.id, nil)
    tx:records "renewal":delete(series.id)
    tx:records "series":delete(series.id)
    return { removed = true, message = words.removed }
end

--- Returns what the shop's pages show of a series. `prices` has only the categories that it offers.
---@param tx Tx
---@param series Series
---@param events Event[] At least one.
---@return table
function M.describe(tx, series, events)
    local dates, standard = json.list {}, prices.list(series, events[1])
    for i, event in ipairs(events) do
        dates[i] = { event = event.id, title = tostring(event.attributes.title or event.id),
            starts_at = event.starts_at, time_zone = event.time_zone, production = event.attributes.production }
    end
    return { series = series.id, name = series.name, dates = dates, prices = standard, currency = series.currency,
        tickets = series.tickets, party = tx.plugin.settings.party, standing = M.has_standing(series, events[1]) or nil,
        categories = series.categories }
end

--- Returns the fees of a booking with a pass, which pays only for the tickets.
local function booking_fees(tx, series, events)
    local fees, seen, is_asked, is_allowed = json.list {}, {}, {}, {}
    for _, category in ipairs(series.categories or {}) do is_allowed[category] = true end
    local function add(place)
        local charges = select(4, tx:judge { verb = "take", customer = "guest", price = true, rules = false,
            seats = { { [place.seat and "seat" or "area"] = place } } })
        for _, charge in ipairs(charges or {}) do
            local fee = { text = charge.text, price = charge.price, per = charge.per_ticket and "ticket" or "order" }
            local key = json.encode(fee)
            if charge.price > 0 and not (charge.included or seen[key]) then fees[#fees + 1], seen[key] = fee, true end
        end
        return charges
    end
    for _, event in ipairs(events) do
        local source = ("%s/%s"):format(event.ruleset, event.attributes.production)
        for _, place in ipairs(not is_asked[source] and event:samples() or {}) do
            if (not series.categories or is_allowed[place.category]) and add(place) then break end
        end
        is_asked[source] = true
    end
    return fees
end

local function on_sale(tx, series)
    local events = M.upcoming(tx, series, "online")
    return events and events[1] and events[1].status == "open" and events or nil
end

-- Of several obstacles, staff hear the first of these.
local OBSTACLES = { "over", "removed", "cancelled", "draft", "closed", "sold_out", "scheduled", "presale" }

--- Returns why guests cannot buy a series, with the date that is the cause unless it was removed, or nil if they can.
---@param tx Tx
---@param series Series
---@return string? obstacle One of OBSTACLES, or "no_date" for a pass.
---@return Event? date
function M.obstacle(tx, series)
    if series.tickets then
        local events = M.upcoming(tx, series, "online")
        if not events then return "no_date" end
        return not on_sale(tx, series) and "closed" or nil, events[1]
    end
    local causes = {}
    for _, id in ipairs(series.dates) do
        local event = tx:event(id)
        local state = loss_of(tx, event, "online") or price_lists.sale_state(tx, event --[[@as Event]])
        causes[state] = causes[state] or { event }
    end
    for _, state in ipairs(OBSTACLES) do
        if causes[state] then return state, causes[state][1] end
    end
end

---@param tx Tx
---@return boolean
function M.has_offers(tx)
    for series in tx:records "series":each { online = true } do
        if on_sale(tx, series) then return true end
    end
    return false
end

local function list_offers(tx)
    local list = json.list {}
    for series in tx:records "series":each { online = true } do
        local events = on_sale(tx, series)
        if events then
            local offer = M.describe(tx, series, events)
            list[#list + 1], offer.event, offer.label = offer, events[1].id, M.label(series)
            offer.fees = series.tickets and booking_fees(tx, series, events)
            offer.types = prices.types(tx, series, events)
        end
    end
    return list
end

--- Lists the values of an argument that means `series`.
function M.ids(tx)
    local ids = {}
    for series in tx:records "series":each() do ids[#ids + 1] = series.id end
    return ids
end

M.ID = { "series", "string", means = "series", complete = M.ids, help = "the ID of the series" }
local TITLE = { "title", "string", means = "text", help = "its name in the shop and on the bill" }
local DATES = { "dates", "string", means = "event", many = true, meta = "EVENT", help = "the IDs of its events" }
local ONLINE = { "online", "bool", help = "sell it in the shop" }
local USES = { "uses", "int", help = "make it a pass for this many tickets on any of the dates" }
local TAX = { "tax", "string", means = "percent", meta = "PERCENT", help = "the tax that the price of a pass includes" }
local CATEGORIES = { "categories", "string", means = "category", many = true, meta = "NAME",
    help = "limit a pass to this seat category" }
local RETURNS = { "returns", "int", help = "how many dates a buyer can give back; replaces the plugin's setting" }

M.commands = {
    command {
        name = "set-series", group = "events", access = "operator", staff_role = "manager", run = set_by_hand,
        summary = "Create or replace a series, which is sold as a subscription or a pass",
        args = { M.ID, TITLE,
            { "price", "string", means = "amount",
                help = "one person's price in major units, such as 240 or 'stalls=300; stalls/child=150'" },
            DATES },
        options = { ONLINE, { "new", "bool", help = "fail if the ID is in use" }, USES, TAX, CATEGORIES, RETURNS },
    },
    command {
        name = "save-series", group = "events", access = "operator", staff_role = "manager", run = save,
        summary = "Create a series from the staff page's form, or replace the one that --series names",
        audience = "pages",
        args = { TITLE, { "prices", "json", means = "object",
            help = "minor units by category, or false if it is not offered" }, DATES },
        options = { M.ID, ONLINE, USES, TAX, CATEGORIES, RETURNS },
    },
    command {
        name = "remove-series", group = "events", access = "operator", staff_role = "manager", run = remove,
        summary = "Delete a series that is over or unsold; its subscribers can no longer renew", args = { M.ID },
    },
    command {
        name = "series-offers", group = "events", read = "local", summary = "List the series that the shop sells",
        audience = "pages",
        guest = { shared = true }, run = list_offers,
    },
}

return M
