-- Labels: slow
--- Tests that `doctor` and the checklist look up the sender's SPF and DMARC records, at a name server on loopback.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local DOMAIN, DMARC_NAME = "post.usher.test", "_dmarc.post.usher.test"
local SPF, DMARC = "v=spf1 include:relay.usher.test ~all", "v=DMARC1; p=none"

describe("the records of the sender's domain", function()
    local c, server

    local function publish(zone) cluster.write(c.dir .. "/zone.json", json.encode(zone)) end

    local function finding(...)
        for _, row in ipairs(c:must(1, "doctor", ...)) do
            if row.check == "sender" then return row.status .. " " .. row.text end
        end
        return "no row"
    end

    local function await_finding(pattern)
        process.wait_for(pattern, 60, function()
            local text = finding()
            return text:find(pattern), text
        end)
    end

    local function is_step_done()
        for _, row in ipairs(c:must(1, "checklist")) do
            if row.step == "sender" then return row.done end
        end
    end

    local function send_from(address)
        c:must(1, "settings-set", "mail.relay=smtp://127.0.0.1:" .. cluster.free_port(), "mail.from=" .. address)
    end

    setup(function()
        local port = cluster.free_port()
        c = shim.new { n = 1 }
        c:faults(1, ("dns %d ."):format(port))
        publish {}
        server = process.start({ "/usr/bin/python3", "spec/support/name_server.py", tostring(port),
            c.dir .. "/zone.json" }, { out = c.dir .. "/names.out", err = c.dir .. "/names.err" })
        server:await_ready()
    end)

    teardown(function()
        server:kill()
        server:wait(10)
        shim.close(c)
    end)

    it("are not looked up without a sender, or for a reserved name", function()
        local before = server:output()
        assert.same({ "no row", false }, { finding(), is_step_done() })
        for _, domain in ipairs { "venue.example", "example.org", "post.Example.com", "shop.localhost" } do
            send_from("tickets@" .. domain)
            assert.same({ "no row", false }, { finding(), is_step_done() })
        end
        assert.equal(before, server:output())
    end)

    it("are in `doctor` and in the checklist", function()
        send_from "Théâtre <tickets@Post.Usher.test>"
        for _, case in ipairs {
            { "^warn .*post.usher.test has no SPF record; _dmarc.post.usher.test has no DMARC record$" },
            { "^ok ", { "site=1", SPF }, { DMARC } },
            { "has no SPF record$", { "v=spf10 a", "spf2.0/pra a" }, { DMARC } },
            { "has 2 SPF records", { SPF, "V=SPF1 mx -all" }, { DMARC } },
            { "permits no server", { "v=spf1 -all" }, { DMARC } },
            { ": _dmarc.post.usher.test has no DMARC record$", { SPF }, { SPF } },
            { "has 2 DMARC records", { SPF }, { DMARC, DMARC } },
            { "lacks p=none", { SPF }, { "v=DMARC1; sp=reject" } },
            { "^ok ", { SPF .. (" "):rep(600) }, { "v=DMARC1;" .. (" "):rep(244) .. "p=reject" } },
        } do
            publish { [DOMAIN] = case[2], [DMARC_NAME] = case[3] }
            await_finding(case[1])
            assert.equal(case[1] == "^ok ", is_step_done())
        end
    end)

    it("may be those of the domain above, or behind an alias", function()
        publish { ["xn--thtre-4qa2c.usher.test"] = { SPF }, ["_dmarc.usher.test"] = { alias = "policy.usher.test" },
            ["policy.usher.test"] = { DMARC } }
        send_from "tickets@théâtre.usher.test"
        await_finding "^ok xn%-%-thtre"
    end)

    it("are not called missing when the resolver fails or hangs", function()
        publish { ["a.usher.test"] = "fails", ["b.usher.test"] = "silent" }
        for _, name in ipairs { "a", "b" } do
            send_from(("tickets@%s.usher.test"):format(name))
            assert.equal("no row", finding "--no-ping")
            await_finding(("^warn .* of %s.usher.test are unknown"):format(name))
        end
    end)
end)
