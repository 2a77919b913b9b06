local calm_since, warned = nil, {}
local function wait_again() calm_since = now() end
local function steer(ctx)
    local settings, ready, members, leads = ctx.settings, {}, {}, false
    for _, node in ipairs(assert(usher.nodes())) do members[node.address] = node end
    for address in settings.nodes:gmatch "[^, ]+" do
        local node = members[address] or {}
        if not (node.address or warned[address]) then ctx.log.warn(address .. " in `nodes` is not a member") end
        warned[address], leads = not node.address, leads or node.leader
        if node.reachable and node.role == "voter" then ready[#ready + 1] = address end
    end
    if leads or not (ready[1] and calm_since) then return wait_again() end
    if now() < calm_since + settings.calm or now() < (ctx:get "tried" or 0) + settings.pause then return end
    ctx:set("tried", now()) -- The next leader knows it too, so a failing site cannot cause one election after another.
    assert(usher.transfer_leader(ready[math.random(#ready)]))
end

return plugin {
    name = "preferred-site", summary = "Keeps the leader at a preferred site",
    settings = { nodes = "string", calm = { "duration", default = "1m" }, pause = { "duration", default = "15m" } },
    needs = { cluster = true, commands = { "nodes", "transfer-leader" } },
    on = { leader = wait_again, reachability = wait_again },
    timers = { steer = { every = "1s", run = steer } },
}
