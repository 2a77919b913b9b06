--- What every route under /shop/ gives to an order's owner, to another guest and to a stranger without a cookie, and
--- at which load a node rejects the route. The requests go to a follower.
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local json = require "cjson"
local socket = require "socket"

local CONTACT = { name = "Ann Lee", email = "ann@example.org", consent = true }
local JPEG = "\255\216\255\192\0\8\8\0\2\0\2\0\255\217"

-- An outcome is the status, followed by the error's code, the fields of the JSON, or the media type. The fields
-- of a list are those of its first element.
local FORBIDDEN = "403 NOPERM"
local ORDER = "200 balance currency customer expires_at lines metadata order paid price seats status "

-- Each row has the route, its query or body, and the outcomes for the `owner`, the `stranger`, both `others` or `all`.
-- $held and $booked are orders of the owner, and $seat is a free seat. `shed` is the load from which a node rejects
-- newcomers, and its default is "full".
local ROUTES = {
    { "GET settings", shed = "never", ignores_query = true,
        all = "200 accessibility address background checkout colour contact currency font header imprint languages "
            .. "logo name nodes picture privacy programme staff terms ticket_codes time_zone" },
    { "GET events", all = "200 attributes chart counts currency event ruleset starts_at status time_zone "
        .. "utc_offset_ms" },
    { "GET events/{event}", shed = "double",
        all = "200 areas attributes categories chart counts currency event index prices ruleset seats status" },
    { "GET events/{event}/seats", all = "200 counts event index taken" },
    { "GET events/{event}/layout", ignores_query = true, all = "200 areas coordinates rows" },
    { "GET events/{event}/stream", shed = "crowded", all = "200 text/event-stream" },
    { "GET events/{event}/map", all = "200 chart counts event index runs seats" },
    { "GET events/{event}/map/stream", shed = "crowded", all = "200 text/event-stream" },
    { "GET pictures/{name}", ignores_query = true, all = "200 image/jpeg" },
    { "GET orders", others = "200", owner = ORDER .. "booked_at contact" },
    { "GET orders/{order}", shed = "never", others = "200 currency expires_at index lines order price seats status",
        owner = ORDER .. "booked_at contact index mine" },
    { "GET orders/{order}/ticket.svg", shed = "never", all = "200 image/svg+xml" },
    { "GET key", "order=$booked", shed = "never", others = FORBIDDEN, owner = "200 key" },
    { "POST key", { key = "$key" }, shed = "never", all = "200 key" },
    { "POST logout", {}, shed = "never", all = "200 key" },
    { "POST link", { key = "$key" }, all = "200 key" },
    { "GET bill", "order=$booked", others = FORBIDDEN,
        owner = "200 gross index lines mine net order status tax taxes" },
    { "GET gift-cards", "order=$booked", others = FORBIDDEN, owner = "200" },
    { "GET guest-forms", "event=1&order=$booked", others = FORBIDDEN, owner = "200" },
    { "GET latest-payment", "order=$booked", others = FORBIDDEN, owner = "200 index mine order" },
    { "GET tickets", "order=$booked", shed = "double", others = FORBIDDEN, owner = "200 index order status tickets" },
    { "GET ticket", "code=$ticket", shed = "double", all = "200 event index seat status" },
    { "GET early-access", "event=1", all = "200 event index" },
    { "GET questions", "event=1", all = "200 label max name per required type" },
    { "GET seat-names", "event=1&labels=A1", shed = "double", all = "200 number row seat" },
    { "GET shop-features", shed = "double", all = "200" },
    { "GET programme", all = "200 dates index months" },
    { "GET productions", all = "200 index productions" },
    { "GET production", "id=play",
        all = "200 chart currency dates_count first_at index last_at next_at picture price_from price_to "
        .. "production sale status text time_zone title" },
    { "POST join", { event = "rush" }, all = "200 customer event group head index number opens slot status token" },
    { "POST place", { event = "rush" }, shed = "double", stranger = "200 customer event index status",
        all = "200 customer event group head index number opens slot status token" },
    { "GET waiting-room", "event=rush", shed = "never",
        all = "200 active called claim_ms commitment event held index joined left now opens party poll_ms "
        .. "prices rate skipped status window_ms" },
    { "GET draw", "event=rush", all = "200 commitment entries event groups index list size" },
    { "POST hold", { event = "1", seats = { "$seat" } }, all = ORDER .. "index mine" },
    { "POST best", { events = "1", count = 1 }, all = ORDER .. "index mine" },
    { "POST book", { event = "1", seats = { "$seat" }, contact = CONTACT },
        all = ORDER .. "booked_at contact index mine" },
    { "POST extend", { order = "$held" }, others = FORBIDDEN, owner = ORDER .. "index mine" },
    { "POST set-seats", { order = "$held", seats = { "$seat" } }, others = FORBIDDEN,
        owner = ORDER .. "index mine" },
    { "POST set-answers", { order = "$held", answers = { note = "aisle" } }, others = FORBIDDEN,
        owner = ORDER .. "answers index mine" },
    { "POST contact", { order = "$held", contact = CONTACT }, others = FORBIDDEN,
        owner = ORDER .. "contact index mine" },
    { "POST confirm", { order = "$held", contact = CONTACT }, others = FORBIDDEN,
        owner = ORDER .. "booked_at contact index mine" },
    { "POST release", { order = "$held" }, others = FORBIDDEN, owner = ORDER .. "index mine" },
    { "POST wait", { event = "full", count = 1 }, all = "200 count customer event index place since" },
    { "POST leave", { event = "full" }, stranger = "404 NOTFOUND", all = "200 customer event index waiting" },
}

