-- Labels: slow
--- What a cluster does once it knows that it lacks later changes. clones_spec has the ways in which it learns that.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local machines = require "spec.support.machines"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"
local resp = require "spec.support.resp"
local stores = require "spec.support.store"

local PROFILE = [[return { default = { nodes = { "$address" }, web = { listen = "$web" }, master_key = ("k"):rep(32),
    archive = { dir = "archive", alive_for = "8s", offsite_wait = "60s" }, scripts = { "script.lua" },
    outgoing = { "$url" }, webhooks = { crm = { url = "$url/webhook", secret = "whsec_" .. ("k"):rep(32) } } } }]]
local SCRIPT = [[on_job("tell", function() assert(http { url = "$url/job" }) end)
return command { name = "tell", summary = "Tell", run = function()
    local _, _, request = http { url = "$url/script" }
    local _, _, letter = mail { to = "buyer@example.org", subject = "Refund", text = "Sorry" }
    return { request = request, mail = letter, is_queued = usher.enqueue { "tell", 1 } ~= nil }
end }]]
local POLICY = [[return policy { price = function(_, req) return req.event.id == "paid" and 1000 or 0 end }]]

describe("a cluster that lacks changes that the off-site store has", function()
    local store, crm, relay, m, unpaid, held, booked

    local function await(pattern, ...)
        local words = { ... }
        process.wait_for(pattern, 60, function()
            local _, out = m:run(table.unpack(words))
            return out:find(pattern), out .. m.node:output()
        end)
    end

    local function start()
        m.node = m:start("node", "--id", "0", "--no-console")
        await("^%[", "events", "--linearizable", "-w", "json")
    end

    local function shell(command) assert.equal(0, (process.run({ "sh", "-ec", command }, { cwd = m.dir }))) end

    local function paths()
        local seen = {}
        for _, request in ipairs(crm.requests) do seen[request.path] = true end
        return seen
    end

    setup(function()
        store, crm, m = stores.start(), receiver.start(function() return 200 end), machines.new(1, cluster.free_port())
        local port, values = cluster.free_port(), { address = m.address, web = m.web, url = crm.url }
        relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(port) },
            { out = m.root .. "/relay" })
        relay:await_ready()
        for name, value in pairs(stores.ENV) do m.env[name] = value end
        m.env.USHER_ADDR = m.address
        for name, text in pairs { config = PROFILE, script = SCRIPT, policy = POLICY } do
            files.write(("%s/%s.lua"):format(m.dir, name), (text:gsub("%$(%a+)", values)))
        end
        start()
        assert.equal(0, (m:run("policy", "deploy", "policy.lua")))
        m:must("settings-set", "mail.relay=smtp://127.0.0.1:" .. port, "mail.from=a@venue.example", "mail.tls=none",
            "alarms.to=it@venue.example", store:settings())
        for _, event in ipairs { "paid", "free" } do m:must("add-event", event, "A 1-9") end
        unpaid = m:must("book", "paid", "ann", "A1", "--unpaid").order
        booked, held = m:must("book", "free", "ann", "A1").order, m:must("hold", "free", "bob", "A2").order
        m:stop()
        shell "mkdir image; cp -a data archive image"
        start()
        m:must("book", "free", "cy", "A3")
        await('"index"', "backup-offsite", "-w", "json")
        m:stop()
        shell "rm -r data archive; mv image/* ."
        start()
        await("restore +error", "doctor")
        crm.requests = {}
    end)
    teardown(function()
        relay:kill()
        relay:wait(10)
        machines.close()
        crm:close()
        store:close()
    end)

    it("sells nothing and moves no money, even at an event that an admin opens", function()
        m:must("open-event", "free")
        local client = assert(resp.connect(tonumber(m.address:match "%d+$"), 30)) -- The command line would retry.
        finally(function() client:close() end)
        for _, words in ipairs { { "pay", unpaid, "--method", "cash" }, { "cancel", unpaid }, { "confirm", held },
            { "book", "free", "dan", "A3" }, { "hold", "free", "dan", "A3" }, { "move", booked, "A1", "A3" } } do
            assert.matches("^NOTREADY .*sells nothing", (select(2, client:call(table.unpack(words)))))
        end
    end)

    it("sends nothing but alarms, and admits those who have tickets", function()
        assert.same({ request = "NOPERM", mail = "NOPERM", is_queued = true }, m:must "tell")
        assert.matches("^NOPERM", select(2, m:run("webhooks", "--test", "crm")))
        if os.getenv "USHER_PART" ~= "core" then m:must("scan", m:must("tickets", booked).tickets[1].code) end
        m:must "alarms-test"
        assert.matches("it@venue.example", relay:output())
        assert.not_matches("buyer@example.org", relay:output())
        assert.matches('"ready":true', select(2, process.run { "curl", "-s", "--noproxy", "*", m.web .. "/readyz" }))
        await("offsite +warn .*changes aside", "doctor")
        assert.same({}, paths())
    end)

    it("is live again after `promote --force`, and runs its jobs once they are resumed", function()
        assert.matches("is live now", select(2, m:run("promote", "--force")))
        m:must("carry-over", "--abandon")
        m:must "reopen-sales"
        m:must("pay", unpaid, "--method", "cash")
        m:must("book", "free", "dan", "A3")
        process.wait_for("the webhook", 30, function() return paths()["/webhook"] end)
        await("is paused.*jobs resume", "doctor")
        assert.is_nil(paths()["/job"])
        m:must("jobs", "resume")
        process.wait_for("the job", 30, function() return paths()["/job"] end)
    end)
end)
