--- Implements `usher replace-recovery-key`. Its work is in features/setup/key_replacement.lua.

---@type Program
return {
    position = 57, since = "0.5.0", summary = "Encrypt secrets and backups with a new key",
    description = "Prints a new recovery key, replaces the file of the profile's `master_key`, reloads the nodes, and "
        .. "runs `encrypt-again`. See [the guide](../operate/backup.md#replace-the-recovery-key).",
    example = "usher replace-recovery-key",
    options = { { "recovery-key", "file", meta = "FILE",
        help = "use the recovery key in this file instead of a new one" } },
    yields = require("console.command").is_users,
    run = function(o) require "features.setup.key_replacement"(o) end,
}
