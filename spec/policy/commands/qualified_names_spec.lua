--- usher:NAME calls a built-in command that another one hides, but does not bypass a policy's replacement.
local test = require "usher.test"

local POLICY = [[
    local function own(name)
        return command { name = name, group = "orders", kind = "transaction", access = "client", summary = "Ours",
            args = { { "word", "string" } }, run = function(_, req) return { own = req.word } end }
    end
    return policy { commands = { own "give", own "cancel", own "greet" } }]]

describe("a qualified command name", function()
    local h
    before_each(function() h = test.house { rows = { "A: ...." }, policy = POLICY } end)

    it("reaches the built-in command whose name a plugin has taken", function()
        h:install [[return plugin { name = "p", commands = {
            command { name = "bill", args = { { "word", "string" } }, run = function() return { own = "p" } end } } }]]
        local order = h:grants "book 1 ann A1"
        h:grants("bill hello", { own = "p" })
        assert.is_nil(h:grants { "usher:bill", order.order }.own)
    end)

    it("reaches a built-in command whose name is free", function()
        h:grants("usher:book 1 ann A1", { status = "booked" })
    end)

    it("does not bypass a policy's replacement", function()
        h:grants("give hello", { own = "hello" })
        h:grants("usher:give hello", { own = "hello" })
        h:grants("usher:cancel hello", { own = "hello" })
        h:grants("usher:book 1 ann A1", { status = "booked" })
    end)

    it("is why deploying such a policy warns about each built-in name", function()
        local files = { ["policy.lua"] = POLICY }
        h = test.house { rows = { "A: ...." } }
        local warnings = h:grants { "deploy-policy", test.json.encode(files) }.warnings
        assert.same({ 2, "give" }, { #warnings, warnings[1]:match "'(.-)'" })
    end)

    it("is no way for a plugin to get a reserved name while the policy replaces that command", function()
        local plugin = [[return plugin { name = "p",
            commands = { command { name = "mine", aliases = { "give" }, run = next } } }]]
        h:refuses({ "install-plugin", test.json.encode { ["plugin.lua"] = plugin }, "--yes" },
            { code = "BADARG", message = "a built-in command has this name" })
    end)

    it("does not reach a policy's own command", function()
        h:refuses("usher:greet hello", { code = "NOTFOUND" })
    end)
end)
