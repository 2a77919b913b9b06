-- Labels: slow sanitized tools
--- Tests which refusals of the real Exim and Postfix are retried.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local real_relays = require "spec.support.real_relays"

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

        setup(function()
            port = cluster.free_port()
            c = cluster.new { n = 1, profile = ('mail = { from = "tickets@venue.example", tls = "none", '
                .. 'relay = "smtp://127.0.0.1:%d" }'):format(port) }
        end)

        teardown(function()
            c:close()
            if relay then relay.stop() end
        end)

        it("gets a withdrawal's receipt once it relays for the node", function()
            restart_relay()
            assert.equal("sent", send "tickets@venue.example")
            c:must(1, "plugin", "install", "usher:withdrawal", "--yes")
            c:must(1, "withdraw-from-contract", "ann", "Ann", "ann@example.org", "A gift card")
            local function queue() return c:must(1, "jobs")[1] end
            local failed = process.wait_for("an attempt", 30, function()
                local found = assert(queue(), "the receipt was dropped")
                return found.waiting == 0 and found
            end)
            assert.same({ 1, 0 }, { failed.failing, failed.dead })
            assert.matches(NO_RELAYING[name], failed.error, 1, true)
            restart_relay "example.org"
            c:json(1, "jobs", "retry", "withdrawal")
            process.wait_for("the receipt", 60, function() return not queue() end)
            assert.matches('"Mailed"', select(2, c:run("-w", "json", "withdrawals")), 1, true)
        end)
    end) end
end
