--- The response types for productions and the programme.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object
local INDEX = declare.INDEX

section "Productions"

local PRODUCTION = { "production", "string", "The production's ID." }
local PICTURE = { "picture?", "string", "The URL path of the production's picture. A draft's picture is not served." }
local PRICE_FROM = { "price_from?", "money", "The lowest price of a standard ticket, including fees and taxes." }
local PRICE_TO = { "price_to?", "money", "The highest price of a standard ticket, including fees and taxes." }
local AFTER = { "after?", "string", "If there are more, the value of `--after` for the next page." }

object("Sale", "The state of an online sale.", {
    { "state", "'draft'|'scheduled'|'presale'|'on_sale'|'sold_out'|'closed'|'over'|'cancelled'",
        "Buyers can get seats while it is `on_sale`, and with a code while it is `presale`." },
    { "at?", "time", "When the general sale starts, if it has not yet." },
    { "presale_at?", "time", "When the presale starts, if it has not yet." },
    { "code_accepted?", "boolean", "With `programme --code` during a presale, whether the codes open it." },
    { "early_access?", "boolean", "Whether a plugin may let some customers buy earlier." },
    { "queue_opens_at?", "time", "With `on_sale`, when the waiting room admits the first buyers, if it has not yet." },
})

object("ProgrammeDate", "An event as the programme shows it.", {
    zone = "time_zone",
    declare.EVENT,
    { "production?", "string", "The ID of the event's production, if it has one." },
    { "title?", "string", "The attribute `title`." },
    { "starts_at?", "time", "When the event starts." },
    { "time_zone?", "string", "The time zone of `starts_at`." },
    { "utc_offset_ms?", "integer", "The offset of `time_zone` at `starts_at`. It is positive east of UTC." },
    { "status", "'open'|'closed'", "Whether the box office can sell the event." },
    { "sale", "Sale", "The state of the online sale." },
    { "free", "integer", "The number of free seats and standing places." },
    { "capacity", "integer", "The number of seats and standing places that are not blocked." },
    { "currency?", "string", "The ISO 4217 code." },
    PRICE_FROM, PRICE_TO, PICTURE,
    { "attributes", "table<string, any>", "The JSON object that was stored with the event.", is_stored = true },
})

object("Programme", "One page of the programme.", {
    paging = { rows = "dates" },
    { "dates", "ProgrammeDate[]", "The dates, in the order of their start." },
    { "months", "string[]", "Up to 60 months that have dates, such as `2027-03`, whichever month is selected." },
    AFTER, INDEX,
    { "days?", "string[]", "With `--by-day`, up to 31 next days that have dates, such as `2027-03-05`." },
})

object("Production", "A show with its performance dates, its prices and the schedule of its sale.", {
    zone = "time_zone",
    PRODUCTION,
    { "title", "string", "The title." },
    { "text", "string", "The description, as plain text." },
    PICTURE,
    { "status", "'draft'|'published'", "Whether the public can see it." },
    { "sale", "Sale", "The state of whichever date is closest to being on sale." },
    declare.CHART,
    { "currency", "string", "The ISO 4217 code." },
    { "time_zone", "string", "The time zone of its dates." },
    { "duration?", "integer", "The length of a performance in minutes." },
    { "on_sale_at?", "time", "When the general online sale starts." },
    { "presale_at?", "time", "When the presale starts." },
    { "online_until?", "integer", "How many minutes before a date its online sale ends." },
    { "online_after?", "integer", "How many minutes after the start it ends instead, at most at the date's end." },
    { "dates_count", "integer", "The number of dates, including past and cancelled ones." },
    { "first_at?", "time", "The start of the first date." },
    { "last_at?", "time", "The start of the last date." },
    { "next_at?", "time", "The start of the next date that is neither over nor cancelled." },
    PRICE_FROM, PRICE_TO,
    { "price_list?", "string", "The price list's ID. Only for operators." },
    { "presale_code?", "string", "The code for the presale. Only for operators." },
    { "free?", "integer", "The free places at all dates that are not cancelled. Only for operators." },
    { "capacity?", "integer", "The places at those dates that are not blocked. Only for operators." },
    { "upcoming?", "string[]", "The IDs of the dates that have not started. Only from `production`, for operators." },
    { "has_orders?", "boolean", "Whether a date has or had an order. Only from `production`, for operators." },
    { "picture_data?", "string", "The picture as a data: URL. Only with `--picture-data`." },
    INDEX,
})

object("Productions", "One page of productions.", {
    paging = { rows = "productions" },
    { "productions", "Production[]", "The productions." },
    { "latest?", "string", "The ID of the production that was added last. Only for operators." },
    AFTER, INDEX,
})

object("DatesAdded", "The dates that were added to a production.", {
    PRODUCTION,
    { "dates", "ProgrammeDate[]", "The new dates, in the order of their start." },
    INDEX,
    { "notes?", "string[]", "Warnings about dates that overlap in their hall." },
})

object("ProductionRemoved", "A production that was deleted.", {
    PRODUCTION,
    { "removed", "boolean", "Always true." },
    INDEX,
})

object("ProductionCancelled", "The result of calling off the remaining dates of a production.", {
    PRODUCTION,
    { "events", "EventCancelled[]", "The result for each date." },
    { "cancelled", "integer", "The number of orders that were cancelled." },
    { "failed_count", "integer", "The number of orders that could not be cancelled." },
    { "restorable_until?", "time", "Until when `uncancel-production` can undo the cancellation of all dates." },
    { "refund?", "money", "For a dry run, the sum of the refunds." },
    declare.SETTLEMENT,
})

object("LinkPreview", "What search engines read about a page.", {
    { "text", "string", "HTML for the page's head, or the contents of the file." },
    INDEX,
})
