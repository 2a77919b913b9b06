--- What every route under /shop/ gives to an order's owner, to another guest and to a stranger without a cookie, and
--- at which load a node rejects the route. The requests go to a follower.
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local route_table = require "spec.shop.functional.shop.route_table"
local json = require "cjson"
local socket = require "socket"

local CONTACT, POLICY, ROUTES = route_table.CONTACT, route_table.POLICY, route_table.ROUTES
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
        local picture = route_table.add_venue(c)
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
