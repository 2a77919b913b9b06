--- Leads a reader through the history that this node has: the files of its archive, and then its replay window.
-- luacheck: read globals now sleep
local must = require("base.errors").must
local offsite_files = require "features.backups.offsite_files"
local wording = require "features.past.wording"

local M = {}

local BATCH_BYTES = 2 << 20
local TURN_WAIT_MS = 60000

--- Where a reader is after a step. The fields about the state are absent while it has none.
---@class PastPosition
---@field index integer The last entry that it has read.
---@field state_index integer
---@field time integer Of the state.
---@field next_event integer
---@field has_stopped boolean It has reached the query's end or limit, and now only looks for erasures.
---@field has_more boolean
---@field has_existed boolean Whether the query's seat has.
---@field response any Of the command, after `run`.
---@field problem? string Why the step ended early.

--- A private store on a background thread (src/script/library/node_past.c).
---@class PastReader
---@field file fun(self: PastReader, name: string): PastPosition? Loads a backup or applies a log file of the archive.
---@field snapshot fun(self: PastReader, index: integer): PastPosition? Loads a snapshot of the replay window.
---@field add fun(self: PastReader, entries: string, last: integer) Collects a result of `node.replay.log`.
---@field apply fun(self: PastReader): PastPosition? Applies what was collected.
---@field run fun(self: PastReader, words: string[], time: integer): PastPosition? Runs a command there as an admin.
---@field erase fun(self: PastReader, kind: string, id: string, replacement: string) Repeats a PastErasure.
---@field value fun(self: PastReader, key: string): string? Returns a key's value as JSON.
---@field customer fun(self: PastReader, order: string): string?
---@field save fun(self: PastReader): PastPosition? Makes a snapshot of the state, which `part` returns in pieces.
---@field drop fun(self: PastReader): PastPosition? Frees the state.
---@field repeats fun(self: PastReader): boolean After `drop`, whether it must read the same history again.
---@field line fun(self: PastReader): string? Returns the next line of the result.
---@field part fun(self: PastReader): string?

--- A backup or a snapshot. `time` is not before that of its state.
---@alias PastStart { index: integer, time: integer?, name: string? }

---@class PastHistory
---@field node table
---@field reader PastReader
---@field starts PastStart[] Oldest first.
---@field logs OffsiteFile[] Likewise.
---@field commit integer
---@field is_current boolean False if no majority has confirmed that `commit` is the newest entry.
---@field window_start integer The debugger can replay the later entries.
---@field problem? string Why a file or the whole archive could not be read.
---@field at PastPosition
local History = {}
History.__index = History

function History:__close() local _ <close> = self.reader end

--- A backup precedes a snapshot of the same entry, because its name says more.
local function by_index(a, b) return a.index < b.index or a.index == b.index and (a.name or "~") < (b.name or "~") end

local function list_archive(history)
    local node = history.node
    local archive, at_start = node.archive()
    if not archive then return end
    if at_start.differs then
        history.problem = "the archive has another history than the log, as `doctor` explains"
        return
    end
    local cluster, listing, problem = node.status().cluster, node.read_archive()
    history.problem = not listing and problem or nil
    for name in (listing or ""):gmatch "(%S+) %d+" do
        local file = offsite_files.new("", name)
        if file and file.cluster == cluster and file.index <= history.commit then
            table.insert(file.is_base and history.starts or history.logs, file)
        end
    end
    table.sort(history.logs, by_index)
end

local function list_window(history)
    local node, index = history.node, history.commit
    history.window_start = node.replay.window(0).start
    while index >= history.window_start do
        index = math.min(node.replay.window(index).start, index)
        table.insert(history.starts, { index = index, time = index == 0 and 0 or (node.entry(index) or {}).time })
        index = index - 1
    end
    table.sort(history.starts, by_index)
end

--- Waits until no other request reads the history, and returns it. Close it afterward.
---@param node table
---@param query PastQuery
---@return PastHistory
function M.open(node, query)
    local is_current = node.read() ~= nil
    local deadline = now() + TURN_WAIT_MS
    repeat
        local history = { node = node, starts = {}, logs = {}, commit = node.replay.window(0).commit,
            is_current = is_current }
        list_archive(history)
        list_window(history)
        history.reader = node.replay.reader(query)
        if history.reader then return setmetatable(history, History) end
        sleep "100ms"
    until now() > deadline
    error({ code = "BUSY", message = "other requests are reading this node's history",
        hint = "try again, or ask another node with --at" }, 0)
