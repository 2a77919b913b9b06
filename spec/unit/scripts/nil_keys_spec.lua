--- Noting the nil keys of constructors never changes what code does.
local nil_keys = require "node.scripts.nil_keys"

local VALUES = { "1", "x", "none", "'},{'", "[[\n{ a = x }]]", "...", "two()", "(two())", "t[1]", "none or 2" }
local FORMS = { "{ @ }", "{ a = @, b = @ }", "{ @; @, }", "{ [1] = @, c = @ }", "id { a = @ }", "t:id { @, @ }",
    "id(@)", "{ ['a'] = @, [ \"b\" ] = @, ['c' .. 'd'] = @ }",
    "{ a = @ --[[ } ]], -- {\n b = @ }", "({ a = @ }).a", "curry { a = @ } { b = @ }",
    "(function(...) local a, b = { @ }, { a = @ }\n(id)(a) if a then return b end end)(7)",
    "(function(...) local v repeat v = { a = @ } until v for _ = 1, 2 do v = { v, @ } end return v end)()" }

local function expression(depth)
    if depth == 0 or math.random(4) == 1 then return VALUES[math.random(#VALUES)] end
    return (FORMS[math.random(#FORMS)]:gsub("@", function() return expression(depth - 1) end))
end

local function result_of(source)
    local globals = { x = 5, t = { 3, id = function(_, value) return value end }, [nil_keys.GLOBAL] = nil_keys.note,
        id = function(...) return ... end, two = function() return 1, 2 end,
        curry = function(a) return function(b) return { a, b } end end }
    return { assert(load(source, "", "t", globals))(8, 9) }
end

it("keeps the results and the lines of generated code", function()
    math.randomseed(1)
    local changed = 0
    for _ = 1, 1000 do
        local source = "return " .. expression(3)
        local code = nil_keys.rewritten(source)
        if code then
            changed = changed + 1
            assert.same(result_of(source), result_of(code), source)
            assert.equal(source:gsub("[^\n]", ""), (code:gsub("[^\n]", "")), source)
        end
    end
    assert.is_true(changed > 300)
end)

it("notes only the keys that are nil", function()
    local built = result_of(nil_keys.rewritten "return { a = x, b = none, c = none or nil }")[1]
    assert.same({ b = true }, nil_keys.of[built])
end)
