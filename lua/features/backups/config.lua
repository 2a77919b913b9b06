--- The configuration keys for the archive, the off-site store and backups.
local types = require "node.config.types"

local archive = types.with_short_form("directory or table", types.record {
    { "dir", types.data_path, required = '"/var/lib/usher/archive"',
        help = "The directory of the archive. Each node writes to the folder `DIR/ADDRESS`." },
    { "keep", types.retention, shown_as = "keep_ms", default = 14 * 86400000, default_text = '`"14d"`',
        show_default = true, help = "How far back a restore can go. Older files are deleted." },
    { "offsite_wait", types.retention, shown_as = "offsite_wait_ms", default_text = '`"5s"`', example = '"30s"',
        help = "How long a leader's first writes wait for the comparison with the off-site store, and how long a stop "
            .. "waits for the last upload." },
    { "alive_for", types.retention, shown_as = "alive_for_ms", default_text = '`"40s"`', example = '"5m"',
        help = "How long the node's [sign of life](recovery.md#which-cluster-is-live) in the off-site "
            .. "store is fresh, and so how long a recovery may wait. The node writes four in that time." },
}, function(_, value) return type(value) == "string" and { dir = value } or value end)

local offsite = types.record {
    { "url", types.with_short_form("bucket URL", types.text("bucket URL", function(text)
        local path = text:match "^https?://[%w%.%-_%[%]:]+(.*)$"
        return path and path:gsub("/[%w_][%w%.%-_]*", "") == ""
    end, "write https://s3.example/BUCKET or https://BUCKET.s3.example, and optionally /FOLDER"), types.without_slash),
        required = '"https://s3.example/BUCKET"', help = "The store's address, the bucket and an optional folder." },
    { "region", types.text("region", "^[%w_-]+$", "write eu-central-1"), default = "us-east-1",
        help = "The bucket's region." },
    { "key_id", types.text("key ID", "^[%w_.+=@-]+$", "copy it from the store"), required = '"ACCESS_KEY_ID"',
        help = "The ID of an access key that may list, read, write and delete objects." },
    { "secret", types.string, required = 'env "SOME_VARIABLE"', show = false, help = "The secret of that key." },
    types.SHOWN_CA,
}

---@type FeatureConfig
return {
    order = 40,
    { "archive", archive, per_node = true,
        help = "Archives the log continuously, so that `restore --until` can return to any point." },
    { "offsite", offsite, storable = { order = 30, host = { "url" } },
        help = "Copies the `archive` to an S3-compatible store. It needs `master_key`." },
    { "trial", types.boolean, per_node = true,
        help = "`true` marks a [staging copy](../operate/copies.md) or a trial. The node then sends no mail "
            .. "and no HTTP request, whatever the profile and the stored settings say." },
    { "backup_key", types.with_short_form("string or list", types.list(types.long_key, { nonempty = true }),
        function(path, value) return type(value) == "table" and value or { types.long_key.check(path, value) } end),
        show = function(list) return #list > 0 or nil end, rotates = true, example = 'env "SOME_VARIABLE"',
        help = "A random key of at least 32 characters that encrypts backups and the archive. If you give a list of "
            .. "keys, Usher encrypts with the first, and can decrypt with any of them." },
}
