--- Two houses with one venue, which play the same steps under the old and the new policy.
---
--- Both policies get the same random numbers for a step. After a step that differs, both houses go on from what the old
--- policy has done, as a cluster does after a deployment. One difference therefore hides no later one.
local collections = require "base.collections"
local core = require "usher.house.core"
local facts = require "usher.house.compare.facts"
local houses = require "usher.house.house"
local plugins = require "usher.house.plugins"

local json = core.json

--- A request, or the time to which the clock advances.
---@class TwinStep
---@field words? string[] "$2" is the second order in the house.
---@field user? table The default is an admin.
---@field at? integer
---@field parts? Part[] What `words` was drawn from.
---@field command? table The declaration by which it was drawn.
---@field seed? integer|false Of its random numbers. With false, they continue those of the step before, as in a spec.
---@field overrides? string The rule that would have rejected it without `--override`.
---@field is_guess? boolean It has data of a guessed shape, so an error that follows is not the policy's fault.

---@class Outcome
---@field ok boolean
---@field text string The response as JSON, or the error's code.
---@field message string For a response, this and `hint` are the IDs of its orders.
---@field hint string
---@field fields? string
---@field effects string
---@field emits? table[]

---@alias Side { house: House, store: any, vm: any, now: integer }

--- The steps so far, as a list that is linked backwards. `ids` and `events` are read when they are first needed.
---@class TwinState
---@field before? TwinState
---@field step? TwinStep
---@field depth integer
---@field now integer
---@field is_mixed? boolean A step has differed, so only the old policy leads here.
---@field has_guess? boolean
---@field ids? string[]
---@field events? table[]

---@class Twin
---@field sides Side[]
---@field state TwinState
---@field has_same_plugins boolean Whether one side's VM can run on the other's store.
---@field tracing table Closing it ends the tracing of lines, which halves the speed.
---@field pace? fun() Is called before each step. If it raises an error, only `undo` may follow.
---@field has_chance? boolean Whether random numbers have explained a difference.
local Twin = {}
Twin.__index = Twin

local ADMIN = { name = "test", access = "admin" }
local TRIALS_FIRST, TRIALS_FOR_PERCENT, TRIALS_MAX, UNEQUAL_FIRST, SIGMAS = 20, 400, 1000, 12, 6

local function side_of(venue, version)
    local options = collections.copy(venue)
    options.policy, options.plugins = version.files, nil
    local house = houses.new(options)
    if not version.vm then -- Houses with one policy share a VM, which would load each side's plugins in turn.
        version.vm = core.vm()
        assert(version.vm:load(house.bundle, house.policy_version))
    end
    house.vm = version.vm
    for _, plugin in ipairs(version.plugins or venue.plugins or {}) do -- Their routes and jobs need not start.
        plugins.store(house, plugin[1], plugin[2])
    end
    house.store:mark()
    return { house = house, store = house.store, vm = house.vm, now = house.now }
end

---@param venue HouseOptions
---@param old Version
---@param new Version
---@return Twin
function Twin.new(venue, old, new)
    local sides = { side_of(venue, old), side_of(venue, new) }
    local function stop_tracing()
        for _, side in ipairs(sides) do side.vm:note_lines() end
    end
    return setmetatable({ sides = sides, tracing = setmetatable({}, { __close = stop_tracing }),
        has_same_plugins = old.plugins == new.plugins, state = { depth = 0, now = sides[1].now } }, Twin)
end

--- Returns the decoded response of a command that only reads, under the old policy, or nil.
---@param ... string
---@return any
function Twin:read(...)
    local side = self.sides[1]
    local ok, text = side.store:run(side.vm, { ... }, self.state.now, ADMIN)
    return ok and json.decode(text) or nil
end

local function ids_of(side, now)
    return facts.order_ids((select(2, side.store:run(side.vm, { "usher:orders" }, now, ADMIN))))
end

--- Returns the IDs of the orders, oldest first.
---@return string[]
function Twin:ids()
    self.state.ids = self.state.ids or ids_of(self.sides[1], self.state.now)
    return self.state.ids
end

--- Returns the response of `events`. Its counts may be out of date.
---@return table[]
function Twin:events()
    self.state.events = self.state.events or self:read "usher:events"
    return self.state.events
end

--- Returns the steps that have led to a state.
---@param state TwinState
---@return TwinStep[]
function Twin.path(state)
    local steps = {}
    for i = state.depth, 1, -1 do steps[i], state = state.step, state.before end
    return steps
end

---@return table mark For `undo`.
function Twin:mark() return { self.sides[1].store:mark(), self.sides[2].store:mark(), self.state } end

---@param mark table
function Twin:undo(mark)
    self.sides[1].store:undo(mark[1])
    self.sides[2].store:undo(mark[2])
    self.state = mark[3]
end

--- Calls `f`, undoes what it did, and returns its first two results.
function Twin:trying(f, ...)
    local mark = self:mark()
    local first, second = f(...)
    self:undo(mark)
    return first, second
end

local function resolved(self, step)
    local words = step.words
    for i, word in ipairs(step.words or {}) do
        if word:byte() == 36 then
            if words == step.words then words = { table.unpack(words) } end
            words[i] = self:ids()[tonumber(word:sub(2))] or word
        end
    end
    return words
end

local function seed_of(self, step)
    if step.seed == nil then return self.state.depth + 1 end
    return step.seed
end

---@return Outcome
local function run(side, vm, step, words, now, seed)
    local store = side.store
    if seed then vm:seed(seed) end
    side.now = step.at or now
    if step.at then
        local ok, problem = pcall(store.expire, store, vm, step.at, true)
        return { ok = ok, text = ok and "{}" or "INTERNAL", message = ok and "" or problem, hint = "",
            effects = store:effects() }
    end
    local ok, text, message, hint, fields = store:run(vm, words, now, step.user or ADMIN)
    return { ok = ok, text = text, message = message, hint = hint, fields = fields,
        effects = ok and store:effects() or "" }
