-- Cluster profiles. `usher@0` runs node 0 of the profile `default`, and `usher@1` runs node 1.
-- A node keeps its host name and port for good, although the IP address behind the name may change.
-- Use names that the other machines can reach, and install the same file on every machine.
-- /usr/share/doc/usher/reference/configuration.md describes all keys.
-- After editing, run `usher config check` and then `systemctl enable --now usher@0`.
return {
    default = {
        nodes = { "localhost:6000", "localhost:6001", "localhost:6002" },
        data = "/var/lib/usher",
        web = { listen = "localhost:8000" }, -- HTTP; a second node on the same machine uses 8001
        -- Required if other machines can connect. Set the secret in /etc/default/usher.
        -- secret = env "USHER_SECRET",
        -- tls = "auto",
        -- users = { admin = { password = "output of `usher config password`", access = "admin" } },
    },
}
