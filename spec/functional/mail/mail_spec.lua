-- Labels: slow sanitized
--- mail{} against a real SMTP server, whose own parser reads the messages.
local cjson = require "cjson"
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local shim = require "spec.support.shim"
local uv = require "luv"

describe("mail{}", function()
    local dir, relays, clusters

    --- Starts a relay, with TLS and a login if `secure` is set, and otherwise without SMTPUTF8. `...` are login
    --- mechanisms that it does not offer.
    local function start_relay(secure, ...)
        local port = cluster.free_port()
        local relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(port),
            secure and dir .. "/relay.pem" or nil, secure and dir .. "/relay.key" or nil, ... },
            { out = ("%s/relay-%d.out"):format(dir, port), err = dir .. "/relay.err",
                env = { ASCII_ONLY = not secure and "1" or nil } })
        relays[#relays + 1], relay.url = relay, "smtp://127.0.0.1:" .. port
        relay:await_ready()
        return relay
    end

    local function start_node(settings)
        clusters[#clusters + 1] = cluster.new { n = 1,
            profile = settings and ('mail = { from = "Théâtre <tickets@venue.example>", %s }'):format(settings) }
        return clusters[#clusters]
    end

    --- Calls mail{fields} in a script. Returns "sent" or the error code, and the script's whole output.
    local function send(c, fields)
        cluster.write(dir .. "/send.lua", ([[local sent, message, code, hint = mail { %s }
            print(sent and "sent" or code, message, hint)]]):format(fields))
        local _, out, err = c:run("run", "--yes", dir .. "/send.lua")
        return out:match "^%w+", out .. err
    end

    local function last_message(relay) return cjson.decode(relay:output():match "([^\n]+)\n$") end

    local HELLO = 'to = "ann@example.org", subject = "Hello", text = "Hello"'
    local relay, c, login

    setup(function()
        dir, relays, clusters = cluster.directory(), {}, {}
        assert.equal(0, (process.run { "openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-days", "2", "-subj",
            "/CN=relay", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", dir .. "/relay.key", "-out",
            dir .. "/relay.pem" }))
        relay = start_relay(true)
        login = ('relay = %q, user = "box-office", password = "relay-password"'):format(relay.url)
        c = start_node(login .. (", ca = %q"):format(dir .. "/relay.pem"))
    end)

    teardown(function()
        for _, one in ipairs(clusters) do one:close() end
        for _, one in ipairs(relays) do
            one:kill()
            one:wait(10)
        end
        process.run { "rm", "-rf", dir }
    end)

    it("delivers text, HTML, an inline image and a file over TLS", function()
        assert.equal("sent", send(c, [[to = "Ann <ann@example.org>", bcc = "audit@venue.example", id = "job-7",
            subject = ("Vos billets – "):rep(9) .. "fin", text = "Row A\r\n.\nSeat 1", html = '<img src="cid:code">',
            attachments = { { name = "code.png", type = "image/png", body = "\0\255", id = "code" },
                { name = "Théâtre.ics", type = "text/calendar", body = "BEGIN" } }]]))
        local message = last_message(relay)
        assert.same({}, message.defects)
        assert.same({ "tickets@venue.example", { "ann@example.org", "audit@venue.example" } },
            { message.sender, message.recipients })
        assert.same({ ("Vos billets – "):rep(9) .. "fin", "Théâtre <tickets@venue.example>" },
            { message.headers.subject, message.headers.from, message.headers.bcc })
        assert.same({ "multipart/mixed", "multipart/alternative", "text/plain", "multipart/related", "text/html",
            "image/png", "text/calendar" }, message.structure)
        assert.same({ "Row A\r\n.\r\nSeat 1", "00ff", "Théâtre.ics" },
            { message.parts[1].content, message.parts[3].content, message.parts[4].name })
        assert.equal("Théâtre.ics", message.parts[4].type_name)
        assert.is_true(message.longest_line <= 78, message.longest_line)

        assert.equal("sent", send(c, HELLO .. ', id = "job-7"'))
        assert.equal(message.headers["message-id"], last_message(relay).headers["message-id"])
    end)

    it("gives each inline image a Content-ID that no other mail has", function()
        local ids = {}
        for i = 1, 2 do
            assert.equal("sent", send(c, [[to = "ann@example.org", subject = "Tickets",
                html = '<img src="cid:t-1"><img src="CID:t-10"><img src="cid:own@venue.example"> cid:t-1',
                attachments = { { name = "a", body = "a", id = "t-1" }, { name = "b", body = "a", id = "t-10" },
                    { name = "c", body = "c", id = "own@venue.example" } }]]))
            local parts = last_message(relay).parts
            local first, second = parts[2].id:match "^<(%x+@venue.example)>$", parts[3].id:match "^<(.*)>$"
            assert.equal(('<img src="cid:%s"><img src="CID:%s"><img src="cid:own@venue.example"> cid:t-1')
                :format(first, second), parts[1].content)
            assert.equal("<own@venue.example>", parts[4].id)
            assert.are_not.equal(first, second)
            ids[i] = first
        end
        assert.are_not.equal(ids[1], ids[2])
    end)

    it("greets with a full name, and prefers PLAIN or LOGIN to other logins", function()
        assert.equal("sent", send(c, HELLO))
        assert.equal("venue.example", last_message(relay).greeting)
        assert.is_true(({ PLAIN = true, LOGIN = true })[last_message(relay).mechanism])
        local old = start_relay(true, "PLAIN", "LOGIN")
        assert.equal("sent", send(start_node(('relay = "%s/node1.venue.example", user = "box-office", '
            .. 'password = "relay-password", ca = %q'):format(old.url, dir .. "/relay.pem")), HELLO))
        assert.same({ "node1.venue.example", "CRAM-MD5" }, { last_message(old).greeting, last_message(old).mechanism })
    end)

    it("sends a domain as Punycode, and other Unicode only to a relay that offers SMTPUTF8", function()
        local plain = start_relay(false)
        local node = start_node(('relay = %q, tls = "none"'):format(plain.url))
        assert.equal("sent", send(node, 'from = "t@théâtre.example", ' .. HELLO:gsub("example.org", "Bücher.example")))
        local message = last_message(plain)
        assert.same({ "ann@xn--bcher-kva.example", "ann@xn--bcher-kva.example", "t@xn--thtre-4qa2c.example" },
            { message.recipients[1], message.headers.to, message.headers.from })
        for _, field in ipairs { "bcc", "reply_to" } do
            local code, output = send(node, ('%s, %s = "zoë@example.org"'):format(HELLO, field))
            assert.equal("DENIED", code)
            assert.matches("SMTPUTF8", output)
        end
    end)

    it("treats a quota or a rejected sender as temporary, even with a 5xx reply", function()
        for code, names in pairs { NOTREADY = "quota limited ration spam malformed",
            DENIED = "gone nobody large garbled" } do
            for name in names:gmatch "%S+" do assert.equal(code, send(c, (HELLO:gsub("ann", name))), name) end
        end
        assert.equal("DENIED", send(c, 'to = "long@example.org", subject = "s", text = ("x"):rep(800000)'))
        for name in ("blocked ses sendgrid exchange outlook throttled zoho foreign"):gmatch "%S+" do
            assert.equal("NOTREADY", send(c, ('%s, from = "%s@venue.example"'):format(HELLO, name)), name)
        end
        assert.equal("sent", send(c, HELLO))
        assert.equal("DENIED", send(c, HELLO .. ', cc = "unknown@example.org"'))
    end)

    it("takes an unexplained refusal as final only while the relay accepts others", function()
        local plain = start_relay(false)
        local node = start_node(('relay = %q, tls = "none"'):format(plain.url))
        for _, step in ipairs {
            { "unknown@example.org", "NOTREADY" },
            { "boss@venue.example", "sent" }, { "root@host.venue.example", "sent" },
            { "unknown@example.org", "NOTREADY" }, -- A relay may take mail for its own domain only.
            { "unknown@venue.example", "DENIED" },
            { "a%0db@example.net", "sent" }, { "unknown@example.org", "DENIED" },
            { "twice@example.org", "sent" }, { "unknown@example.org", "NOTREADY" },
            { "ann@example.org", "sent" }, { "again@example.org", "sent" },
        } do
            assert.equal(step[2], send(node, ('to = %q, subject = "s", text = "t"'):format(step[1])), step[1])
        end
        assert.equal(6, select(2, plain:output():gsub('"recipients"', "")))
    end)

    it("sends an alarm to the others if the first address is refused", function()
        local node = start_node(('relay = %q, tls = "none"'):format(start_relay(false).url))
        node:must(1, "settings-set", "alarms.to=unknown@example.net,ann@example.org")
        assert.matches("1 of 2 mails were sent", select(2, pcall(node.must, node, 1, "alarms-test")))
    end)

    it("sends an alarm to each address of a list that was copied from a mail program", function()
        local node = start_node(('relay = %q, tls = "none"'):format(start_relay(false).url))
        node:must(1, "settings-set", "alarms.to=unknown@example.net, ann@example.org; bo@example.org,\u{a0}"
            .. "cy@example.org;")
        assert.matches("3 of 4 mails were sent", select(2, pcall(node.must, node, 1, "alarms-test")))
    end)

    describe("on a connection that has carried a mail", function()
        --- Mails each name in turn. Returns the outcomes, the names that the relay got, and the number of connections.
        local function send_each(names)
            cluster.write(dir .. "/each.lua", ([[for name in (%q):gmatch "%%S+" do
                local sent, _, code = mail { to = name .. "@example.org", subject = "s", text = "t",
                    password = name == "stranger" and "wrong" or nil }
                print(sent and "sent" or code)
            end]]):format(names))
            local before, got, ports, count = #relay:output(), {}, {}, 0
            local _, out = c:run("run", "--yes", dir .. "/each.lua")
            for line in relay:output():sub(before + 1):gmatch "[^\n]+" do
                local message = cjson.decode(line)
                got[#got + 1] = table.concat(message.recipients, ","):gsub("@example.org", "")
                if not ports[message.port] then ports[message.port], count = true, count + 1 end
            end
            return out:gsub("\n$", ""):gsub("\n", " "), table.concat(got, " "), count
        end

        it("sends the next ones, but not with another login", function()
            local outcomes, got, connections = send_each "a b zoë c d stranger"
            assert.same({ "sent sent sent sent sent NOTREADY", "a b zoë c d" }, { outcomes, got })
            assert.is_true(connections < 5)
        end)

        it("tries a new connection, unless the relay may have the mail", function()
            local outcomes, got = send_each "last a b hangup c unknown d"
            assert.same({ "sent sent sent UNKNOWN sent DENIED sent", "last a b hangup c d" }, { outcomes, got })
        end)
    end)

    it("keeps a user's text out of the headers", function()
        assert.equal("sent", send(c, [[subject = "Hi\r\nBcc: x@example.org =?UTF-8?B?eA==?=", text = "Hello", to = {
            { name = '"A", <x@example.org>\nBcc: y', address = "ann@example.org" }, "zoë@example.org" }]]))
        local message = last_message(relay)
        assert.same({ "ann@example.org", "zoë@example.org" }, message.recipients)
        assert.same({ { '"A", <x@example.org> Bcc: y', "ann@example.org" }, { "", "zoë@example.org" } }, message.to)
        assert.same({ "Hi Bcc: x@example.org =?UTF-8?B?eA==?=" }, { message.headers.subject, message.headers.bcc })
        for _, address in ipairs { "ann", "a@example.org, b@example.org", "a@example.org\r\nTO:<b@example.org>" } do
            assert.equal("BADARG", send(c, ('to = %q, subject = "s", text = "t"'):format(address)))
        end
    end)

    it("tells permanent failures from temporary ones", function()
        assert.equal("sent", send(c, HELLO))
        local code, output = send(c, (HELLO:gsub("ann", "unknown")))
        assert.equal("DENIED", code)
        assert.matches("550 no such user", output)
        assert.equal("NOTREADY", send(c, (HELLO:gsub("ann", "full"))))
        code, output = send(c, HELLO .. ', password = "wrong"')
        assert.equal("NOTREADY", code)
        assert.matches("mail.password", output)
        assert.equal("NOPERM", send(start_node(), HELLO))
        local _, shown = process.run { cluster.usher, "config", "show", "--file", c.config }
        assert.matches("box%-office", shown)
        assert.not_matches("relay%-password", shown)
    end)

    it("sends nothing to an untrusted relay, or without TLS unless the profile allows it", function()
        local before, plain = relay:output(), start_relay(false)
        assert.equal("NOTREADY", send(start_node(login), HELLO))
        local code, output = send(start_node(("relay = %q"):format(plain.url)), HELLO)
        assert.equal("NOTREADY", code)
        assert.matches("mail.tls", output)
        assert.same({ before, "ready\n" }, { relay:output(), plain:output() })
        assert.equal("sent", send(start_node(('relay = %q, tls = "none"'):format(plain.url)), HELLO))
    end)

    it("lets a job wait for minutes for the reply to a message, but not for that to a command", function()
        local plain, script = start_relay(false), assert(uv.fs_realpath(dir)) .. "/jobs.lua"
        cluster.write(script, [[on_job("send", function(job)
            local _, _, code = mail { to = job.data.name .. "@example.org", subject = "Hello", text = "Hello" }
            assert(usher.set { job.data.name, code or "sent" })
        end)]])
        local node = shim.new { n = 1, profile = ('scripts = { %q }, mail = { from = "a@venue.example", %s }')
            :format(script, ('relay = %q, tls = "none"'):format(plain.url)) }
        finally(function() shim.close(node) end)
        local function outcome(name)
            return process.wait_for(name, 30, function() return (node:json(1, "get", name) or {}).value end)
        end
        for _, name in ipairs { "slow", "stuck" } do
            process.wait_for("the job", 30, function()
                return node:call(1, "enqueue", "send", ('{"name":%q}'):format(name), "--request", name)
            end)
            process.wait_for("the relay waits", 30, function() return plain:output():find(name) end)
        end
        node:faults(1, "clock 300 timers")
        assert.equal("NOTREADY", outcome "stuck")
        uv.kill(plain.pid, "sigusr1")
        assert.equal("sent", outcome "slow")
        assert.equal(1, select(2, plain:output():gsub('"recipients": %["slow@', "")))
    end)

    it("keeps serving and can shut down while the relay does not reply", function()
        cluster.write(dir .. "/slow.lua", ("mail { %s }"):format((HELLO:gsub("ann", "slow"))))
        local script = process.start({ cluster.usher, "run", "--yes", dir .. "/slow.lua" },
            { out = dir .. "/slow.out", env = { USHER_ADDR = c:addresses() } })
        process.wait_for("the message", 30, function() return relay:output():find "slow@" end)
        assert.equal(0, (c:run "health"))
        c.nodes[1].process:terminate()
        assert.equal(0, c.nodes[1].process:wait(20))
        script:kill()
        script:wait(10)
    end)
end)
