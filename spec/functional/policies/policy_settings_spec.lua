--- The settings that a policy declares.
local cluster = require "spec.support.cluster"

local function source(limit)
    return ([[local settings = require("usher.settings").declare { limit = %s, note = { "string", default = "-" } }
        return policy { rules = { require("usher.rules").max_per_customer(settings.limit) } }]]):format(limit)
end

it("the default policy has settings, which a first change deploys", function()
    local c = cluster.new { n = 1 }
    finally(function() c:close() end)
    c:must(1, "add-event", "1", "A 1-9")
    local order = c:must(1, "book", "1", "ann", "A1").order
    local function times()
        local explained = c:must(1, "explain", order).current_rules[1]
        return { explained.hold_ttl_ms, explained.hold_max_ms, explained.wait_ttl_ms, explained.rules }
    end
    local offered, usual = c:must(1, "policy-settings"), times()
    assert.equal(5, #offered.settings)
    c:must(1, "set-policy-settings", "time_to_pay=45m", "--expect", "0")
    assert.same({ 2700000, 2700000, usual[3], usual[4] }, times())
    c:must(1, "rollback-policy")
    assert.same(offered.settings, c:must(1, "policy-settings").settings)
    assert.same(usual, times())
end)

describe("a policy's settings", function()
    local c
    local function code_of(...) return (select(2, c:call(1, ...)) or ""):match "^%u+" end
    local function may_book(seats) return c:call(1, "book", "1", "ann", seats, "--dry-run") ~= nil end
    local function values()
        local settings = c:must(1, "policy-settings").settings
        return { settings[1].value, settings[2].value }
    end
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-event", "1", "A 1-9")
    end)
    before_each(function()
        c:must(1, "deploy-policy", "return policy {}")
        c:must(1, "deploy-policy", source '{ "int", default = 3, min = 1, max = 9 }')
        c:must(1, "set-policy-settings", "--unset", "limit", "--unset", "note")
    end)
    teardown(function() c:close() end)

    it("outlast a deployment, and are rolled back", function()
        assert.is_true(may_book "A1..A3")
        c:must(1, "set-policy-settings", "limit=2")
        assert.is_false(may_book "A1..A3")
        c:must(1, "deploy-policy", source '{ "int", default = 5 }')
        assert.is_false(may_book "A1..A3")
        assert.is_true(c:must(1, "policy", "check", source '{ "int", default = 5 }').already)
        c:must(1, "set-policy-settings", "--unset", "limit")
        assert.is_true(may_book "A1..A5")
        c:must(1, "rollback-policy")
        assert.same({ 2 }, values())
    end)

    it("outlast a policy without settings, and are named if their setting is gone", function()
        local limited = source '{ "int", default = 5 }'
        c:must(1, "set-policy-settings", "limit=2")
        c:must(1, "deploy-policy", "return policy {}")
        assert.matches('"limit"%] = 2', c:must(1, "policy", "diff", limited))
        assert.is_nil(c:must(1, "deploy-policy", limited).warnings)
        assert.is_false(may_book "A1..A3")
        assert.matches("a value %(limit = 2%)", c:must(1, "deploy-policy", (limited:gsub("limit", "most"))).warnings[1])
    end)

    it("keep text as text", function()
        local text = '"]] } error "x" --\n\\'
        c:must(1, "set-policy-settings", "note=" .. text)
        assert.same({ nil, text }, values())
    end)

    it("reject what is invalid, and change nothing", function()
        for _, word in ipairs { "limit=0", "limit=x", "limt=2", "limit", "--unset=none" } do
            assert.equal("BADARG", code_of("set-policy-settings", "note=a", word), word)
        end
        assert.equal("CONFLICT", code_of("set-policy-settings", "limit=2", "--expect", "0"))
        assert.same({}, values())
        c:must(1, "set-policy-settings", "limit=9")
        local _, too_low = c:call(1, "deploy-policy", source '{ "int", default = 1, max = 4 }')
        assert.matches("at most 4", too_low)
        local _, unknown = c:call(1, "deploy-policy", (source('"int"'):gsub("%.limit", ".limt")))
        assert.matches("no setting 'limt'", unknown)
        c:must(1, "deploy-policy", "return policy {}")
        assert.equal("CONFLICT", code_of("set-policy-settings", "limit=2"))
    end)
end)
