--- Implements `script.units`, the loop that a resumed run continues where it was interrupted.
local Run = require "node.scripts.runs.run"
local adapt = require("node.scripts.order_fields").adapt
local input = require "node.scripts.runs.input"

local USAGE = 'write script.units("NAME", LIST_OR_ITERATOR), and optionally the field or function that gives the key'
local CORRECTED = "the element of the unit %s has changed, but the writes that it made with the old one stay"

local function iterator_of(items)
    if type(items) == "function" then return items end
    local at = 0
    return function()
        at = at + 1
        return items[at]
    end
end

local function key_of(item, key)
    local value = item
    if type(key) == "function" then value = key(item) elseif type(item) == "table" then value = item[key or "id"] end
    if type(value) == "string" or type(value) == "number" then return value end
    error(("a unit's key must be a string or a number, not %s; pass script.units the field or function that gives it")
        :format(type(value)), 3)
end

local function encoded(item)
    local is_encoded, text = pcall(json.encode, item)
    if not is_encoded then error("a unit's item must be plain data: " .. tostring(text), 3) end
    return text
end

local function begin(journal, loop, id, text)
    journal:enter(id .. input.stamp(journal.run.context, text))
    if not journal:remember("start", '["' .. loop .. '",' .. text .. "]") then
        error("a unit's item is too large to be recorded; loop over its ID instead", 3)
    end
end

--- Returns a unit that an earlier attempt has begun in this loop. The script may no longer list its item.
local function half_done_in(journal, loop)
    for id, unit in pairs(journal.half_done) do
        if unit.seen.start and unit.seen.start[1] == loop then return id end
    end
end

local function continue(journal, id)
    journal:enter(id)
    journal.done[id] = true
    return (adapt(journal.unit.earlier.seen.start[2]))
end

local function is_stamped(id) return id:find(".", 1, true) ~= nil end

local function report(run, format, key)
    run.corrected = run.corrected + 1
    run:note("warning: " .. format:format(key):gsub("%c", "?"))
end

--- A key function may count its calls, so it is called only once for each item, in order.
local function name_of(old, key) return type(key) == "function" and json.encode(old) or key_of(old, key) end

--- Keeps a half-done unit from using an outdated element unnoticed. Only a list can be searched for the new one.
local function check_element(run, id, old_key, items, key)
    if type(items) == "function" or type(key) == "function" then
        return run:note(("the interrupted unit %s goes on with its old element; `--element new` uses a corrected one")
            :format(old_key))
    end
    local text
    for _, item in ipairs(items) do
        if not text and key_of(item, key) == old_key then text = encoded(item) end
    end
    if not input.is_corrected(run.context, id, text or "") then return end
    if run.options.element then
        return not text and report(run, "the unit %s is no longer listed, but goes on", old_key)
    end
    run:stop(("the input has changed for the interrupted unit %s, which has already written"):format(old_key),
        "CONFLICT", "to make its remaining writes, put `--element new` or `--element old` before --resume")
end

local function shown(key) return (Run.as_utf8(tostring(key)) or ""):gsub("%c", "?") end

local function refuse_repeated(run, name, key)
    run:stop(("the key %s occurs twice in the units \"%s\""):format(shown(key), name), "BADARG",
        "remove or merge the repeated item, and resume the run if it has written")
end

--- Returns the values for a generic `for`.
---@param journal RunJournal
---@param name string
---@param items any[]|function
---@param key? string|integer|function
return function(journal, name, items, key)
    local is_list = type(items) == "table" and (items[1] ~= nil or next(items) == nil)
    if type(name) ~= "string" or not (is_list or type(items) == "function") then error(USAGE, 2) end
    if journal.unit then error("a unit cannot contain other units; use script.units for the inner loop only", 2) end
    local next_item, loop = iterator_of(items), Run.hash(name .. journal:count("\0" .. name))
    local run, wants_new = journal.run, journal.run.options.element == "new"
    local function next_unit()
        journal:leave()
        local begun = next(journal.half_done) and half_done_in(journal, loop)
        if begun and not (wants_new and is_stamped(begun)) then
            local old = continue(journal, begun)
            if is_stamped(begun) then check_element(run, begun, name_of(old, key), items, key) end
            return old
        end
        for item in next_item do
            run.context.host.progress()
            local item_key = key_of(item, key)
            local plain = Run.hash(name .. "\0" .. item_key)
            local id = journal.stamped[plain] or plain
            if journal:meet(plain) then
                refuse_repeated(run, name, item_key)
            elseif journal.done[id] or journal.half_done[id] then
                local is_corrected = id ~= plain and input.is_corrected(run.context, id, encoded(item))
                if is_corrected then report(run, CORRECTED, item_key) end
                if journal.half_done[id] then
                    local old = continue(journal, id)
                    return is_corrected and wants_new and item or old
                end
            else
                begin(journal, loop, plain, encoded(item))
                return item
            end
        end
        for id in function() return half_done_in(journal, loop) end do
            report(run, "the unit %s is no longer listed, and may stay half done", name_of(continue(journal, id), key))
            journal:leave()
        end
    end
    -- A `return` may report a failure, so leaving the loop early does not finish the unit.
    return next_unit, nil, nil, setmetatable({}, { __close = function() journal.unit = nil end })
end
