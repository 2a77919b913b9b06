--- Tests that `bug-report` has nothing of what a venue has entered.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"

it("a bug report has the facts, but no secret and no personal data", function()
    local entered = {}
    --- Returns a value in the given form, and remembers what the report must not contain.
    local function private(form)
        entered[#entered + 1] = ("zq%dxv"):format(1000 + #entered)
        return (form or "%s"):format(entered[#entered])
    end
    local LONG, MAIL = "%s" .. ("k"):rep(32), "%s@venue.example"
    local password = private()
    local c = cluster.new { n = 1, start = false, profile = ([[secret = %q, master_key = %q,
        users = { admin = { password = %q, access = "admin" }, [%q] = { password = %q, roles = { %q } } },
        web = { listen = "localhost:%d", shop = { name = %q } }, plugins = { crm = { secrets = { key = %q } } },
        outgoing = { %q }]]):format(private(LONG), private(LONG), password, private(), private(), private(),
        cluster.free_port(), private(), private(), private "https://crm.example/%s") }
    finally(function() c:close() end)
    c:start(1)
    local client = process.wait_for("the node", 30, function() return c:connect(1) end)
    process.wait_for("the login", 30, function() return client:call("AUTH", "admin", password) end)
    local function must(...) return json.decode((assert(client:call(...)))) end
    must("settings-set", "mail.relay=smtp://127.0.0.1:" .. cluster.free_port(), "mail.from=" .. private(MAIL),
        "mail.user=" .. private(), "mail.password=" .. private(), "alarms.to=" .. private(MAIL),
        "alarms.heartbeat=" .. private "https://monitor.example/%s")
    entered[#entered + 1] = must("invite", private(), "--access", "admin", "--email", private(MAIL)).link:match "=(.*)"
    entered[#entered + 1] = must("key", "create", private(), "--access", "client").key
    must("add-event", "1", "A 1-9")
    must("deploy-policy", ([[return policy { hooks = { booked = function(tx, order)
        tx:enqueue("note", order.customer)
        assert(order.seats[1].label == "A9", %q)
    end } }]]):format(private()))
    entered[#entered + 1] = must("book", "1", private(), "A9", "--metadata",
        json.encode { name = private(), email = private(MAIL) }).order
    assert.matches("^INTERNAL", (select(2, client:call("book", "1", private(), "A1"))))

    local report = must "bug-report"
    local text = json.encode(report)
    for _, value in ipairs(entered) do assert.falsy(text:find(value, 1, true), value .. " is in " .. text) end
    assert.equal(must "status".version, report.version)
    assert.matches('"policy%.lua:3"', text)
    assert.equal("policy/note", report.jobs[1].queue)
    assert.equal("book", report.commands[#report.commands].command)
end)
