--- Sets up the theatre of `usher demo`. The arguments are this machine's time zone, three pictures and
--- links.js. Running it again adds only what is missing, for example a new half-sold performance if the demo is
--- restarted on a later day.
local crypto = require "usher.crypto"
local time = require "usher.time"

local CHART, PRICE_LIST, CODE = "playhouse", "playhouse", "WELCOME"
local HOUR_MS, DAY_MS = 3600000, 86400000
local zone = pcall(time.date, now(), arg[1]) and arg[1] or "UTC"

local PRICES = {
    name = "Playhouse", currency = "EUR",
    prices = { premium = "48", stalls = "36", balcony = "22" },
    types = {
        { name = "Child", prices = { premium = "24", stalls = "18", balcony = "11" } },
        { name = "Comp", staff_only = true, prices = { default = "0" } },
    },
    fees = { { text = "Booking fee", amount = "1.50", per = "ticket" } },
    taxes = { { text = "VAT 7%", percent = 7, included = true } },
    codes = { { code = CODE, percent = 20, uses = 100 } },
}

--- The demo's productions. `first_day`, `last_day` and `on_sale_day` are numbers of days from today.
local PRODUCTIONS = {
    { id = "tempest", title = "The Tempest", duration = 150, picture = arg[2], first_day = 1, last_day = 6,
        sold = 0.55, rush = 2.4,
        text = "A storm, a shipwreck and an island full of spirits. The code " .. CODE .. " takes 20% off." },
    { id = "magic-flute", title = "The Magic Flute", duration = 180, picture = arg[3], first_day = 10, last_day = 15,
        sold = 0.95, rush = 2,
        text = "A prince, a bird catcher and the Queen of the Night, in Mozart's opera for the whole family." },
    { id = "midsummer", title = "A Midsummer Night's Dream", duration = 140, picture = arg[4], first_day = 40,
        last_day = 45, on_sale_day = 7, text = "Four lovers get lost in a wood, and the fairies make matters worse." },
    { id = "twelfth-night", title = "Twelfth Night", first_day = -22, last_day = -20, sold = 0.95, rush = 2 },
    { id = "seagull", title = "The Seagull", first_day = -52, last_day = -50, sold = 0.6, rush = 3.5 },
}

local BUYERS = { "Ann", "Bob", "Cleo", "Dan", "Eva", "Finn", "Gus", "Hana", "Ivo", "Jo", "Kim", "Lea", "Max" }
local MAILED_ORDERS, SALE_DAYS = 3, 50

--- Returns a command's response, or stops the script with the command's error.
local function must(response, message, code, hint)
    if not response then error({ message = message, code = code, hint = hint }, 0) end
    return response
end

--- Returns the local date `offset` days from today, such as "2027-03-05".
local function day(offset)
    local today = time.date(now(), zone).date
    return time.date(time.ms(today) + offset * DAY_MS).date -- In UTC, all days are equally long.
end

