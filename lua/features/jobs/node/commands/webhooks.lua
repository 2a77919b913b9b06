--- The command `webhooks`, which shows the delivery status of the configured webhooks, and retries or tests one.
local node = ...

--- Returns a webhook's row in the status list. `webhook.here` is the live status, which exists only on the node that
--- sends the messages. Other nodes use `webhook.noted`, the status that was last saved in the replicated state.
local function row_of(webhook)
    local status = webhook.here or webhook.noted
    if not status then return { webhook = webhook.webhook, url = webhook.url, state = "new", waiting = 0 } end
    return { webhook = webhook.webhook, url = webhook.url, state = status.state, waiting = status.waiting,
        since = status.since, last = status.last, last_at = status.last_at, next = status.next }
end

--- Returns the webhook with this name from `list`, or nil, message, code and hint.
---@return table|nil webhook, string? message, string? code, string? hint
local function find(list, name)
    local names = {}
    for i, webhook in ipairs(list) do
        if webhook.webhook == name then return webhook end
        names[i] = webhook.webhook
    end
    return nil, ("there is no webhook '%s'"):format(name), "NOTFOUND",
        #names > 0 and "the profile has " .. table.concat(names, ", ") or "the profile has no `webhooks`"
end

--- Requests a retry of a webhook's undelivered messages, by writing a key to the replicated key-value store. This works
--- from any node, because the node that delivers the messages checks that key every second.
local function retry(webhook)
    local done, message, code, hint = usher.set("webhooks/" .. webhook.webhook .. "/retry", now())
    if not done then return nil, message, code, hint end
    return row_of(webhook)
end

--- Sends a test message from this node. Any node can become the leader, so each must be able to reach the receiver.
local function test(webhook)
    local objection = node.require("node.gate").objection(node)
    if objection then return nil, objection, "NOPERM", "see `doctor`" end
    local at, name = now(), webhook.webhook
    local day = date(at)
    local timestamp = day.date .. "T" .. day.time .. "Z"
    local body = json.encode { type = "test", timestamp = timestamp, data = { webhook = name } }
    local id, seconds = "msg_test_" .. at, at // 1000
    local response, message, code, hint, status = http { url = webhook.url, body = body, headers = {
        ["Content-Type"] = "application/json", ["webhook-id"] = id, ["webhook-timestamp"] = tostring(seconds),
        ["webhook-signature"] = node.sign_webhook(name, id, seconds, body),
    } }
    -- If the HTTP status arrived but the body could not be read, continue with an empty body.
    response = response or status and { status = status, body = "" }
    if not response then return nil, message, code, hint end
    if response.status // 100 ~= 2 then
        local why = response.body ~= "" and ": " .. response.body:sub(1, 200) or ""
        return nil, ("%s responded with %d%s"):format(name, response.status, why), "NOTREADY",
            "the receiver must respond with a 2xx status"
    end
    return { webhook = name, status = response.status, ms = now() - at }
end

return command {
    name = "webhooks", kind = "node", group = "scripts", access = "operator",
    since = "0.2.0", response = "Webhook[]|Webhook|WebhookTest",
    summary = "Show, retry or test webhook deliveries",
    example = "webhooks --retry shop",
    description = [[Lists the profile's webhooks, how many messages are waiting for each, and the result of the last
        attempt. Any node can become the leader and send the webhooks, so run `--test` on each node.]],
    options = {
        { "retry", "string", means = "webhook", meta = "NAME",
            help = "send the waiting messages now, even if the receiver returned 410" },
        { "test", "string", means = "webhook", meta = "NAME", help = "send a message of type `test` from this node" },
    },
    errors = {
        NOTFOUND = "The profile has no webhook with this name.",
        NOTREADY = "The receiver did not accept the test message.",
    },
    run = function(_, req)
        local list = node.webhooks()
        local name = req.retry or req.test
        if name then
            local webhook, message, code, hint = find(list, name)
            if not webhook then return nil, message, code, hint end
            return (req.retry and retry or test)(webhook)
        end
        local rows = json.list()
        for i, webhook in ipairs(list) do rows[i] = row_of(webhook) end
        return rows, { columns = { "webhook", "state", "waiting", "since", "last", "next" } }
    end,
}