end

local function run_both(self, step, words, seed, new_vm)
    local old, new, now = self.sides[1], self.sides[2], self.state.now
    if self.pace then self.pace() end
    return run(old, old.vm, step, words, now, seed), run(new, new_vm or new.vm, step, words, now, seed)
end

local function advance(self, step, is_mixed)
    local state = self.state
    local keeps_events = step.user or step.at -- Only an admin's steps add events.
    self.state = { before = state, step = step, depth = state.depth + 1, now = step.at or state.now,
        is_mixed = state.is_mixed or is_mixed, has_guess = state.has_guess or step.is_guess,
        events = keeps_events and state.events or nil }
end

local function have_same_ids(self)
    local now = self.sides[1].now
    return table.concat(ids_of(self.sides[1], now)) == table.concat(ids_of(self.sides[2], now))
end

local function has_failed(outcome) return outcome.text == "INTERNAL" end

--- Plays a step. If the old policy accepts it and the houses can go on, `state` becomes a new one.
---@param step TwinStep
---@return Outcome old, Difference?, Outcome new
function Twin:play(step)
    local words, mark, seed = resolved(self, step), self:mark(), seed_of(self, step)
    local old, new = run_both(self, step, words, seed)
    if old.text == new.text and old.effects == new.effects and old.message == new.message and old.hint == new.hint then
        if old.ok then advance(self, step) else self:undo(mark) end
        return old, nil, new
    end
    local difference = facts.difference(self.sides, { old, new })
    local has_parted = difference ~= nil and difference.kind ~= "wording"
    if old.ok and not has_parted and have_same_ids(self) then
        advance(self, step)
    else
        self:undo(mark)
        if old.ok and self.has_same_plugins then
            run_both(self, step, words, seed, self.sides[1].vm)
            advance(self, step, has_parted)
        end
    end
    local is_bad_guess = (mark[3].has_guess or step.is_guess) and (has_failed(old) or has_failed(new))
    return old, not is_bad_guess and difference or nil, new
end

--- Plays a step like `play`, and adds the lines that it runs to the old and the new policy's set, if there is one.
---@param step TwinStep
---@param old_lines? table<string, true>
---@param new_lines table<string, true>
---@return Outcome old, Difference?, Outcome new
function Twin:trace(step, old_lines, new_lines)
    self.sides[1].vm:note_lines(old_lines)
    self.sides[2].vm:note_lines(new_lines)
    local _ <close> = self.tracing
    return self:play(step)
end

--- Plays steps, and passes over those that the old policy rejects.
---@param steps TwinStep[]
---@param count integer How many of them.
function Twin:replay(steps, count)
    for i = 1, count do
        if (steps[i].at or math.huge) > self.state.now then self:play(steps[i]) end
    end
end

--- Tells whether a step differs between the new policy and the one in `vm`. It changes nothing.
---@param step TwinStep
---@param vm any
---@return boolean differs
---@return boolean fails Whether it raises an error only in `vm`.
function Twin:differs_in(step, vm)
    local words, mark, seed, now = resolved(self, step), self:mark(), seed_of(self, step), self.state.now
    local old, new = self.sides[1], self.sides[2]
    local outcomes = { run(old, vm, step, words, now, seed), run(new, new.vm, step, words, now, seed) }
    local difference = facts.difference(self.sides, outcomes)
    self:undo(mark)
    return difference ~= nil, has_failed(outcomes[1]) and not has_failed(outcomes[2])
end

--- Returns by how many standard deviations the trials in which the sides were unequal lean to one of them (McNemar's
--- test). Trials with equal results say nothing, because both sides have the same random numbers.
local function sigmas(lead, unequal) return unequal == 0 and 0 or math.abs(lead) / math.sqrt(unequal) end

--- Tells whether further trials are unlikely to prove other odds: the sides are rarely unequal, or in both directions.
local function is_hopeless(lead, unequal, trials)
    if unequal >= UNEQUAL_FIRST then return sigmas(lead, unequal) < math.min(math.sqrt(unequal) / 5, 2) end
    return (unequal + 2) * TRIALS_MAX < trials * SIGMAS ^ 2
end

--- Repeats the next step with other random numbers, to tell a difference between the policies from chance. It changes
--- nothing.
---@param step TwinStep
---@param difference Difference
---@param is_random boolean Whether the code mentions random numbers. Otherwise only the IDs are random.
---@return boolean is_real
---@return { old: integer, new: integer }? percent How often the fact has its old value, unless that is certain.
function Twin:confirm(step, difference, is_random)
    local words, mark, is_certain = resolved(self, step), self:mark(), true
    local in_old, in_new, unequal = 0, 0, 0
    for trial = 1, TRIALS_MAX do
        local old, new = facts.values(self.sides, { run_both(self, step, words, -trial) }, difference)
        self:undo(mark)
        if old == difference.old then in_old = in_old + 1 end
        if new == difference.old then in_new = in_new + 1 end
        if (old == difference.old) ~= (new == difference.old) then unequal = unequal + 1 end
        is_certain = is_certain and old == difference.old and new == difference.new
        if is_certain and (trial >= TRIALS_FIRST or not is_random) then return true end
        if is_hopeless(in_old - in_new, unequal, trial) then break end
        if trial >= TRIALS_FOR_PERCENT and sigmas(in_old - in_new, unequal) > SIGMAS then
            return true, { old = (in_old * 100 + trial // 2) // trial, new = (in_new * 100 + trial // 2) // trial }
        end
    end
    self.has_chance = true
    return false
end

return Twin
