--- Remembers the next step of each unfinished cancellation or undo. If the client stops sending the steps, the leader
--- does the rest.
---
---   \1calling-off/EVENT    the NextStep
---   \1call-off-due:TIME    true: when the leader takes over. All events share this key, because `cancel-production`
---                          leaves some waiting while it works on others, and must still report all their orders.
local stored = require "features.removals.stored"

local M = {}

--- A client that is still there sends its next step sooner, even after an election.
M.TAKEOVER_MS = 10000

local NEXT, DUE = stored.calling_off.prefix, stored.call_off_due.prefix

--- With `undo`, a step of `restore-event`. Otherwise the options of `cancel-orders`. No job that is due
--- at the time `holds_jobs` starts while the step is stored (src/script/jobs/job_runner.c).
---@alias NextStep { undo?: boolean, holds_jobs?: integer, after?: string, now?: boolean }

local function save(tx, id, step, due)
    local old_due = tx:key_at(DUE, 1)
    if old_due then tx:set(old_due, nil) end
    if step or tx:get(NEXT .. id) then tx:set(NEXT .. id, step) end
    if tx:key_at(NEXT, 1) then tx:set(("%s%015d"):format(DUE, due), true) end
end

--- Notes that a client has sent a step for the event `id`.
---@param tx Tx
---@param id string
---@param step? NextStep Nil after the last one.
function M.expect(tx, id, step)
    save(tx, id, step, tx.now + M.TAKEOVER_MS)
end

--- Does one step whose client has gone. If it fails, the rest is left to the operator.
---@param tx Tx
---@param continue fun(tx: Tx, event: Event, step: NextStep): NextStep?
function M.take_over(tx, continue)
    local id = (tx:key_at(NEXT, 1) or NEXT):sub(#NEXT + 1)
    local step, has_run = tx:get(NEXT .. id), false
    local event = step and tx:event(id)
    if event then has_run, step = tx:attempt(continue, tx, event, step) end
    save(tx, id, has_run and step or nil, tx.now)
end

return M
