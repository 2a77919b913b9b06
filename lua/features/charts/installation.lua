--- The charts of an installation. They are compared by their seats, so the format of a plan does not matter.
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"
local shapes = require "base.shapes"
local sorted_keys = require("base.collections").sorted_keys

local NAMED_CHARTS_MAX = 5

local function chart_ids(cluster)
    local ids, last = {}, nil
    repeat
        local page = cluster:ask("charts", last and "--after=" .. last)
        for _, row in ipairs(page) do
            if row.chart then ids[row.chart], last = true, row.chart end
        end
    until not (page[1] and page[#page].more)
    return ids
end

local function stored_plan(cluster, id)
    local stored = cluster:ask("chart", id, "--linearizable")
    stored.index = nil
    return stored
end

--- `arrange-chart` cannot be tried on a chart that the cluster lacks so far.
local function check_levels(arguments, levels)
    local draft <close> = native.draft(true)
    draft:run(program.join({ "add-chart", "plan" }, arguments))
    draft:run { "arrange-chart", "plan", levels }
end

---@param plan ApplyPlan
local function plan_chart(plan, id, entry, path, exists)
    local arguments = {}
    for _, option in ipairs { "hall", "sheet", "columns" } do
        arguments[#arguments + 1] = entry[option] and ("--%s=%s"):format(option, entry[option])
    end
    arguments = program.join(arguments, { "--", native.read_text(path) })
    local new = plan:ask("add-chart", exists and native.random_id() or id, "--dry-run", "--full",
        table.unpack(arguments))
    local is_same = exists and plan.same(new.plan, stored_plan(plan, id))
    local old_levels = exists and plan:ask("arrangement", id, "--linearizable").levels
    if exists and not is_same then
        program.amending(function(problem)
            problem.message = "the plan has changed, but " .. problem.message
            problem.hint = "give the new plan another ID, and then move events to it with `set-event --chart`"
        end, plan.ask, plan, "remove-chart", id, "--dry-run")
        plan:step("remove-chart", id)
    end
    if not is_same then
        plan:show("%s chart %s: %s", exists and "~" or "+", id, program.counted(new.seats, "seat"))
        for _, note in ipairs(new.notes or {}) do plan:show("    warning: %s", note) end
        plan:step("add-chart", id, table.unpack(arguments))
    end
    local levels = entry.levels or old_levels
    if old_levels and not entry.levels then plan:leave("the levels of the chart %s", id) end
    if levels and not (is_same and plan.same(levels, old_levels)) then
        check_levels(arguments, host.json.encode(levels))
        plan:show_value("~ levels of the chart " .. id, old_levels or nil, levels)
        plan:step("arrange-chart", id, host.json.encode(levels))
    end
end

---@type InstallationPart
return {
    order = 30,
    keys = function(forms)
        return { charts = forms.named(forms.sourced { hall = shapes.utf8, sheet = shapes.utf8, columns = shapes.utf8,
            levels = shapes.list(shapes.list(shapes.utf8)) }) }
    end,
    annotation = "---@field charts? table<string, string|{ source?: string, hall?: string, sheet?: string, "
        .. "columns?: string, levels?: string[][] }>",
    plan = function(plan, wanted)
        local charts, existing = wanted.charts or {}, chart_ids(plan)
        for _, id in ipairs(sorted_keys(charts)) do
            local key = "charts." .. id
            plan.file:at(key, plan_chart, plan, id, charts[id], plan.file:source(key, charts[id]), existing[id])
        end
        local others = {} -- `add-event` may have made hundreds.
        for _, id in ipairs(sorted_keys(existing)) do others[#others + 1] = not charts[id] and id or nil end
        if not others[1] then return end
        plan:leave("the chart%s %s%s", others[2] and "s" or "",
            table.concat(others, ", ", 1, math.min(#others, NAMED_CHARTS_MAX)),
            #others > NAMED_CHARTS_MAX and (" and %d more"):format(#others - NAMED_CHARTS_MAX) or "")
    end,
    pull = function(pull, described)
        described.charts = {}
        for id in pairs(chart_ids(pull)) do
            local name = id:gsub("[^%w_-]", function(character) return ("%%%02X"):format(character:byte()) end)
            local path, levels = ("charts/%s.json"):format(name), pull:ask("arrangement", id).levels
            pull:write(path, host.json.encode(stored_plan(pull, id)):gsub('},({"%l)', "},\n%1") .. "\n")
            described.charts[id] = levels and { source = path, levels = levels } or path
        end
    end,
}
