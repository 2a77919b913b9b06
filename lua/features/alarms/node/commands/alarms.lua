--- The timer of the watch, and the commands `alarms`, `alarms-check` and `alarms-test`.
local node = ...
local channels = node.require "features.alarms.node.channels"
local current_rows = node.require "features.settings.node.current_rows"
local letter = node.require "features.alarms.letter"
local watch = node.require "features.alarms.node.watch"

local TICK_MS, MINUTES_MAX = 50, 100000 -- `alarms-check` waits for a tick.

-- The reference generator loads this file without a node.
if node.every then node.every(TICK_MS, function() watch.tick(node) end) end

local function list()
    return { node = node.status().address, checked_at = watch.checked_at(), alarms = watch.alarms(node) }
end

local function send_test()
    node.require("node.gate").need_live(node)
    current_rows(node)
    local recipients = channels.recipients(node)
    if not recipients[1] then
        return nil, "nobody would get an alarm", "CONFLICT",
            "invite an admin with --email, or run `settings-set alarms.to=ADDRESS`"
    end
    local reached, problem = channels.send(recipients, letter.test(channels.sender(node)))
    if problem then
        return nil, ("%d of %d mails were sent: %s"):format(#reached, #recipients, problem), "CONFLICT"
    end
    channels.try_relay(node)
    problem = channels.beat(node)
    if problem then return nil, "the mails were sent, but the heartbeat fails: " .. problem, "CONFLICT" end
    local is_stored, message, code, hint = usher.call("usher:store-alarms", "{}", "--tested")
    if not is_stored then return nil, message, code, hint end
    return { recipients = json.list(reached), heartbeat = channels.settings(node).heartbeat ~= nil }
end

return {
    command {
        name = "alarms", kind = "node", group = "cluster", access = "operator", staff_role = "manager",
        since = "0.5.0", response = "Alarms", in_dry_run = "run",
        summary = "List the problems that last",
        example = "alarms",
        description = [[Lists the findings of `doctor` that have become
            [alarms](../operate/monitor.md#get-told-about-problems). It runs no check itself.]],
        run = list,
    },
    command {
        name = "alarms-check", kind = "node", group = "cluster", access = "admin",
        since = "0.5.0", about_node = "changes", response = "Alarms",
        summary = "Check now, and send the alarms that are due",
        example = "alarms-check",
        description = [[Does on this node what it does by itself every minute. In a drill, this spares you the wait for
            an alarm, a reminder or the end.]],
        options = { { "minutes", "int", default = 1, help = "act as if this much time had passed" } },
        errors = { BADARG = "`--minutes` is out of range." },
        run = function(_, req)
            if req.minutes < 0 or req.minutes > MINUTES_MAX then
                return nil, ("--minutes must be from 0 to %d"):format(MINUTES_MAX), "BADARG"
            end
            watch.hurry(req.minutes)
            return list()
        end,
    },
    command {
        name = "alarms-test", kind = "node", group = "cluster", access = "admin",
        since = "0.5.0", response = "AlarmTest",
        summary = "Send a test alarm",
        example = "alarms-test",
        description = "Sends a mail to everyone who gets the alarms, and one heartbeat if `alarms.heartbeat` is set.",
        errors = { CONFLICT = "There is no recipient or relay, or a mail or the heartbeat was not accepted." },
        run = send_test,
    },
}
