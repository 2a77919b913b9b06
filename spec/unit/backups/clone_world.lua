--- A model of a server, a second machine and their store, for mandate_spec.lua. The records and verdicts are the real
--- ones. The logs and the store are sets of sales. `real` names the machine that the operator means to be live.
local judge = require "features.backups.mandate.judge"
local records = require "features.backups.mandate.record"

local M = {}

local function copy(value)
    if type(value) ~= "table" or value.at then return value end -- A sign never changes.
    local result = {}
    for key, member in pairs(value) do result[key] = copy(member) end
    return result
end
M.copy = copy

--- Returns whether `sales` has one that the node lacks.
function M.lacks(node, sales)
    for sale in pairs(sales) do
        if not node.sales[sale] then return true end
    end
    return false
end

local function tick(w)
    w.time = w.time + 1
    return w.time
end

local function start_of(node) return node.record.starts[#node.record.starts].id end

function M.sells(node) return node.runs and not node.is_closed end

local function sign(w, node, has_stopped)
    local record, verdict = node.record, node.is_closed and node.mandate == "live" and "behind" or node.mandate
    local acts = (verdict == "live" or verdict == "contested") and not node.is_restored
    if verdict == "waiting" or verdict == "unsure" or not (acts or w.signs[start_of(node)]) then return end
    if acts then records.go_live(record) end
    w.signs[start_of(node)] = { cluster = node.cluster, node = node.id, address = node.address, index = node.index,
        at = ("%d %s %d"):format(node.index, verdict, record.declared),
        start = start_of(node), starts = copy(record.starts), changed = record.changed,
        declared = record.declared, verdict = verdict, stopped = has_stopped or not acts }
    if verdict == "live" and acts then w.stored[node.cluster], w.newest = copy(node.sales), node.cluster end
end

--- A clone that is live while the real cluster is silent, and that has bookings, looks like a server that has moved.
local function note_tests(w, node)
    local real = w[w.real]
    local was_live = node.mandate == "live" or node.mandate == "waiting" and node.record.was_live
    if node ~= real and was_live and not node.is_restored and M.lacks(real, node.sales) then
        w.looks_moved = w.looks_moved or w.was_off
    end
end

--- Right after its start, a node cannot know whether a fresh sign will be renewed.
local function look(w, node, has_waited)
    local may_renew = node.is_blind and not w.signs[start_of(node)]
    node.is_blind = node.runs and w.is_down
    if w.is_down or not node.runs then return end
    local seen, is_disputed = {}, false
    for start, found in pairs(w.signs) do
        local runs = not (found.stopped or found.is_old) and (has_waited or nil)
        if may_renew and found.is_old and not found.stopped then runs = nil end
        seen[#seen + 1] = start ~= start_of(node)
            and { sign = found, runs = runs, is_missed = (node.missed or {})[start] == found.at } or nil
    end
    table.sort(seen, function(a, b) return a.sign.start < b.sign.start end)
    local result = judge(node.record, { cluster = node.cluster, node = node.id, address = node.address,
        index = node.index, is_copy = node.is_copy, is_restored = node.is_restored, is_closed = node.is_closed,
        is_established = (w.signs[start_of(node)] or {}).verdict == "live" }, seen)
    node.mandate, node.is_copy = result.mandate, result.mandate == "copy"
    w.reached(node.mandate)
    for _, rival in ipairs(result.rivals) do is_disputed = is_disputed or rival.fork and rival.runs ~= false end
    if node.mandate == "behind" or node.mandate == "replaced" then
        node.is_closed = true
    elseif node.is_copy or result.overrules or node.is_promoted then
        node.is_closed, node.is_promoted = false, false
    elseif node.mandate == "live" and not is_disputed then
        node.is_closed = node.is_closed or M.lacks(node, w.stored[node.cluster] or {})
    end
    for _, rival in ipairs(node.mandate == "live" and not (node.is_closed or is_disputed) and result.rivals or {}) do
        if rival.fork and (rival.is_ahead or not rival.is_past) then
            node.record.passed[rival.sign.start] = rival.sign.at
        end
    end
    note_tests(w, node)
    sign(w, node)
end

local function start(w, name)
    local node, machine = w[name], w.is_container and "a" or name
    records.begin(node.record, ("%02d"):format(tick(w)), node.index, (node.machine or machine) ~= machine)
    local verdict = node.record.verdict
    node.machine, node.runs, node.index = machine, true, node.index + 1
    node.mandate = node.is_copy and "copy" or (verdict == "contested" or verdict == "replaced") and verdict or "live"
    look(w, node, false)
end

local function stop(w, node)
    if node.runs and not w.is_down and w.signs[start_of(node)] then sign(w, node, true) end
    node.runs, w.was_off = false, w.was_off or node == w[w.real]
end

local function aged(found)
    local old = { is_old = true }
    for name, value in pairs(found) do old[name] = value end
    return old
end

--- Lets the fresh signs expire or be renewed. `first` looks first.
function M.wait(w, first)
    local order = { w[first], w[first == "a" and "b" or "a"] }
    for id, found in pairs(w.signs) do
        local is_renewed = w.a.runs and start_of(w.a) == id or w.b.runs and start_of(w.b) == id
        if w.is_down or not is_renewed then
            w.signs[id] = aged(found)
        end
    end
    for _ = 1, 3 do
        for _, node in ipairs(order) do look(w, node, true) end
    end
end

local function clone(w)
    local own = w.signs[start_of(w.a)]
    w.was_off = not w.a.runs or not own or own.stopped or own.is_old and not w.is_down
    w.b, w.is_declared = copy(w.a), false -- Both have the declarations so far.
    if not w.is_container then w.b.address, w.b.record.has_moved = "b", true end
end

local function always() return true end
local function is_spare(w) return not w.b.record end

--- Each step has a name, a condition and an action.
M.STEPS = {
    { "wait", always, function(w) M.wait(w, "b") end },
    { "the store fails or returns", always, function(w) w.is_down = not w.is_down end },
    { "clone", is_spare, function(w)
        clone(w)
        start(w, "b")
    end },
    { "move", function(w) return is_spare(w) and not w.a.runs end, function(w)
        clone(w)
        records.declare(w.b.record, tick(w))
        w.b.record.has_moved, w.b.record.is_declared, w.real, w.is_declared = true, true, "b", true
        start(w, "b")
    end },
    { "restore", function(w) return is_spare(w) and not w.is_down end, function(w)
        w.b = { record = records.from(nil), cluster = "new", id = "new", address = "b", index = 1000,
            sales = copy(w.stored[w.newest]), is_restored = true }
        start(w, "b")
    end },
    { "put back a", always, function(w)
        stop(w, w.a)
        w.has_lost_declaration = w.has_lost_declaration or w.a.record.declared > 0
        w.a = copy(w.image())
        start(w, "a")
    end },
    { "put back a with its memory", always, function(w)
        w.has_lost_declaration = w.has_lost_declaration or w.a.record.declared > 0
        w.a, w.was_off = copy(w.memory()), true
        w.a.missed, w.has_lost_sign = {}, w.has_lost_sign or (w.signs[start_of(w.a)] or w.a.record).changed > 0
        for id, found in pairs(w.signs) do
            w.a.missed[id] = found.at
            if not (w.b.runs and id == start_of(w.b)) then w.signs[id] = aged(found) end
        end
        look(w, w.a, false)
    end },
}

for _, name in ipairs { "a", "b" } do
    local function add(step, is_possible, action)
        table.insert(M.STEPS, { step .. " " .. name, function(w) return is_possible(w[name], w) end,
            function(w) action(w, w[name]) end })
    end
    add("stop", function(node) return node.runs end, stop)
    add("start", function(node) return node.record and not node.runs end, function(w) start(w, name) end)
    add("sell", M.sells, function(w, node)
        local sale = tick(w)
        node.index = node.index + 1
        node.sales[sale], node.record.changed, w.sold[sale] = true, node.index, true
        if name == w.real then w.real_sales[sale] = true end
        note_tests(w, node)
        if not w.is_down and w.signs[start_of(node)] then look(w, node, false) end
    end)
    -- For a restored cluster that has found no original, this is `jobs resume`.
    add("promote", function(node, w)
        return node.runs and not w.is_down and (node.mandate ~= "live" or node.is_closed or node.is_restored)
    end, function(w, node)
        records.declare(node.record, tick(w))
        records.go_live(node.record)
        node.is_copy, node.is_closed, node.is_restored, node.is_promoted = false, false, false, true
        w.real, w.is_declared, w.real_sales, w.looks_moved = name, true, copy(node.sales), false
        look(w, node, false)
    end)
end

--- Returns a world in which the server has just started, between an image and a snapshot with memory.
---@param is_container boolean Whether both machines look the same, and have the same address.
---@param reached fun(mandate: Mandate)
function M.new(is_container, reached)
    local w = { is_container = is_container, time = 0, signs = {}, stored = {}, sold = {}, real_sales = {}, real = "a",
        a = { record = records.from(nil), cluster = "old", id = "old", address = "a", index = 1, sales = {} }, b = {},
        reached = reached }
    start(w, "a")
    stop(w, w.a)
    local image = copy(w.a)
    function w.image() return image end
    w.signs, w.was_off = {}, false
    start(w, "a")
    local memory = copy(w.a)
    function w.memory() return memory end
    return w
end

return M
