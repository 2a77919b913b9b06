-- Labels: slow sanitized tools
--- Tests which refusals of the real Exim and Postfix are retried.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local real_relays = require "spec.support.real_relays"

-- Each case has the relay's rule, and the reply that it causes.
local QUOTAS = {
    Exim = { "deny ratelimit = 3 / 1d / per_rcpt / leaky / all", "550 Administrative prohibition" },
    Postfix = { "smtpd_client_event_limit_exceptions =\nanvil_rate_time_unit = 1d\n"
        .. "smtpd_client_recipient_rate_limit = 3", "450 4.7.1" },
}
local NO_RELAYING = { Exim = "550 relay not permitted", Postfix = "554 5.7.1" }

for _, name in ipairs { "Exim", "Postfix" } do
    local unavailable = real_relays.unavailable(name)
    if unavailable then pending(("the real %s, because %s"):format(name, unavailable)) end

    if not unavailable then describe(name, function()
        local c, port, relay

        local function restart_relay(domains, rules)
            if relay then relay.stop() end
            relay = real_relays.start(name, { port = port, domains = domains, rules = rules })
        end

        --- Returns "sent" or the error code, and the error.
        local function send(address, sender)
            cluster.write(c.dir .. "/send.lua", ([[local sent, message, code = mail { to = %q, from = %q,
                subject = "Hello", text = "Hello" } print(sent and "sent" or code, message)]])
                :format(address, sender or "tickets@venue.example"))
            local _, out, err = c:run("run", "--yes", c.dir .. "/send.lua")
            return out:match "^%w+", out .. err
        end

        local function assert_refused(code, reply, ...)
            local outcome, output = send(...)
            assert.matches(reply, output, 1, true)
            assert.equal(code, outcome)
        end

        setup(function()
            port = cluster.free_port()
            c = cluster.new { n = 1, profile = ('mail = { from = "tickets@venue.example", tls = "none", '
                .. 'relay = "smtp://127.0.0.1:%d" }'):format(port) }
        end)

        teardown(function()
            c:close()
            if relay then relay.stop() end
        end)

        it("refuses an unknown recipient for good, but not if it has stopped relaying", function()
            restart_relay "example.org"
            assert.equal("sent", send "ann@example.org")
            assert_refused("DENIED", "550 ", "unknown@example.org")
            restart_relay()
            assert_refused("NOTREADY", NO_RELAYING[name], "bob@example.org")
        end)

        it("is asked again when its quota is used up", function()
            restart_relay("example.org", QUOTAS[name][1])
            assert.equal("sent", send "ann@example.org")
            process.wait_for("the quota", 60, function() return send "ann@example.org" ~= "sent" end)
            assert_refused("NOTREADY", QUOTAS[name][2], "bob@example.org")
        end)

        it("is asked again when it does not know the sender", function()
            restart_relay("example.org", name == "Exim" and "require verify = sender"
                or "smtpd_reject_unlisted_sender = yes")
            assert.equal("sent", send "ann@example.org")
            assert_refused("NOTREADY", "550", "bob@example.org", "unknown@venue.example")
        end)
    end) end
end
