--- The response types for durable jobs and webhooks.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object
local QUEUE = { "queue", "string", "The owner and the job name, such as `crm/notify` or `policy/remind`." }
local INDEX = { "index?", "integer", "The log index of the state that the response shows." }

section "Jobs"

object("JobQueue", "The jobs that have the same owner and name.", {
    QUEUE,
    { "state", "'ok'|'failing'|'late'|'paused'", "`late` means that a job has been due for over five minutes." },
    { "waiting", "integer", "The number of jobs that are running or waiting to run." },
    { "failing", "integer", "The number of jobs that have failed and will be attempted again." },
    { "dead", "integer", "The number of jobs that will not be attempted again." },
    { "bytes", "integer", "The size of the jobs' data and keys." },
    { "due_at?", "time", "When the earliest job is due." },
    { "error?", "string", "The last error of one failing or dead job." },
})

object("Job", "A durable job. Only `jobs show` returns its `key` and `data`.", {
    { "id", "string", "The job's ID." },
    QUEUE,
    { "name", "string", "The job's name." },
    { "state", "'waiting'|'failing'|'dead'", "The job's state." },
    { "due_at?", "time", "When the job is due, unless it is dead." },
    { "failed_at?", "time", "When a dead job last failed." },
    { "failures", "integer", "The number of attempts that have failed." },
    { "attempts", "integer", "The number of failures after which the job is dead." },
    { "error?", "string", "Why the last attempt failed." },
    { "key?", "string", "The deduplication key." },
    { "data?", "any", "The job's data.", is_stored = true },
    INDEX,
})

object("Enqueued", "The result of `enqueue`.", {
    { "id?", "string", "The job's ID. It is absent in the response to a repeated request ID." },
    QUEUE,
    { "already?", "true", "Nothing was added, because a job has the same key or the request was repeated." },
    INDEX,
})

object("JobsChanged", "The result of `jobs retry` or `jobs drop`.", {
    { "action", "'retry'|'drop'", "What was done." },
    { "changed", "integer", "The number of jobs that this request changed." },
    { "next?", "string", "The command that changes the remaining jobs, if there were too many." },
    { "already?", "true", "The request ID was used before, so nothing was changed." },
    INDEX,
})

object("JobsFinished", "The result of `finish-jobs`.", {
    { "recorded", "integer", "The number of outcomes that were new." },
    INDEX,
})

object("JobScheduled", "The result of `schedule-job`.", {
    QUEUE,
    { "due_at", "time", "When the next job is due." },
    INDEX,
})

section "Webhooks"

object("Webhook", "The delivery status of a webhook.", {
    { "webhook", "string", "The webhook's name." },
    { "url", "string", "The receiver's URL." },
    { "state", "'new'|'sending'|'failing'|'ended'", "The status. `ended` means that the receiver returned 410." },
    { "waiting", "integer", "The number of undelivered messages." },
    { "since?", "time", "Since when messages have been waiting." },
    { "last?", "string", "The result of the last attempt, such as `503`, or of the last failure while `failing`." },
    { "last_at?", "time", "The time of that attempt." },
    { "next?", "time", "The time of the next attempt." },
})

object("WebhookTest", "The result of a test message.", {
    { "webhook", "string", "The webhook's name." },
    { "status", "integer", "The receiver's HTTP status." },
    { "ms", "integer", "How long the request took." },
})

object("WebhookOrder", "The `data` of a webhook message about an order.", {
    extends = "Order", { "freed?", "Seat[]", "The seats that the order gave up, if it kept others." },
    { "removed?", "true", "A command has deleted the order, which had ended." },
})

object("WebhookMissed", "The `data` of a webhook message that says that some changes have no messages.", {
    { "after", "integer", "The log index after which messages are missing." },
    { "index", "integer", "The log index up to which messages are missing." },
    { "events", "string[]|null", "Null, as any event may have changed." },
})

object("WebhookPing", "The `data` of a test message.", { { "webhook", "string", "The webhook's name." } })
