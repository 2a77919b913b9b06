--- The commands that list and record the runs of scripts.
local helpers = require "engine.order_helpers"
local stored = require "features.runs.stored"

local LIMIT_MAX = 200
local PAGE = { unit = 1000, note = 10 }

local function list(tx, req)
    if req.limit < 1 or req.limit > LIMIT_MAX then
        deny { code = "BADARG", message = ("--limit must be between 1 and %d"):format(LIMIT_MAX) }
    end
    local records, rows = require "features.runs.records", {}
    local runs = req.run and { records.need(tx, req.run) } or records.list(tx, req.after, req.limit + 1)
    for i = 1, math.min(#runs, req.limit) do
        rows[i] = records.shown(runs[i])
        rows[i].blocks_starts = require("features.runs.survey").blocks_starts(tx, runs[i]) or nil
    end
    local has_more = #runs > req.limit
    return helpers.list(rows, has_more, has_more and ("runs --limit %d --after %d"):format(req.limit, rows[#rows].run))
end

local function progress(tx, req)
    local records = require "features.runs.records"
    records.check_owner(tx, records.get(tx, req.run))
    local prefix, values = stored[req.kind].prefix .. req.run .. ":", {}
    local keys = tx:keys(prefix, req.after and prefix .. req.after, PAGE[req.kind])
    for _, key in ipairs(keys) do values[key:sub(#prefix + 1)] = tx:get(key) end
    return { values = values, after = #keys == PAGE[req.kind] and keys[#keys]:sub(#prefix + 1) or nil }
end

return {
    command {
        name = "runs", group = "scripts", kind = "transaction", access = "operator", read = "linearizable",
        since = "0.7.0", response = "(Run|More)[]",
        summary = "List the recent runs of scripts",
        example = "runs --limit 5",
        description = [[Lists the runs of client scripts and scheduled jobs of the last week, newest first.
            `usher run --resume RUN` finishes one that is unfinished or has failed.]],
        args = { { "run", "int", optional = true, help = "only the run with this ID" } },
        options = {
            { "limit", "int", default = "20", help = "the number of runs in a page, at most 200" },
            { "after", "int", meta = "RUN", help = "continue the list after this run" },
        },
        errors = { BADARG = "`--limit` is invalid.", NOTFOUND = "The run does not exist." },
        run = list,
    },
    command {
        name = "record-run", group = "scripts", kind = "transaction", access = "operator",
        since = "0.7.0", response = "RunRecorded", audience = "usher",
        summary = "Record that a script's run begins, goes on or ends",
        example = "record-run mark",
        description = "`usher run` uses this command internally, so you will see it in the output of `log`.",
        args = {
            { "change", "one_of", choices = { "begin", "resume", "limit", "mark", "finish", "fail", "survey",
                "roll-call", "answer", "attempt" }, help = "what happens to the run" },
            { "details", "json", means = "internal", secret = true, optional = true, help = "the run and its script" },
        },
        errors = { BADARG = "The details are malformed.", NOTFOUND = "The run does not exist.",
            NOPERM = "The run belongs to someone else's job.",
            CONFLICT = "The run cannot be resumed with this script, or was resumed elsewhere." },
        run = function(tx, req) return require("features.runs.changes").apply(tx, req) end,
        again = function(tx, req) return require("features.runs.changes").repeated(tx, req) end,
    },
    command {
        name = "run-progress", group = "scripts", kind = "transaction", access = "operator", read = "linearizable",
        since = "0.7.0", response = "RunProgress", audience = "usher",
        summary = "Read what a script's run has done",
        example = "run-progress 1 unit",
        description = "`usher run --resume` uses this command internally.",
        args = {
            { "run", "int", help = "the run's ID" },
            { "kind", "one_of", choices = { "unit", "note" }, help = "finished units, or the notes of half-done ones" },
            { "after", "string", means = "cursor", optional = true, help = "continue after this cursor" },
        },
        errors = { NOPERM = "The run belongs to someone else's job." },
        run = progress,
    },
}
