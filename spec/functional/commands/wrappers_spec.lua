--- Tests that a node applies wrappers on every interface, and that its tools see them.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"

local PHONE_FEE = require "spec.support.phone_fee"
local REASONS = [[return plugin { name = "reasons", wrappers = { cancel = {
    options = { why = { "string", help = "the reason", complete = function() return { "illness" } end } },
    run = function(_, req, proceed) return proceed(req), { why = req.why } end } } }]]

local function has(text, ...)
    for _, part in ipairs { ... } do assert(text:find(part, 1, true), ("no '%s' in:\n%s"):format(part, text)) end
end

describe("a wrapped command", function()
    local c, seats = nil, 0

    setup(function()
        c = plugin_cluster.new { n = 1 }
        c:must(1, "policy", "deploy", PHONE_FEE)
        c:must(1, "add-event", "1", "A 1-20")
        plugin_cluster.install(c, "reasons", REASONS)
    end)
    teardown(function() c:close() end)

    local function book()
        seats = seats + 1
        return c:must(1, "book", "1", "ann", "A" .. seats, "--method", "card").order
    end

    local function usher(input, ...)
        local _, out, err = process.run({ cluster.usher, ... }, { env = { USHER_ADDR = c:addresses() }, input = input })
        return out .. err
    end

    local function assert_charged(response)
        assert.same({ 200, "ill", 2300 }, { response.phone_fee, response.why, response.refund_owed })
    end

    it("runs its wrappers over RESP, in MULTI, over HTTP and for a script", function()
        assert_charged(c:must(1, "usher:cancel", book(), "--by-phone", "--why", "ill"))
        local client, order = c:connect(1), book()
        assert(client:call "MULTI")
        assert(client:call("CANCEL", order, "--by-phone", "--why", "ill"))
        assert_charged(json.decode(assert(client:call "EXEC")[1]))
        assert_charged(select(2, c.web:post(1, "/v1/cancel", { order = book(), by_phone = true, why = "ill" })))
        cluster.write(c.dir .. "/phone.lua", 'print(usher.cancel { arg[1], by_phone = true }.refund_owed)')
        assert.equal("2300\n", usher("", "run", "--yes", c.dir .. "/phone.lua", book()))
    end)

    it("charges a repeated request once", function()
        local order = book()
        for _, fee in ipairs { 200, false } do
            local response = c:must(1, "cancel", order, "--by-phone", "--request", "r")
            assert.same({ 2300, 2300, fee }, { response.refund_owed, response.settlement.hand_back,
                response.phone_fee or false })
        end
    end)

    it("has the added options in help, Tab and OpenAPI", function()
        has(usher("", "help", "cancel"), "--by-phone", "the customer has telephoned", "--why")
        has(usher("", "complete", "cancel X --by"), "--by-phone")
        has(usher("", "complete", "cancel X --why i"), "illness")
        has(json.encode((select(2, c.web:get(1, "/openapi.json")))), "The customer has telephoned.", "The reason.")
    end)

    it("is replayed by the debugger and the rehearsal", function()
        local index = c:must(1, "cancel", book(), "--by-phone").index
        has(usher("break 5\nc\np req.by_phone\nc\n", "policy", "debug", ("%d"):format(index)),
            "reproduces the recorded", "Telephone fee", "true\n")
        assert.equal(1, c:must(1, "policy", "rehearse", PHONE_FEE, "--last", "1").same)
        local refusing = PHONE_FEE:gsub("tx:add_line%b()", "deny 'write to us'")
        assert.equal(1, c:must(1, "policy", "rehearse", refusing, "--last", "1").refused_now.count)
    end)

    it("answers a repeated request with the wrappers' `again`", function()
        c:must(1, "policy", "deploy", [[local function mark(text)
            return function(_, req, proceed) return proceed(req), { mark = text } end
        end
        return policy { wrappers = { count = { run = mark "run", again = mark "again" } }, commands = { command {
            name = "count", again = function(tx) return { n = tx:get "n" } end,
            run = function(tx) tx:set("n", (tx:get "n" or 0) + 1) return { n = tx:get "n" } end } } }]], "--force")
        for _, mark in ipairs { "run", "again" } do
            local response = c:must(1, "count", "--request", "c")
            assert.same({ 1, mark }, { response.n, response.mark })
        end
    end)
end)
