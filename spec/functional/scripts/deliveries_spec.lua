-- Labels: slow
--- Compares what `commit` handlers, webhooks, jobs and a subscription deliver with what the cluster has acknowledged.
--- A seed draws the order of the faults and their details. USHER_SEED sets it, and USHER_DELIVERY_STEPS is a number of
--- rounds with every fault, or the names of some.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"
local shops = require "spec.support.shop"
local uv = require "luv"

local SEED = math.tointeger(tonumber(os.getenv "USHER_SEED") or 1)
local PAST_QUEUE, PAST_WINDOW = 1200, 300 -- More than a handler's queue, and than a webhook's window.
local ROW_SEATS = 200

local SCRIPT = [[
local function note(file, row) assert(append(file, json.encode(row) .. "\n")) end
local function handler(file)
    return function(entry)
        local row = { index = entry.index, missed = entry.missed }
        local is_stall
        for _, tx in ipairs(entry.transactions) do
            row.write = tonumber((tx.request or ""):match "^w(%d+)$") or row.write
            is_stall = is_stall or (tx.request or ""):find "^stall"
        end
        if file == "leader" then note(file, row) end
        while is_stall and usher.call("get", "stall") do sleep "20ms" end
        if file == "each" then note(file, row) end
    end
end
on("commit", handler "each")
on("commit", handler "leader", { where = "leader" })
on("restore", function(snapshot) note("each", { restored = snapshot.index }) end)
on_job("note", function(job)
    if job.data % 50 == 0 and job.attempt == 1 then error "not yet" end
    note("jobs", { write = job.data, id = job.id })
end)]]

local World = {}
World.__index = World

--- Like process.wait_for(), but the receiver responds without a pause.
local function serve_until(what, check)
    local timer = uv.new_timer()
    timer:start(5, 5, function() end)
    local ok, why = pcall(process.wait_for, what, 30, function()
        local until_time = process.now() + 0.1
        while process.now() < until_time do uv.run "once" end
        return check()
    end)
    timer:close()
    uv.run "nowait"
    return ok, why
end