end

--- Calls a method of the reader, and returns whether it has got to its end.
---@param method string
---@return boolean
function History:step(method, ...)
    self.at = must(self.reader[method](self.reader, ...))
    self.problem = self.at.problem or self.problem
    return not self.at.problem
end

---@param start PastStart
---@return boolean
function History:load(start)
    if self.at and self.at.time then self:step "drop" end
    return self:step(start.name and "file" or "snapshot", start.name or start.index)
end

--- Loads the oldest readable state after the entry `index`, and returns its start.
---@param index integer
---@return PastStart?
function History:load_after(index)
    for _, start in ipairs(self.starts) do
        if start.index > index and self:load(start) then return start end
    end
end

--- Loads the newest readable state that is known not to be later than `index` or than `time`, or else the oldest.
---@param index? integer
---@param time? integer
---@return PastStart
function History:load_before(index, time)
    for i = #self.starts, 1, -1 do
        local start = self.starts[i]
        local is_early = index and start.index <= index or time and start.time and start.time <= time
        if is_early and self:load(start) then return start end
    end
    return must(self:load_after(-1), "this node cannot read any earlier state: " .. tostring(self.problem), "IO",
        "try again, or ask another node with --at")
end

--- Applies a batch of the log in memory. Returns false if the entry after `index` is not there, or does not fit.
local function read_memory(history, index)
    local bytes, first = 0, index
    while index < history.commit and bytes < BATCH_BYTES do
        local entries, last = history.node.replay.log(index, history.commit)
        if not entries then break end
        history.reader:add(entries, last)
        bytes, index = bytes + #entries, last
    end
    return index > first and history:step "apply"
end

--- Applies the entries that follow without a gap. Returns whether the reader has got to where its query ends.
---@return boolean
function History:advance()
    local was_read = {}
    while self.at.index < self.commit and not self.at.has_stopped do
        local file
        for _, log in ipairs(self.logs) do file = log.index <= self.at.index + 1 and log or file end
        -- A file is always read from its beginning, so for its rest the log in memory is faster.
        local is_in_memory = file and file.index <= self.at.index and self.at.index >= self.node.log_range()
        if file and not was_read[file] and not is_in_memory then
            was_read[file] = true
            self:step("file", file.name)
        elseif not read_memory(self, self.at.index) then
            return self.at.has_stopped
        end
    end
    return true
end

--- Searches the rest of the history for erasures. The state stays as it is.
function History:find_erasures()
    if not self.at.has_stopped then return end
    for i, log in ipairs(self.logs) do
        local last = self.logs[i + 1] and self.logs[i + 1].index - 1 or self.commit
        if last > self.at.index then self:step("file", log.name) end
    end
    repeat until not read_memory(self, math.max(self.at.index, self.node.log_range() - 1))
end

--- Does the same for a reader without a state, whose query ends at `index`. It reads only the log in memory, and
--- returns whether that has sufficed.
---@param index integer
---@return boolean
function History:find_erasures_after(index)
    while read_memory(self, index) do index = self.at.index end
    return index >= self.commit
end

--- Sets the position to that at the end of a full page, however far the reader has got.
function History:end_page()
    self.at = self.at or {}
    self.at.has_stopped, self.at.has_more = true, true
end

--- Returns whether nothing of interest precedes `start`, which must have just been loaded. An archive begins with a
--- backup of the new cluster.
---@param start PastStart
---@return boolean
function History:is_founding(start)
    return start.index == 0 or (start.name or ""):find "^0*1%-" ~= nil and self.at.next_event == 1
end

--- Returns the oldest moment that this node has, as text.
---@return string
function History:horizon()
    local oldest = self.starts[1]
    if oldest.index == 0 then return "the founding of the cluster" end
    return ("entry %d%s"):format(oldest.index, oldest.time and " at " .. wording.time(oldest.time + 999) or "")
end

--- Says how to see more than this node shows.
---@return string
function History:advice()
    if self.problem then return "ask another node with --at, because this one has a problem: " .. self.problem end
    return ("to see further back, restore an older backup on a spare machine; to keep more from now on, %s"):format(
        self.node.archive() and "raise `archive.keep`" or "add `archive` to the profile")
end

return M
