local request_words = require "base.request_words"

describe("finding an option in a line", function()
    local function find(...) return request_words.find_option({ ... }, "--request") end

    it("accepts both forms, and no longer name", function()
        assert.equal(3, find("book", "1", "--request", "a"))
        assert.equal(2, find("book", "--request=a"))
        assert.is_nil(find("book", "--requests", "x--request=a"))
    end)

    it("takes the words after -- for values", function()
        assert.is_nil(find("set", "key", "--", "--request"))
    end)
end)

describe("a brief reading of a line", function()
    it("skips the values of options, and stops after the first positional value", function()
        local definition = { args = { { name = "order" }, { name = "not_before", option = true, type = "string" } } }
        local line = request_words.read(definition, { "x", "--not_before", "a", "b", "--request=c" }, nil, true)
        assert.same({ "b" }, line.given)
        assert.same({ ["--not-before"] = "a" }, line.options)
    end)
end)
