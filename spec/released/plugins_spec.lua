-- Labels: first
--- The shipped plugins go on with the payments that their copies from a release have begun.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local SELLING = { "test-pay", "mail", "self-service", "sales-report", "blocklist" }
local PROFILE = [[web = { listen = "localhost:%d", url = "http://localhost" },
    plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } },
    mail = { from = "tickets@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" }]]

local function describe_installed(release)
    it("keep selling, mailing and refunding after the upgrade", function()
        local relay_port, web_port, folder, c = cluster.free_port(), cluster.free_port(), cluster.directory(), nil
        local web = curl.new(web_port)
        local relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(relay_port) },
            { out = folder .. "/relay.out" })
        finally(function()
            relay:kill()
            process.run { "rm", "-r", folder }
            if c then c:close() end
        end)
        relay:await_ready()

        local function install()
            for _, name in ipairs(SELLING) do
                process.wait_for(name .. " is installed", 60, function()
                    local status, out, err = process.run { release.program, "--at", c:addresses(), "plugin",
                        "install", "usher:" .. name, "--yes", "--no-test" }
                    return status == 0, out .. err
                end)
            end
        end

        local function post(buyer, path, body)
            return process.wait_for("POST " .. path, 30, function()
                local jar = folder .. "/" .. buyer
                local status, response = web:post(1, path, body, "-b", jar, "-c", jar)
                return status == 200 and response, json.encode(response)
            end)
        end

        --- Returns the buyer's order and the page of the payment provider.
        local function check_out(buyer, seat)
            local order = post(buyer, "/shop/hold", { event = "1", seats = { seat } }).order
            post(buyer, "/shop/contact",
                { order = order, contact = { name = buyer, email = buyer .. "@example.org", consent = true } })
            return order, post(buyer, "/x/test-pay/pay", { orders = { order }, amount = 2500 }).url
        end

        local function wait_for_mail(buyer, subject)
            process.wait_for(("the mail '%s' to %s"):format(subject, buyer), 60, function()
                for line in relay:output():gmatch "({[^\n]+)\n" do
                    local mail = json.decode(line)
                    if mail.recipients[1] == buyer .. "@example.org" and mail.headers.subject:find(subject) then
                        return true
                    end
                end
                return nil, relay:output() .. c:logs()
            end)
        end

        local function pay(buyer, order, page)
            process.wait_for("the order is paid", 60, function()
                process.run { "curl", "-sL", "-d", "outcome=paid", web:address(1, page:match "/x/.*"),
                    "--connect-to", ("localhost:80:localhost:%d"):format(web_port) }
                return c:must(1, "order", order).paid == 2500, c:logs()
            end)
            wait_for_mail(buyer, "tickets")
        end

        local function cancel(order)
            c:must(1, "cancel", order)
            process.wait_for("the refund is made", 60, function()
                return c:must(1, "ledger", "--owed")[1] == nil and c:must(1, "order", order).paid == 0, c:logs()
            end)
        end

        local seen
        c, seen = recordings.upgraded(release, "payments", { profile = PROFILE:format(web_port, relay_port) },
            function(old)
                c = old
                c:must(1, "deploy-policy", "return policy { price = function() return 2500 end }")
                c:must(1, "add-event", "1", '[{"row":"A","seats":9}]', "--currency", "EUR")
                install()
                local ann, ann_page = check_out("ann", "A1")
                pay("ann", ann, ann_page)
                return { ann, check_out("bob", "A2") }
            end)
        local ann, bob, bob_page = table.unpack(seen)
        pay("bob", bob, bob_page)
        pay("cid", check_out("cid", "A3"))
        cancel(ann)
        cancel(bob)
    end)
end

for _, release in ipairs(releases.since(3)) do
    describe("the plugins of version " .. release.version, function() describe_installed(release) end)
end