function World:fault(text, ...) self.faults[#self.faults + 1] = text:format(...) end

--- Sends a command until some node has accepted it. Returns its response, and whether that took one attempt.
function World:send(...)
    local words, attempts = { ... }, 0
    local function attempt()
        attempts = attempts + 1
        self.client = self.client or self.c:connect(self.c:leader(), 30)
        local response, why = nil, "no connection"
        if self.client then response, why = self.client:json(table.unpack(words)) end
        if response == nil then self:disconnect() end
        return response, why
    end
    return attempt() or process.wait_for(words[1], 30, attempt), attempts == 1
end

function World:disconnect()
    if self.client then self.client:close() end
    self.client = nil
end

--- Makes one write with a log entry of its own. `command(n)` returns its words.
function World:write(write, command)
    local n = #self.writes + 1
    local words = command(n)
    table.move({ "--request", "w" .. n }, 1, 2, #words + 1, words)
    local response, is_first = self:send(table.unpack(words))
    write.index = is_first and math.tointeger(response.index) or nil
    self.writes[n] = write
    return n
end

function World:next_seat(event)
    local n = self.sold[event]
    self.sold[event] = n + 1
    return ("R%dS%d"):format(n // ROW_SEATS + 1, n % ROW_SEATS + 1)
end

--- Books a seat at each of the events, in one order.
function World:sell(event, other)
    local seat = self:next_seat(event)
    local second = other and other .. ":" .. self:next_seat(other)
    return self:write({ events = { event, other }, seat = seat }, function(n)
        return { "book", event, "c" .. n, seat, second }
    end)
end

function World:burst(count)
    for i = 1, count do
        if i % 20 == 1 then
            self:sell(math.random(2) == 1 and "a" or "b")
        elseif i % 20 == 2 then
            self:write({ is_job = true }, function(n) return { "enqueue", "note", tostring(n) } end)
        else
            self:write({}, function(n) return { "set", "k", tostring(n) } end)
        end
    end
end

function World:halt(i)
    self:disconnect()
    if math.random(2) == 1 then self.c:kill(i) else self.c:stop(i) end
end

function World:revive(i)
    self.c:start(i)
    self.c:ready()
    self.c:catch_up()
end

function World:rows(i, name)
    local path, rows = ("%s/default/%s/files/%s"):format(self.c.dir, self.c.nodes[i].address, name), {}
    for line in (uv.fs_stat(path) and files.read(path) or ""):gmatch "([^\n]+)\n" do
        rows[#rows + 1] = json.decode(line)
    end
    return rows
end

function World:doctor_says(i, pattern, check)
    for _, row in ipairs(self.c:must(i, "doctor", "--no-ping")) do
        if row.check == (check or "scripts") and row.status ~= "ok" and row.text:find(pattern) then return true end
    end
end

function World:has_installed_snapshot(i) return self.c.nodes[i].process:output():find "installed the snapshot" end

--- Resumes the subscription to the event "a" on any node, and reads up to its last sale.
function World:watch()
    local last
    for _, write in ipairs(self.writes) do last = write.events and write.events[1] == "a" and write.seat or last end
    local client = assert(self.c:connect(math.random(3), process.patience(20)))
    assert(client:call("subscribe", ("event:a:%d"):format(self.watched_index)))
    while last and not self.watched[last] do
        local message = json.decode(assert(client:receive())[3])
        if message.index <= self.watched_index then self:fault("the subscription repeats entry %d", message.index) end
        self.watched_index = message.index
        for _, change in ipairs(message.changes or {}) do self.watched[change.seat] = message.index end
        if not message.changes then -- It is the whole state.
            for _, write in ipairs(self.writes) do
                local is_covered = write.events and write.events[1] == "a" and (write.index or 0) <= message.index
                if is_covered then self.watched[write.seat] = self.watched[write.seat] or true end
            end
        end
    end
    client:close()
end

-- ---- The faults ----

local STEPS = {}

function STEPS.outage(w)
    local i = w.c:follower()
    w:halt(i)
    w:burst(PAST_QUEUE)
    w:revive(i)
    w:halt(i) -- Its handler is still behind.
    w:revive(i)
end

function STEPS.slow(w)
    local leader = w.c:leader()
    w:send("set", "stall", "true", "--request", "stall" .. #w.writes)
    w:burst(PAST_QUEUE)
    if not w:doctor_says(leader, "behind") then w:fault "doctor does not show a handler's lag" end
    w.c:must(leader, "scripts", "reload")
    local i = w.c:follower()
    w.c:must(i, "snapshot")
    w:halt(i)
    w:revive(i)
    w:send("set", "stall")
end

function STEPS.broken(w)
    local i = w.c:follower()
    w:halt(i)
    files.write(w.script, "end")
    w:revive(i)
    files.write(w.script, SCRIPT)
    w:burst(PAST_QUEUE)
    w.c:must(i, "scripts", "reload")
end

--- Takes a follower away for so long that it must catch up from a snapshot, and returns it.
local function leave_behind(w)
    local i, first = w.c:follower(), #w.writes + 1
    w:halt(i)
    w:burst(30)
    for _ = 1, 2 do
        for n = 1, 20 do w:send("set", "fill", json.encode(("x"):rep(40000) .. n)) end
        for other = 1, 3 do
            if other ~= i then w.c:must(other, "snapshot") end
        end
    end
    w:revive(i)
    assert.truthy(w:has_installed_snapshot(i))
    for n = first, #w.writes do w.writes[n].may_skip = i end
    return i
end

function STEPS.snapshot(w)
    local i = leave_behind(w)
    local function shows_gap() return w:doctor_says(i, "missed the log entries") end
    if not serve_until("a gap", shows_gap) then w:fault "doctor does not show a gap" end
    local function tells_others() return w:doctor_says(i % 3 + 1, "has missed log entries") end
    if not (w.faults[1] or serve_until("a report", tells_others)) then w:fault "other nodes do not show a gap" end
    w.c:stop(i)
    w:revive(i)
    if not shows_gap() then w:fault "doctor forgets a gap at a restart" end
end

--- A node that lacks messages leads while the receiver is down, and then hands over to one that has them.
function STEPS.interim(w)
    local sale = w.writes[w:sell "a"]
    w:compare()
    assert(serve_until("nothing waits before the gap", function()
        local stored = w:send("keys", "webhooks/")[1] and w:send("get", "webhooks/shop").value
        if stored and stored.missed_at then w:send("webhooks", "--retry", "shop") end
        return stored and stored.index >= (sale.index or 1) and stored.waiting == 0 and not stored.missed_at
    end))
    local missed_before = w.missed_up_to
    w.status = 503
    local i = leave_behind(w)
    w.c:lead(i)
    w:disconnect()
    assert(serve_until("the checkpoint has the gap", function()
        return w:send("get", "webhooks/shop").value.lacking
    end))
    w.c:lead(i % 3 + 1)
    w:disconnect()
    w.status = nil
    local function is_doctor_right()
        return not w:first_unsent() and not w:doctor_says(i, "lacks messages", "webhooks")
            and (w.missed_up_to > missed_before or not w:doctor_says(i, "has lost messages", "webhooks"))
    end
    if not serve_until("the messages", is_doctor_right) then w:fault "doctor calls delivered messages lost" end
end

function STEPS.failover(w)
    w.status = 503
    w:burst(math.random(20, 60))
    local leader = w.c:leader()
    w:halt(leader)
    w:burst(math.random(20, 60))
    w:revive(leader)
    w.status = nil
end

function STEPS.gone(w)
    w.status = 410
    w:burst(60)
    assert(serve_until("the webhook stops", function() return shops.row(w.c, w.c:leader()).state == "ended" end))
    w:burst(60)
    w.status = nil
end

function STEPS.rejected(w)
    local function others_arrive()
        local n = w:sell "b"
        if not serve_until("another event's sale", function() return w.accepted["c" .. n] end) then
            w:fault "a rejected message holds back another event"
        end
    end
    w.rejected = "c" .. #w.writes + 1
    w:sell "a"
    for _ = 1, PAST_WINDOW do w:sell "a" end
    w:sell("b", "c")
    w:send("add-event", "brief", '[{"row":"A","seats":1}]')
    w:send("remove-event", "brief")
    others_arrive()
    w.c:lead(w.c:follower())
    w:disconnect()
    others_arrive()
    w:sell("c", "a")
    w:sell "c"
    w.rejected = nil
end

--- The receiver returns to a backlog of several events, and rejects some messages once.
function STEPS.fussy(w)
    w.status = 503
    for i = 1, 2 * PAST_WINDOW do
        local events = { "a", "b", "c" }
        local event = table.remove(events, math.random(2) == 1 and 1 or math.random(3))
        local n = w:sell(event, math.random(60) == 1 and events[math.random(2)] or nil)
        w.rejected_once["c" .. n] = i % 120 == 60 or nil
    end
    w.status = nil
end

-- ---- The comparison ----

--- Returns the first write that the handler on node i lacks without having been told, or nil.
function World:first_unhandled(i)
    local handled, restored = {}, 0
    for _, row in ipairs(self:rows(i, "each")) do
        if row.write then handled[row.write] = true end
        restored = math.max(restored, row.restored or 0)
    end
    for n, write in ipairs(self.writes) do
        if not handled[n] and not (write.may_skip == i and restored >= (write.index or 1)) then return n end
    end
end

function World:check_handlers()
    local led = {}
    for i = 1, 3 do
        local newest = 0
        for _, row in ipairs(self:rows(i, "each")) do
            local write = row.write and self.writes[row.write]
            if write and (write.index or row.index) ~= row.index then self:fault("write %d has moved", row.write) end
            if write and row.write - 1 > newest and self.writes[row.write - 1].may_skip ~= i then
                self:fault("node %d has handled write %d before its predecessor", i, row.write)
            end
            newest = math.max(newest, row.write or 0)
        end
        for _, row in ipairs(self:rows(i, "leader")) do
            if led[row.index] then self:fault("the leader's handler has run twice for entry %d", row.index) end
            led[row.index] = true
        end
    end
    for n, write in ipairs(self.writes) do
        if write.has_steady_leader and write.index and not led[write.index] then
            return ("the leader's handler lacks write %d"):format(n)
        end
    end
end

function World:first_undelivered_job()
    local ids = {}
    for i = 1, 3 do
        for _, row in ipairs(self:rows(i, "jobs")) do
            if (ids[row.write] or row.id) ~= row.id then return ("job %d has two IDs"):format(row.write) end
            ids[row.write] = row.id
        end
    end
    for n, write in ipairs(self.writes) do
        if write.is_job and not ids[n] then return ("job %d has not run"):format(n) end
    end
end

function World:first_unsent()
    local newest = {}
    for n, write in ipairs(self.writes) do
        local place = self.accepted["c" .. n]
        local is_missed = write.may_skip and self.missed_up_to >= (write.index or 1)
        if write.events and not place and not is_missed then return ("the webhook lacks sale %d"):format(n) end
        for _, event in ipairs(place and write.events or {}) do
            if place < (newest[event] or 0) then return ("the webhook has sent sale %d too early"):format(n) end
            newest[event] = place
        end
    end
end

function World:compare()
    self:send("webhooks", "--retry", "shop")
    self:send("jobs", "retry")
    local function await(find_fault)
        if self.faults[1] then return end
        local fault
        serve_until("the deliveries", function()
            fault = find_fault()
            return not fault
        end)
        self.faults[#self.faults + 1] = fault
    end
    await(function() return self:first_unsent() end)
    await(function() return self:first_undelivered_job() end)
    for i = 1, 3 do
        await(function()
            local n = self:first_unhandled(i)
            return n and ("the handler on node %d lacks write %d"):format(i, n)
        end)
    end
    await(function() return self:check_handlers() end)
    self:watch()
    for n, write in ipairs(self.writes) do
        local index = self.watched[write.seat]
        local is_wrong = index == nil or math.type(index) and index ~= (write.index or index)
        if write.events and write.events[1] == "a" and is_wrong then self:fault("the subscription lacks sale %d", n) end
    end
end

local function new_world()
    local w = setmetatable({ writes = {}, faults = {}, sold = { a = 0, b = 0, c = 0 }, accepted = {}, missed_up_to = 0,
        watched = {}, rejected_once = {}, dir = cluster.directory() }, World)
    w.shop = receiver.start(function(request)
        local message = json.decode(request.body)
        local customer = message.data.customer
        if w.status or customer and customer == w.rejected then return w.status or 500 end
        if w.rejected_once[customer or ""] then
            w.rejected_once[customer] = nil
            return 400
        end
        if message.type == "missed" then w.missed_up_to = math.max(w.missed_up_to, message.data.index) end
        if customer then w.accepted[customer] = w.accepted[customer] or #w.shop.requests end
        return 204
    end)
    w.script = w.dir .. "/deliveries.lua"
    files.write(w.script, SCRIPT)
    w.c = cluster.new { profile = shops.profile(w.shop.port, 'events = { "booked", "event" }')
        .. (", scripts = { %q }, snapshot_bytes = 8 << 20, replay_bytes = 65536"):format(w.script) }
    local rows = {}
    for row = 1, 40 do
        local seats = {}
        for seat = 1, ROW_SEATS do seats[seat] = { label = ("R%dS%d"):format(row, seat) } end
        rows[row] = { row = "R" .. row, seats = seats }
    end
    w:send("add-chart", "hall", json.encode(rows))
    for _, event in ipairs { "a", "b", "c" } do w.watched_index = w:send("add-event", event, "hall").index end
    return w
end

local function draw_steps()
    local wanted, steps = os.getenv "USHER_DELIVERY_STEPS" or "1", {}
    for name in wanted:gmatch "%a+" do steps[#steps + 1] = name end
    for _ = 1, tonumber(wanted) or 0 do
        for _, name in ipairs { "outage", "slow", "broken", "snapshot", "interim", "failover", "gone", "rejected",
            "fussy" } do
            table.insert(steps, math.random(#steps + 1), name)
        end
    end
    return steps
end

describe("deliveries", function()
    it("match the log through outages, slow and broken handlers, snapshots and failing receivers", function()
        local w = new_world()
        finally(function()
            w:disconnect()
            w.c:close()
            w.shop.close()
            os.execute("rm -rf '" .. w.dir .. "'")
        end)
        math.randomseed(SEED)
        for _, name in ipairs(draw_steps()) do
            local first, term = #w.writes + 1, w:send("status").term
            STEPS[name](w)
            local has_steady_leader = w:send("status").term == term
            for n = first, #w.writes do w.writes[n].has_steady_leader = has_steady_leader end
            w:burst(2)
            w:compare()
            assert(not w.faults[1], ("seed %d, %s: %s"):format(SEED, name, table.concat(w.faults, "; ")))
        end
    end)
end)
