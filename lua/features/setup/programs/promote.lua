--- Implements `usher promote`. Its work is in features/setup/promotion.lua.

---@type Program
return {
    position = 58, since = "0.7.0", summary = "Make a copy the live cluster",
    description = "Makes a [copy](../operate/copies.md#promote-a-copy) the live cluster, and pauses its jobs. It also "
        .. "settles which of two clones is the real one.",
    example = "usher promote",
    options = { { "force", "bool",
        help = "promote it although the original still runs or has sold more, or the store cannot be asked" } },
    yields = require("console.command").is_users,
    run = function(o) require "features.setup.promotion"(o) end,
}
