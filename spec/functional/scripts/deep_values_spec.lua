--- Whatever nesting a node accepts in a value, its readers can read.
local cluster = require "spec.support.cluster"

local LEVELS_MAX = 64

local function nested(levels) return ('{"a":'):rep(levels) .. "1" .. ("}"):rep(levels) end

describe("a value with the deepest nesting", function()
    local c, order
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-event", "1", "A 1-8", "--attributes", nested(LEVELS_MAX))
        c:must(1, "set", "deep", nested(LEVELS_MAX))
        order = c:must(1, "book", "1", "ann", ('{"seat":"A1","data":%s}'):format(nested(LEVELS_MAX - 1)), "A2", "A3",
            "--metadata", nested(LEVELS_MAX)).order
    end)
    teardown(function() c:close() end)

    it("can be read and shown everywhere, also after changes", function()
        for _, words in ipairs {
            { "move", order, "A2", "A4" }, { "split", order, "A3" }, { "cancel", order, "--dry-run" },
            { "cancel", order }, { "uncancel", order }, { "orders" }, { "orders", "-w", "csv" }, { "events" },
            { "get", "deep" }, { "feed" }, { "search", "ann" }, { "timeline", "order", order },
            { "timeline", "event", "1" }, { "timeline", "key", "deep" }, { "console", "-c", "orders --event 1" },
            { "console", "-c", 'for order in usher.each "orders" do show { order } print(json.encode { order }) end' },
        } do
            local status, _, err = c:run(table.unpack(words))
            assert.equal(0, status, table.concat(words, " ") .. ": " .. err)
        end
    end)

    it("cannot be nested further", function()
        local deeper = nested(LEVELS_MAX + 1)
        for _, words in ipairs { { "book", "1", "bob", "A7", "--metadata", deeper }, { "set", "deeper", deeper },
            { "book", "1", "bob", ('{"seat":"A7","data":%s}'):format(deeper) } } do
            assert.matches("nested too deeply", select(2, c:json(1, table.unpack(words))))
        end
    end)
end)
