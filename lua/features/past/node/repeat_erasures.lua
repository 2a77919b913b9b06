--- Repeats the later erasures in an earlier state, before that state leaves the node.
-- luacheck: read globals json sleep usher
local errors = require "base.errors"
local is_internal_key = require "features.policies.is_internal_key"
local lines = require "features.past.lines"

local ERASURES_PER_SCAN, ERASURES_PER_PAUSE = 1000, 200

local function scan(history, erasures, time)
    local words = { "usher:erase-step", json.encode(erasures) }
    repeat
        if not history:step("run", words, time) then
            errors.reject("INTERNAL", "the later erasures cannot be repeated in the copy: " .. history.problem)
        end
        words[3], words[4] = "--after", history.at.response.after
    until not words[4]
end

--- Does what `apply-erasures` does after a restore.
local function apply_listed(history, time)
    local after
    repeat
        local page = errors.must(usher.call("usher:erasures", { after = after, linearizable = true }))
        after = page[1] and page[#page].more and table.remove(page).next:match "%S+$" or nil
        for first = 1, #page, ERASURES_PER_SCAN do
            scan(history, table.move(page, first, math.min(#page, first + ERASURES_PER_SCAN - 1), 1, json.list()), time)
        end
    until not after
end

local function is_internal(reader, key)
    return is_internal_key(key, { get = function(_, name) return json.decode(reader:value(name) or "null") end })
end

local function apply_logged(reader, erasure, is_untouched)
    local id, replacement = erasure.id, erasure.replacement
    if erasure.kind == "order" and not (replacement or ""):find "^forgotten%-" then
        replacement = reader:customer(id) or replacement -- It may have been given away since.
    end
    if erasure.kind ~= "key" or is_untouched[id] and not (replacement and is_internal(reader, id)) then
        reader:erase(erasure.kind, id, replacement or "")
    end
end

--- The log adds what the cluster's list lacks: the work of `keep_contacts`, and of hooks that the old policy did not
--- have.
---@param history PastHistory Its reader has the state.
---@param time integer The moment.
return function(history, time)
    local reader, index = history.reader, history.at.state_index
    history:find_erasures()
    local _, logged = lines.read(function() return reader:line() end, json.decode)
    local values, is_untouched = {}, {}
    for _, erasure in ipairs(logged) do
        if erasure.kind == "key" then values[erasure.id] = reader:value(erasure.id) end
    end
    apply_listed(history, time)
    for key, value in pairs(values) do is_untouched[key] = value == reader:value(key) end
    for i, erasure in ipairs(logged) do
        if erasure.index > index then apply_logged(reader, erasure, is_untouched) end
        if i % ERASURES_PER_PAUSE == 0 then sleep "1ms" end
    end
end
