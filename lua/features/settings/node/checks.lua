--- The check of `doctor` for stored settings that this node cannot use.
local M = {}

---@param rows table[] The rows of `doctor`.
---@param view DoctorView
function M.add(rows, view)
    if view.node.config().trial then return end -- A trial is not meant to use them.
    local seen = {}
    for _, setting in ipairs((view.node.settings())) do
        if setting.problem and not seen[setting.problem] then
            seen[setting.problem] = true
            rows[#rows + 1] = { check = "settings", status = "error", text = setting.problem,
                advice = "correct this node's profile and restart it, or enter the setting again with `settings-set`" }
        end
    end
end

return M
