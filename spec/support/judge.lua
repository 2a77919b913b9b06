--- Judges what real clients saw of one event's seats.
---
--- Laws:
--- outcome       A request is granted once, or a booking is rejected with TAKEN.
--- linearizable  Each seat's history is linearizable, by the simulator's checker (tests/shim/judge_history.c).
--- rising        The indexes of a stream rise.
--- made          All streams agree on the changes at an index, and each change is a granted write that was under way.
--- skipped       A stream has every change, except those that a whole map replaces.
--- map           Each map, also that of a local read or a stream, is the state at its index.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"

local M = {}

---@class HistoryRecord
---@field kind "book"|"cancel"|"read"|"local_read"|"message" `read` is linearizable.
---@field client string The client, or for a message its stream. A stream's messages are in the order of their arrival.
---@field via string The protocol.
---@field called? integer When the first attempt began, in microseconds.
---@field returned? integer When the final response arrived.
---@field index? integer The index in the response or message. For a repeated write, it may be later than the write's.
---@field after? integer For a write, an index that was committed before it began.
---@field attempts? integer How often a write was sent.
---@field seats? string[]
---@field order? string
---@field code? string The error.
---@field already? boolean The response says that an earlier request has done this.
---@field taken? table<string, string> A whole map.
---@field changes? { seat: string, status: string }[]

---@alias Report fun(law: string, text: string, ...: any)

local STATUS_AFTER = { book = "booked", cancel = "free" }

local function append(lists, key, value)
    lists[key] = lists[key] or {}
    table.insert(lists[key], value)
end

local function check_outcomes(history, report)
    for _, record in ipairs(history) do
        local is_refusal = record.kind == "book" and record.code == "TAKEN"
        if record.already or record.code and not is_refusal then report("outcome", "%s", json.encode(record)) end
    end
end

--- Returns each seat's operations, as the words of judge_history with the records that they come from.
local function operations_by_seat(history)
    local by_seat, numbers = {}, {}
    for number, record in ipairs(history) do
        if STATUS_AFTER[record.kind] and not record.code then
            numbers[record.order] = numbers[record.order] or number
            for _, seat in ipairs(record.seats) do
                append(by_seat, seat, { record, record.kind == "book" and "book" or "end", numbers[record.order] })
            end
        elseif record.code == "TAKEN" and #record.seats == 1 then -- Of two seats, either may have been free.
            append(by_seat, record.seats[1], { record, "refused", 0 })
        end
    end
    for _, record in ipairs(history) do
        if record.kind == "read" and record.taken then
            for seat in pairs(by_seat) do append(by_seat, seat, { record, record.taken[seat] or "free", 0 }) end
        end
    end
    return by_seat
end