local POLICY = [[return policy { questions = { { "note", "text" } }, commands = { %s }, waiting_room = { rate = 600,
    opens = function(event) return event.id == "rush" and "2099-01-01T00:00:00Z" or nil end } }]]
-- The first command declares its priority. The second gets that of the built-in command whose route it takes.
local OWN_COMMANDS = [[
    command { name = "urgent", read = "local", guest = { priority = "always" }, run = function() return {} end },
    command { name = "shop-features", read = "local", guest = {}, run = function() return {} end }]]
-- /wait keeps its request pending.
local SLOW = [[return plugin { name = "slow", routes = {
    { "GET", "/wait", access = "public", priority = true, timeout = "5m", run = function() sleep(300) end } } }]]
local REQUESTS, CONNECTIONS = 4, 40

local function words(text)
    local set = {}
    for word in text:gmatch "%S+" do set[word] = true end
    return set
end

describe("the routes of the shop", function()
    local c, node, values
    local OWNER, OTHER = ("a"):rep(40), ("b"):rep(40)
    local links, seat = {}, 100

    local function send(method, path, body, token)
        local link = assert(socket.connect("127.0.0.1", c.port + node - 1))
        link:settimeout(20)
        link:send(("%s %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"):format(method, path)
            .. (token and "Cookie: usher_guest=" .. token .. "\r\n" or "")
            .. ("Content-Length: %d\r\n\r\n%s"):format(#body, body))
        return link
    end

    -- Returns the status, the body and the media type. It reads only the headers of a stream.
    local function request(method, path, body, token)
        local link, headers = send(method, path, body or "", token), {}
        local status = tonumber(assert(link:receive "*l"):match " (%d+)")
        for line in function() return assert(link:receive "*l"):match ".+" end do
            headers[line:match "^[^:]+":lower()] = line:match ": (.*)"
        end
        local text, media = link:receive(tonumber(headers["content-length"] or 0)), headers["content-type"] or ""
        link:close()
        return status, media:find "json" and json.decode(text) or text, media
    end

    local function as_owner(method, path, body)
        local status, response = request(method, "/shop/" .. path, body and json.encode(body), OWNER)
        assert.equal(200, status, json.encode(response))
        return response
    end

    local function free_seat()
        seat = seat + 1
        return "A" .. seat
    end

    -- Returns the method, path and body of a row's request.
    local function request_of(row)
        local method, route = row[1]:match "(%S+) (.*)"
        local function fill(text) return (text:gsub("%$seat", free_seat):gsub("%$(%a+)", values)) end
        local path = "/shop/" .. route:gsub("{(%a+)}", { event = "1", order = values.booked, name = values.picture })
        if type(row[2]) == "table" then return method, path, fill(json.encode(row[2])) end
        return method, row[2] and path .. "?" .. fill(row[2]) or path, ""
    end

    local function outcome(row, token)
        local method, path, body = request_of(row)
        local status, response, media = request(method, path, body, token)
        if type(response) ~= "table" then return words(status .. " " .. media:match "[^;]*") end
        if status ~= 200 then return words(status .. " " .. response.code) end
        local found = words "200"
        for name in pairs(response[1] or response) do found[name] = true end
        return found
    end

    setup(function()
        c = plugin_cluster.new { n = 2, web = ([[capacity = { requests = %d, connections = %d },
            guest_limits = { changes = 1000, holds = 100, seats = 100 }]]):format(REQUESTS, CONNECTIONS) }
        c:must(1, "deploy-policy", POLICY:format "")
        c:must(1, "add-event", "1", '[{"row":"A","seats":300}]')
        c:must(1, "add-event", "full", '[{"row":"A","seats":1}]')
        c:must(1, "add-event", "rush", '[{"row":"A","seats":9}]')
        c:must(1, "set-price-list", "usual", '{"currency":"EUR","prices":{"default":"25"}}')
        c:must(1, "add-chart", "hall", "A 1-4")
        local picture = c:must(1, "add-production", "play", "--title", "Play", "--chart", "hall", "--zone", "UTC",
            "--price-list", "usual", "--picture", "data:;base64," .. require("usher.crypto").base64(JPEG)).picture
        c:must(1, "add-dates", "play", "--from", "2099-03-01", "--to", "2099-03-01", "--times", "19:30")
        c:must(1, "set-production", "play", "--status", "published")
        c:must(1, "book", "full", "cy", "A1")
        plugin_cluster.install(c, "slow", SLOW)
        node = 3 - c:leader()
        local booked = as_owner("POST", "book", { event = "1", seats = { free_seat() }, contact = CONTACT }).order
        local tickets = as_owner("GET", "tickets?order=" .. booked).tickets
        values = { booked = booked, key = as_owner("GET", "key").key, ticket = tickets[1].code,
            picture = picture:match "[^/]+$" }
    end)
    teardown(function()
        for _, link in ipairs(links) do link:close() end
        c:close()
    end)

    it("are all in the table", function()
        local served, listed = {}, {}
        for path, methods in pairs(select(2, c.web:get(node, "/openapi.json")).paths) do
            for method in pairs(path:find "^/shop/" and methods or {}) do
                served[method:upper() .. " " .. path:sub(#"/shop/" + 1)] = true
            end
        end
        for _, row in ipairs(ROUTES) do listed[row[1]] = true end
        assert.same(served, listed)
    end)

    for _, row in ipairs(ROUTES) do
        it("answer " .. row[1] .. " according to who asks", function()
            if json.encode(row[2]):find "%$held" then
                values.held = as_owner("POST", "hold", { event = "1", seats = { free_seat() } }).order
            end
            assert.same(words(row.stranger or row.others or row.all), outcome(row), "a stranger")
            assert.same(words(row.others or row.all), outcome(row, OTHER), "another guest")
            assert.same(words(row.owner or row.all), outcome(row, OWNER), "the owner")
        end)
    end

    it("reject other methods, and arguments that are not declared", function()
        for _, row in ipairs(ROUTES) do
            local method, path, body = request_of(row)
            if not row[1]:find " key$" then
                assert.equal(405, (request(method == "GET" and "POST" or "GET", path, body, OWNER)), row[1])
            end
            if method == "GET" then
                path = path .. (row[2] and "&" or "?") .. "customer=cy"
            else
                body = body:gsub("^{", '{"customer":"cy",')
            end
            local status = request(method, path, body, OWNER)
            assert.equal(row.ignores_query and tonumber((row.all or row.owner):match "%d+") or 400, status, row[1])
        end
    end)

    it("are closed to newcomers in steps as the load grows, and stay open to a buyer", function()
        c:must(1, "deploy-policy", POLICY:format(OWN_COMMANDS))
        process.wait_for("the follower has the policy", 20, function() return request("GET", "/shop/urgent") == 200 end)
        local reached = {}
        local function expect(load, probe)
            process.wait_for("the load is " .. load, 20, function() return request("GET", probe) == 429 end)
            reached[load] = true
            for _, row in ipairs(ROUTES) do
                local method, path, body = request_of(row)
                assert.equal(reached[row.shed or "full"] or false, request(method, path, body) == 429,
                    row[1] .. " at " .. load)
                assert.not_equal(429, (request(method, path, body, OWNER)), row[1] .. " at " .. load)
            end
        end
        local function open(count, path)
            for _ = 1, count do links[#links + 1] = send("GET", path, "", OWNER) end
        end
        open(CONNECTIONS - REQUESTS, "/shop/events/1/stream")
        expect("crowded", "/")
        open(REQUESTS, "/x/slow/wait")
        expect("full", "/shop/events")
        assert.equal(429, (request("GET", "/shop/orders/none")))
        assert.equal(429, (request("GET", "/shop/none")))
        open(REQUESTS, "/x/slow/wait")
        expect("double", "/shop/events/1")
        assert.equal(200, (request("GET", "/shop/urgent")))
        assert.equal(200, (request("GET", "/shop/usher:waiting-room?event=rush")))
    end)
end)
