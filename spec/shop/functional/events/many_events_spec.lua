--- What a node offers when its oldest thousand events and orders are of no interest any more.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local json = require "cjson"
local process = require "spec.support.process"

describe("after a thousand past events", function()
    local c, web
    local function offers(line, word)
        for _, item in ipairs(c:must(1, "complete", line).items) do
            if item.text == word then return true end
        end
        return false
    end

    setup(function()
        cluster.set_up(function()
            local port = cluster.free_port()
            c = cluster.new { n = 1, profile = ('web = { listen = "localhost:%d", shop = true }'):format(port) }
            web = curl.new(port)
        end)
        c:must(1, "add-chart", "van", "A 1-4")
        for first = 0, 800, 400 do
            local batch = {}
            for i = first, first + 399 do
                batch[#batch + 1] = json.encode { "add-event", "trip" .. i, "van", "--attributes",
                    '{"start":"2020-05-01T10:00Z"}' }
                batch[#batch + 1] = json.encode { "book", "trip" .. i, "c" .. i, "A1" }
            end
            local client = assert(c:connect(1, 60))
            assert(client:call("BATCH", table.unpack(batch)))
            client:close()
        end
        for _, id in ipairs { "tz&é", "tonight" } do
            c:must(1, "add-event", id, "van", "--attributes", '{"start":"2090-05-01T10:00Z","route":"to sea"}')
        end
    end)
    teardown(function() c:close() end)

    it("Tab completes the newest event, order and customer", function()
        local order = c:must(1, "hold", "tonight", "zelda", "A1").order
        assert.is_true(offers("book to", "tonight"))
        assert.is_true(offers("book t", "tz&é"))
        assert.is_true(offers("cancel " .. order:sub(1, 2), order))
        assert.is_true(offers("confirm ", order))
        assert.is_true(offers("orders --customer z", "zelda"))
    end)

    it("the shop lists what is on sale", function()
        local _, events = web:get(1, "/shop/events")
        assert.same({ 2, "tz&é" }, { #events, events[1].event })
    end)

    it("the link to the next page keeps a filter", function()
        local _, first, headers = web:get(1, "/v1/events?where=route%3Dto+sea&limit=1")
        local _, second = web:get(1, headers.link:match "<(.-)>")
        assert.same({ "tz&é", "tonight", 1 }, { first[1].event, second[1].event, #second })
    end)

    it("a built-in command that fails by itself does not blame the policy", function()
        c:must(1, "deploy-policy", [[return policy { commands = { command { name = "damage",
            run = function(tx) return tx:set("\1wait", { "no number" }) or {} end } } }]])
        c:must(1, "damage")
        assert.matches("^INTERNAL", (select(2, c:call(1, "wait", "tonight", "bob", "1"))))
        process.wait_for("doctor reports it", 30, function()
            for _, row in ipairs(c:must(1, "doctor")) do
                if row.check == "policy" then return row.text:find "Usher's own code failed", row.text end
            end
        end)
    end)
end)
