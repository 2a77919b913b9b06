--- Rebuilds the state of an earlier moment, and sends it to a console for `scratch`.
-- luacheck: read globals now sleep
local histories = require "features.past.node.history"
local reject = require("base.errors").reject
local repeat_erasures = require "features.past.node.repeat_erasures"
local walk = require "features.past.node.walk"
local wording = require "features.past.wording"

local function index_before_run(node, run)
    local page = walk.read(node, { kind = "run", run = run, limit = 1 })
    for _, step in ipairs(page.steps) do
        if walk.begins_run(step) then return step.index - 1 end
    end
    return reject("NOTFOUND", ("this node's history, which goes back to %s, lacks the beginning of run %d")
        :format(page.history:horizon(), run), page.history:advice())
end

local function go_to(history, index, time)
    if index and index > history.commit then
        reject("NOTFOUND", ("there is no entry %d yet; the newest is %d"):format(index, history.commit))
    end
    history:load_before(index, time)
    if index and history.at.index > index or time and history.at.time > time then
        reject("NOTFOUND", ("this node can see back only to %s (entry %d)")
            :format(wording.time(history.at.time + 999), history.at.index), history:advice())
    end
    while not history:advance() do
        local last = history.at
        -- The time of a snapshot may be unknown until it is loaded.
        if not (time and history:load_after(last.index) and history.at.time <= time) then
            reject("NOTFOUND", ("that moment is in a gap of this node's history, which begins after %s (entry %d)%s")
                :format(wording.time(last.time), last.index, history.problem and ": " .. history.problem or ""),
                "choose another moment, or open a console on another node with --at")
        end
    end
    if history.at.time == 0 then -- The state precedes the first request.
        reject("NOTFOUND", "this node can see back only to " .. history:horizon(),
            "the cluster is newer than that moment")
    end
end

local function send_snapshot(ctx, history, time)
    local reader = history.reader
    repeat_erasures(history, time)
    if not history:step "save" then reject("INTERNAL", "the state cannot be copied: " .. tostring(history.problem)) end
    history:step "drop"
    for part in reader.part, reader do
        ctx:frame("bytes", part)
        sleep "1ms"
    end
end

---@param node table
---@param ctx table
---@param req { by: "index"|"time"|"run", number: integer }
---@return table
return function(node, ctx, req)
    if req.number < 1 then reject("BADARG", ("the %s must be positive"):format(req.by)) end
    local time = req.by == "time" and req.number or nil
    local index = req.by == "run" and index_before_run(node, req.number) or not time and req.number or nil
    if time and time > now() then
        reject("BADARG", ("%s is in the future"):format(wording.time(time)),
            "a time without a zone is in UTC; in a copy of the present, `pass` lets time go by")
    end
    local history <close> = histories.open(node, { until_index = index, until_time = time })
    go_to(history, index, time)
    local at = history.at
    if ctx.streams then send_snapshot(ctx, history, time or at.time) end
    return { entry = index or at.state_index, time = time or at.time, zone = node.replay.window(0).zone,
        horizon = history:horizon() }
end
