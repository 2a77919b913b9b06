-- Labels: slow
--- Plays random days of a venue, with every kind of user, and rehearses the policy and the plugins that it runs.
--- USHER_DAYS_SEED selects other days.
local greedy = require "spec.shop.support.greedy_guest"
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"

local SEED = math.tointeger(tonumber(os.getenv "USHER_DAYS_SEED" or 1))
local DAYS, STEPS, SEATS = 3, 50, 30

local POLICY = [[local rules = require "usher.rules"
    return policy { price = function() return 2000 end,
        rules = { rules.online(rules.max_per_customer(2)), rules.party { max = 4 } } }]]
local PLUGIN = [[return plugin { name = "fee", usher = "0.4", hooks = { take = function(tx, order)
    if #order.seats == 4 and tx.user.staff_role == "cashier" then deny { code = "LIMIT", message = "ask a manager" } end
end } }]]
local EDIT = "\n-- An edit that changes nothing."

describe("a rehearsal of what already runs (seed " .. SEED .. ")", function()
    local c, root, client, guest
    local staff, orders, events, accepted = {}, {}, {}, 0
    local began

    local function pick(list) return list[math.random(#list)] end
    local function seat() return "A" .. math.random(SEATS) end
    local function order() return orders[1] and pick(orders) or "none" end
    local function bundle(source) return json.encode { ["plugin.lua"] = source } end

    local function add_http_user(...)
        local options = { ... }
        staff[#staff + 1] = function(command, arguments)
            local status, response = c.web:post(1, "/v1/" .. command, arguments, table.unpack(options))
            assert(status ~= 401 and status < 500, json.encode(response))
            return status == 200 and response
        end
    end

    local function hire(name, ...)
        local token = root("invite", name, ...).link:match "=(.*)"
        local status, _, headers = c.web:post(1, "/v1/login/accept",
            { token = token, email = name .. "@venue.example", password = "seven quiet lanterns drift" })
        assert.equal(200, status)
        add_http_user("-H", "Cookie: " .. headers["set-cookie"]:match "^[^;]*",
            "-H", "Authorization: Page " .. headers["usher-proof"])
        add_http_user("-H", "Authorization: Bearer " .. root("key", "create", name, ...).key)
    end

    local function party()
        return { events = pick(events), customer = "c" .. math.random(9), count = math.random(5) }
    end

    local ACTIONS = {
        function() return "best", party() end,
        function()
            local arguments = party()
            arguments.book = true
            return "best", arguments
        end,
        function() return "book", { event = pick(events), customer = "c1", seats = { seat() }, method = "cash" } end,
        function() return "confirm", { order = order() } end,
        function() return "release", { order = order() } end,
        function() return "cancel", { order = order() } end,
        function() return "block", { event = pick(events), seats = { seat() } } end,
        function() return "set-event", { event = pick(events), attributes = { title = "T" .. math.random(9) } } end,
    }

    local function step()
        local response
        if math.random(5) == 1 then
            local status
            status, response = guest:send("POST", "/shop/best", { events = pick(events), count = math.random(3) })
            assert.is_not.equal(400, status, json.encode(response))
            response = status == 200 and response
        elseif math.random(5) == 1 then
            response = client:json("best", pick(events), "c" .. math.random(9), math.random(3), "--book")
        else
            response = pick(staff)(pick(ACTIONS)())
        end
        accepted = accepted + (response and 1 or 0)
        orders[#orders + 1] = response and response.order or nil
    end

    local function play_day(name)
        root("add-event", name, json.encode { { row = "A", seats = SEATS } }, "--currency", "EUR", "--attributes",
            '{"title":"Lear","start":"2099-03-01T19:30:00Z"}')
        events[#events + 1] = name
        for _ = 1, STEPS do step() end
    end

    local function rehearse(...)
        local report = root(...)
        assert.same({}, report.examples)
        assert.same({ report.requests, 0 }, { report.same, report.policy_failed })
        return report
    end

    setup(function()
        math.randomseed(SEED)
        c = plugin_cluster.new { n = 1, start = false, web = 'proxies = { "127.0.0.1" }', profile = [[users = {
            root = { password = "secret", access = "admin" }, shop = { password = "secret", access = "client" } }]] }
        c:start(1)
        plugin_cluster.log_in(c, "root", "secret")
        local admin = assert(c:connect(1, 300)) -- A rehearsal runs at a low priority.
        client, guest = assert(c:connect(1, 30)), greedy.new(c.port)
        assert(admin:call("AUTH", "root", "secret") and client:call("AUTH", "shop", "secret"))
        root = function(...) return json.decode((assert(admin:call(...)))) end
        process.wait_for("feature level 5", 30, function() return root("status").feature_level >= 5 end)
        hire("ann", "--staff-role", "cashier")
        hire("bob", "--staff-role", "manager")
        play_day "before" -- Under the default policy, and without plugins.
        root("deploy-policy", POLICY)
        root("install-plugin", bundle(PLUGIN), "--yes")
        root("install-plugin", "usher:blocklist", "--yes")
        local installed = root("plugins", "blocklist").time
        process.wait_for("the set-up is in the past", 30, function() return os.time() * 1000 > installed end)
        began, accepted = os.time() * 1000, 0
        hire("cid", "--access", "operator")
        for day = 1, DAYS do play_day("day" .. day) end
    end)
    teardown(function()
        guest:close()
        c:close()
    end)

    it("replays every request since the set-up, with the same result", function()
        for _, report in ipairs { rehearse("policy", "rehearse", POLICY, "--quick", "--since", began),
            rehearse("plugin", "rehearse", bundle(PLUGIN), "--quick", "--since", began) } do
            assert.equal(0, report.not_rebuilt)
            assert.is_true(accepted > STEPS and report.requests + report.unaffected > accepted, json.encode(report))
        end
    end)

    it("counts the requests that it cannot reproduce, and reports no difference", function()
        assert.is_true(rehearse("policy", "rehearse", POLICY, "--quick").not_rebuilt > 0)
        rehearse("policy", "rehearse", POLICY .. EDIT, "--quick")
        rehearse("plugin", "rehearse", bundle(PLUGIN), "--quick")
        rehearse("plugin", "rehearse", "usher:blocklist", "--quick")
        rehearse("plugin", "rehearse", bundle(PLUGIN .. EDIT), "--quick", "--since", began)
    end)

    it("reports no difference for random decisions", function()
        local lottery = [[return policy { price = function(tx) return tx:random(1000) end,
            rules = { function(tx) return tx:random(2) == 1, "no luck" end } }]]
        root("deploy-policy", lottery)
        play_day "lottery"
        assert.is_true(rehearse("policy", "rehearse", lottery .. EDIT, "--quick", "--last", STEPS).not_rebuilt > 0)
    end)
end)
