-- The profile of the image's demo. The script `start` creates the two files.
-- luacheck: read globals env file
local folder = env("USHER_DEMO_FOLDER", "/var/lib/usher")

return {
    default = {
        nodes = { "localhost:6000", "localhost:6001", "localhost:6002" },
        data = folder .. "/data",
        web = { listen = "*:8000", shop = { name = "The Playhouse" } },
        secret = file(folder .. "/demo-secret"),
        tls = false, -- Browsers would reject the certificate of a demo.
        users = { admin = { password = env("USHER_PASSWORD", file(folder .. "/demo-password")), access = "admin" } },
        login = "admin",
    },
}
