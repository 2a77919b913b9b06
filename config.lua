-- Cluster profiles. `usher node --id N --config PROFILE` starts node N of a profile. A profile is a list of
-- addresses, or a table with the keys in docs/reference/configuration.md.
return {
    default = {
        nodes = { "localhost:6000", "localhost:6001", "localhost:6002" },
        web = { listen = "localhost:8000" }, -- The other nodes use ports 8001 and 8002.
    },

    staging = {
        nodes = { "localhost:6222", "localhost:6223", "localhost:6224" },
        secret = env("USHER_SECRET", "only a test on one machine"),
    },

    production = {
        nodes = { "a.example:6222", "b.example:6222", "c.example:6222" },
        data = "/var/lib/usher",
        secret = env "USHER_SECRET",
        tls = "auto",
        users = {
            app = { password = env "USHER_APP_PASSWORD", access = "client" },
            admin = { password = env "USHER_ADMIN_PASSWORD", access = "admin" },
        },
    },
}
