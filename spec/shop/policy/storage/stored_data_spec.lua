-- The declarations of built-in keys (lua/engine/stored_data.lua).
local stored_data = require "engine.stored_data"

local ADVICE = "declare it in lua/features/FEATURE/stored.lua, and take the prefix from there"

local function lines_of(command)
    local output <close> = assert(io.popen(command))
    local lines = {}
    for line in output:lines() do lines[#lines + 1] = line end
    return lines
end

describe("built-in keys", function()
    it("belong to the longest prefix that matches", function()
        local function found(key)
            local data, rest = stored_data.find(key)
            return data and ("%s.%s %s"):format(data.feature, data.name, rest)
        end
        assert.equal("guests.changes X", found "\1guests/changes X")
        assert.equal("guests.records item X", found "\1guests/item X")
        assert.equal("erasures.purge ", found "\1purge")
        assert.is_nil(found "\1purged")
    end)

    it("are declared if C uses them", function()
        local uses = lines_of [[grep -rhv --include='*.[ch]' '^ */\?\* ' src |
            grep -oE '("\\1|POLICY_INTERNAL_PREFIX ")[a-z][^"%]*']]
        assert.is_true(#uses > 20)
        for _, use in ipairs(uses) do
            local text = use:match '^"\\1(.*)' or use:match '"(.*)'
            local data = stored_data.find("\1" .. text)
            assert.equal("\1" .. text, data and (data.prefix or data.key), ADVICE)
        end
    end)
end)
