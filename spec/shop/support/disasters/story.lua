--- Draws and plays the story of a disaster (docs/internals/testing.md#generated-disasters). A story is text, such as
--- "3 machines; put-back 1 2 3 + store-down; replace-key". The troubles of one step strike at the same time.
local copies = require "spec.shop.support.disasters.copy"
local files = require "spec.support.files"
local laws = require "spec.shop.support.disasters.laws"
local operators = require "spec.shop.support.disasters.operator"
local process = require "spec.support.process"
local uv = require "luv"
local venues = require "spec.shop.support.disasters.venue"

local M = {}

local shell = venues.shell
local REST_MS = 150 -- Between two rounds of an operator who has nothing new to do.
local IDLE_SECONDS = 3 -- For how long a cluster that is behind could do harm. It polls payments each second.
local FROZEN_MS = 10000 -- More than two lifetimes of a sign of life.

-- ---- Troubles -----------------------------------------------------------------------

--- Returns the path of the store's object with this number, counted around and around from the newest.
local function object(v, number)
    local paths = {}
    for path in v.store:objects():gmatch "(%S+/store/%S+) %d+" do
        paths[#paths + 1] = not path:find "/aside/" and not path:find "/alive/" and path or nil
    end
    local function age(path) return path:match "%-(%d+)%.%l+/%d+$" .. path end
    table.sort(paths, function(a, b) return age(a) > age(b) end)
    return paths[(number - 1) % #paths + 1]
end

local function replace_key(v)
    local options = {}
    for i = 1, v.n do
        local status, out, err = v:usher(i, "replace-recovery-key", table.unpack(options))
        if i == 1 then v:write_down(assert(out:match(("%w%w%w%w"):rep(8, "%-")), out .. err)) end
        options = { "--recovery-key", v.dir .. "/recovery-key" }
        assert(status == 0, out .. err)
    end
end

--- `signal` first ends the nodes whose numbers follow the name. `each` then changes their machines' disks.
local TROUBLES = {
    kill = { signal = "sigkill" },
    stop = { signal = "sigterm" },
    lose = { signal = "sigkill", each = function(v, i) v:install(i) end },
    ["lose-data"] = { signal = "sigkill", each = function(v, i) shell("rm", "-r", v:data(i)) end },
    ["put-back"] = { signal = "sigkill", each = function(v, i)
        shell("rm", "-r", v:path(i, "disk"))
        shell("cp", "-a", ("%s/image-%d"):format(v.dir, i), v:path(i, "disk"))
    end },
    ["damage-object"] = { run = function(v, number)
        local path = object(v, number)
        local bytes = files.read(path)
        local at = #bytes // 2
        files.write(path, bytes:sub(1, at - 1) .. string.char(bytes:byte(at) ~ 1) .. bytes:sub(at + 1))
    end },
    ["lose-object"] = { run = function(v, number) assert(os.remove(object(v, number))) end },
    ["replace-key"] = { run = replace_key },
    ["lose-key"] = { run = function(v, i) v:mislay(i, "key") end }, -- While the node runs on.
    ["lose-profile"] = { run = function(v, i) v:mislay(i, "config.lua") end },
    ["store-down"] = {}, -- From before the last sales until the operator arrives.
    ["old-image"] = {}, -- The image is that of the step before.
    ["torn-image"] = {}, -- It is a file backup, whose archive was copied one sale after its data.
    ["paying-image"] = {}, -- A buyer is on the provider's page when it is made.
    ["new-machine"] = {}, -- The machine with this number has joined just before.
    memory = {}, -- The only node goes back to a snapshot with memory.
}
-- The copy is made before the step's other troubles, and runs until the story ends.
for way in pairs(copies.WAYS) do TROUBLES[way .. "-copy"] = { way = way } end

--- Returns the story of a seed.
---@param seed integer
---@return string
function M.draw(seed)
    math.randomseed(seed)
    local function pick(list) return list[math.random(#list)] end
    local n = pick { 1, 3 }
    local steps = { n .. " machines" }
    for _ = 1, math.random(2, 3) do
        local name = pick { "kill", "stop", "lose", "lose", "lose-data", "put-back", "put-back", "put-back", "object",
            "replace-key" }
        local machines = n == 1 and "1" or pick { "1", "2", "3", "1 2", "2 3", "1 2 3", "1 2 3", "1 2 3" }
        local in_store = ("%s %d"):format(pick { "damage-object", "lose-object" }, math.random(6))
        local troubles = { name == "object" and in_store or name == "replace-key" and name or name .. " " .. machines }
        if (TROUBLES[name] or {}).signal then
            -- Nothing can make up for the only copy.
            troubles[2] = pick { false, false, "store-down", (n > 1 or not TROUBLES[name].each) and in_store } or nil
        end
        if name == "put-back" and steps[2] and math.random(3) == 1 then troubles[#troubles + 1] = "old-image" end
        if name == "put-back" and troubles[#troubles] ~= "old-image" then
            troubles[#troubles + 1] = pick { false, "torn-image", "paying-image", n > 1 and "new-machine 3" } or nil
        end
        if name == "put-back" and n == 1 and math.random(4) == 1 then troubles = { "memory" } end
        steps[#steps + 1] = table.concat(troubles, " + ")
    end
    if math.random(4) == 1 then
        table.insert(steps, math.random(2, #steps + 1), pick { "lose-key ", "lose-profile " } .. math.random(n))
    end
    local way = pick(n == 1 and { "staging", "restored", "readdressed", "readdressed", "cloned", "cloned" }
        or { "staging", "restored", "restored" })
    local at = math.random(2, #steps)
    steps[at] = ("%s + %s-copy"):format(steps[at], way)
    return table.concat(steps, "; ")
end

--- Returns the troubles of a step in order, and their numbers by name.
local function parse(step)
    local troubles = {}
    for text in step:gmatch "[^+]+" do
        local name, numbers = text:match "%S+", {}
        for number in text:gmatch "%d+" do numbers[#numbers + 1] = math.tointeger(number) end
        troubles[#troubles + 1], troubles[name] = assert(TROUBLES[name] and name, "no trouble " .. name), numbers
    end
    return troubles
end

-- ---- Playing ------------------------------------------------------------------------

local function obey(problem) if problem then error(problem, 0) end end

local Play = {}
Play.__index = Play

---@param folder? string The only part of each disk to copy.
function Play:take_images(folder)
    local v = self.v
    for i = 1, v.n do v.c:pause(i) end
    for i = 1, v.n do
        local image = ("%s/image-%d%s"):format(v.dir, i, folder or "")
        shell("rm", "-rf", image)
        shell("cp", "-a", v:path(i, "disk" .. (folder or "")), image)
    end
    for i = 1, v.n do v.c:resume(i) end
end

--- Runs a command on every node, instead of waiting for the timer that does the same. Returns the first error.
function Play:on_all(command)
    local clients, problem = {}, nil
    for i = 1, self.v.n do
        local client, why = self.v.c:connect(i, self.patience)
        if client then client:send(command) end
        clients[#clients + 1], problem = client, why or problem
    end
    for _, client in ipairs(clients) do
        problem = select(2, client:receive()) or problem
        client:close()
    end
    return problem
end

function Play:upload()
    process.wait_for("the upload", self.patience, function()
        local problem = self:on_all "backup-offsite"
        return not problem, problem
    end)
end

function Play:replace_machine(i)
    local v, address = self.v, self.v.c.nodes[i].address
    v:must("remove-node", address)
    v:halt("sigterm", { i })
    v:install(i)
    v:start(i)
    v:must("add-node", address)
    v.c:ready(self.patience)
    self:upload()
end

--- Notes a sale that a put-back will cut off.
function Play:keep(sale)
    self.kept[sale.order] = "in the store"
    table.insert(self.cut_off, sale)
end

function Play:make_image(troubles)
    local v = self.v
    local paying = troubles["paying-image"] and process.wait_for("a checkout", self.patience,
        function() return v:check_out() end)
    if not troubles["old-image"] then self:take_images() end
    if paying then
        v:pay(paying)
        process.wait_for("the booking", self.patience, function() return v:state()[paying.order] end)
        self:keep(paying)
    end
    if not troubles["torn-image"] then return end
    self:keep(v:buy())
    self:upload()
    self:take_images "/archive"
end

--- Lets a twin take a payment that is under way and sell, and then goes back to the frozen process.
function Play:lose_memory(paying)
    local twin = copies.freeze(self.v)
    self.cut_off = {}
    self:keep(twin:buy())
    twin:pay(paying)
    process.wait_for("the booking", self.patience, function() return twin:state()[paying.order] end)
    self:keep(paying)
    process.wait_for("the pause", self.patience, function() return twin:must "status".uptime_ms > FROZEN_MS end)
    twin:must "backup-offsite"
    copies.close(twin)
    self.v.c:resume(1)
end

--- Sells before a disaster. Returns the sales that the store may lack, and one whose buyer is still paying.
function Play:sell(troubles)
    local v = self.v
    if troubles["new-machine"] then self:replace_machine(troubles["new-machine"][1]) end
    local refunded = v:buy()
    self.kept[refunded.order] = "in the store"
    self.cut_off = {}
    self:make_image(troubles)
    self:keep(v:buy())
    self:upload()
    for number in pairs(v:state()) do
        self.kept[number] = self.kept[number] or number:find "^INV" and "in the store" or nil
    end
    v.store:switch("denied", troubles["store-down"])
    v:must("cancel", refunded.order)
    local last = v:buy()
    v.c:catch_up()
    return last, process.wait_for("a checkout", self.patience, function() return v:check_out() end)
end

function Play:judge_copy()
    obey(self.copy and laws.copy_is_harmless(self.v, self.copy, self.v:state(), self.was_harmed))
end

--- Makes a copy that has one paid order of the venue, and lacks the next.
function Play:make_copy(way)
    local v = self.v
    self.copied_order = v:buy().order
    process.wait_for("the upload", self.patience, function() return not self:on_all "backup-offsite" end)
    self.copy = copies.open(v, way)
    self.kept[self.copied_order], self.kept[v:buy().order] = "in the store", "sold beside the copy"
    copies.use(self.copy, self.copied_order, self.note)
    self:judge_copy()
end

--- Returns how many machines have lost some of their data.
function Play:strike(troubles)
    local harmed = 0
    for _, name in ipairs(troubles) do
        local trouble, numbers = TROUBLES[name], troubles[name]
        if trouble.signal then self.v:halt(trouble.signal, numbers) end
        for _, i in ipairs(trouble.each and numbers or {}) do
            trouble.each(self.v, i)
            harmed = harmed + 1
        end
        if trouble.run then trouble.run(self.v, numbers[1]) end
    end
    return harmed
end

--- Runs the daily test, whose findings `doctor` reports, and then compares a rebuild with `state`.
function Play:judge_store(state)
    local problem = self:on_all "backup-verify"
    if problem then return "the daily test fails: " .. problem end
    local rebuilt, why = laws.rebuild(self.v)
    if not rebuilt then return "law 12: " .. why end
    return laws.nothing_lost(self.kept, rebuilt) or laws.same_state(state, rebuilt)
end

--- Returns what is wrong now that `doctor` advises nothing more, or nil. Only the last verdict names all of it.
function Play:verdict(is_last)
    local v, operator = self.v, self.operator
    local state = v:state()
    local problems = { (laws.buyers_served(v, state, operator.rows, operator.told)) }
    problems[#problems + 1] = laws.nothing_lost_silently(v, state, self.kept, self.events, operator.told)
    problems[#problems + 1] = laws.invoices_shown(v, state)
    problems[#problems + 1] = laws.changes_arrive(v, self.was_harmed)
    if is_last or not problems[1] then problems[#problems + 1] = self:judge_store(state) end
    return problems[1] and table.concat(problems, "\n")
end

--- Follows the advice until none is left and the laws hold. Jobs may still be at work, so a broken law counts only
--- once nothing new has been advised for a long time.
function Play:recover()
    local deadline = process.now() + self.patience
    while true do
        local is_last = process.now() > deadline
        local outcome = self.operator:act()
        local problem = outcome and "the advice leads nowhere" or self:verdict(is_last)
        if not problem then return end
        if outcome == "new" then
            deadline = process.now() + self.patience
        elseif is_last then
            error(problem, 0)
        else
            uv.sleep(REST_MS)
        end
    end
end

--- Buyers and staff come before the operator does.
---@param must_know boolean Whether the store has shown the cluster that it was put back.
function Play:serve(must_know)
    local v = self.v
    local sale = v:try_to_buy()
    self.note("a buyer %s", sale and "gets " .. sale.seat .. " in order " .. sale.order or "gets nothing")
    if not sale then return end
    obey(must_know and laws.seat_is_new(sale, self.cut_off))
    self.kept[sale.order] = "sold after the disaster"
    local event = "added-" .. sale.order
    self.events[#self.events + 1] = v.c:json(v:ready_node() or 1, "add-event", event, "A 1-2") and event or nil
end

function Play:step(troubles)
    local v, operator = self.v, self.operator
    for _, name in ipairs(troubles) do
        if TROUBLES[name].way then self:make_copy(TROUBLES[name].way) end
    end
    local last, paying = self:sell(troubles)
    process.wait_for("the last changes arrive", self.patience, function() -- The disaster may take them back.
        local problem = laws.changes_arrive(v, self.was_harmed)
        return not problem, problem
    end)
    if troubles.memory then self:lose_memory(paying) end
    local harmed = self:strike(troubles) + (troubles.memory and 1 or 0)
    local is_store_whole = not (troubles["store-down"] or troubles["damage-object"] or troubles["lose-object"])
    local must_know = is_store_whole and (troubles.memory ~= nil or #(troubles["put-back"] or {}) == v.n)
    local effects = must_know and not troubles.memory and v:outside_effects() or nil
    self.was_harmed = self.was_harmed or harmed > 0
    if self.copy then -- It must stay a copy if it starts while the venue is down.
        self.copy:halt "sigterm"
        self.copy:start(1)
    end
    -- A majority that is put back can overwrite the log of an intact node before the operator arrives.
    if (troubles["put-back"] and 2 * harmed or harmed) < v.n then self.kept[last.order] = "on an intact disk" end
    if #(troubles.stop or {}) == v.n and not troubles[2] then
        local rebuilt, why = laws.rebuild(v)
        assert(rebuilt and rebuilt[last.order], "law 12: after a clean stop, the store lacks the last sale; " .. why)
    end
    v:pay(paying)
    operator:learn(troubles.lose or troubles["lose-data"] or {}, troubles["put-back"] or {})
    local is_all_gone = #(troubles.lose or {}) == v.n
    if not is_all_gone then v:start_all() end
    self.events = {}
    if not operator.is_majority_lost and process.poll(self.patience, function() return v:ready_node() end) then
        if must_know then process.poll(self.patience, function() return operator:doubt() end) end
        self:serve(must_know)
    end
    if effects then process.poll(IDLE_SECONDS, function() obey(laws.behind_is_harmless(v, effects)) end) end
    v.store:switch("denied", false)
    if troubles["store-down"] and v:ready_node() then self:on_all "backup-offsite" end -- The nodes' next try.
    if is_all_gone then operator:follow_manual() end
    self:recover()
    if self.copy then copies.use(self.copy, self.copied_order, self.note) end
    self:judge_copy()
end

function Play:restart()
    local v = self.v
    v:halt "sigterm"
    v:start_all()
    for i = 1, v.n do assert(v.c:running(i), "law 12: a node does not start again: " .. v:log(i)) end
    v.c:ready(self.patience)
    obey(laws.nothing_lost(self.kept, v:state()))
    self:on_all "backup-offsite" -- It follows the comparison with the store.
    self:judge_copy()
end

--- Stops the venue for good, and follows the advice of the copy's `doctor` for that case.
function Play:promote_copy()
    self.v:halt "sigterm"
    local _, out, err = self.copy:usher(1, "promote", "--at", self.copy.c:addresses())
    self.note("copy: usher promote: %s%s", out, err)
    obey(laws.promotion_keeps_sales(self.copy, self.kept))
end

--- Plays a story. After a failure, the venue's files stay.
---@param story string
---@param patience number For how many seconds Usher may make no progress.
---@return string? failure What went wrong, with the diary.
---@return string diary
function M.play(story, patience)
    local diary, began = {}, process.now()
    local function note(format, ...)
        local line = format:format(...):gsub("%s+$", "")
        diary[#diary + 1] = ("%5.1f %s"):format(process.now() - began, line)
    end
    local v = venues.open(math.tointeger(story:match "^%d+"))
    local play = setmetatable({ v = v, note = note, operator = operators.new(v, note), patience = patience, kept = {} },
        Play)
    local is_clean, problem = pcall(function()
        for step in story:gmatch ";%s*([^;]+)" do
            note("== %s", step)
            play:step(parse(step))
        end
        note "== restart"
        play:restart()
        if play.copy then play:promote_copy() end
    end)
    for _, row in ipairs(is_clean and {} or play.operator.rows) do
        note("left: %s %s: %s: %s", row.check, row.status, row.text, row.advice)
    end
    if play.copy then copies.close(play.copy, not is_clean) end
    v:close(not is_clean)
    local text = table.concat(diary, "\n")
    return not is_clean and ("%s\n%s\nThe files are in %s. To play it again: ./dev laws disasters '%s'")
        :format(problem, text, v.dir, story) or nil, text
end

return M
