--- The checks of `doctor` for stored settings that this node cannot use, and for the sender's DNS records.
local sender_records = require "features.settings.node.sender_records"

local function check_settings(view)
    if view.node.config().trial then return end -- A trial is not meant to use them.
    local rows, seen = {}, {}
    for _, setting in ipairs((view.node.settings())) do
        if setting.problem and not seen[setting.problem] then
            seen[setting.problem] = true
            rows[#rows + 1] = { check = "settings", status = "error", text = setting.problem,
                advice = "correct this node's profile and restart it, or enter the setting again with `settings-set`; "
                    .. "a replaced master key belongs in `former_master_keys`" }
        end
    end
    return rows
end

return { order = 20, check_settings, sender_records.check }
