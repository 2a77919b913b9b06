-- Labels: slow first
--- Plays a theatre's season in a real browser, without a policy or a command. The scene sets the clocks of the node
--- and of the browser, so the result does not depend on the day or the time at which the spec runs.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local play = require "spec.shop.page.support.play"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local PROFILE = [[
    users = { owner = { password = "stage door", access = "admin" } },
    web = { listen = "localhost:%d", url = "http://localhost:%d", files = "../../../src/shop/page",
        shop = { name = "The Playhouse", time_zone = "Europe/London" } },
    mail = { from = "tickets@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" },
    plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }]]

describe("a season", function()
    local c, relay

    --- Returns the plain text of all mails that an address has received.
    local function mail_to(address)
        local texts = {}
        for line in relay:output():gmatch "({[^\n]+)\n" do
            local mail = json.decode(line)
            for _, part in ipairs(mail.recipients[1] == address and mail.parts or {}) do
                if part.type == "text/plain" then texts[#texts + 1] = part.content end
            end
        end
        return table.concat(texts, "\n")
    end

    setup(function()
        local web_port, relay_port = cluster.free_port(), cluster.free_port()
        c = shim.new { n = 1, start = false, profile = PROFILE:format(web_port, web_port, relay_port) }
        c.web = web_port
        relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(relay_port) },
            { out = c.dir .. "/relay.out", err = c.dir .. "/relay.err" })
        c:faults(1, ("clock %d wall\n"):format(os.time { year = 2087, month = 2, day = 26 } - os.time()))
        c:start(1)
        relay:await_ready()
        process.wait_for("the cluster has all features", 60, function()
            local client = c:connect(1)
            local status = client and client:call("AUTH", "owner", "stage door") and client:call "status"
            if client then client:close() end
            return status and json.decode(status).feature_level >= 3, c:logs()
        end)
    end)
    teardown(function()
        relay:kill()
        relay:wait(10)
        shim.close(c)
    end)

    it("is set up in at most 60 actions, and its till and report match the sales", function()
        print(play(c, "season/season", "play", { seconds = 900, env = { USHER_FAULTS = c.shim_dir .. "/faults-1" } }))
        for address, text in pairs { ["ann@example.org"] = "Hamlet", ["dev@example.org"] = "will not take place" } do
            process.wait_for(("%s receives '%s'"):format(address, text), 60, function()
                return mail_to(address):find(text, 1, true), mail_to(address)
            end)
        end
    end)

    it("lets the owner install a plugin with its settings", function()
        play(c, "season/catalog", "install", { seconds = 300 })
    end)
end)
