--- The command `carry-over`, which copies the sales and refunds after a restore point from the archive
--- (docs/operate/recover.md). Each order changes in one transaction, which also records that it is done, so the command
--- can be interrupted and repeated.
local node = ...
local reject = node.require("base.errors").reject

local ChangeList = node.require "features.backups.change_list"
local archive_parts = node.require "features.backups.node.archive_parts"
local features = node.require "features.backups.carry_over.features"
local plans = node.require "features.backups.node.plan"
local conflicts = node.require "features.backups.node.conflicts"
local mandate = node.require "features.backups.node.mandate"
local predecessor = node.require "features.backups.node.predecessor"
local put_back = node.require "features.backups.node.put_back"
local restored = node.require "features.backups.restored"
local stored = node.require "features.backups.stored"

local ITEMS_PER_STEP, ERASURES_PER_CALL = 50, 500
local STEP_BYTES = 4 * 1024 * 1024 -- A larger step is halved, because the bills of large orders would exceed a request.
local NAMED_MAX = 500 -- How many things that were used twice `doctor` names.
local RETRY_MS, POLL_SECONDS = 2000, 0.05
local CHOICES = { "take", "keep", "refund" }

---@class CarryRun
---@field ctx table
---@field source RestoreSource
---@field plan CarryPlan
---@field mistake { first: integer, last: integer }
---@field chosen table<string, CarryChoice> The operator's choices, by subject.
---@field outcomes table<string, CarryOutcome>
---@field result table
---@field twice string[] What both clusters have used.

local function call(name, arguments)
    local response, message, code, hint = usher.call("usher:" .. name, arguments)
    return response or reject(code, message, hint or "run `carry-over` again to continue")
end

