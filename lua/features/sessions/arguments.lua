--- The kinds of arguments that belong to no other feature.
local kinds = require "base.argument_kinds"

---@type table<string, ArgumentKind>
return {
    text = { help = "free text", examples = { "note" } },
    id = { help = "a new ID or name, which the caller chooses", examples = { "new1", "new2", "new3" } },
    cursor = { help = "a position that an earlier page has returned" },
    internal = { help = "data that Usher passes to one of its own steps" },
    token = { help = "a secret that Usher or a device has issued" },
    path = { help = "a file or folder on the node" },
    contents = { help = "the contents of a file" },
    url = { help = "a URL", examples = { "https://example.org/" } },
    name = { help = "a person's name", examples = { "Bob" } },
    email = { help = "an email address", examples = { "bob@example.org" } },
    phone = { help = "a phone number", examples = { "+44 20 7946 0000" } },
    country = { help = "an ISO 3166 code", examples = { "DE" } },
    currency = { help = "an ISO 4217 code", examples = { "EUR" } },
    amount = { help = "an amount in major units", examples = { "35.00", "5" } },
    percent = { help = "a percentage", examples = { "19", "7.5", "0" } },
    zone = { help = "a time zone", examples = { "UTC", "Europe/Berlin" } },
    day = { help = "a day, as YYYY-MM-DD" },
    relative_day = { help = "a date, or a day such as `today`", narrows = "day",
        values = kinds.fixed(table.unpack(require("base.days").WORDS)) },
    month = { help = "a month, as YYYY-MM" },
    time = { help = "a date and a time of day" },
    any = { help = "any JSON value", shape = "any", examples = { "1", '{"a":1}' } },
    object = { help = "any JSON object", shape = "table<string, any>", examples = { '{"a":1}', "{}" } },
    bool = { help = "true or false", values = kinds.fixed("true", "false") },
    command = { help = "a command's name", examples = { "hold" } },
    user = { help = "a user's name", examples = { "ann" } },
    topic = { help = "a topic of `help`" },
    task = { help = "a running task's ID", values = function(call)
        local values = {}
        for i, task in ipairs(call "ps" or {}) do
            values[i] = { text = tostring(task.id), help = ("%s %s"):format(task.name, task.state) }
        end
        return values
    end },
}