local function check_linearizable(history, report)
    local by_seat, seats, folder = operations_by_seat(history), {}, cluster.directory()
    local argv = { (cluster.usher:gsub("[^/]*$", "judge_history")) }
    for seat, operations in pairs(by_seat) do
        local lines = {}
        for i, op in ipairs(operations) do
            lines[i] = ("%d %d %s %d\n"):format(op[1].called, op[1].returned, op[2], op[3])
        end
        seats[#seats + 1], argv[#argv + 1] = seat, folder .. "/" .. seat
        cluster.write(argv[#argv], table.concat(lines))
    end
    local status, out, err = process.run(argv, { seconds = 120 })
    assert(status == 0, err)
    os.execute("rm -rf '" .. folder .. "'")
    local next_verdict = out:gmatch "(%a+) ?(%d*)\n"
    for _, seat in ipairs(seats) do
        local verdict, line = next_verdict()
        if verdict == "no" then
            report("linearizable", "%s: cannot place %s", seat, json.encode(by_seat[seat][tonumber(line)][1]))
        elseif verdict ~= "yes" then
            report("linearizable", "%s: the search gave up", seat)
        end
    end
end

--- Returns the changes that the granted writes have made. Each was committed at an index from `first` to `last`. No
--- response gives the exact index, because a node also repeats a forwarded write by itself when the leader changes.
local function granted_changes(history)
    local changes = {}
    for _, record in ipairs(history) do
        if STATUS_AFTER[record.kind] and not record.code then
            for _, seat in ipairs(record.seats) do
                changes[#changes + 1] = { seat = seat, status = STATUS_AFTER[record.kind], first = record.after + 1,
                    last = record.index }
            end
        end
    end
    return changes
end

local function text_of(changes)
    local words = {}
    for i, change in ipairs(changes) do words[i] = change.seat .. " " .. change.status end
    return table.concat(words, ", ")
end

--- Returns the changes of each index that some stream has, and those indexes in order.
local function streamed_entries(history, report)
    local entries, indexes = {}, {}
    for _, record in ipairs(history) do
        local known = record.changes and entries[record.index]
        if known and text_of(known) ~= text_of(record.changes) then
            report("made", "index %d is both %s and %s", record.index, text_of(known), text_of(record.changes))
        elseif record.changes and not known then
            entries[record.index], indexes[#indexes + 1] = record.changes, record.index
        end
    end
    table.sort(indexes)
    return entries, indexes
end

--- Gives each streamed change to a granted one, which then has an exact index. It takes the candidate that ends first,
--- which finds a complete assignment if there is one.
local function assign(history, changes, report)
    local open = {}
    table.sort(changes, function(a, b) return a.last < b.last end)
    for _, change in ipairs(changes) do append(open, text_of { change }, change) end
    local entries, indexes = streamed_entries(history, report)
    for _, index in ipairs(indexes) do
        for _, streamed in ipairs(entries[index]) do
            local found
            for _, change in ipairs(open[text_of { streamed }] or {}) do
                if not change.is_streamed and change.first <= index and index <= change.last then
                    found = found or change
                    change.first = math.min(change.first, found.first) -- The two may have been mistaken for each other.
                end
            end
            if found then
                found.first, found.last, found.is_streamed = index, index, true
            else
                report("made", "no granted write explains %s at index %d", text_of { streamed }, index)
            end
        end
    end
end

--- Checks one stream. A change that it lacks must lie before one of its maps, with no other message in between.
local function check_stream(name, messages, changes, report)
    local position, has, gaps = 0, {}, {}
    for _, message in ipairs(messages) do
        if message.index < position or message.index == position and message.changes then
            report("rising", "%s got index %d after %d", name, message.index, position)
        end
        if message.taken then gaps[#gaps + 1] = { from = position + 1, to = message.index } end
        position, has[message.index] = message.index, has[message.index] or message.changes
    end
    for _, change in ipairs(changes) do
        local is_accounted = change.last > position or change.is_streamed and has[change.last]
        for _, gap in ipairs(gaps) do
            if change.first <= gap.to and gap.from <= change.last then is_accounted = true end
        end
        if not is_accounted then report("skipped", "%s lacks %s at index %d", name, text_of { change }, change.last) end
    end
end

--- Checks the maps in the order of their indexes. A seat is booked if it has had one booking more than cancellations.
--- It is left out while a change that no stream has may or may not have happened.
local function check_maps(history, changes, report)
    local maps, steps, balance, unsure = {}, {}, {}, {}
    for _, record in ipairs(history) do
        if record.taken then maps[#maps + 1] = record end
    end
    for _, change in ipairs(changes) do
        balance[change.seat], unsure[change.seat] = 0, 0
        steps[#steps + 1] = { index = change.first, seat = change.seat, unsure = 1, balance = 0 }
        steps[#steps + 1] = { index = change.last, seat = change.seat, unsure = -1,
            balance = change.status == "booked" and 1 or -1 }
    end
    local function by_index(a, b) return a.index < b.index end
    table.sort(maps, by_index)
    table.sort(steps, by_index)
    local at = 1
    for _, map in ipairs(maps) do
        while steps[at] and steps[at].index <= map.index do
            local step = steps[at]
            balance[step.seat], unsure[step.seat] = balance[step.seat] + step.balance, unsure[step.seat] + step.unsure
            at = at + 1
        end
        for seat in pairs(map.taken) do balance[seat], unsure[seat] = balance[seat] or 0, unsure[seat] or 0 end
        for seat, count in pairs(balance) do
            if unsure[seat] == 0 and count ~= (map.taken[seat] == "booked" and 1 or 0) then
                report("map", "%s shows %s as %s at index %d, where it has %d orders", map.client, seat,
                    map.taken[seat] or "free", map.index, count)
            end
        end
    end
end

--- Returns the first violation of each law that the history breaks, by the law's name. The history must have the
--- outcome of every write since the event was added.
---@param history HistoryRecord[]
---@return table<string, string>
function M.violations(history)
    local found = {}
    ---@type Report
    local function report(law, text, ...) found[law] = found[law] or text:format(...) end
    check_outcomes(history, report)
    check_linearizable(history, report)
    local changes, streams = granted_changes(history), {}
    assign(history, changes, report)
    for _, record in ipairs(history) do
        if record.kind == "message" then append(streams, record.client, record) end
    end
    for name, messages in pairs(streams) do check_stream(name, messages, changes, report) end
    check_maps(history, changes, report)
    return found
end

--- Reads a history that has one record on each line, as JSON.
---@param text string
---@return HistoryRecord[]
function M.parse(text)
    local history = {}
    for line in text:gmatch "[^\n]+" do history[#history + 1] = json.decode(line) end
    return history
end

return M
