--- The plugin `mail` against a real SMTP server. Independent programs read the mail, its calendar file and its QR code.
local cjson = require "cjson"
local cluster = require "spec.support.cluster"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local realistic = require "spec.support.realistic"

local TITLE = "Roméo; Juliette, <b>encore</b> \\ " .. realistic.title() .. "\r\nBcc: x@example.org"
local NAME = '<script>alert(1)</script> "Zoë", Bcc: y@example.org ' .. realistic.name()
local ADDRESS, SENT_TO = "zoë@bücher.example", "zoë@xn--bcher-kva.example"
local URL, SENDER, PLACE = "https://" .. realistic.host(), realistic.email "venue", "Hall 1, " .. realistic.name "hall"
local URL_PATTERN = URL:gsub("%p", "%%%0")

describe("the mail plugin on a node", function()
    local c, relay, relay_port, order

    local function as_guest(name) return "-b", c.dir .. "/" .. name, "-c", c.dir .. "/" .. name end

    local function wait_for_mail(number)
        return process.wait_for("mail " .. number, 30, function()
            local lines = {}
            for line in relay:output():gmatch "({[^\n]+)\n" do lines[#lines + 1] = line end
            return lines[number] and cjson.decode(lines[number]), c:logs()
        end)
    end

    --- Runs a program on a file with these contents, and returns what it prints.
    local function read_with(program, contents)
        program[#program + 1] = c.dir .. "/attachment"
        cluster.write(program[#program], contents)
        local status, out, err = process.run(program)
        assert.equal(0, status, err)
        return out
    end

    setup(function()
        relay_port = cluster.free_port()
        c = plugin_cluster.new { n = 1, web = ("url = %q"):format(URL),
            profile = ('mail = { from = %q, relay = "smtp://127.0.0.1:%d", tls = "none" }')
                :format(SENDER, relay_port) }
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]', "--attributes", cjson.encode { title = TITLE,
            start = "2099-07-01 20:00", zone = "Europe/Berlin", duration = 90, place = PLACE })
        process.wait_for("the plugin is installed", 20, function()
            local status, out, err = c:run("plugin", "install", "usher:mail", "--yes")
            return status == 0, out .. err
        end)
        order = select(2, c.web:post(1, "/shop/hold", { event = "1", seats = { "A1", "A2" } }, as_guest "zoe")).order
        local status, body = c.web:post(1, "/shop/confirm",
            { order = order, contact = { name = NAME, email = ADDRESS, consent = true } }, as_guest "zoe")
        assert.equal(200, status, cjson.encode(body))
    end)

    teardown(function()
        c:close()
        if relay then
            relay:kill()
            relay:wait(10)
        end
    end)

    it("reports in doctor that the relay is down, and delivers once it is up", function()
        process.wait_for("doctor reports the queue", 30, function()
            local rows = c:must(1, "doctor", "--no-ping")
            for _, row in ipairs(rows) do
                if row.status ~= "ok" and row.text:find("mail/send", 1, true) then return true end
            end
            return nil, cjson.encode(rows)
        end)
        relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(relay_port) },
            { out = c.dir .. "/relay.out", err = c.dir .. "/relay.err" })
        relay:await_ready()
        c:json(1, "jobs", "retry", "mail/send")
        assert.same({ "multipart/mixed", "multipart/alternative", "text/plain", "multipart/related", "text/html",
            "image/png", "image/png", "text/calendar" }, wait_for_mail(1).structure)
    end)

    it("keeps names, titles and addresses as text", function()
        local mail = wait_for_mail(1)
        assert.same({ {}, { SENT_TO }, 1, SENT_TO }, { mail.defects, mail.recipients, #mail.to, mail.to[1][2] })
        assert.equal(NAME, mail.to_text:match "^(.-)%s*<[^<]*>$")
        assert.same({ "Your tickets: " .. TITLE:gsub("\r\n", " ") }, { mail.headers.subject, mail.headers.bcc })
        assert.equal(SENDER, mail.sender)
        assert.truthy(mail.parts[1].content:find(NAME, 1, true))
        assert.truthy(mail.parts[2].content:find("&lt;script&gt;", 1, true))
        assert.falsy(mail.parts[2].content:find "<script" or mail.parts[2].content:find "<b>")
    end)

    it("attaches a calendar file that ical.js reads", function()
        local file = wait_for_mail(1).parts[5].content
        for line in file:gmatch "(.-)\r\n" do assert.truthy(#line <= 75 and utf8.len(line), line) end
        assert.same({ { summary = TITLE:gsub("\r", ""), location = PLACE,
            starts = "2099-07-01T18:00:00.000Z", ends = "2099-07-01T19:30:00.000Z" } },
            cjson.decode(read_with({ "node", "spec/shop/support/read_calendar.mjs" }, file)))
    end)

    it("has a QR code for each ticket that admits once", function()
        for i = 1, 2 do
            local png = wait_for_mail(1).parts[2 + i].content:gsub("..",
                function(digits) return string.char(tonumber(digits, 16)) end)
            local code = read_with({ "zbarimg", "-q", "--raw", "--nodbus" }, png)
                :match("^" .. URL_PATTERN .. "/t/(%S+)")
            assert.equal("A" .. i, c:must(1, "scan", code, "--event", "1").ticket.seat)
            assert.matches("CONFLICT", select(2, pcall(c.must, c, 1, "scan", code, "--event", "1")))
        end
    end)

    it("links to the order for another device, and rejects an altered key", function()
        local key = wait_for_mail(1).parts[1].content:match(URL_PATTERN .. "/orders/" .. order .. "#(%S+)")
        local function tickets() return (c.web:get(1, "/shop/tickets?order=" .. order, as_guest "phone")) end
        assert.equal(403, tickets())
        for _, at in ipairs { 1, 40 } do
            local altered = key:sub(1, at - 1) .. (key:sub(at, at) == "x" and "y" or "x") .. key:sub(at + 1)
            assert.equal(400, (c.web:post(1, "/shop/key", { key = altered }, as_guest "phone")))
        end
        assert.equal(200, (c.web:post(1, "/shop/key", { key = key }, as_guest "phone")))
        assert.equal(200, tickets())
    end)

    it("sends the tickets again, with the same response as for an unknown address", function()
        local responses = {}
        for i, email in ipairs { "nobody@example.org", ADDRESS } do
            local status, body = c.web:post(1, "/x/mail/resend", { email = email }, as_guest "laptop")
            responses[i] = { status, body }
        end
        assert.same({ { 202, { accepted = true } }, { 202, { accepted = true } } }, responses)
        assert.same({ SENT_TO }, wait_for_mail(2).recipients)
    end)
end)
