--- Compares the entries of a file with those that were imported before, and sends the differences as steps
--- (features/imports/steps.lua). It runs in a script VM, for Usher's own kinds and for those of plugins.
local consequences = require "features.imports.consequences"
local matching = require "features.imports.matching"
local reject = require("base.errors").reject
local sales = require "features.imports.sales"
local words = require "features.imports.words"

local M = {}

local STEP_SIZE_MIN, STEP_SIZE_MAX = 20, 160 -- A step's size is the sum of its entries and their tickets.
local SLOW_STEP_MS, ROUNDS_MAX, PROGRESS_FROM, PROGRESS_LINES = 250, 5, 100, 20
local MESSAGES_MAX, SCOPES_MAX, REASONS_MAX = 100, 100, 20
local OUTAGE_MS, PAUSE_MS = 60000, 200
local IS_OUTAGE = { UNKNOWN = true, NOQUORUM = true, NOTREADY = true, BUSY = true }
--- These rejections concern the cluster's state, which no correction of the file can change.
local IS_OBSTACLE = { TAKEN = true, CONFLICT = true }
--- The outcomes that concern an earlier import, which a person confirms.
local IS_EARLIER = { changed = true, moved = true, removed = true, same = true, elsewhere = true, missing = true }

--- How a run reaches the cluster.
---@class ImportLink
---@field command string[] The command for a step, without its last argument.
---@field call function As `usher.call`.
---@field sleep fun(seconds: number)
---@field now function
---@field progress fun(text: string)
---@field has_begun? boolean Whether a step has succeeded. Only then does a run wait for a lost majority.

local scope_of = matching.scope_of

