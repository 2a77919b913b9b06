--- Finds what differs between the outcomes of one step under two policies. An outcome is read as named facts, such as
--- `price = "4900"`, so that a difference does not depend on IDs or on the way in which a policy has written its data.
local collections = require "base.collections"
local core = require "usher.house.core"
local World = require "usher.house.explorer.world"

local M = {}

local json = core.json
local ADMIN = { name = "test", access = "admin" }
local IGNORED = collections.set_of "index policy policy_version passed_over" -- The last one names a rule.
local WORDING = collections.set_of "text label message hint warnings"
local MONEY = collections.set_of "price paid balance total amount"
local FIRST = { ["refunds.price"] = 0, price = 1, paid = 2, balance = 3, seats = 4, status = 5, expires_at = 6 }

---@class Difference
---@field kind "decision"|"money"|"response"|"order"|"data"|"job"|"message"|"event"|"wording"
---@field name string The fact that differs. The key of a plugin's data starts with the byte 1.
---@field old? string Nil if the fact does not exist under that policy.
---@field new? string
---@field rule? string For a decision, the rule that rejects on one side.
---@field is_in_response boolean
---@field reader integer Which of READERS has the fact.

local function read(side, ...)
    local ok, text = side.store:run(side.vm, { ... }, side.now, ADMIN)
    return ok and text or "null"
end

local function seats_text(places)
    local words = {}
    for i, place in ipairs(places) do
        words[i] = tostring(place.seat or place.area) .. (place.count and "*" .. tostring(place.count) or "")
    end
    return table.concat(words, " ")
end

local function flatten(facts, name, value)
    if type(value) ~= "table" then
        facts[name] = value ~= json.null and json.encode(math.tointeger(math.type(value) and value) or value) or nil
        return facts
    end
    for key, member in pairs(value) do
        local inner = name == "" and tostring(key) or name .. "." .. key
        if key == "seats" and type(member) == "table" and type(member[1]) == "table" then
            facts[inner] = seats_text(member)
        end
        if not IGNORED[key] then flatten(facts, inner, member) end
    end
    return facts
end

--- Returns a function that replaces the IDs of a side's orders with "$1", "$2" and so on.
local function namer(side)
    local names = {}
    for i, id in ipairs(M.order_ids(read(side, "usher:orders"))) do names[id] = "$" .. i end
    return function(text) return (text:gsub("%w+", names)) end
end

local function decision(_, outcome)
    if outcome.ok then return { decision = "accepted" } end
    return { decision = outcome.text == "INTERNAL" and "fails" or "rejected" }
end

local function response(_, outcome, named)
    if outcome.ok then return flatten({}, "", json.decode(named(outcome.text))) end
    if outcome.text == "INTERNAL" then return {} end -- Its message has line numbers and the names of variables.
    local hint = outcome.hint:gsub(";? ?rule [^;]* of policy %d+", ""):gsub(";? ?possible: [^;]*", "")
    return { message = named(outcome.text .. " " .. outcome.message .. (hint ~= "" and "; " .. hint or "")) }
end

local function listing(command, prefix)
    return function(side, _, named)
        local facts = {}
        for i, entry in ipairs(json.decode(named(read(side, command)))) do flatten(facts, prefix .. i, entry) end
        return facts
    end
end

--- A policy that writes a value again has the same data as one that leaves it, so this reads the values.
local function data(side, _, named, keys)
    local facts = {}
    for key in pairs(keys) do
        local value = side.store:value(key)
        facts[named(key)] = value and named(value)
    end
    return facts
end

local function jobs(side, _, named)
    local facts = {}
    side.house.now = side.now
    for _, job in ipairs(read(side, "usher:jobs") ~= "[]" and side.house:jobs() or {}) do
        facts[job.queue] = facts[job.queue] or {}
        table.insert(facts[job.queue], ("%s due in %d ms"):format(named(json.encode(job.data or json.null)),
            (job.due_at or side.now) - side.now))
    end
    for queue, list in pairs(facts) do
        table.sort(list)
        facts[queue] = table.concat(list, ", ")
    end
    return facts
end

local function messages(_, outcome, named)
    local facts = {}
    for _, one in ipairs(outcome.emits) do
        facts[one.name] = (facts[one.name] and facts[one.name] .. ", " or "") .. named(one.json)
    end
    return facts
