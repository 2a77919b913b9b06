--- The job `poll` of a provider's plugin, which asks the provider about an open attempt. provider/sync.lua runs it.
local M = {}

--- Returns the job's data and options. `until_paid` tells it from a job of that name that a plugin has added itself.
---@param id string The attempt's ID.
---@param delay_ms integer
---@return table data
---@return JobOptions options
function M.job(id, delay_ms) return { payment = id, until_paid = true }, { key = id, delay = delay_ms .. "ms" } end

---@param tx Tx
---@param attempt Attempt
---@param delay_ms integer
function M.start(tx, attempt, delay_ms) tx:job_add(attempt.provider .. "/poll", M.job(attempt.payment, delay_ms)) end

--- Drops the job of an attempt that is settled or deleted.
---@param tx Tx
---@param attempt Attempt
function M.stop(tx, attempt)
    local queue = attempt.provider .. "/poll"
    local id, data = tx:job_with_key(queue, attempt.payment, true)
    if type(data) == "table" and data.until_paid then tx:job_change(queue, "drop", id) end
end

return M
