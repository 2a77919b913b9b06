--- The response types for retiring a season.
local declare = require "node.api.declare"

declare.section "Retired seasons"

local NUMBER = { "number", "integer", "The retirement's number, from 1." }
local ID = { "id", "string", "The ID that its file has too." }
local AT = { "at", "time", "When it was planned." }
local BEFORE = { "before", "time", "The start of the first day that stays." }
local ZONE = { "zone", "string", "The time zone of the days whose totals are kept." }

declare.object("Retirement", "One run of `usher retire`.", {
    NUMBER, ID, AT, BEFORE, ZONE,
    { "file", "string", "The name of its file." },
    { "last_entry", "integer", "The newest ledger entry when the file was written." },
    { "events", "integer", "How many events it has removed." },
    { "orders", "integer", "How many orders it has removed." },
    { "finished", "boolean", "False while it runs, or if it was interrupted." },
})

declare.object("RetirementPlan", "One page of `retire-plan`.", {
    NUMBER, ID, AT, BEFORE, ZONE,
    { "events", "string[]", "Events that are over." },
    { "groups", "table<string, any>[]", "Groups of orders that can be retired." },
    { "kept", "table<string, integer>", "How many orders stay, by a description of the reason." },
    { "after?", "string", "Present if more may follow. Pass it as `--after`." },
    declare.INDEX,
})

declare.object("RetirementStep", "The result of `retire-step`.", {
    { "gone", "boolean[]", "For the first elements of the work, whether each is gone. Send the others again." },
    { "packed?", "boolean", "With `--pack`, whether all totals are compressed." },
    declare.INDEX,
})

declare.object("SeasonCopyStep", "The result of `retire-copy`.", {
    { "url?", "string", "The off-site store. Absent if there is none, and nothing was done." },
    { "data?", "string", "For `get`, the part in base64. Absent after the last part." },
    { "undeleted?", "string", "For `commit`, why the store still has an earlier copy." },
})
