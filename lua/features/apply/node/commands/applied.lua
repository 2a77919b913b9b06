--- The commands `applied` and `rehearse-together`, which tell `usher apply` what only a node knows.
local node = ...
local member_reports = node.require "features.cluster.node.member_reports"
local rehearsal = node.require "node.rehearsal.start"
local stored = node.require "features.apply.stored"

local TRANSACTIONS_MAX = 32

local function changed_since(last)
    local newest = last.policy and (usher.call "usher:policies" or {})[1]
    if newest and newest.version ~= last.policy then
        return ("the policy, %s by %s as version %d"):format(newest.restored and "rolled back" or "deployed",
            newest.author ~= "" and newest.author or "an unnamed user", newest.version)
    end
    local current = last.state and usher.call("usher:deploy-together", { "{}", dry_run = true })
    return current and current.state ~= last.state and "a plugin or its settings" or nil
end

local function applied()
    node.read()
    local response, members, own = node.stored(stored.applied.key) or {}, member_reports.comparable(node), nil
    response.changed_since = changed_since(response)
    response.managed, response.state, response.policy = nil, nil, nil
    response.node, response.other_scripts, response.unreachable = node.status().address, json.list(), json.list()
    for _, member in ipairs(members) do
        if member.address == response.node then own = member.vitals and member.vitals.scripts_hash end
    end
    for _, member in ipairs(members) do
        local hash = member.reachable and member.vitals and member.vitals.scripts_hash
        if member.address ~= response.node and not (hash and hash == own) then
            table.insert(hash and response.other_scripts or response.unreachable, member.address)
        end
    end
    return response
end

local function active_policy()
    local version = node.policy().version
    local record = usher.call("usher:policies", { version, only = version == 0 and "policy.lua" or nil })
    return record and rehearsal.flattened(record.files)
end

local function rehearse(ctx, req)
    if #req.changes > TRANSACTIONS_MAX then return nil, "there are too many transactions", "BADARG" end
    local words, names, active, mistakes = { "" }, {}, nil, nil
    for i, text in ipairs(req.changes) do
        local planned, message, code, hint = usher.call("usher:deploy-together",
            { text, dry_run = true, later = i > 1 or nil })
        if not planned then return nil, message, code, hint end
        for _, plugin in ipairs(json.decode(text).plugins or {}) do
            names[#names + 1] = (plugin.enabled == false and "!" or "") .. plugin.name
        end
        active = active or planned.policy and active_policy()
        mistakes = mistakes or planned.policy and planned.policy.errors
        table.move({ "usher:deploy-together", text, "" }, 1, 3, #words + 1, words)
    end
    words[1] = table.concat(names, " ")
    local report, message, code, hint = rehearsal.run(node, ctx, { quick = true },
        { plugin = words, active = active, mistakes = mistakes })
    if not report then return nil, message, code, hint end
    report.active = node.policy().version
    return report, { columns = rehearsal.COLUMNS }
end

return {
    command {
        name = "applied", kind = "node", group = "policy", access = "admin",
        since = "0.7.0", response = "Applied", in_dry_run = "run",
        summary = "Show who last ran `usher apply`, and with which commit",
        example = "applied",
        description = [[Also names the members whose node scripts differ from this node's. `audit --kind policy` lists
            the earlier commits.]],
        run = applied,
    },
    command {
        name = "rehearse-together", kind = "node", group = "policy", access = "admin",
        since = "0.7.0", response = "JointRehearsal", audience = "usher",
        summary = "Replay recent requests with another policy and other plugins",
        example = "rehearse-together {}",
        description = "`usher apply` uses this command internally.",
        args = { { "changes", "string", means = "internal", secret = true, many = true,
            help = "the argument of each `deploy-together`" } },
        errors = { BADARG = "The changes are invalid.", CONFLICT = "The parts do not fit together." },
        run = rehearse,
    },
}
