--- Answers the frame `approve` of a paused script. It runs the script once more, silently and on a copy of the state,
--- shows what that has changed, and asks.
local gate = require "console.gate"
local json = require("base.host").json
local native = require "console.native"
local options = require "console.scripts.options"
local printable = require("console.debugger.text").printable
local program = require "console.program"
local progress_line = require "console.output.progress_line"
local review = require "console.scripts.review"
local samples = require "console.scripts.samples"
local script_queries = require "features.export.script_queries"
local script_streams = require "console.scripts.streams"

local TIME_MAX_MS = 20000
local TOO_LONG = ("it takes longer than %d seconds; --review waits for all of it"):format(TIME_MAX_MS // 1000)
local NO_PRINTER = { error_output = function() end }

---@class Preview
---@field amounts table<string, integer>
---@field titles table<string, string> By the name of an amount.
---@field samples PreviewSamples
---@field doubt? string Why it may not show what the script will do.
---@field skipped? string A node command that it could not try.
---@field failure? string How the script ends, unless it succeeds.
---@field has_copy? boolean

local function note_ending(preview, status, problem)
    if status == program.DONE or preview.doubt then return end
    local text = problem and problem.message or ("it exits with status %d"):format(status)
    if status < 0 or not preview.has_copy then
        preview.doubt = text
    elseif preview.skipped then
        preview.doubt = ("it cannot try `%s`, and then fails: %s"):format(preview.skipped, text)
    else
        preview.failure = text
    end
end

---@param preview Preview
local function execute(preview, o, paused, script, shared)
    local connection <close> = paused:another()
    local trial, started_ms = options.attach(script.line, script, { preview = true }), native.now_ms()
    trial.dry_run = true
    local streams <close> = script_streams.new(trial, NO_PRINTER, nil, shared)
    local progress <close> = progress_line.start "making a preview (seconds)"
    local hooks = { close_on_interrupt = true, activity = "copying the state for a preview" }
    streams.shares_input = true
    function streams.on_stall(path) preview.doubt = path .. " is unfinished or too long" end
    function hooks.on_frame(kind, text)
        if not native.was_interrupted() then progress:update((native.now_ms() - started_ms) // 1000 | 0) end
        if kind == "amounts" then
            review.add(preview.amounts, text)
        elseif kind == "sample" then
            preview.samples:add(json.decode(text))
        elseif kind == "title" then
            review.add_title(preview.titles, text)
        elseif kind == "copied" then -- The copy's time depends on the state and the load, and not on the script.
            preview.has_copy, hooks.activity = true, nil
            hooks.deadline_ms = not script.line.review and native.now_ms() + TIME_MAX_MS or nil
        elseif kind == "doubt" or kind == "skipped" then
            preview[kind] = preview[kind] or text
        else
            streams:serve(connection, kind, text)
        end
    end
    local status, problem = script_queries.run_script(o, connection, trial, hooks)
    if status < 0 and native.now_ms() > (hooks.deadline_ms or math.huge) then preview.doubt = TOO_LONG end
    note_ending(preview, status, problem)
    return true
end

local function show(preview, notes)
    local parts = { preview.samples:text() }
    if next(preview.amounts) or not preview.doubt then
        table.insert(parts, review.summary(preview.amounts, "The preview", preview.titles))
    end
    parts[#parts + 1] = preview.failure and "Then the script fails: " .. printable(preview.failure)
    parts[#parts + 1] = preview.doubt and ("The preview is incomplete: %s."):format(printable(preview.doubt))
    for _, note in ipairs(notes) do table.insert(parts, (printable(note))) end
    gate.tell(program.fitted(table.concat(parts, "\n"), gate.screen()))
end

local function has_effect(preview)
    for name in pairs(preview.amounts) do
        if not name:find "^rejected " then return true end
    end
    return false
end

--- Returns the answer, or raises a Problem.
---@param o Invocation
---@param paused Connection The connection of the paused script.
---@param script ScriptFile
---@param shared SharedInput
---@param request ApprovalRequest
---@return { yes: boolean, agreed?: table<string, integer> }
return function(o, paused, script, shared, request)
    local preview = { amounts = {}, titles = {}, samples = samples.new() } ---@type Preview
    local _, problem = program.try(execute, preview, o, paused, script, shared)
    if native.was_interrupted() then return { yes = false } end
    if problem then preview.doubt = problem.message end
    show(preview, request.notes)
    if preview.failure and not preview.doubt and not has_effect(preview) then
        program.fail("CONFLICT", "the script fails in the preview without a successful write, so nothing was changed")
    end
    local agreed = not preview.doubt and preview.amounts or nil
    if assert(script.line).yes then
        if agreed and not preview.failure then return { yes = true, agreed = agreed } end
        program.fail("CONFLICT", "the preview has not succeeded, so nothing was changed",
            "to be asked, run it at a terminal without --yes")
    end
    local start = request.may_repeat and "Start from the beginning, which may repeat writes" or "Run it"
    local bound = agreed and "and stop before it does more than this" or "although it may do more than is shown"
    return { yes = gate.confirm_script(paused, ("%s, %s?"):format(start, bound)), agreed = agreed }
end