--- Returns the rows of the chart: eleven in the stalls, of which C to F are premium, and four in the balcony.
local function rows()
    local list = {}
    for i, name in ipairs { "A", "B", "C", "D", "E", "F", "G", "H", "J", "K", "L" } do
        local seats = math.min(14 + 2 * i, 22)
        list[i] = { row = name, section = "Stalls", seats = seats, aisles = { seats // 2 },
            category = name:find "[C-F]" and "premium" or "stalls" }
        if name == "L" then list[i].accessible, list[i].companion = { 1, 22 }, { 2, 21 } end
    end
    for _, name in ipairs { "M", "N", "P", "Q" } do
        list[#list + 1] = { row = name, section = "Balcony", seats = 22, aisles = { 11 }, category = "balcony" }
    end
    return list
end

--- Runs a command of a plugin that has just been installed. A follower learns of the command a moment later.
local function call_plugin(name, arguments)
    local deadline = now() + 20000
    while true do
        local response, message, code, hint = usher.call(name, arguments)
        if code ~= "NOTFOUND" or now() > deadline then return must(response, message, code, hint) end
        sleep "20ms"
    end
end

local function add_series()
    local dates = {}
    for i = 1, 2 do
        local all = must(usher.programme { production = PRODUCTIONS[i].id }).dates
        if not all[1] then return end -- The demo's data is old, and the production has ended.
        dates[i] = all[#all].event
    end
    call_plugin("set-series", { "classics", "Two classics", "premium=80; stalls=60; balcony=36", dates[1], dates[2],
        online = true })
end

local function add_extras()
    call_plugin("set-extra", { "goods", "Programme book", 400, "EUR", tax = "7", shop = "tickets" })
    call_plugin("set-extra", { "dated", "Parking", 800, "EUR", tax = "19", stock = 40, shop = "tickets" })
    call_plugin("set-extra", { "donation", "Donation", 100, "EUR" })
    call_plugin("set-extra", { "gift", "Gift card", 1000, "EUR" })
end

local function add_seller()
    call_plugin("set-seller", { "The Playhouse", "Quay 1", "20095", "Hamburg", "DE", "DE123456789", zone = zone })
end

local LINKS_PLUGIN = [[return plugin { name = "demo", version = "1.0",
    summary = "Links the shop to the demo's mailbox and staff page",
    page = { slots = { list = "links.js", ticket = "links.js" } } }]]

local PLUGINS = {
    { "test-pay", set = { "pay_at_door=true" } }, -- Online payment requires a currency, and the cinema has none.
    { "mail", set = { "venue=The Playhouse" } },
    { "invoices", set_up = add_seller },
    { "extras", set_up = add_extras },
    { "members", set_up = function() call_plugin("set-membership", { "Playhouse Friend", 3000, "EUR" }) end },
    { "subscriptions", set_up = add_series },
    { "demo", source = json.encode { ["plugin.lua"] = LINKS_PLUGIN, ["page/links.js"] = arg[5] } },
}

--- Installs and sets up the plugins that are missing, unless the user is not an admin.
local function install_plugins()
    local installed, list = {}, usher.call("usher:plugins", {})
    if not list then return end
    for _, plugin in ipairs(list) do installed[plugin.name] = true end
    for _, plugin in ipairs(PLUGINS) do
        if not installed[plugin[1]] then
            must(usher.call("usher:install-plugin",
                { plugin.source or plugin[1], set = plugin.set, yes = true, author = "demo" }))
            if plugin.set_up then plugin.set_up() end
        end
    end
end

--- Keeps the films, which are there for the manual's examples, out of the theatre's programme.
local function unlist_films()
    for id = 1, 4 do
        local attributes = (usher.event { tostring(id) } or {}).attributes or {}
        if attributes.theater and attributes.unlisted == nil then
            must(usher.set_event { tostring(id), merge = '{"unlisted":true}' })
        end
    end
end

--- Adds `show`, an entry of PRODUCTIONS, with its dates and publishes it. Returns true, or nothing if the production
--- already exists.
local function add_production(show)
    if usher.production { show.id } then return end
    must(usher.add_production { show.id, title = show.title, text = show.text, duration = show.duration, chart = CHART,
        picture = show.picture and "data:image/png;base64," .. crypto.base64(show.picture), price_list = PRICE_LIST,
        zone = zone, on_sale = show.on_sale_day and day(show.on_sale_day) .. " 10:00" })
    -- `add-dates` rejects the past, so those dates are added in the future and then moved.
    local shift = math.max(1 - show.first_day, 0)
    local added = must(usher.add_dates { show.id, from = day(show.first_day + shift), to = day(show.last_day + shift),
        times = { "19:30" } })
    for i, date in ipairs(shift > 0 and added.dates or {}) do
        must(usher.set_event { date.event, merge = json.encode { start = day(show.first_day + i - 1) .. " 19:30" } })
    end
    must(usher.set_production { show.id, status = "published" })
    return true
end

--- Returns the event ID of tonight's performance, and adds that performance if necessary. A new performance starts at
--- 19:30, or later if less than an hour would remain to buy tickets. After 22:30, tomorrow's performance is used.
local function tonight(production)
    -- Try the start times 19:30, 20:30 and so on up to 23:30. Stop at the first that is at least an hour away.
    local hour = 19
    while hour <= 23 and time.ms(("%s %d:30"):format(day(0), hour), zone) < now() + HOUR_MS do hour = hour + 1 end
    local can_start_today = hour <= 23
    -- Try today and then tomorrow. Prefer an existing performance that has not started, and otherwise add one.
    for days_ahead = 0, 1 do
        for _, one in ipairs(must(usher.programme { production = production, day = day(days_ahead) }).dates) do
            if one.starts_at > now() then return one.event end
        end
        local is_tomorrow = days_ahead == 1
        if is_tomorrow or can_start_today then
            local start = ("%s %d:30"):format(day(days_ahead), is_tomorrow and 19 or hour)
            return must(usher.add_dates { production, start }).dates[1].event
        end
    end
end

-- The demo sells half of the seats on each side of a row's aisle, plus this many seats, by seat category.
local EXTRA_SOLD = { premium = 2, stalls = 0, balcony = -2 }

--- Returns seat ranges, such as "C3..C7", that together fill half of the chart. Their sizes and positions come from a
--- random number generator with a fixed seed, so they are the same on every run.
local function parties()
    local list, state = {}, 7
    -- Returns a number from 0 to sides - 1, from a linear congruential generator.
    local function roll(sides)
        state = (state * 1103515245 + 12345) % 2147483648
        return state // 65536 % sides
    end
    for _, row in ipairs(rows()) do
        local half = row.seats // 2
        for side = 0, 1 do -- Side 0 has the low seat numbers, and side 1 the high ones.
            -- Sell one block of `size` adjacent seats on each side of the aisle. The block fills about half of its
            -- side. Adding `side` rounds that half down on side 0 and up on side 1.
            local size = (half + side) // 2 + EXTRA_SOLD[row.category]
            local kept_free = row.accessible and 2 or 0 -- The wheelchair space and its companion seat.
            local gap = roll(half - size - kept_free + 1) -- The number of free seats between the aisle and the block.
            -- A block of more than four seats is sold as two orders, and the first order gets two or three seats.
            local first_order_size = size > 4 and 2 + roll(2) or 0
            -- `first` starts as the block's lowest seat number. The aisle is after seat number `half`.
            local first = side == 0 and half - gap - size + 1 or half + 1 + gap
            for _, count in ipairs { first_order_size, size - first_order_size } do
                local last = first + count - 1
                if count > 0 then list[#list + 1] = ("%s%d..%s%d"):format(row.row, first, row.row, last) end
                first = first + count
            end
        end
    end
    return list
end

--- Books seats that were sold at the time `at`. `seats` is a range in one row, such as "C3..C7".
local function import(event, customer, seats, name, at)
    local row, first, last = seats:match "^(%a)(%d+)%.%.%a(%d+)$"
    local category = row:find "[C-F]" and "premium" or row > "L" and "balcony" or "stalls"
    local price = (tonumber(PRICES.prices[category]) + tonumber(PRICES.fees[1].amount)) * 100
    return usher.import_booking { event, customer, seats, seats, booked_at = at, method = "card", name = name,
        price = math.floor(price * (tonumber(last) - tonumber(first) + 1)) }
end

--- Returns when a date had sold the share `part` of its tickets. The higher `rush` is, the later they sell.
local function time_of_sale(starts_at, part, rush)
    return starts_at - math.floor(SALE_DAYS * (1 - part ^ (1 / rush)) * DAY_MS)
end

--- Sells half of an event's seats, unless it has sales already. Seats that are held or that the rules reject are
--- skipped.
local function sell_half(event)
    if must(usher.event { event }).counts.booked > 0 then return end
    local all = parties()
    for i, seats in ipairs(all) do
        local name = BUYERS[(i - 1) % #BUYERS + 1]
        -- The first few buyers receive an email. They are guests, because only an email to a guest links to the order.
        local customer = i <= MAILED_ORDERS and "guest-" .. crypto.hex(crypto.random(16)) or "demo-" .. i
        -- Those buyers, and every sixth, buy today. Half of the latter pay cash and use the promotion code.
        if i <= MAILED_ORDERS or i % 6 == 0 then
            usher.sell { event, customer, seats, name = name, method = i % 12 == 0 and "cash" or "card",
                email = i <= MAILED_ORDERS and name:lower() .. "@example.com" or nil,
                code = i % 12 == 0 and { CODE } or nil }
        else
            import(event, customer, seats, name, time_of_sale(now(), i / (#all + 1), PRODUCTIONS[1].rush))
        end
    end
end

--- Books the past weeks' sales for a production's dates, which the manager's home plots. Each order takes a whole row,
--- so that few are needed. `show.sold` is the share of the rows that a date sells in the end.
local function add_history(show, except_event)
    local all = rows()
    local count = math.floor(#all * show.sold)
    for d, date in ipairs(must(usher.programme { production = show.id, past = true }).dates) do
        for i = 1, count do
            local row, at = all[i], time_of_sale(date.starts_at, (i - 1 + d * 0.618 % 1) / count, show.rush)
            if at < now() and not row.accessible and date.event ~= except_event then
                must(import(date.event, ("group-%d-%d"):format(d, i), ("%s1..%s%d"):format(row.row, row.row, row.seats),
                    BUYERS[(i + d) % #BUYERS + 1] .. "'s group", at))
            end
        end
    end
end

--- Creates the demo's plugins, chart, price list and productions if they are missing, and sells half of tonight's
--- seats.
local function set_up()
    -- The shipped plugins need the newest feature level. A new cluster reaches it once all its nodes have connected.
    for _ = 1, 200 do
        local state = must(usher.feature_level {})
        if state.held or state.level == state.supported then break end
        sleep "50ms"
    end
    unlist_films()
    if not usher.chart { CHART } then must(usher.add_chart { CHART, json.encode(rows()) }) end
    if not usher.price_list { PRICE_LIST } then must(usher.set_price_list { PRICE_LIST, json.encode(PRICES) }) end
    local added = {}
    for _, show in ipairs(PRODUCTIONS) do added[#added + 1] = add_production(show) and show.sold and show or nil end
    local event = tonight(PRODUCTIONS[1].id)
    for _, show in ipairs(added) do add_history(show, event) end
    install_plugins()
    sell_half(event)
end

local done, problem = pcall(set_up)
if not done and type(problem) == "table" then return nil, problem.message, problem.code, problem.hint end
if not done then error(problem, 0) end
