--- Turns a page of the history into the rows of `timeline`.
-- luacheck: read globals json
local is_internal_key = require "features.policies.is_internal_key"
local request_text = require "features.cluster.node.request_text"
local sorted_keys = require("base.collections").sorted_keys
local stored_data = require "engine.stored_data"
local unpurged = require "features.erasures.unpurged"
local walk = require "features.past.node.walk"
local wording = require "features.past.wording"

local RUN_CHANGES = { begin = "began", resume = "was resumed", finish = "finished", fail = "failed" }

---@class TimelineRows
---@field node table
---@field query PastQuery
---@field page PastPage
---@field list table[]
---@field scripts table<integer, string|false> By run.
---@field has_erased? boolean Whether the page is about someone who has been erased.
---@field last_erasure? integer In the replay window.
local Rows = {}
Rows.__index = Rows

-- ---- Changes ---------------------------------------------------------------------------------

--- An erasure ends the link between a name and its earlier orders or values.
local function is_of_subject(query, change)
    if query.kind == "key" then return change.id == query.id end
    return query.kind ~= "customer" or (change.before or {}).customer == query.id
        or (change.after or {}).customer == query.id
end

--- Returns the feature whose own data has changed, or "policy" for a key that the user may not read.
function Rows:owner_of_hidden(change)
    if change.kind ~= "key" or self.query.kind == "key" then return nil end
    local state = change.after or change.before
    if state.hash or is_internal_key(change.id, { get = function() return state.value end }) then
        return (stored_data.find(change.id) or {}).feature or "Usher"
    end
    return not self.node.may "get" and "policy" or nil
end

local function shown(state)
    if state then state.hashes, state.hash, state.index, state.movements = nil, nil, nil, nil end
    return state
end

function Rows:add(row, common)
    for name, value in pairs(common) do row[name] = value end
    table.insert(self.list, row)
end

--- Returns the set of features whose data it has left out.
function Rows:add_changes(step, common)
    local owners = {}
    for _, change in ipairs(step.changes) do
        local owner = self:owner_of_hidden(change)
        if owner then
            owners[owner:gsub("_", " ")] = true
        elseif is_of_subject(self.query, change) then
            local text = ("%s: %s"):format(wording.subject(change), wording.change(change, json.encode) or "updated")
            self:add({ kind = change.kind, id = change.id ~= "" and change.id or nil, seat = change.seat, change = text,
                before = shown(change.before), after = shown(change.after) }, common)
        end
    end
    return owners
end

