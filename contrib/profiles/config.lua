-- An example of a venue's config.lua: the same shop on a laptop, on a staging machine and in production.
-- Check a profile with: usher config check production --file contrib/profiles/config.lua
return {
    default = {
        nodes = { "localhost:6000" },
        policy = "lua/policy/theatre",
        web = { listen = "localhost:8000", shop = { name = "The Playhouse", time_zone = "Europe/London" } },
    },

    staging = {
        extends = "default", merge = true,
        nodes = { "staging.example:6000" },
        data = "/var/lib/usher",
        secret = env "USHER_SECRET",
        tls = "auto", -- For browsers, add `acme`.
        users = { admin = { password = env "USHER_ADMIN_PASSWORD", access = "admin" } },
        web = { listen = "*:8000", url = "https://staging.example" },
    },

    production = {
        extends = "staging", merge = true,
        nodes = { "a.example:6000", "b.example:6000", "c.example:6000" },
        users = { door = { password = env "USHER_DOOR_PASSWORD", staff_role = "door" } },
        web = { url = "https://tickets.example" },
        scripts = { "lua/hooks/leader-change.lua", "lua/hooks/member-log.lua", "lua/hooks/snapshot-backup.lua" },
    },
}
