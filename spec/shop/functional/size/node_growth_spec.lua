-- Labels: slow
--- Like spec/shop/policy/size/growth_spec.lua, for what needs a running node: the routes of the OpenAPI document, the
--- pages, and some node commands. The metric `usher_work_total` counts the work.
local json = require "cjson"
local node_commands = require "spec.shop.functional.size.node_commands"
local plugin_cluster = require "spec.support.plugin_cluster"
local route_table = require "spec.shop.functional.shop.route_table"
local socket = require "socket"

local SMALL = { orders = 300, events = 1000 } -- With fewer events, a scrape would not yet list as many as it can.
local NOISE = 5000
-- The node also works by itself, in bursts that outlast several requests. So a request is sampled once in each round,
-- and its least sample counts.
local ROUNDS = 10
local PAGES = { "/", "/events/play-1", "/orders/{order}", "/t/{code}", "/staff", "/robots.txt", "/sitemap.xml" }
local BODIES = { ["POST /v1/batch"] = { { command = "event", arguments = { event = "1" } } } }
for _, row in ipairs(route_table.ROUTES) do BODIES[row[1]:gsub(" ", " /shop/")] = row[2] end

local CHECKS, LOG = "bounded: the checks of a deployment examine 20,000 events", "stepped: it reads the log in slices"
local REHEARSAL = "stepped: a rehearsal examines existing orders in slices"
--- What may grow, and what keeps a single request short.
local DECLARED = {
    events = {
        ["GET /v1/events"] = "bounded: it reads ten pages ahead",
        ["deploy-policy $policy"] = CHECKS,
        ["earlier-state index 5"] = LOG,
        ["rehearse-policy-settings limit=9 --quick"] = CHECKS,
        ["rehearse-together {}"] = CHECKS,
        ["set-policy-settings limit=$serial"] = CHECKS,
        ["timeline seat 1 A1"] = LOG,
    },
    orders = {
        ["earlier-state index 5"] = LOG,
        ["rehearse-policy-settings limit=9 --quick"] = REHEARSAL,
        ["rehearse-together {}"] = REHEARSAL,
        ["timeline seat 1 A1"] = LOG,
    },
}