function Rows:command_of(step)
    if step.command == "" then return nil end
    if step.is_personal and step.words[2] then return step.command .. " ***" end
    local words = self.node.replay.masked(step.words)
    words[#words + 1] = step.has_more_words and "..." or nil
    return request_text(step.command, words)
end

function Rows:can_replay(step)
    if not step.words[1] or step.index <= self.page.history.window_start or step.is_personal then return false end
    if table.concat(self.node.replay.masked(step.words)) == table.concat(step.words, "", 2) then return true end
    self.last_erasure = self.last_erasure or unpurged(self.node, step.index - 1) or 0
    return step.index > self.last_erasure -- The debugger does not get the masked arguments of earlier requests.
end

--- An event's timeline does not list its orders, so it says how many a change of the event has ended or restored.
function Rows:add_orders(step, common)
    for _, part in ipairs { { "cancelled", step.orders_ended }, { "restored", step.orders_restored } } do
        local verb, count = table.unpack(part)
        if count > 0 then
            self:add({ kind = "data", change = ("%s the tickets of %d order%s"):format(verb, count,
                count == 1 and "" or "s") }, common)
        end
    end
end

function Rows:add_transaction(step)
    if step.run and self.scripts[step.run] == nil then
        self.scripts[step.run] = (walk.run(step.run) or {}).script or false
    end
    -- Without a state of the order, nothing tells whether the words are about an erased person.
    local is_plugin_request = step.sets_plugin_data and not step.changes[1]
        and (self.query.kind == "order" or self.query.kind == "customer")
    if is_plugin_request and self.query.kind == "customer" and self.has_erased then return end
    step.is_personal = step.is_personal or is_plugin_request
    local common = { index = step.index, time = step.time, user = step.user ~= "" and step.user or nil,
        command = self:command_of(step), run = step.run, script = self.scripts[step.run] or nil, policy = step.policy,
        debug = self:can_replay(step) and ("%d.%d"):format(step.index, step.number) or nil }
    local count = #self.list
    local owners = self:add_changes(step, common)
    if self.query.kind == "event" then self:add_orders(step, common) end
    owners.runs, owners.plugins = nil, owners.plugins or is_plugin_request or nil
    if step.command == "record-run" and RUN_CHANGES[step.words[2]] then
        common.command, common.debug = nil, nil
        self:add({ kind = "run", change = ("run %d %s"):format(step.run, RUN_CHANGES[step.words[2]]) }, common)
    elseif owners.policy or next(owners) and #self.list == count then
        self:add({ kind = "data", change = "changed the data of: " .. table.concat(sorted_keys(owners), ", ") }, common)
    end
end

-- ---- What the history lacks ------------------------------------------------------------------

local function moment(at) return ("%s (entry %d)"):format(wording.time(at.time), at.index) end
local function sentence(text) return text:gsub("^%l", string.upper) .. "." end

--- Returns whether the page shows how its subject began.
function Rows:has_beginning()
    local opening, first = self.page.steps[1], self.page.steps[2]
    if self.query.run then return walk.begins_run(first) end
    if opening.changes[1] then return false end
    local is_new_order = self.query.kind == "order" and first ~= nil and first.line == "transaction"
    return is_new_order or self.page.is_from_founding and not self.query.since
end

function Rows:add_start(opening)
    local history, since, has_beginning = self.page.history, self.query.since, self:has_beginning()
    local text
    if has_beginning then
        text = ("The history is shown from its beginning. This node can see back to %s."):format(history:horizon())
    elseif since and (opening.time < since or self.page.is_from_founding) then
        text = ("Changes before %s are left out. This node can see back to %s."):format(wording.time(since),
            history:horizon())
    else
        text = ("Earlier changes are unknown, because this node can see back only to %s. %s"):format(moment(opening),
            sentence(history:advice()))
    end
    local common = { index = opening.index, time = opening.time > 0 and opening.time or nil }
    self:add({ kind = "start", change = text, from_beginning = has_beginning }, common)
end

function Rows:add_gap(from, to)
    local problem = self.page.history.problem
    local text = ("The changes after %s%s are missing on this node%s. Ask another node with --at."):format(
        from.time and moment(from) or "entry " .. from.index, to and " up to " .. moment(to) or "",
        problem and ": " .. problem or "")
    self:add({ kind = "gap", change = text }, from)
end

--- `number` counts the page's openings.
function Rows:add_opening(opening, number)
    local cursor = self.query.after_index
    if number > 1 then
        self:add_gap(self.page.gaps[number - 1], opening)
    elseif not cursor then
        self:add_start(opening)
    elseif opening.index >= cursor then -- The history has got shorter since the previous page.
        self:add_gap({ index = cursor }, opening)
    else
        return
    end
    local common = { kind = "state", index = opening.index, time = opening.time }
    local count = #self.list
    self:add_changes(opening, common)
    if opening.omitted and #self.list > count then
        self:add({ change = ("and %d more orders"):format(opening.omitted) }, common)
    end
end

---@param node table
---@param query PastQuery
---@param page PastPage
---@return table[]
return function(node, query, page)
    local rows = setmetatable({ node = node, query = query, page = page, list = json.list(), scripts = {} }, Rows)
    for _, step in ipairs(page.steps) do rows.has_erased = rows.has_erased or step.is_personal end
    local openings = 0
    for _, step in ipairs(page.steps) do
        if step.line == "opening" then
            openings = openings + 1
            rows:add_opening(step, openings)
        else
            rows:add_transaction(step)
        end
    end
    if page.gaps[openings] then
        rows:add_gap(page.gaps[openings])
    elseif not page.history.is_current and not page.history.at.has_stopped then
        rows:add({ kind = "gap", change = "Later changes may be missing, because this node cannot reach a majority." },
            { index = page.history.commit })
    end
    return rows.list
end
