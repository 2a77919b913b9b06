--- Tests that Tab finds a code however many come before it.
local kinds = require "base.argument_kinds"
local test = require "usher.test"

it("offers the codes with the typed prefix", function()
    local house = test.house { rows = { "A: .." }, policy = "return policy { codes = {} }" }
    for i = 1, 450 do house:grants(("set-code C%03d access"):format(i)) end
    local function offered(prefix)
        local found = {}
        local function call(...) return (house:run { ... }) end
        for _, value in ipairs(kinds.values({}, { means = "code" }, call, { prefix = prefix })) do
            found[#found + 1] = value.text:sub(1, #prefix) == prefix and value.text or nil
        end
        return found
    end
    assert.same({ "C450" }, offered "C450")
    assert.equal(100, #offered "C3")
    assert.equal("C001", offered "C"[1])
    assert.same({}, offered "D")
end)
