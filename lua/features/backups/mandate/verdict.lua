--- The rules for two clusters with one origin. docs/reference/recovery.md has them as a table, in the same order.

--- "behind" and "replaced" stop the cluster, and the latter lasts. "contested" holds the jobs.
---@alias Verdict "live"|"copy"|"contested"|"behind"|"replaced"

--- What is known about one of the two, compared with the other.
---@class MandateFacts
---@field declared integer When a person last declared it live, or 0.
---@field is_copy? boolean
---@field is_new? boolean It was restored or has come to another machine or address, and has not been live since.
---@field is_restored? boolean It is new because it was restored.
---@field is_closed? boolean
---@field is_contested? boolean
---@field runs? boolean
---@field is_ahead? boolean It has clients' changes that the other lacks.
---@field has_moved? boolean It has changed its machine, address or cluster ID since they parted.
---@field is_established? boolean It has been found live since its start, and has not missed the other's run.

---@param one MandateFacts
---@param other MandateFacts
local function is_idle_clone(one, other) return one.has_moved and not (other.has_moved or one.is_ahead) end

--- Returns what `me`, which runs, is.
---@param me MandateFacts
---@param other MandateFacts
---@return Verdict
return function(me, other)
    local closed = other.runs and "replaced" or "behind"
    if me.is_copy then return "copy" end
    if other.is_copy then return "live" end
    if me.declared > other.declared and not me.is_closed then
        return me.is_new and other.is_ahead and closed or "live"
    end
    if me.is_new and other.runs and not other.is_closed then
        local is_alike = not me.is_restored and other.has_moved and not other.is_ahead and me.declared == other.declared
        return is_alike and "contested" or "copy"
    end
    if me.is_restored then return "live" end
    local may_be_own_past = not (other.runs or other.has_moved or me.has_moved or me.is_contested)
    if other.declared > me.declared and not may_be_own_past then return "replaced" end
    if other.is_closed then return "live" end
    if me.is_closed then return closed end
    if me.is_contested or other.is_contested then return "contested" end
    if not (other.runs or other.is_ahead) or is_idle_clone(other, me) then return "live" end
    if (other.runs or me.is_established) and is_idle_clone(me, other) then return "copy" end
    -- Among clusters that are live already, the next booking must not decide, because it may be a test.
    if other.is_ahead and not me.is_established and not (other.runs and me.is_ahead) then return closed end
    return "contested"
end
