-- Long form: INVOICE_CHANGES=5000
--- Sells and refunds with the plugin `invoices` while leaders are killed. INVOICE_CHANGES sets the number of requests.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local realistic = require "spec.support.realistic"

local CHANGES = tonumber(os.getenv "INVOICE_CHANGES" or 400)
local ROUND = math.min(1000, CHANGES // 2)
local POLICY = [[return policy { price = function(_, ask) return 1999 + 37 * tonumber(ask.customer) % 1000 end,
    charges = { { text = "Discount", percent = -3 }, { text = "Fee", price = 149, refundable = false },
        { text = "VAT", percent = 7, included = true } },
    rulesets = { added = { charges = { { text = "VAT", percent = 19, tax = true }, { text = "Fee", price = 99 } } } },
}]]

describe("invoices", function()
    local c
    setup(function() c = cluster.new { profile = "election_timeout_ms = 300" } end)
    teardown(function() c:close() end)

    local function retry(...)
        local words = { ... }
        return process.wait_for(words[1], 60, function() return c:json(c:leader(60), table.unpack(words)) end)
    end

    --- Sends all requests at once, kills the leader after a third of the responses, and repeats the unanswered ones.
    local function run_round(requests, on_response)
        local until_kill = #requests // 3
        process.wait_for("the requests succeed", 300, function()
            local leader, open, why = c:leader(60), {}, nil
            local client = assert(c:connect(leader, 60))
            for _, words in ipairs(requests) do client:send(table.unpack(words)) end
            for _, words in ipairs(requests) do
                local response, problem = client:receive()
                if response then on_response(words, json.decode(response)) else open[#open + 1] = words end
                until_kill, why = until_kill - 1, problem or why
                if until_kill == 0 then
                    c:kill(leader)
                    c:start(leader)
                end
            end
            client:close()
            requests = open
            return #open == 0, why
        end)
        c:ready(60)
    end

    local function add(sums, key, amount) sums[key] = (sums[key] or 0) + amount end
    local function add_tax(sums, percent, base, amount)
        add(sums, "base " .. percent, base)
        add(sums, "tax " .. percent, amount)
    end

    it("have no gap or duplicate, and equal the tax report", function()
        retry("install-plugin", "usher:invoices", "--yes")
        retry("deploy-policy", json.encode { ["policy.lua"] = POLICY })
        retry("set-seller", "Playhouse", "Quay 1", "20095", "Hamburg", "DE", "DE123456789", "--zone", "UTC")
        local plan = json.encode { areas = { { name = "PIT", capacity = 2 * CHANGES } } }
        retry("add-event", "0", plan, "--currency", "EUR", "--request", "e0")
        retry("add-event", "1", plan, "--currency", "EUR", "--rules", "added", "--request", "e1")

        local booked, changes = {}, {}
        for first = 1, CHANGES, ROUND do
            local requests = {}
            for n = first, math.min(CHANGES, first + ROUND - 1) do
                local order = n % 3 == 0 and table.remove(booked)
                requests[#requests + 1] = order
                    and { "cancel", order, "--request", "r" .. n, n % 2 == 0 and "PIT*1" or nil }
                    or { "book", tostring(n % 2), tostring(n), "PIT*3", "--method", "card", "--request", "r" .. n }
            end
            run_round(requests, function(words, response)
                if words[1] == "book" then booked[#booked + 1] = response.order end
                add(changes, words[1] == "book" and response.order or words[2], 1)
            end)
        end

        local count, credits, documents, invoiced, reported = 0, 0, {}, {}, {}
        repeat
            local page = retry("list-invoices", "--after", tostring(count))
            for _, one in ipairs(page) do
                count, credits = count + 1, credits + (one.gross < 0 and 1 or 0)
                assert.equal(("INV-%06d"):format(count), one.number)
                add(documents, one.order, 1)
                for _, field in ipairs { "net", "gross" } do add(invoiced, field, one[field]) end
                for _, tax in ipairs(one.taxes) do add_tax(invoiced, tax.percent, tax.base, tax.amount) end
            end
        until not page[1]
        for _, row in ipairs(retry("tax", "--from", "yesterday")) do
            for _, field in ipairs { "net", "gross" } do add(reported, field, row[field]) end
            if row.kind == "tax" then add_tax(reported, row.percent, row.base, row.tax) end
        end
        assert.equal(CHANGES, count)
        assert.same(changes, documents)
        assert.same(reported, invoiced)
        print(("# %d documents, %d credit notes, %d kills, %d bytes, %s"):format(count, credits, CHANGES // ROUND,
            retry("plugin", "show", "invoices").data_bytes, json.encode(invoiced)))
    end)
end)

it("an invoice has its names and its title as text, for a parser of HTML and one of XML", function()
    local c = plugin_cluster.new { n = 1, web = ('url = "https://%s"'):format(realistic.host()) }
    finally(function() c:close() end)
    local title, seller, buyer, city = realistic.title(), realistic.name(1), realistic.name(2), realistic.name(3)
    process.wait_for("the plugin is installed", 30, function()
        return c:json(1, "install-plugin", "usher:invoices", "--yes")
    end)
    c:must(1, "deploy-policy", json.encode { ["policy.lua"] = POLICY })
    c:must(1, "set-seller", seller, "Quay 1", "20095", city, "DE", "DE123456789", "--zone", "UTC")
    c:must(1, "add-event", "1", "A 1-2", "--currency", "EUR", "--attributes", json.encode { title = title })
    c:must(1, "invoice-to", c:must(1, "hold", "1", "7", "A1").order, buyer, "Lane 2", "20095", city, "DE",
        "--on-account")
    local login = "Authorization: Bearer " .. c:must(1, "key", "create", "desk", "--access", "operator").key
    for format, program in pairs {
        html = "import html.parser as h; p = h.HTMLParser(); p.handle_data = print; p.feed(input_text)",
        xml = "import xml.etree.ElementTree as x; print(*x.fromstring(input_text).itertext())",
    } do
        local status, document = c.web:get(1, "/x/invoices/document/1." .. format, "-H", login)
        assert.equal(200, status, document)
        local _, text, err = process.run({ "/usr/bin/python3", "-X", "utf8", "-c",
            "input_text = open(0).read(); " .. program }, { input = document })
        for _, part in ipairs { title, seller, buyer, city } do assert.matches(part, text .. err, 1, true) end
    end
end)
