--- Removes erased data from the requests that a rehearsal's report quotes.
local word_masker = require "features.erasures.word_masker"

local function hide(masker, example)
    local words = {}
    for word in example.command:gmatch "[^ ]*" do words[#words + 1] = word end
    local command = table.concat(masker:arguments(words, example.index), " ")
    -- A rule's message and a stored value can quote anything about the request's customer.
    local function masked(text)
        if command ~= example.command then return "***" end
        return (text:gsub("%w[%w_.@+-]*%f[%W]", function(word) return masker:word(word, example.index) end))
    end
    example.message = example.message and masked(example.message)
    example.change = example.change and masked(example.change)
    example.command = command
end

--- Changes the report in place.
---@param node table
---@param report table
return function(node, report)
    local examples = { table.unpack(report.examples or {}) }
    examples[#examples + 1] = report.first_failure
    if not examples[1] then return end
    local masker = word_masker(node, node.replay.window(0).start)
    for _, example in ipairs(examples) do hide(masker, example) end
end
