--- The facts about a node's past that it keeps in a file, and that are cloned and put back with its data.
--- They are not in the log, because a cloned member could pass them on to the real members.
local M = {}

M.FILE = "standing" -- Existing data directories have this name.
M.STARTS_MAX = 32

---@class NodeStart
---@field id string
---@field index integer Where the log ended.
---@field moved? boolean The node had another machine or address before.

---@class MandateRecord
---@field starts NodeStart[] The last ones, oldest first. Two clones have those in common that precede the cloning.
---@field changed integer The last entry with a client's change that the node has seen, or 0.
---@field declared integer When a person last declared it live, or 0.
---@field passed table<string, integer> The time of each stopped rival's sign that has been dealt with, by its start.
---@field verdict? Verdict The last one. A declaration deletes it.
---@field rival? string The start because of which the node is not live.
---@field is_new? boolean See MandateFacts.
---@field was_live? boolean It has been live on this machine, at this address.
---@field is_presumed? boolean It has come here without a declaration.
---@field signed? string The last start here that has written a sign of life.
---@field aside? string The label under which it has set its files aside in the store.
---@field has_moved? boolean Its address has changed since its last start.
---@field is_declared? boolean It has been declared live since its last start.
---@field parted? integer Where its log ended before `recover --address` gave it other indices.
---@field copied? integer Where its log ended at the start that made it a copy without a declaration.

local TYPES = { changed = "integer", declared = "integer", passed = "table", verdict = "string",
    rival = "string", is_new = "boolean", was_live = "boolean", is_presumed = "boolean", signed = "string",
    aside = "string", has_moved = "boolean", is_declared = "boolean", parted = "integer", copied = "integer" }

---@param starts any
---@return boolean
function M.are_starts(starts)
    if type(starts) ~= "table" then return false end
    for i = 1, #starts do
        local start = starts[i]
        if type(start) ~= "table" or type(start.id) ~= "string" or math.type(start.index) ~= "integer" then
            return false
        end
    end
    return true
end

--- Makes a record from the decoded file. What is damaged or absent counts as unchanged.
---@param saved any
---@return MandateRecord
function M.from(saved)
    local record = { starts = {}, changed = 0, declared = 0, passed = {} }
    if type(saved) ~= "table" then return record end
    for name, wanted in pairs(TYPES) do
        if (math.type(saved[name] or false) or type(saved[name])) == wanted then record[name] = saved[name] end
    end
    if M.are_starts(saved.starts) then table.move(saved.starts, 1, #saved.starts, 1, record.starts) end
    return record
end

--- Adds a start.
---@param record MandateRecord
---@param id string
---@param index integer Where the log ends.
---@param is_other_machine boolean
function M.begin(record, id, index, is_other_machine)
    local start = { id = id, index = record.parted or index, moved = is_other_machine or record.has_moved or nil }
    table.insert(record.starts, start)
    if #record.starts > M.STARTS_MAX then table.remove(record.starts, 1) end
    if start.moved then
        record.is_new, record.is_presumed, record.was_live, record.signed = true, not record.is_declared, nil, nil
        record.aside = nil
    end
    record.changed = math.min(record.changed, index) -- A copy of running files may have an older log.
    record.has_moved, record.is_declared, record.parted = nil, nil, nil
end

--- Records that a person has declared the node live.
---@param record MandateRecord
---@param at_ms integer
function M.declare(record, at_ms)
    record.declared = math.max(at_ms, record.declared + 1)
    record.verdict, record.rival, record.is_presumed, record.copied = nil, nil, nil, nil
end

--- Records that the node is live, and has all that the store has.
---@param record MandateRecord
function M.go_live(record) record.is_new, record.was_live = nil, true end

return M