--- Runs an action of `carry-step` for each item, and returns the results.
local function steps(archive, action, items)
    local results = {}
    while #results < #items do
        local count = math.min(#items - #results, ITEMS_PER_STEP)
        local step
        repeat
            local part = table.move(items, #results + 1, #results + count, 1, json.list())
            step, count = json.encode { action = action, items = part, archive = archive }, count // 2
        until #step <= STEP_BYTES or count == 0
        local done = call("carry-step", { step }).results
        table.move(done, 1, #done, #results + 1, results)
    end
    return results
end

local function add_conflict(run, subject, found)
    local twice = conflicts.used_twice(found)
    table.insert(run.result.conflicts, conflicts.row(subject, found))
    table.move(twice, 1, #twice, #run.twice + 1, run.twice)
end

local function slices(list, size)
    local parts = {}
    for first = 1, #list, size do
        parts[#parts + 1] = table.move(list, first, math.min(#list, first + size - 1), 1, json.list())
    end
    return parts
end

-- ---- Orders -------------------------------------------------------------------------

--- Returns a unit's group with its choices, and the payments about which the provider must be asked. An order that
--- changes together with others takes them along.
---@param run CarryRun
local function group_of(run, unit)
    local group = plans.group(run.plan, run.source, unit)
    local planned, in_question = plans.choose(run.plan, run.source, unit, group, run.mistake)
    local choice = unit.answer or planned
    for _, item in ipairs(group.orders) do
        local chosen = run.chosen[item.order]
        if chosen == "keep" then choice = planned == "carry" and "keep" or "leave" end
        if chosen == "take" or chosen == "refund" then choice = "refunded" end
    end
    for _, item in ipairs(group.orders) do
        item.choice = choice == "refunded" and run.chosen[item.order] or choice
    end
    return group, choice == "unknown" and in_question or nil
end

local function count_result(run, result)
    run.result.carried = run.result.carried + result.changed
    for id, outcome in pairs(result.outcomes) do run.outcomes[id] = outcome end
end

--- Carries units over one by one, and returns those that have a conflict.
local function carry_units(run, units)
    local failed = {}
    for _, part in ipairs(slices(units, ITEMS_PER_STEP)) do
        local groups = {}
        for i, unit in ipairs(part) do groups[i], unit.in_question = group_of(run, unit) end
        for i, result in ipairs(steps(run.plan.archive, "group", groups)) do
            count_result(run, result)
            if result.conflict or part[i].in_question then failed[#failed + 1] = part[i] end
        end
        run.ctx:progress(("carried %d orders over"):format(run.result.carried))
    end
    return failed
end

--- Asks the providers whether refunds that were due have been made although the archive does not say so. Returns the
--- error's message if they cannot be asked.
local function ask_providers(run, units)
    local from = math.maxinteger
    for _, unit in ipairs(units) do
        for _, order in ipairs(unit.in_question and unit or {}) do
            from = math.min(from, run.plan.line(order.at).before.first_held_at)
        end
    end
    if from == math.maxinteger then return nil end
    run.ctx:progress "asking the payment providers about the refunds that were due"
    local refunded, message = features.first("ask_providers", from)
    if not refunded then return message end
    for _, unit in ipairs(units) do
        for _, reference in ipairs(unit.in_question or {}) do
            unit.answer = (refunded[reference] or unit.answer == "refunded") and "refunded" or "leave"
        end
    end
end

--- Tries a unit again, together with the units whose orders have yet to give up its seats. Returns its conflict.
local function carry_with_holders(run, unit)
    local group, included, first_conflict = { orders = json.list(), entries = json.list() }, {}, nil
    while unit and not included[unit] do
        local more = group_of(run, unit)
        included[unit] = true
        table.move(more.orders, 1, #more.orders, #group.orders + 1, group.orders)
        table.move(more.entries, 1, #more.entries, #group.entries + 1, group.entries)
        local result = steps(run.plan.archive, "group", { group })[1]
        count_result(run, result)
        if not result.conflict then return nil end
        first_conflict, result.conflict.group = first_conflict or result.conflict, group
        local holder = run.plan.orders[result.conflict.holder]
        unit = holder and not run.outcomes[holder.id] and holder.unit
    end
    return first_conflict
end

local function can_take_charts() return features.list("put_chart")[1] ~= nil end

--- Moves the events that the operator has chosen to the old cluster's charts. Returns why that has failed, by event.
---@param run CarryRun
local function take_charts(run)
    local problems = {}
    for event in pairs(run.plan.charts) do
        if run.chosen["event:" .. event] == "take" then
            problems[event] = steps(nil, "chart", { plans.chart_change(run.plan, event) })[1] or nil
        end
    end
    return problems
end

--- Marks the charts that the operator has chosen not to take, in this run or an earlier one.
---@param run CarryRun
local function note_kept_charts(run)
    local decisions, charts = {}, {}
    for event, chart in pairs(run.plan.charts) do
        local subject = "event:" .. event
        charts[#charts + 1] = chart
        decisions[#charts] = { subject = subject, version = plans.version(run.source, chart.after),
            outcome = run.chosen[subject] == "keep" and "kept" or nil }
    end
    for i, is_kept in ipairs(steps(nil, "decide", decisions)) do charts[i].kept = is_kept or nil end
end

---@param run CarryRun
local function carry_orders(run)
    note_kept_charts(run)
    local failed = carry_units(run, run.plan.units)
    local provider_error = ask_providers(run, failed)
    local chart_problems, waiting = take_charts(run), {} -- By now, the cancelled orders need no seats in them.
    -- By now, other orders may have made room.
    for _, unit in ipairs(carry_units(run, failed)) do
        local found = carry_with_holders(run, unit)
        if found and found.kind == "other-chart" then
            if not waiting[found.event] then table.insert(waiting, found.event) end
            waiting[found.event] = (waiting[found.event] or 0) + #unit
        elseif found then
            found.message = found.message or provider_error
            add_conflict(run, found.order, found)
        end
    end
    for _, event in ipairs(waiting) do
        add_conflict(run, "event:" .. event, { kind = "other-chart", event = event, count = waiting[event],
            chart = run.plan.charts[event].after, message = chart_problems[event], can_take = can_take_charts() })
    end
    for id, outcome in pairs(run.outcomes) do
        if outcome == "left" then table.insert(run.result.left_out, id) end
    end
    table.sort(run.result.left_out)
end

--- Lets a retry find what its request has done. One whose order is not carried over must run again.
---@param run CarryRun
local function carry_requests(run)
    for _, part in ipairs(slices(run.plan.requests, ITEMS_PER_STEP)) do
        local carried = {}
        for _, request in ipairs(plans.items(run.plan, part)) do
            if run.outcomes[request.order] == "carried" then carried[#carried + 1] = request end
        end
        steps(nil, "request", carried)
    end
end

-- ---- Everything else ----------------------------------------------------------------

--- Copies keys and jobs in parts, each of which is recorded as done.
local function copy_data(run, subject, data, overwrite)
    local function copy(name, keys, jobs)
        steps(run.plan.archive, "data", { { subject = name, version = plans.version(run.source, { keys, jobs }),
            keys = keys, jobs = jobs, overwrite = overwrite, personal = subject ~= "codes" and overwrite } })
    end
    for i, part in ipairs(slices(data.keys, ITEMS_PER_STEP)) do
        copy(("%s/keys/%d"):format(subject, i), plans.items(run.plan, part), json.list())
    end
    for i, part in ipairs(slices(data.jobs or {}, ITEMS_PER_STEP)) do
        copy(("%s/jobs/%d"):format(subject, i), json.list(), plans.items(run.plan, part, "after"))
    end
end

--- Lists a conflict that is not about an order, unless the operator has decided it.
local function report(run, subject, found)
    found.history = run.plan.archive.history -- A decision does not hold for a similar conflict of another history.
    local chosen = run.chosen[subject]
    local decision = { subject = subject, version = plans.version(run.source, found),
        outcome = chosen and (chosen == "take" and "carried" or "kept") }
    if not steps(nil, "decide", { decision })[1] then add_conflict(run, subject, found) end
end

--- Runs the features' `before_orders` or `after_orders`.
---@param run CarryRun
local function run_features(run, name)
    features.each(name, run.plan, function(action, items) return steps(nil, action, items) end,
        function(subject, found) report(run, subject, found) end)
end

---@param run CarryRun
local function report_records(run)
    for _, part in ipairs(slices(run.plan.values, ITEMS_PER_STEP)) do
        local created = {}
        for _, value in ipairs(part) do
            local change = run.plan.line(value.at)
            created[#created + 1] = not change.before and value.subject ~= "policy" and change or nil
        end
        for _, found in ipairs(steps(nil, "record_twice", created)) do
            if found then
                found.kind = "used-twice"
                report(run, "record:" .. found.name, found)
            end
        end
    end
end

--- Stores the texts for `doctor`.
---@param run CarryRun
local function note_twice(run)
    local notes = {}
    for i = 1, math.min(#run.twice, NAMED_MAX + 1) do
        notes[i] = { number = i, text = i <= NAMED_MAX and run.twice[i] or ("%d more"):format(#run.twice - NAMED_MAX) }
    end
    steps(nil, "note_twice", notes)
end

---@param run CarryRun
local function report_others(run)
    local plan, subjects = run.plan, {}
    for subject in pairs(plan.data) do subjects[#subjects + 1] = subject end
    table.sort(subjects)
    for _, subject in ipairs(subjects) do
        local data = plan.data[subject]
        if run.chosen[subject] == "take" then copy_data(run, subject, data, true) end
        report(run, subject, { kind = "data", keys = #data.keys, jobs = #data.jobs })
    end
    run_features(run, "after_orders")
    local commands = run.source.missing and put_back.add_commands(ChangeList.new(), plan)
    if commands and commands.count > 0 then report(run, "commands", { kind = "commands", text = commands:text() }) end
    if plan.archive.incomplete then
        report(run, "archive", { kind = "archive", index = plan.archive.index, message = plan.archive.incomplete })
    end
end

-- ---- The command --------------------------------------------------------------------

local function mistake_of(text, source)
    local next_index = source.restored_index + 1
    if not text then return { first = next_index, last = next_index } end
    if text == "none" then return { first = 1, last = 0 } end
    local first, last = text:match "^(%d+)%.%.(%d+)$"
    first, last = math.tointeger(first or text), math.tointeger(last or text)
    if not (first and last and first >= next_index and last >= first) then
        reject("BADARG", ("--mistake takes `none`, or log indices from %d on"):format(next_index),
            ("write %d or %d..%d"):format(next_index, next_index, next_index + 20))
    end
    return { first = first, last = last }
end

--- Returns the choices that are possible for a subject.
local function choices_for(plan, subject)
    if plan.orders[subject] then return { take = true, keep = true, refund = plan.orders[subject].at ~= nil } end
    if plan.data[subject] then return { take = true, keep = true } end
    if plan.charts[subject:match "^event:(.+)"] then return { take = can_take_charts(), keep = true } end
    for _, has_reported in ipairs(features.list "has_reported") do
        if has_reported(plan, subject) then return { keep = true } end
    end
    return { keep = subject == "archive" or subject == "commands" or subject:find "^record:." }
end

--- Returns the operator's choices by subject, or nil and which of them does not fit the plan.
local function choices_of(req, plan)
    local chosen = {}
    for _, choice in ipairs(CHOICES) do
        for _, subject in ipairs(req[choice] or {}) do
            if chosen[subject] or not choices_for(plan, subject)[choice] then
                return nil, ("--%s does not apply to '%s'"):format(choice, subject)
            end
            chosen[subject] = choice
        end
    end
    return chosen
end

local function reject_other_history(archive)
    reject("CONFLICT", ("%s has another history than the one that was restored"):format(archive),
        "put the folders of all nodes into one directory, and give that as --archive")
end

---@param run CarryRun
---@param from CarryFrom
---@return string? misfit The choice because of which nothing was done.
local function carry_archive(run, req, from)
    local result = run.result
    run.ctx:progress "reading the archive"
    local line <close>, message, code = node.later_changes(from.archive, tonumber(from.cluster, 16), from.index,
        from.backup, features.list("order_prefix")[1], from.folders)
    if not line then reject(code, message, archive_parts.UNREADABLE) end
    local plan = plans.read(line)
    if from.digest and from.digest ~= plan.archive.digest_before then reject_other_history(from.archive) end
    plan.archive.incomplete, plan.archive.history = plan.archive.incomplete or from.incomplete, from.history
    local chosen, misfit = choices_of(req, plan)
    if not chosen then return misfit end
    run.plan, run.chosen, run.outcomes = plan, chosen, {}
    steps(nil, "conflicts", { {} })
    for _, part in ipairs(slices(plan.erasures, ERASURES_PER_CALL)) do call("apply-erasures", { json.encode(part) }) end
    for _, dropped in ipairs(steps(nil, "finished_job", plan.finished_jobs)) do
        if dropped then result.finished_jobs = result.finished_jobs + 1 end
    end
    copy_data(run, "always", { keys = plan.always }, false)
    run_features(run, "before_orders")
    carry_orders(run)
    carry_requests(run)
    report_others(run)
    report_records(run)
    note_twice(run)
    result.erasures = result.erasures + #plan.erasures
    if not (result.conflicts[1] or restored.is_put_back(run.source)) then
        steps(nil, "decide", { predecessor.covering(node, from, plan.archive.index) })
    end
    result.archive_index, result.archive_time = plan.archive.index, plan.archive.time
end

---@param run CarryRun
---@param part CarryPart
---@return string? misfit
local function carry_part(run, req, part)
    local misfit
    run.mistake = part.mistake or mistake_of("none", run.source)
    if part.is_restored_history and req.mistake then run.mistake = mistake_of(req.mistake, run.source) end
    part.open(function(from) misfit = carry_archive(run, req, from) end)
    return misfit
end

local function has_choices(req)
    for _, choice in ipairs(CHOICES) do
        if (req[choice] or {})[1] then return true end
    end
    return false
end

--- Applies later choices to the histories that they fit.
---@param run CarryRun
---@param parts CarryPart[]
---@return string? misfit
local function revise_parts(run, req, parts)
    local misfit
    for _, part in ipairs(parts) do
        misfit = carry_part(run, req, part)
        if run.result.conflicts[1] then break end
    end
    return not run.plan and misfit or nil
end

--- Carries several histories over. The operator's choices concern the first that has conflicts left, and the later ones
--- wait for those.
---@param run CarryRun
---@param parts CarryPart[]
---@return string? misfit
local function carry_parts(run, req, parts)
    for _, part in ipairs(parts) do
        local done = part.subject and { subject = part.subject, version = plans.version(run.source, part.version) }
        if not (done and steps(nil, "decide", { done })[1]) then
            local misfit = carry_part(run, req, part)
            if misfit or run.result.conflicts[1] or not done then return misfit end
            done.outcome, req = "carried", {}
            steps(nil, "decide", { done })
        end
    end
    if has_choices(req) then return revise_parts(run, req, parts) end
end

--- Waits until the node can compare the store with its own history.
local function await_store()
    mandate.await(node)
    if not node.offsite() or mandate.name() ~= "live" then return end
    -- Downloads are kept in the node's own archive, which begins with a full backup.
    while node.archive().index == 0 and not node.archive().error do sleep(POLL_SECONDS) end
end

--- Makes an archive the source, for a restore that did not know of it. The archive must have the restored state.
---@param origin RestoreOrigin
local function adopt_archive(req, origin)
    archive_parts.check_path(node, req.archive)
    local line <close>, message, code = node.later_changes(req.archive, tonumber(origin.cluster, 16), origin.index,
        req.backup)
    if not line then reject(code, message, archive_parts.UNREADABLE) end
    if line(0).digest_before ~= origin.digest then reject_other_history(req.archive) end
    steps(nil, "archive_source", { { archive = req.archive, backup = req.backup } })
end

--- Returns what to carry over, and the changes in the store that this run decides. Those wait for an archive's.
local function find_source(req)
    local origin, known = node.stored(stored.origin.key), node.stored(stored.source.key)
    if req.archive and origin and not known then adopt_archive(req, origin) end
    local source = call("restore-status", { linearizable = true })
    local is_archive = source.cluster and not restored.is_put_back(source)
    if req.archive or is_archive and source.conflicts ~= 0 then return source, {} end
    await_store()
    local is_read, aside = pcall(put_back.look, node)
    if not (is_read or source.cluster) then error(aside, 0) end
    if not (is_read and aside[1]) then return source, {} end
    if is_archive or not source.cluster then
        steps(nil, "source", { { cluster = node.status().cluster, archive = node.offsite().url } })
        source = call("restore-status", { linearizable = true })
    end
    return source, aside
end

---@param aside { subject: string, version: string }[]
local function decide_aside(aside, outcome)
    for _, changes in ipairs(aside) do
        steps(nil, "decide", { { subject = changes.subject, version = changes.version, outcome = outcome } })
    end
end

--- After an archive, goes on with whatever only the store has. A store that fails stops nothing, because `doctor`
--- reports what is found there later.
---@param run CarryRun
---@param is_put_back boolean
local function carry_rest_of_store(run, is_put_back)
    await_store()
    local is_listed, lacking = pcall(put_back.look, node)
    if not (is_listed and (lacking[1] or is_put_back)) then return end
    local is_read, parts = pcall(put_back.find, node, run.source.cluster, true)
    if not (is_read and parts[1]) then return end
    steps(nil, "source", { { cluster = run.source.cluster, archive = node.offsite().url,
        missing = is_put_back and "" or nil } })
    run.source = call("restore-status", { linearizable = true })
    carry_parts(run, {}, parts)
    if not run.result.conflicts[1] then decide_aside(lacking, "carried") end
end

--- Records that the store's copies of what the archive of `restore --put-back` has need no second decision.
---@param rest? PutBackRest
local function cover_asides(rest)
    for label, index in pairs(rest and rest.asides or {}) do
        decide_aside({ { subject = "aside:" .. label, version = tostring(index) } }, "carried")
    end
end

local function conflicts_item(list)
    local texts = {}
    for i = 1, math.min(#list, NAMED_MAX // 10) do
        texts[i] = list[i].kind == "commands" and list[i].text:match ": (.*)" or list[i].subject
    end
    return { count = #list, missing = table.concat(texts, ", ") }
end

local function carry_all(ctx, req)
    local source, aside = find_source(req)
    local rest = (node.stored(stored.source.key) or {}).put_back
    local result = { carried = 0, finished_jobs = 0, erasures = 0, left_out = json.list(), conflicts = json.list() }
    if not source.cluster then
        result.message = "There is nothing to do: this cluster was not restored from an archive with later changes, "
            .. "and has found none in an off-site store."
        return result
    elseif req.abandon then
        decide_aside(aside, "left")
        cover_asides(rest)
        local from = { cluster = source.cluster, index = source.restored_index }
        steps(nil, "decide", { predecessor.covering(node, from, math.maxinteger) })
        steps(nil, "conflicts", { { count = 0 } })
        result.message = "Nothing more was carried over, and `doctor` no longer warns."
        return result
    end
    local run = { ctx = ctx, source = source, mistake = mistake_of(req.mistake, source), result = result,
        twice = {} }
    local reads_store = restored.is_put_back(source) and not req.archive
    local parts = reads_store and put_back.find(node, source.cluster, false, has_choices(req))
        or archive_parts.find(node, req, run.mistake)
    local misfit = carry_parts(run, req, parts)
    if misfit then reject("BADARG", misfit, "give one choice for a subject that `carry-over` lists") end
    if not result.conflicts[1] then
        decide_aside(aside, "carried")
        cover_asides(rest)
        if not reads_store then carry_rest_of_store(run, rest ~= nil) end
    end
    steps(nil, "conflicts", { conflicts_item(result.conflicts) })
    result.message = result.conflicts[1] and "Follow the advice for each conflict."
        or "No conflict is left. Run `jobs resume`" .. (source.events_closed > 0 and " and `reopen-sales`." or ".")
    return result
end

local is_running_unasked, was_asked, has_failed = false, false, false

local function carry_over(ctx, req)
    was_asked = true
    while is_running_unasked do sleep(POLL_SECONDS) end
    return carry_all(ctx, req)
end

--- Finishes `restore --put-back` on the node that it has made, unless a person has taken that over.
local function carry_unasked()
    local source = node.stored(stored.source.key)
    local is_due = source and source.put_back and not source.conflicts
    if not is_due or source.put_back.node ~= node.status().address or not node.status().ready then return end
    if mandate.await(node) or was_asked then return end
    is_running_unasked = true
    local is_done, result = pcall(carry_all, { progress = function() end }, {})
    is_running_unasked = false
    if is_done then
        log.info(("carried %d orders over, with %d conflicts"):format(result.carried, #result.conflicts))
    elseif not has_failed then
        log.warn("cannot carry the later changes over yet: " .. (type(result) == "table" and result.message or result))
    end
    has_failed = not is_done
end

if node.every then node.every(RETRY_MS, carry_unasked) end -- The reference generator has no node.

local function subjects(name, help)
    return { name, "string", means = "text", many = true, meta = "SUBJECT", help = help }
end

return command {
    name = "carry-over", kind = "node", group = "cluster", access = "admin",
    since = "0.4.0", response = "CarriedOver",
    summary = "Copy the sales and refunds after a restore point from the archive",
    example = "carry-over",
    description = [[After a restore, copies the orders that the old cluster created or changed later, with their ticket
        codes, ledger entries, payment attempts, codes and unfinished jobs. It also repeats later erasures, and deletes
        the restored jobs that have already run. No rule or hook runs, so nothing is mailed or refunded twice.

        A booking that the mistake changed stays as it was restored, unless its money has gone back. What cannot be
        decided is listed as a conflict, with advice. The command can be interrupted and repeated. The node needs
        memory for two more copies of the state while it reads the archive.

        If the old cluster had been put back from an image, the command reads what it has changed since from the
        off-site store, or from the archive's folders with another history. It also adds the last changes of a
        cluster that this one has replaced, if the store has them, however this one was restored or recovered.]],
    options = {
        { "mistake", "string", means = "log_range", meta = "FROM..TO",
            help = "the log entries of the mistake, or `none`; defaults to the entry after the restored one" },
        subjects("take", "use the old cluster's version of this order, data or event's chart"),
        subjects("keep", "leave this order, data or event as it is here"),
        subjects("refund", "store this order as cancelled, and pay its buyer back"),
        { "archive", "string", means = "path", meta = "DIR",
            help = "the archive on this node; defaults to the one that was restored" },
        { "backup", "string", means = "path", meta = "FILE",
            help = "the restored backup on this node, if it has moved" },
        { "abandon", "bool", help = "carry nothing more over, and end the warning of `doctor`" },
    },
    errors = {
        BADARG = "A subject or `--mistake` is invalid, or the archive needs another `backup_key`.",
        CONFLICT = "The restored history cannot be identified.",
        NOTFOUND = "The archive no longer has the restored point, or this node cannot find it.",
    },
    run = carry_over,
}
