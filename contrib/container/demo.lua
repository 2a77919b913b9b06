-- The profile of the image's demo. The script `start` creates the two files.
-- luacheck: read globals env file
return {
    default = {
        nodes = { "localhost:6000", "localhost:6001", "localhost:6002" },
        web = { listen = "*:8000", shop = { name = "The Playhouse" } },
        secret = file "demo-secret",
        users = { admin = { password = env("USHER_PASSWORD", file "demo-password"), access = "admin" } },
        login = "admin",
    },
}
