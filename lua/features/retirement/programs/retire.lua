--- Implements `usher retire`.
---
--- The plan is made before the backup from which the file is written, and a step removes an order only if it is still
--- as it was planned. The file therefore has each order as it was when it was removed. Rows leave the file only after
--- the cluster has ended the retirement, when no delayed step can remove their orders any more.
local cluster = require "console.connection.cluster"
local exporter = require "features.export.exporter"
local gate = require "console.gate"
local json = require("base.host").json
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"
local progress_line = require "console.output.progress_line"
local season_copy = require "features.retirement.season_copy"
local season_file = require "features.retirement.season_file"

local STEP_ITEMS, PACK_PAUSE_MS = 50, 2

local function call(connection, name, ...) return json.decode(connection:call { "usher:" .. name, ... }) end

local function finish(connection, retirement) call(connection, "retire-step", json.encode(retirement), "--finish") end

--- Fills the draft, and returns the new retirement and a summary.
local function plan(o, connection, draft)
    local zone = o.zone or ((call(connection, "config").web or {}).shop or {}).time_zone or "UTC"
    local summary, first, page = { events = 0, orders = 0, kept = {} }, nil, { after = "e" }
    local options = { o.grace and "--grace=" .. o.grace or nil }
    options[#options + 1] = not o.dry_run and "--files" or nil
    local progress <close> = progress_line.start "finding the orders to retire"
    while page.after do
        progress:update(summary.orders)
        page = call(connection, "retire-plan", o.before, "--zone", zone, "--after", page.after, table.unpack(options))
        season_file.add_page(draft, page)
        first, summary.events = first or page, summary.events + #page.events
        for _, group in ipairs(page.groups) do summary.orders = summary.orders + #group.orders end
        for reason, count in pairs(page.kept) do summary.kept[reason] = (summary.kept[reason] or 0) + count end
    end
    ---@cast first -nil
    return { id = first.id, number = first.number, at = first.at, before = first.before, zone = zone, day = o.before,
        file = o.args[1]:match "[^/]*$" }, summary
end

local function describe(o, retirement, summary)
    local lines = {}
    for reason, count in pairs(summary.kept) do lines[#lines + 1] = ("%8d  %s"):format(count, reason) end
    table.sort(lines, function(a, b) return a > b end)
    gate.tell(("This moves %s and up to %s from before %s (%s) to %s."):format(
        program.counted(summary.orders, "order"), program.counted(summary.events, "event"), o.before, retirement.zone,
        o.args[1]))
    if lines[1] then gate.tell("These orders stay, with their events:\n" .. table.concat(lines, "\n")) end
    gate.tell(("It deletes their metadata, notes and answers%s, and cannot be undone.")
        :format(o.contacts and "" or " and, without --contacts, their contact details"))
end

--- Plans a retirement and writes its file. Returns the summary instead if there is nothing more to do.
local function begin(o, connection)
    local all = call(connection, "retirements")
    local previous = all[#all] or {}
    if previous.finished == false and not o.abandon then
        program.fail("CONFLICT", ("the retirement to %s has not ended"):format(previous.file),
            "run `usher retire` with that file, or add --abandon if it is lost")
    end
    local draft <close> = season_file.draft()
    local retirement, summary = plan(o, connection, draft)
    retirement.number = #all + 1 -- If another retirement has begun since `previous`, the cluster rejects this one.
    describe(o, retirement, summary)
    if o.dry_run then return summary end
    if summary.events + summary.orders == 0 then program.fail("NOTFOUND", "there is nothing to retire") end
    if not (o.yes or gate.confirm(connection, "Retire them?")) then
        program.fail("DENIED", "nothing was retired, because it was not confirmed", "answer y, or add --yes")
    end
    if previous.finished == false then
        finish(connection, previous)
        previous = all[#all - 1] or {} -- The new file takes over what is left of the lost journal.
    end
    local _ <close> = native.catch_interrupts()
    season_file.write(o, draft, o.args[1], retirement, previous)
    if native.was_interrupted() then program.fail("IO", "the retirement was interrupted", "repeat it to continue") end
end

--- Sends the work in steps, and returns the part that is still in the cluster.
local function send(connection, retirement, work)
    local stayed, done = {}, 0
    local progress <close> = progress_line.start("retiring orders and events", #work)
    while done < #work do
        progress:update(done)
        local items = {}
        for i = 1, math.min(STEP_ITEMS, #work - done) do items[i] = work[done + i].item end
        local step = call(connection, "retire-step", json.encode(retirement), "--work", json.encode(items))
        for _, is_gone in ipairs(step.gone) do
            done = done + 1
            if not is_gone then stayed[#stayed + 1] = work[done] end
        end
    end
    return stayed
end

--- Compresses the cluster's totals, and copies the file off-site.
local function keep(o, connection, retirement)
    local progress <close> = progress_line.start "compressing the totals"
    while not call(connection, "retire-step", json.encode(retirement), "--pack").packed do
        progress:update()
        native.sleep_ms(PACK_PAUSE_MS)
    end
    progress:erase()
    local url = program.amending(function(problem)
        problem.message = "the season is retired, but its file is not off-site: " .. problem.message
        problem.hint = (problem.hint or "") ~= "" and problem.hint .. "; then repeat the command" or nil
    end, season_copy.upload, connection, o.args[1], retirement.id)
    program.note(url and ("%s has a copy of %s."):format(url, o.args[1])
        or ("%s has no off-site copy. Keep copies yourself, or repeat this command once `offsite` is set.")
            :format(o.args[1]))
end

local function carry_out(o, connection)
    local db <close>, retirement = season_file.open(o.args[1])
    if (o.before or retirement.day) ~= retirement.day or o.dry_run then
        program.fail("CONFLICT", ("%s already has the season before %s"):format(o.args[1], retirement.day),
            "choose another name")
    end
    local work = season_file.pending(db)
    if work then
        local stayed = send(connection, retirement, work)
        finish(connection, retirement)
        season_file.complete(db, send(connection, retirement, stayed))
    end
    local stored, later = table.unpack(call(connection, "retirements"), retirement.number, retirement.number + 1)
    if not (stored and stored.id == retirement.id and stored.finished) then
        program.fail("CONFLICT", o.args[1] .. " is from another cluster, or from before a restore",
            "choose another name, and add --abandon if `retirements` lists this file")
    end
    if work and later then
        program.note(("This file was abandoned, so it may repeat orders and journal rows of %s."):format(later.file))
    end
    keep(o, connection, retirement)
    return { events = stored.events, orders = stored.orders }
end

local function run(o)
    local printer, is_new = printers.new(o.format), not native.file_kind(o.args[1])
    if is_new and not o.before then program.usage_error(o, "retire needs --before DAY, the first day that stays") end
    local connection <close> = cluster.connect(o)
    printer:print(json.encode(is_new and begin(o, connection) or program.amending(function(problem)
        if (problem.hint or "") == "" then problem.hint = "keep the file, and repeat the command to continue" end
    end, carry_out, o, connection)))
end

return exporter.subcommand {
    position = 127, since = "0.4.0", summary = "Move a finished season to a file",
    description = "[Moves a finished season](../operate/retire.md) to a new file, or continues to do so.",
    example = "usher retire 2020.db --before 2021-01-01 --yes",
    args = { { "file", "file", min = 1, help = "the season's file" } },
    options = {
        { "before", "string", meta = "DAY", help = "the first day that stays. A new file needs it" },
        { "zone", "string", help = "the time zone of the days. Defaults to that of the reports" },
        { "contacts", "bool", help = "keep customer IDs and contact details in the file" },
        { "grace", "string", meta = "DURATION",
            help = "keep orders whose event or last change is this recent. Defaults to `90d`" },
        { "dry-run", "bool", help = "only show what would be retired" },
        { "yes", "bool", help = "do not ask" },
        { "abandon", "bool", help = "first end an interrupted retirement whose file is lost" },
    },
    run = run,
}