--- A response without fields means that a former leader has run the step, so the step is sent again.
---@param link ImportLink
---@return table response
local function send(link, request, is_preview)
    local arguments = { dry_run = is_preview or nil, table.unpack(link.command, 2) }
    arguments[#arguments + 1] = json.encode(request)
    local deadline = link.now() + OUTAGE_MS
    repeat
        local response, message, code, hint = link.call(link.command[1], arguments)
        if response and (response.results or response.records) then
            link.has_begun = true
            return response
        end
        local is_lasting = code == "NOQUORUM" and not link.has_begun
        if not response and (is_lasting or not IS_OUTAGE[code]) then reject(code, message, hint) end
        link.sleep(PAUSE_MS / 1000)
    until link.now() > deadline
    reject("NOQUORUM", "the cluster has stopped responding", "run the command again; it continues where it was")
end

local function read_records(link)
    local records, after = {}, nil
    repeat
        local page = send(link, { after = after or "" })
        table.move(page.records, 1, #page.records, #records + 1, records)
        after = page.after
    until not after
    return records
end

--- Sends changes, and sets the `result` of each. The leader does nothing else during a step, so steps start small and
--- grow only while they are fast.
local function send_all(link, changes, is_preview, together)
    local done, shown, size = 0, 0, together and STEP_SIZE_MAX or STEP_SIZE_MIN
    while done < #changes do
        local items, count, started = {}, 0, link.now()
        while count < size and changes[done + #items + 1] do
            local item = changes[done + #items + 1].item
            items[#items + 1], count = item, count + (item.count or 1) + 1
        end
        for _, result in ipairs(send(link, { items = items, together = together }, is_preview).results) do
            done = done + 1
            changes[done].result = result
        end
        if not together then
            size = link.now() - started > SLOW_STEP_MS and math.max(size // 2, STEP_SIZE_MIN)
                or math.min(size + STEP_SIZE_MIN, STEP_SIZE_MAX)
        end
        if not together and #changes >= PROGRESS_FROM and done * PROGRESS_LINES // #changes > shown then
            shown = done * PROGRESS_LINES // #changes
            link.progress(("%s %d of %d"):format(is_preview and "checked" or "wrote", done, #changes))
        end
    end
end

--- Sends the items of `write_voids` in features/imports/steps.lua.
local function send_voids(link, items)
    local done = 0
    while done < #items do
        local page = table.move(items, done + 1, math.min(done + STEP_SIZE_MAX, #items), 1, {})
        done = done + #send(link, { items = page, voids = true }).results
    end
end

--- Sends the items of a step that only reads, or only changes records, and sets the `result` of each pair.
---@param task "compare"|"adopt"
local function send_pairs(link, list, task)
    local done = 0
    while done < #list do
        local items, size = {}, 0
        while size < STEP_SIZE_MAX and list[done + #items + 1] do
            local item = list[done + #items + 1].item
            items[#items + 1], size = item, size + (item.count or 1)
        end
        for _, result in ipairs(send(link, { items = items, task = task }, task == "compare").results) do
            done = done + 1
            list[done].result = result
        end
    end
end

local function filter(list, is_wanted)
    local found = {}
    for _, one in ipairs(list) do found[#found + 1] = is_wanted(one) and one or nil end
    return found
end

--- Sends changes, and then again those that may have lost to an entry which has changed since.
local function apply(link, changes, is_preview)
    for _, change in ipairs(changes) do
        if change.owner then change.result = { code = "TAKEN", why = "other_source", source = change.owner } end
    end
    changes = filter(changes, function(change) return not change.owner end)
    send_all(link, changes, is_preview)
    if not filter(changes, function(change) return change.kind == "changed" or change.item.from end)[1] then return end
    for round = 1, ROUNDS_MAX do
        local failed = filter(changes, function(change) return change.result.code == "TAKEN" end)
        if not failed[1] or round > 1 and #failed == #changes then return end
        send_all(link, failed, is_preview, true)
        changes = failed
    end
end

--- Adds up entries or records for each currency. `count` defaults to 1.
local function add_totals(totals, title, list, counts_each_once)
    local by_currency = {}
    for _, one in ipairs(list) do
        local total = by_currency[one.currency or ""]
        if not total then
            total = { title = title, count = 0, currency = one.currency }
            by_currency[one.currency or ""], totals[#totals + 1] = total, total
        end
        total.count = total.count + (not counts_each_once and one.count or 1)
        total.amount = one.amount and one.amount + (total.amount or 0) or total.amount
    end
    if not list[1] then totals[#totals + 1] = { title = title, count = 0 } end
end

local function reason_of(change)
    local result = change.result
    local key = result.why or result.code == "TAKEN" and "TAKEN"
    local reason = key and words.text(key, result) or result.message
    return change.order and words.text("of_order", { order = change.order, reason = reason })
        or result.name and words.text("pair", { first = result.name, second = reason }) or reason
end

local function add_message(list, line, message)
    if #list < MESSAGES_MAX then list[#list + 1] = { line = line, message = message } end
end

--- Returns the report on what has been written, or would be.
local function report_on(kind, entries, changes, counts, is_preview)
    local report = { totals = {}, problems = {}, notes = {} }
    for _, change in ipairs(changes) do
        local code = change.result.code
        local outcome = code == "OK" and change.kind or code == "CONFLICT" and "kept" or "rejected"
        counts[outcome] = (counts[outcome] or 0) + 1
        if code ~= "OK" then
            local is_warning = outcome == "kept" or is_preview and IS_OBSTACLE[code]
            add_message(is_warning and report.notes or report.problems, change.line,
                words.text(outcome .. "_line", { reason = reason_of(change) }))
        end
    end
    if counts.missing > 0 then table.insert(report.notes, 1, { message = words.text("missing_note", counts) }) end
    local valid = filter(entries, function(entry) return entry.value ~= nil end)
    add_totals(report.totals, words.text("in_file", { unit = kind.unit }), valid)
    if kind.entry_unit then
        add_totals(report.totals, words.text("in_file", { unit = kind.entry_unit }), valid, true)
    end
    for _, outcome in ipairs { "added", "changed", "moved", "removed", "same", "elsewhere", "kept", "rejected",
        "left_out", "missing" } do
        if (counts[outcome] or 0) > 0 then
            table.insert(report.totals, { title = words.text(outcome), count = counts[outcome],
                earlier = IS_EARLIER[outcome] })
        end
    end
    return report, counts
end

--- Names the first entries of each kind that an import would remove or replace, or that the file lacks. A step gives
--- the names, because a plugin may call only the commands that it has declared.
local function add_differences(link, report, changes)
    local count, shown, items = { removed = 0, changed = 0, moved = 0, elsewhere = 0, missing = 0 }, {}, {}
    for _, change in ipairs(changes) do
        local kind = change.kind
        if count[kind] and count[kind] < REASONS_MAX and (not change.result or change.result.code == "OK") then
            count[kind], shown[#shown + 1] = count[kind] + 1, change
            items[#items + 1] = { key = change.item.from or change.item.key }
        end
    end
    for i, result in ipairs(items[1] and send(link, { items = items, names = true }, true).results or {}) do
        local change = shown[i]
        local text = words.text(change.kind)
        if result.name then
            text = change.order and words.text("difference", { kind = text, order = result.name })
                or words.text("pair", { first = text, second = result.name })
        end
        local successor = consequences.name(change.item)
        if successor then text = words.text("becomes", { before = text, after = successor }) end
        if result.name or change.line then
            table.insert(report.notes, { line = change.line, message = text, earlier = true })
        end
    end
end

--- The totals come from the stored records, so they show what the cluster has and not what was sent.
local function add_closing_totals(link, kind, report, has_scope, titles)
    local records = filter(read_records(link), function(record) return has_scope[scope_of(record.key)] end)
    add_totals(report.totals, words.text("in_usher", { unit = kind.unit }), records)
    local scopes, of_scope = {}, {}
    for _, record in ipairs(records) do
        local scope = scope_of(record.key)
        if not of_scope[scope] then scopes[#scopes + 1], of_scope[scope] = scope, {} end
        table.insert(of_scope[scope], record)
    end
    for _, scope in ipairs(scopes[2] and #scopes <= SCOPES_MAX and scopes or {}) do
        add_totals(report.totals, titles[scope] or scope, of_scope[scope])
    end
end

--- Adds what the preview says about the entries that Usher will have as the file has them. A kept one has been used
--- here since, so it still counts.
local function add_outlook(kind, report, entries, changes, job)
    local refusals = {}
    for _, change in ipairs(changes) do
        if change.result.code ~= "OK" and change.line then refusals[change.line] = change.result.code end
    end
    report.compared = {}
    add_totals(report.compared, words.text("valid", { unit = kind.entry_unit or kind.unit }),
        filter(entries, function(entry)
            return entry.value ~= nil and (refusals[entry.line] or "CONFLICT") == "CONFLICT"
        end), kind.entry_unit ~= nil)
    local accepted = filter(entries, function(entry) return not refusals[entry.line] end)
    report.consequences = consequences.of(kind, accepted, job)
end

local function check_ids(entries, report)
    local line_of = {}
    for _, entry in ipairs(entries) do
        local key = (entry.scope or "") .. "\1" .. entry.id
        if line_of[key] then add_message(report.problems, entry.line, words.text("twice", { line = line_of[key] })) end
        line_of[key] = entry.line
    end
end

local function with_notes(report, notes)
    table.move(notes, 1, #notes, #report.notes + 1, report.notes)
    return report
end

--- Returns the declaration that `import` needs for a kind.
---@param kind ImportKind
---@param link_for fun(ctx: table): ImportLink
---@return Importer
function M.importer(kind, link_for)
    local fields = table.move(kind.fields, 1, #kind.fields, 1, {})
    fields[#fields + 1] = { "missing", "choice", column = false, title = words.text "missing_field",
        values = { { "keep", "keep" }, { "remove", "remove" } }, needs_whole = "remove" }
    local function options(ctx) return kind.options and kind.options { ctx = ctx, call = link_for(ctx).call } or {} end
    local function titles(ctx)
        local found = {}
        for _, list in pairs(options(ctx)) do
            for _, option in ipairs(list) do found[option.value] = option.title or found[option.value] end
        end
        return found
    end
    --- With the job of the check, it only previews.
    local function run(ctx, entries, set, stated, job)
        local link, is_preview = link_for(ctx), job ~= nil
        local found = matching.differences(entries, read_records(link), { source = stated.source, set = set,
            can_move = entries.can_move, compare = function(list) send_pairs(link, list, "compare") end })
        local changes, counts = found.changes, found.counts
        apply(link, changes, is_preview)
        local report = report_on(kind, entries, changes, counts, is_preview)
        if counts.elsewhere > 0 and not set.elsewhere then
            add_message(is_preview and report.problems or report.notes, found.left[1].line,
                words.text("elsewhere_note", { event = scope_of(found.left[1].item.key) }))
        end
        if is_preview then
            add_differences(link, report, changes)
            add_differences(link, report, found.left)
            add_outlook(kind, report, entries, changes, job)
            return report
        end
        send_voids(link, entries.voids or {})
        send_pairs(link, found.adopted, "adopt")
        add_closing_totals(link, kind, report, found.has_scope, titles(ctx))
        if changes[1] then send(link, { summary = counts }) end
        return report
    end
    return {
        name = kind.name, title = kind.title, fields = fields, options = options,
        check = function(ctx, rows, set, stated)
            local report, link = { problems = {}, notes = {} }, link_for(ctx)
            ---@type ImportJob
            local job = { set = set, ctx = ctx, call = link.call, now = link.now(),
                problem = function(row, message) add_message(report.problems, row and row.line, message) end,
                note = function(row, message) add_message(report.notes, row and row.line, message) end }
            local entries = kind.entries(rows, job)
            sales.finish(job)
            -- A script has too little memory for both the rows and the changes of a large file.
            for i = 1, entries ~= rows and #rows or 0 do rows[i] = nil end
            check_ids(entries, report)
            if report.problems[1] then return report end
            local plan = { entries = entries, notes = report.notes, stated = stated or {} }
            return with_notes(run(ctx, entries, set, plan.stated, job), report.notes), plan
        end,
        write = function(ctx, _, set, plan)
            return with_notes(run(ctx, plan.entries, set, plan.stated), plan.notes)
        end,
    }
end

--- Takes back the imported entries of a kind that nobody has touched.
---@param link ImportLink
---@param scope? string Only those of this event or series.
---@param is_preview boolean
---@param language? string That of the reasons. The default is English.
---@return table response An UndoneImport.
function M.undo(link, scope, is_preview, language)
    local changes, out = {}, { removed = 0, kept = 0, reasons = json.list {} }
    for _, record in ipairs(read_records(link)) do
        if scope_of(record.key) == (scope or scope_of(record.key)) then
            changes[#changes + 1] = { item = { key = record.key, undo = true }, order = record.id }
        end
    end
    send_all(link, changes, is_preview)
    if link.command[2] == "bookings" and not is_preview then
        local events = {}
        for i, event in ipairs(scope and { { event = scope } } or sales.events(link)) do
            events[i] = { key = event.event }
        end
        send_voids(link, events)
    end
    for _, change in ipairs(changes) do
        local outcome = change.result.code == "OK" and "removed" or "kept"
        out[outcome] = out[outcome] + 1
        if outcome == "kept" and out.kept <= REASONS_MAX then
            local reason = reason_of(change)
            out.reasons[out.kept] = type(reason) == "table" and (reason[language] or reason.en) or reason
        end
    end
    if not is_preview and out.removed > 0 then send(link, { summary = { removed = out.removed, kept = out.kept } }) end
    out.message = (is_preview and "would remove %d and keep %d; add --write to do it" or "removed %d and kept %d")
        :format(out.removed, out.kept)
    return out
end

return M
