-- Long form: USHER_SEEDS=150
--- Runs the same seeded calls of the standard libraries in the sandbox and in the Lua that runs this spec.
local test = require "usher.test"

local CALLS = [=[
local state
local function draw(n)
    state = state * 6364136223846793005 + 1442695040888963407
    return (state >> 33) % n + 1
end
local function pick(list) return list[draw(#list)] end
local function join(pieces, most)
    local text = ""
    for _ = 2, draw(most + 1) do text = text .. pick(pieces) end
    return text
end

local function show(...)
    local parts = table.pack(...)
    for i = 1, parts.n do
        local kind = type(parts[i])
        parts[i] = (kind == "table" or kind == "function") and kind or ("%q"):format(parts[i])
    end
    return table.concat(parts, " ")
end
-- The two name a function and the place of an error differently.
local function outcome(ok, ...)
    return ok and show(...) or (...):gsub("^[^ ]*:%d+: ", ""):gsub("^(bad argument #%d+) to '[^']*'", "%1")
end

local TEXT = { "a", "a", "b", "z", "Z", "1", " ", "(", ")", "]", "-", "^", "$", "%", "\0", "\n", "é" }
local ITEMS = { "a", "b", "z", ".", "*", "+", "-", "?", "(", ")", "()", "^", "$", "[", "]", "[ab]", "[^a]", "[a-z]",
    "[]]", "[%z1]", "[(\0)]", "%b()", "%f[%w]", "%f[%z]", "%1", "%2", "%", "%]", "\0", "(a*)", "(.-)" }
for letter in ("acdglpsuwxzy"):gmatch "." do
    table.move({ "%" .. letter, "%" .. letter:upper() }, 1, 2, #ITEMS + 1, ITEMS)
end
local VALUES = { 0, 1, -1, 255, 70000, math.maxinteger, math.mininteger, 0.5, -3.0, 1e100, "", "12", "a\0b", "é", true }
local POSITIONS = { -9, -2, -1, 0, 1, 2, 3, 5, 9, false }
local function position() return pick(POSITIONS) or nil end

local kinds = {}

function kinds.patterns()
    local text, pattern, at = join(TEXT, 12), join(ITEMS, 4), position()
    local name = pick { "find", "match", "gmatch", "gsub" }
    local replacement = pick { "%0%0", "<%1>", "%2", "%", "", { a = "A", z = false }, show }
    return show(name, text, pattern, at), outcome(pcall(function()
        if name == "gsub" then return text:gsub(pattern, replacement, at) end
        if name ~= "gmatch" then return string[name](text, pattern, at, draw(8) == 1) end
        local found = ""
        for a, b in text:gmatch(pattern, at) do found = found .. show(a, b) end
        return found
    end))
end

function kinds.format()
    local format = ""
    for _ = 1, draw(2) do
        format = format .. pick { "", "x", "\0" } .. "%"
            .. join({ "0", "0", "-", "+", " ", "#", "2", "12", ".", ".3" }, 2)
            .. pick { "d", "d", "i", "u", "x", "x", "X", "o", "c", "s", "s", "q", "a", "e", "f", "F", "g", "%", "" }
    end
    local a, b = pick(VALUES), pick(VALUES)
    return show(format, a, b), outcome(pcall(string.format, format, a, b))
end

function kinds.pack()
    local format = join({ "<", ">", "!4", "b", "B", "h", "i3", "I9", "j", "f", "d", "n", "s1", "s", "z", "c3", "x",
        "Xi4", " ", "y" }, 3)
    local a, b, at = pick(VALUES), pick(VALUES), position()
    local ok, packed = pcall(string.pack, format, a, b, a)
    return show(format, a, b, at), outcome(ok, packed) .. outcome(pcall(string.packsize, format))
        .. outcome(pcall(string.unpack, format, ok and packed or join(TEXT, 9), at))
end

function kinds.tables()
    local items = {}
    for i = 1, draw(6) - 1 do items[i] = draw(9) end
    local list = draw(2) == 1 and items
        or setmetatable({}, { __index = items, __newindex = items, __len = function() return #items end })
    local a, b, c = position(), position(), position()
    local call = pick { { "insert", a, 7 }, { "insert", 7 }, { "remove", a }, { "move", a, b, c }, { "unpack", a, b },
        { "concat", ",", a, b }, { "sort" }, { "sort", function(x, y) return x > y end }, { "pack", a } }
    local count = call[1] == "insert" and (call[3] and 3 or 2) or 4
    return show(call[1], list == items, a, b, c, table.unpack(items)),
        outcome(pcall(table[call[1]], list, table.unpack(call, 2, count))) .. show(table.unpack(items, -9, 18))
end

function kinds.names()
    local names = {}
    for prefix, library in pairs { string = string, table = table, math = math, utf8 = utf8 } do
        for name in pairs(library) do names[#names + 1] = name ~= "randomseed" and prefix .. "." .. name or nil end
    end
    table.sort(names)
    return "names", table.concat(names, " ")
end

return function(kind, seed, count)
    state = seed
    local lines = {}
    for i = 1, count do
        local call, result = kinds[kind]()
        lines[i] = (call .. " -> " .. result):gsub("[^ -~]", function(byte) return "\\" .. byte:byte() end)
    end
    return lines
end
]=]

describe("the sandbox gives Lua's own results for", function()
    local in_lua, house = assert(load(CALLS, "=calls"))(), nil
    lazy_setup(function()
        house = test.house { rows = { "A: ." }, policy = "local calls = (function() " .. CALLS .. [[ end)()
            return policy { commands = { command { name = "calls", access = "operator",
                args = { { "kind", "string" }, { "seed", "int" }, { "count", "int" } },
                run = function(_, req) return { lines = calls(req.kind, req.seed, req.count) } end } } }]] }
    end)

    local function compare(kind, seeds, count)
        for seed = 1, seeds do
            local lines = house:grants(("calls %s %d %d"):format(kind, seed, count)).lines
            for i, line in ipairs(in_lua(kind, seed, count)) do
                if line ~= lines[i] then assert.equal(line, lines[i]) end
            end
        end
    end

    for _, kind in ipairs { "patterns", "format", "pack", "tables" } do
        it(kind, function() compare(kind, tonumber(os.getenv "USHER_SEEDS") or 8, 500) end)
    end
    it("the names in string, table, math and utf8", function() compare("names", 1, 1) end)
end)