local COMMANDS = [[
command { name = "more-events", args = { { "from", "int" } }, run = function(tx, req)
    for i = req.from, req.from + 99 do
        local start = tx.now + (i % 2 == 0 and 1 or -1) * (i % 300 + 1) * 86400000
        tx:event_put { id = "e" .. i, chart = "hall", attributes = json.encode { start = start } }
    end
    return {}
end },
command { name = "more-orders", args = { { "from", "int" } }, run = function(tx, req)
    for i = req.from, req.from + 99 do
        local order = { customer = "fan" .. i, seats = { { event = tx:event "1", area = "FLOOR", count = 1 } } }
        if i % 4 == 0 then tx:hold(order) else tx:book(order) end
    end
    return {}
end },
command { name = "planted-events", read = "local", guest = {}, run = function(tx)
    return { #tx:events(tx:event "e900") }
end },
command { name = "planted-orders", read = "local", guest = {}, run = function(tx)
    return { #tx:orders { event = tx:event "1", checked_in = true } }
end }]]
local POLICY = route_table.POLICY:format(COMMANDS):gsub("return policy {", [[
require("usher.settings").declare { limit = { "int", default = 4 } }
return policy {
    rules = { rule { name = "pairs", observe = true, check = function(_, ask) return ask.size == 2 end } },]])
local CLUB = [[return plugin { name = "club", records = { card = {} }, %s }]]

describe("the work of a request to a node", function()
    local c, requests, picture
    local serial = 0

    --- Returns the body, or nothing of a stream. Each sample is a new guest.
    local function send(method, path, body)
        local link, length = assert(socket.connect("127.0.0.1", c.port)), 0
        link:settimeout(30)
        link:send(("%s %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n\z
            Cookie: usher_guest=%040d\r\nContent-Length: %d\r\n\r\n%s"):format(method, path, serial, #body, body))
        local status = assert(link:receive "*l")
        for line in function() return assert(link:receive "*l"):match ".+" end do
            length = tonumber(line:lower():match "^content%-length: (%d+)") or length
        end
        local text = link:receive(length)
        link:close()
        assert(status:find " 200", ("%s %s: %s %s"):format(method, path, status, text))
        return text
    end

    local function shop(path, body)
        return json.decode(send(body and "POST" or "GET", "/shop/" .. path, body and json.encode(body) or ""))
    end

    local function work() return tonumber(send("GET", "/metrics", ""):match "\nusher_work_total (%S+)") end

    --- Makes what a request refers to, and returns a function that sends it.
    local function prepare(name)
        local method, path = name:match "^(%u+) (.*)"
        serial = serial + 1
        if not method then
            local words, values = {}, { serial = serial, policy = POLICY .. " -- " .. serial }
            for word in name:gmatch "%S+" do words[#words + 1] = word:gsub("%$(%a+)", values) end
            return function() return json.encode(c:must(1, table.unpack(words))) end
        end
        local values = { event = "1", name = picture:match "[^/]+$", seat = "FLOOR*1" }
        -- The booking also outdates any cached response.
        values.order = shop("book", { event = "1", seats = { "FLOOR*1" }, contact = route_table.CONTACT }).order
        values.code, values.key = shop("tickets?order=" .. values.order).tickets[1].code, shop "key".key
        values.booked, values.ticket = values.order, values.code
        local body = type(BODIES[name]) == "table" and json.encode(BODIES[name]) or ""
        if body:find "%$held" then values.held = shop("hold", { event = "1", seats = { "FLOOR*2" } }).order end
        if path == "/shop/leave" then shop("wait", BODIES["POST /shop/wait"]) end
        if type(BODIES[name]) == "string" then path = path .. "?" .. BODIES[name] end
        path, body = path:gsub("{(%a+)}", values):gsub("%$(%a+)", values), body:gsub("%$(%a+)", values)
        return function() return send(method, path, body) end
    end

    --- Returns the work of a request and of one scrape, and the length of its response.
    local function measure(name)
        local run = prepare(name)
        local before = work()
        local text = run()
        return work() - before, #text
    end

    local function grow(things, from, to)
        for first = from, to, 100 do c:must(1, "more-" .. things, tostring(first)) end
    end

    setup(function()
        c = plugin_cluster.new { n = 1, web = "guest_limits = { holds = 1000, seats = 9999, booked = 9999,\z
            mails = 9999, changes = 9999 }" }
        picture = route_table.add_venue(c, ',"areas":[{"name":"FLOOR","capacity":20000}]')
        c:must(1, "deploy-policy", POLICY)
        plugin_cluster.install(c, "club", CLUB:format "")
        c:must(1, "plugin-set", "club", "points", "1")
        plugin_cluster.install(c, "club", CLUB:format [[data_version = 2,
            migrations = { [2] = { keys = function(tx, key) tx:set(key, 2) end } }]])
        requests = { table.unpack(node_commands) }
        local is_command = {}
        for _, command in ipairs(c:must(1, "commands")) do is_command["POST /v1/" .. command.name] = true end
        for path, methods in pairs(json.decode(send("GET", "/openapi.json", "")).paths) do
            for method in pairs(methods) do
                local name = method:upper() .. " " .. path
                requests[#requests + 1] = not is_command[name] and name or nil
            end
        end
        for _, path in ipairs(PAGES) do requests[#requests + 1] = "GET " .. path end
        table.sort(requests)
    end)
    teardown(function() c:close() end)

    for _, things in ipairs { "orders", "events" } do
        it("grows with the " .. things .. " only where that is declared", function()
            local small, lengths, found = {}, {}, {}
            grow(things, 1, SMALL[things])
            for _ = 1, 2 do -- The first round may load modules.
                for _, name in ipairs(requests) do
                    if not DECLARED[things][name] then
                        local spent, length = measure(name)
                        small[name], lengths[name] = math.min(small[name] or spent, spent), length
                    end
                end
            end
            grow(things, SMALL[things] + 1, 10 * SMALL[things])
            local function growth_of(name)
                local large, length = measure(name)
                if DECLARED[things][name] then return nil end
                local longer = name == "GET /shop/events" and length / lengths[name] or 1 -- It has pages.
                local has_grown = large > small[name] * longer * 1.25 + NOISE
                return has_grown and ("from %d to %d"):format(small[name], large) or nil
            end
            for round = 1, ROUNDS do
                for _, name in ipairs(requests) do
                    if round == 1 or found[name] then found[name] = growth_of(name) end
                end
            end
            assert.truthy(found["GET /shop/planted-" .. things])
            found["GET /shop/planted-" .. things] = nil
            assert.same({}, found)
        end)
    end
end)
