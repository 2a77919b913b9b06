-- The profile of the three nodes in compose.yaml.
return {
    default = {
        nodes = { "usher-0:6000", "usher-1:6000", "usher-2:6000" },
        data = "/var/lib/usher",
        web = {
            listen = "0.0.0.0:8000",
            url = "http://localhost:8000",
            proxies = { "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16" }, -- Docker chooses the proxy's address.
            shop = { name = "The Playhouse" },
        },
        secret = env "USHER_SECRET",
        tls = false, -- The nodes and the proxy share Docker's private network.
        users = { admin = { password = env "USHER_PASSWORD", access = "admin" } },
        login = "admin",
    },
}
