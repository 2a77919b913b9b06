--- The configuration keys for how long data is kept.
local types = require "node.config.types"

---@type FeatureConfig
return {
    order = 90,
    { "keep_contacts", types.retention, shown_as = "keep_contacts_ms", default_text = "no limit",
        example = '"180d"',
        help = "How long after the end of an event its orders keep their contact details, metadata and answers, such "
            .. "as `\"180d\"`. The seats and the ledger are kept." },
    { "keep_ended", types.retention, shown_as = "keep_ended_ms", default_text = '`"30d"`',
        help = "How long released, expired and cancelled orders are kept after their last change, such as `\"90d\"` "
            .. "or `\"12h\"`. Their ledger entries stay until their season is retired." },
}
