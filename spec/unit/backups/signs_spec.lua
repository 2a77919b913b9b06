-- The signs of life, as they are read from a store.
local json = require("usher.test").json
package.path = "lua/?.lua;" .. package.path
local signs = assert(loadfile("lua/features/backups/node/signs.lua", "t",
    setmetatable({ json = json }, { __index = _G })))()

local function sign(changes)
    local fields = { cluster = "a", node = "1", address = "h:1", machine = 1, boot = 1, index = 9, at = 1000,
        lasts_ms = 40, since = 0, start = "c", starts = { { id = "c", index = 3 } }, changed = 4, declared = 5 }
    for name, value in pairs(changes or {}) do fields[name] = value end
    return fields
end

describe("a sign of life", function()
    it("is fresh until it expires, its node stops, or the reader takes that node's place", function()
        for _, name in ipairs { "machine", "boot", "address" } do
            assert.is_true(signs.is_fresh(sign(), sign { [name] = 2 }, 1039))
        end
        assert.is_false(signs.is_fresh(sign(), sign { boot = 2 }, 1040))
        assert.is_false(signs.is_fresh(sign { stopped = true }, sign { boot = 2 }, 1001))
        assert.is_false(signs.is_fresh(sign(), sign(), 1001))
    end)

    it("names a successor only if that was restored, and began after all members had ended", function()
        local function successor(since, index, member)
            local other = sign { cluster = "b", since = since, at = 2000, index = index }
            return signs.successor({ sign(), other, member }, sign(), 2000)
        end
        assert.truthy(successor(1001, 1 << 40))
        assert.is_nil(successor(999, 1 << 40))
        assert.is_nil(successor(1001, 99))
        assert.is_nil(successor(1995, 1 << 40, sign { node = "2", address = "h:2", at = 1990 }))
    end)

    it("of version 0.7.0 counts as unchanged", function()
        local old = sign()
        old.start, old.starts, old.changed, old.declared = nil, nil, nil, nil
        assert.same(sign { start = "", starts = {}, changed = 0, declared = 0 }, signs.parse(json.encode(old)))
    end)

    it("is ignored or usable, however it is damaged", function()
        math.randomseed(16)
        local text, pieces = json.encode(sign()), { "", '"', "null", ".5", "[", "{}", "\0", "1e99" }
        assert.same(sign(), signs.parse(text))
        for _ = 1, 5000 do
            local at = math.random(#text)
            local read = signs.parse(text:sub(1, at - 1) .. pieces[math.random(#pieces)]
                .. text:sub(at + math.random(0, 4)))
            if read then
                assert.is_boolean(signs.is_fresh(read, sign(), 1000))
                assert.equal("integer", math.type(read.since + read.index + read.changed + read.declared))
                for _, start in ipairs(read.starts) do assert.equal("integer", math.type(start.index)) end
            end
        end
    end)
end)

it("a node's record makes a valid sign, however its file is damaged", function()
    local records = require "features.backups.mandate.record"
    math.randomseed(17)
    local text = json.encode(sign { parted = 2, aside = "x", passed = { d = 7 } })
    local pieces = { "", '"', "null", ".5", "[]", "{}", "true", "1e99" }
    for _ = 1, 5000 do
        local at = math.random(#text)
        local record = records.from(select(2, pcall(json.decode,
            text:sub(1, at - 1) .. pieces[math.random(#pieces)] .. text:sub(at + math.random(0, 4)))))
        records.begin(record, "e", 9, false)
        assert.truthy(signs.parse(json.encode(sign(record))))
    end
end)
