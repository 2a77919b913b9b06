--- The steps from an empty cluster to its first sale.
-- luacheck: read globals json
local additions = require "features.setup.additions"
local alarm_keys = require "features.alarms.stored"
local channels = require "features.alarms.node.channels"
local sender_records = require "features.settings.node.sender_records"

---@param node table The functions that C provides to built-in commands.
---@return { step: string, done: boolean, optional?: true, text: string }[]
return function(node)
    local offsite = require("features.backups.node.uploader").state(node)
    local is_tested = node.stored(alarm_keys.tested.key)
    local has_records, is_private = sender_records.are_in_order(node)
    local all = {
        { "backups", offsite and offsite.copied_ms and not offsite.failure,
            "set a working store for off-site backups", order = 50 },
        { "alarms", node.config().mail and channels.recipients(node)[1] and is_tested,
            "name who gets the alarms, and send a test with `alarms-test`", order = 70 },
        { "sender", has_records, -- Nobody can look up a DKIM record without its selector.
            "publish SPF and DMARC records for the domain of `mail.from`, and read that address's bounces",
            order = 80, optional = is_private },
    }
    for _, steps_of in ipairs(additions.all "steps") do
        for _, step in ipairs(steps_of(node)) do all[#all + 1] = step end
    end
    local steps = json.list()
    for i, step in ipairs(require("base.feature_files").in_order(all)) do
        steps[i] = { step = step[1], done = step[2] and true or false, optional = step.optional or nil, text = step[3] }
    end
    return steps
end