end

local READERS = { { "decision", decision }, { "response", response }, { "order", listing("usher:orders", "$") },
    { "money", listing("usher:ledger", "ledger entry ") }, { "data", data }, { "job", jobs }, { "message", messages },
    { "event", listing("usher:events", "event ") } }
local OF_STATE = 3 -- The first reader that looks at more than the response.
local HAS_FIELDS = collections.set_of "response order money event"

local function is_sentence(value) return value ~= nil and value:find '^".*%a %a.*"$' ~= nil end

local function kind_of(reader, name, old, new)
    local kind, field = READERS[reader][1], name:gsub("%.%d+$", ""):match "[^.]*$"
    if not HAS_FIELDS[kind] then return kind end
    if WORDING[field] or is_sentence(old) and is_sentence(new) then return "wording" end
    -- A response without its price is of another kind, such as a place on the waiting list instead of a hold.
    local has_other_form = kind == "response" and name == field and not (old and new)
    return MONEY[field] and not has_other_form and "money" or kind
end

--- Returns the names of the facts that differ, the most telling first.
local function differing(old, new)
    local names, rank = {}, {}
    for _, facts in ipairs { old, new } do
        for name in pairs(facts) do
            if old[name] ~= new[name] and not rank[name] then
                local field = name:gsub("^%$%d+%.", ""):gsub("%.%d+%.", ".")
                local is_telling = old[name] and new[name] or not MONEY[field:match "[^.]*$"]
                names[#names + 1], rank[name] = name, is_telling and FIRST[field] or 10 + #name
            end
        end
    end
    table.sort(names, function(a, b) return rank[a] < rank[b] or rank[a] == rank[b] and a < b end)
    return names
end

--- Returns the keys that either side has written. Call it before anything else runs on the sides.
local function note_writes(sides, outcomes)
    local keys = {}
    for i, side in ipairs(sides) do
        local has_written = outcomes[i].effects ~= ""
        outcomes[i].emits = has_written and side.store:emits() or {}
        for key in pairs(has_written and side.store:written() or {}) do keys[key] = World.is_data(key) or nil end
    end
    return keys
end

--- Returns the IDs in the response of `orders`.
---@param text string
---@return string[]
function M.order_ids(text)
    local ids = {}
    for id in text:gmatch '{"order":"(%w+)","status":' do ids[#ids + 1] = id end
    return ids
end

--- Returns the rule that has rejected a step, or nil.
---@param outcome Outcome
---@return string?
function M.rule_of(outcome) return outcome.fields and outcome.fields:match '"rule":"([^"]*)' end

--- Returns the first difference after a step, or nil. A difference in wording counts only if there is no other.
---@param sides Side[] The old one and the new one.
---@param outcomes Outcome[] Likewise.
---@return Difference?
function M.difference(sides, outcomes)
    local keys, wording = note_writes(sides, outcomes), nil
    local old_names, new_names = namer(sides[1]), namer(sides[2])
    for reader = 1, outcomes[1].effects == outcomes[2].effects and OF_STATE - 1 or #READERS do
        local old = READERS[reader][2](sides[1], outcomes[1], old_names, keys)
        local new = READERS[reader][2](sides[2], outcomes[2], new_names, keys)
        for _, name in ipairs(differing(old, new)) do
            local found = { kind = kind_of(reader, name, old[name], new[name]), name = name, old = old[name],
                new = new[name], reader = reader, is_in_response = reader < OF_STATE }
            if found.kind == "decision" then found.rule = M.rule_of(outcomes[1]) or M.rule_of(outcomes[2]) end
            if found.kind ~= "wording" then return found end
            wording = wording or found
        end
    end
    return wording
end

--- Returns the value of a difference's fact on each side.
---@param sides Side[]
---@param outcomes Outcome[]
---@param difference Difference
---@return string? old, string? new
function M.values(sides, outcomes, difference)
    local keys, reader = note_writes(sides, outcomes), READERS[difference.reader][2]
    local function value(i) return reader(sides[i], outcomes[i], namer(sides[i]), keys)[difference.name] end
    return value(1), value(2)
end

return M
