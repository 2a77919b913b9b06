--- Tests how folders are sorted into histories. A folder is a text with a letter for each entry, and a space for a gap.
local histories = require "features.backups.histories"

local function compare(one, other)
    local found = { differing = 0, common = 0 }
    for index = 1, math.min(#one, #other) do
        local a, b = one:sub(index, index), other:sub(index, index)
        if a ~= " " and b ~= " " and found.differing == 0 then found[a == b and "common" or "differing"] = index end
    end
    return found
end

--- Describes each history as its folders, which are named by their positions, and the entry after which it is new.
local function sorted(...)
    local folders, compared, texts = { ... }, {}, {}
    for i, entries in ipairs(folders) do
        compared[i] = { name = tostring(i), earlier = {} }
        for j = 1, i - 1 do compared[i].earlier[j] = compare(entries, folders[j]) end
    end
    local list = histories.of(compared)
    for i, history in ipairs(list) do
        local index, is_exact = histories.fork(list, i)
        texts[i] = ("%s after %d%s"):format(history.folders, index, is_exact and "" or " or earlier")
    end
    return texts
end

describe("the histories of an archive", function()
    it("are one if the folders only have gaps", function()
        assert.same({ "1/2/3 after 0" }, sorted("aa", "aaa  a", "   aa"))
    end)

    it("share a folder that ends before they part", function()
        assert.same({ "2/1 after 0", "3/1 after 2" }, sorted("a", "aab", "aac"))
    end)

    it("keep the nodes that joined later on their side", function()
        assert.same({ "1 after 0", "2/3/4 after 2" }, sorted("aab", "aacc", "   cc", "    cc"))
    end)

    it("each begin at their last fork", function()
        assert.same({ "1 after 0", "2 after 1", "3 after 3" }, sorted("ab", "accd", "acce"))
    end)

    it("say if their fork is no longer in the archive", function()
        assert.same({ "1 after 0", "2 after 3 or earlier" }, sorted("abbb", "   c"))
    end)

    it("have a fork with each other, whatever the folders contain", function()
        math.randomseed(1)
        for _ = 1, 2000 do
            local folders = {}
            for i = 1, 5 do
                folders[i] = ("...."):gsub(".", function() return ({ " ", " ", "a", "b" })[math.random(4)] end)
            end
            local all = table.concat(sorted(table.unpack(folders)), "/"):gsub(" after %d+", "")
            for i = 1, 5 do assert.matches(tostring(i), all) end
        end
    end)
end)
