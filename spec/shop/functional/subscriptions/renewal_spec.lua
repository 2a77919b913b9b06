-- Labels: slow
-- Long form: USHER_SUBSCRIBERS=2000
--- Renews a season with the plugin `subscriptions` while tickets are sold and the leader is killed. USHER_SUBSCRIBERS
--- sets the number of parties. Every other row has couples, and the rest single seats.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local uv = require "luv"

local PARTIES, DATES, PRICE = tonumber(os.getenv "USHER_SUBSCRIBERS" or 300), 23, 40000
local PER_ROW, SUBSCRIBED = 55, 50 -- The blocks of seats in a row, and how many of them have a subscriber.
local ROWS = (PARTIES + SUBSCRIBED - 1) // SUBSCRIBED
local FAILOVER = { NOQUORUM = true, NOTREADY = true, UNKNOWN = true, BUSY = true }

local function size_of(row) return 1 + row % 2 end
local function row_name(row) return string.char(65 + row // 26, 65 + row % 26) end
local function day(days) return os.date("!%Y-%m-%d", os.time() + days * 86400) end

local function block(row, position)
    local labels = {}
    for i = 1, size_of(row) do labels[i] = row_name(row) .. (position - 1) * size_of(row) + i end
    table.sort(labels)
    return table.concat(labels, " ")
end

--- Half of the parties have up to three wishes, which are mostly further forward. One in twenty declines.
local function new_party(i)
    local row = (i - 1) // SUBSCRIBED + 1
    local party = { own = block(row, (i - 1) % SUBSCRIBED + 1), size = size_of(row), ranks = {}, options = {},
        declines = math.random(20) == 1 }
    party.ranks[party.own] = 4
    for rank, name in ipairs(math.random(2) == 1 and { "first", "second", "third" } or {}) do
        local other = row + 2 * math.random(-5, 2)
        local wish = block(other >= 1 and other <= ROWS and other or row, math.random(PER_ROW))
        if not party.ranks[wish] then
            party.ranks[wish], party.options[#party.options + 1] = rank, ("--%s=%s"):format(name, wish)
        end
    end
    party.options[#party.options + 1] = party.declines and "--decline" or nil
    return party
end

--- Returns a copy of the plugin that stops seating after two thirds of the parties until the key `killed` is set. A
--- small renewal could otherwise end before the leader is killed.
local function waiting_copy(c)
    local folder = c.dir .. "/subscriptions"
    assert(process.run { "cp", "-r", "lua/plugins/subscriptions", folder } == 0)
    local wait = ' if renewal.stage == "seating" and renewal.visited >= %d and not tx:get "killed" then return end'
    local source, count = files.read(folder .. "/stages.lua")
        :gsub("function M.step%(tx, renewal%)", "%0" .. wait:format(PARTIES * 2 // 3))
    assert(count == 1)
    files.write(folder .. "/stages.lua", source)
    return folder
end

local function add_seasons(c)
    local rows, plugin = {}, waiting_copy(c)
    for row = 1, ROWS do rows[row] = { row = row_name(row), seats = PER_ROW * size_of(row) } end
    c:must(1, "deploy-policy", json.encode { ["policy.lua"] = [[return policy { price = function() return 2500 end,
        charges = { { text = "VAT", percent = 7, included = true } } }]] })
    c:must(1, "add-chart", "hall", json.encode { rows = rows, areas = { { name = "FLOOR", capacity = 100000 } } })
    local status, out, err = c:run("plugin", "install", plugin, "--yes", "--no-test")
    assert(status == 0, out .. err)
    for _, series in ipairs { "old", "new" } do
        local dates = {}
        for i = 1, DATES do
            dates[i] = series .. i
            c:must(1, "add-event", dates[i], "hall", "--currency", "EUR")
        end
        c:must(1, "set-series", series, "Season", PRICE // 100, table.unpack(dates))
    end
end

--- Sends one request for each party, many at a time, and returns the responses.
local function for_all(c, parties, words_of)
    local client, responses = assert(c:connect(c:leader(), 120)), {}
    for first = 1, #parties, 20 do
        local last = math.min(first + 19, #parties)
        for i = first, last do client:send(words_of(parties[i], i)) end
        for i = first, last do responses[i] = json.decode((assert(client:receive(120)))) end
    end
    client:close()
    return responses
end

local function claims_of(c)
    local claims, after = {}, nil
    repeat
        local page = c:must(1, "plugin-records", "subscriptions", "claim", "--limit=500",
            table.unpack { after and "--after=" .. after })
        for _, claim in ipairs(page.records) do claims[claim.id] = claim end
        after = page.after
    until not after
    return claims
end

it("renews a season during other sales and a failover, sells no seat twice and leaves nobody worse off", function()
    -- Under a sanitizer on a crowded machine, decoding the plugin can outlast the default timeout.
    local c, parties, owners, sales = cluster.new { profile = "election_timeout_ms = 2000" }, {}, {}, 0
    finally(function() c:close() end)
    math.randomseed(1)
    add_seasons(c)
    for i = 1, PARTIES do parties[i] = new_party(i) end
    local old = for_all(c, parties, function(party, i)
        return "sell-subscription", "old", party.own, "--method=card", "--customer=s" .. i,
            ("--since=%d-01-01"):format(math.random(1980, 2020))
    end)

    local function own(date, seat, order)
        assert(not owners[date .. ":" .. seat], seat .. " is sold twice")
        owners[date .. ":" .. seat] = order
    end
    local function book(date, seat)
        local request = ("--request=b%d-%s"):format(sales, seat:match "%w+")
        process.wait_for("a booking", 120, function()
            local order, why = c:json(sales % 3 + 1, "book", date, "walk-in", seat, request)
            if order and seat ~= "FLOOR*1" then own(date, seat, order.order) end
            if order or why:match "^%u+" == "TAKEN" and seat ~= "FLOOR*1" then return true end
            assert(not why:find "^%u+ " or FAILOVER[why:match "^%u+"], why)
            return nil, why
        end)
    end
    --- Sells tickets until the renewal is in a stage. Once the seats are blocked, buyers try to get those too.
    local function sell_until(stage, visited)
        local deadline = os.time() + 600
        while true do
            local renewal, row = c:json(sales % 3 + 1, "renewal", "new") or {}, math.random(ROWS)
            if renewal.stage == stage and renewal.visited >= (visited or 0) or renewal.stage == "done" then
                return renewal
            end
            assert(renewal.stage ~= "stuck" and os.time() < deadline, json.encode(renewal))
            sales = sales + 1
            book("new1", "FLOOR*1")
            if stage ~= "wishes" then
                book("new" .. math.random(DATES), row_name(row) .. math.random(PER_ROW * size_of(row)))
            end
        end
    end
    local started
    local function start(...)
        started = uv.hrtime()
        c:must(1, ...)
    end
    local function seconds() return (uv.hrtime() - started) / 1e9 end

    start("open-renewal", "new", "old", day(10))
    sell_until "wishes"
    local opening = seconds()
    for_all(c, parties, function(party, i) return "wish-seats", old[i].order, table.unpack(party.options) end)
    start("plan-renewal", "new")
    local plan = sell_until "preview"
    local planning, preview = seconds(), claims_of(c)
    start("apply-renewal", "new", plan.plan, day(20))
    local halfway, leader = sell_until("seating", PARTIES // 2), c:leader()
    c:kill(leader)
    c:start(leader)
    process.wait_for("the new leader", 120, function()
        return c:json(1, "plugin-set", "subscriptions", "killed", "true")
    end)
    assert.same({ "seating", true }, { halfway.stage, halfway.visited < PARTIES })
    sell_until "done"
    print(("# %d parties: opened in %.1f s, planned in %.1f s, applied in %.1f s; leader killed at %s %d; %d moved, "
        .. "%d wishes undecided, %d other sales"):format(PARTIES, opening, planning, seconds(), halfway.stage,
        halfway.visited, plan.counts.moves, plan.undecided, sales))

    c:ready(120)
    local held = 0
    local holds = for_all(c, parties, function(_, i) return "orders", "--customer=s" .. i, "--status=held" end)
    for i, party in ipairs(parties) do
        assert(#holds[i] == (party.declines and 0 or 1))
        for _, order in ipairs(holds[i]) do
            local granted = preview[old[i].order].granted
            assert(party.ranks[granted] and #order.seats == DATES * party.size and order.price == PRICE * party.size)
            for _, place in ipairs(order.seats) do
                assert((granted .. " "):find(place.seat .. " ", 1, true), "the seats are not those of the preview")
                own(place.event, place.seat, order.order)
            end
            held = held + party.size
        end
    end
    for date = 1, DATES do
        local counts = c:must(date % 3 + 1, "event", "new" .. date, "--linearizable").counts
        assert.same({ held, 0 }, { counts.held, counts.blocked })
    end
    assert.equal(sales, c:must(1, "event", "new1", "--linearizable").area_counts.booked)
    assert.is_true(for_all(c, { true }, function() return "verify-renewal", "new" end)[1].verified)
end)
