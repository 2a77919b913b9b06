--- Adds the jobs that have a schedule. One transaction adds a job and stores when the next one is due, so each is added
--- once, whichever leader asks and however late. Only the script or plugin that declares the schedule asks
--- (node/schedule_timer.lua). The leader ends a schedule that is no longer declared (node/commands/schedules.lua).
local stored = require "features.jobs.stored"
local time_zone = require "base.time_zone"
local timetables = require "features.jobs.timetable"

local M = {}

local PREFIX = stored.schedule.prefix
local RECORDS_PER_OWNER_MAX = 128 -- Twice the number of queues that an owner can have.
local MISSED_MAX = 366

---@class StoredSchedule
---@field schedule string
---@field zone string
---@field due_at integer When the next job is due.
---@field date? string The date of the last job that was added.
---@field skipped? string A later date whose time had passed when the schedule was changed.
---@field has_ended? boolean
---@field added_at? integer When the last job was added.
---@field succeeded_at? integer

---@param record StoredSchedule
local function due_date(record)
    return (select(2, timetables.nearest(assert(timetables.read(record.schedule)), record.zone, record.due_at, -1)))
end

--- Adds one job for all the times that have passed, because several at once would do the same work side by side.
---@param record StoredSchedule
local function add_due_job(tx, queue, record)
    local timetable = assert(timetables.read(record.schedule))
    local latest, date = timetables.nearest(timetable, record.zone, tx.now, -1)
    local missed, at = record.skipped and record.skipped < due_date(record) and 1 or 0, record.due_at
    while at < latest and missed < MISSED_MAX do
        missed, at = missed + 1, timetables.nearest(timetable, record.zone, at, 1)
    end
    tx:job_add(queue, { date = date, time = latest, missed = missed })
    record.added_at, record.date, record.skipped = tx.now, date, nil
end

--- Returns the next time whose date has had no job.
local function next_time(tx, timetable, zone, record)
    local at, date = timetables.nearest(timetable, zone, tx.now, 1)
    return date == record.date and timetables.nearest(timetable, zone, at, 1) or at
end

--- An ended schedule keeps its last date, so at the limit the record that has been due longest goes.
local function make_room(tx, queue)
    local keys = tx:keys(PREFIX .. queue:match "^[^/]*/", nil, RECORDS_PER_OWNER_MAX)
    if #keys < RECORDS_PER_OWNER_MAX then return end
    local oldest = keys[1]
    for _, key in ipairs(keys) do
        if tx:get(key).due_at < tx:get(oldest).due_at then oldest = key end
    end
    tx:set(oldest, nil)
end

--- Adds the queue's job if it is due by the stored schedule, and then stores `schedule`.
---@param tx Tx
---@param queue string
---@param schedule string
---@return integer due_at When the next job is due.
function M.advance(tx, queue, schedule)
    local timetable, problem = timetables.read(schedule)
    if not timetable then deny { code = "BADARG", message = assert(problem) } end
    ---@cast timetable -nil
    local zone, record = timetable.zone or time_zone.venue() or "UTC", tx:get(PREFIX .. queue)
    if not record then
        make_room(tx, queue)
        record = {}
    elseif record.has_ended then
        record = { date = record.date }
    elseif record.due_at <= tx.now then
        add_due_job(tx, queue, record)
    elseif record.schedule ~= timetables.shortened(schedule) or record.zone ~= zone then
        local _, passed = timetables.nearest(timetable, zone, tx.now, -1)
        if passed == due_date(record) then record.skipped = passed end
    elseif record.due_at == next_time(tx, timetable, zone, record) then
        return record.due_at
    end
    local due_at = next_time(tx, timetable, zone, record)
    record.schedule, record.zone, record.due_at = timetables.shortened(schedule), zone, due_at
    tx:set(PREFIX .. queue, record)
    return due_at
end

--- Ends a schedule, so that declaring it again makes up for nothing.
---@param tx Tx
---@param queue string
---@return integer due_at When its next job would have been due.
function M.finish(tx, queue)
    local record = tx:get(PREFIX .. queue)
    if not record then return tx.now end
    record.has_ended = true
    tx:set(PREFIX .. queue, record)
    return record.due_at
end

--- Ends all schedules of a plugin.
---@param tx Tx
---@param owner string
function M.finish_all(tx, owner)
    for _, key in ipairs(tx:keys(PREFIX .. owner .. "/", nil, RECORDS_PER_OWNER_MAX)) do
        M.finish(tx, key:sub(#PREFIX + 1))
    end
end

--- Returns the data for a job that someone adds outside its schedule, or nil if the queue has none.
---@param tx Tx
---@param queue string
---@return table?
function M.data_for_now(tx, queue)
    local record = tx:get(PREFIX .. queue)
    return record and { date = time_zone.format(record.zone, tx.now):sub(1, 10), time = tx.now, missed = 0 }
end

---@param tx Tx
---@param queue string
function M.note_success(tx, queue)
    local record = tx:get(PREFIX .. queue)
    if not record then return end
    record.succeeded_at = tx.now
    tx:set(PREFIX .. queue, record)
end

return M
