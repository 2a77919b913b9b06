--- Appends each change of the cluster's members to files/members.jsonl on each node, and warns if the cluster can no
--- longer survive the loss of a node. To enable it, add it to the profile:
---     scripts = { "lua/hooks/member-log.lua" }
on("member", function(event)
    if event.change == "removed" and event.voters < 3 then
        log.warn(("%s has left, so the failure of one more voter stops the sales"):format(event.address))
    end
    local line = json.encode { time = now(), address = event.address, change = event.change, voters = event.voters }
    assert(append("members.jsonl", line .. "\n"))
end)
