--- Sets up the Lua VM of a client script for a dry run. Transaction commands then run on a copy of the state. Other
--- actions with side effects, such as HTTP requests and mails, are skipped and listed in the output.
local Run = require "node.scripts.runs.run"
local calls = require "node.scripts.runs.calls"
local money = require "usher.money"
local settlement_text = require "node.settlement_text"
local shell_word = require "base.shell_word"

local COLUMNS = '["action","command","changes","money","jobs"]'
local WORD_CHARACTERS_MAX = 200

--- Formats arguments as a command line. A long or binary argument is replaced by its size.
local function command_line(...)
    local words = table.pack(...)
    if words[2] == Run.OPTION then words = table.pack(words[1], select(4, ...)) end
    for i = 1, words.n do
        local word = tostring(words[i])
        local characters = utf8.len(word) -- This is nil if the word is not valid UTF-8.
        if not characters or characters > WORD_CHARACTERS_MAX then
            word = ("<%d bytes>"):format(#word)
        else
            word = shell_word(word, true)
        end
        words[i] = word
    end
    return table.concat(words, " ", 1, words.n)
end

--- Waits until this node has applied every write that was acknowledged so far, and then returns a copy of the state.
--- Raises an error on failure.
local function copy_state(context)
    -- The two `events` queries serve only to wait. The leader responds to the first one. The second one runs on this
    -- node, and waits until the node has caught up with the log index of the leader's response.
    local result, message, code, hint = context.host.call("usher:events", "--linearizable")
    if result then result, message, code, hint = context.host.call("usher:events") end
    if result then result, message, code, hint = context.copy_state() end
    return result or error({ code = code, message = message, hint = hint }, 0)
end

--- Describes the money that a response says has moved, if any.
local function money_text(response)
    local _, settlement = settlement_text.split(response)
    if not settlement then return nil end
    local parts = { (settlement_text.of(settlement)) }
    if settlement.elsewhere ~= 0 then
        parts[#parts + 1] = ("%s%s is %s outside Usher"):format(
            money.decimal(math.abs(settlement.elsewhere), settlement.currency),
            settlement.currency and " " .. settlement.currency or "", settlement.elsewhere > 0 and "paid" or "refunded")
    end
    return parts[1] and table.concat(parts, "; ")
end

--- Returns a function that lists the jobs that the copy has gained since its last call, as in "2 mail/send".
local function job_counter(context, copy)
    local waiting = {}
    local function added()
        local parts, outcome, before = {}, context.copy_call(copy, "usher:jobs"), waiting
        waiting = {}
        for _, row in ipairs(outcome and outcome.response or {}) do
            local count = row.waiting - (before[row.queue] or 0)
            waiting[row.queue], parts[#parts + 1] = row.waiting, count > 0 and count .. " " .. row.queue or nil
        end
        return parts[1] and table.concat(parts, ", ")
    end
    added()
    return added
end

---@param context ClientScriptContext
---@return function call Runs a command on the copy without listing it.
return function(context)
    local host, copy = context.host, copy_state(context)
    local call_node, added_jobs = host.call, job_counter(context, copy)

    local preview = context.options.preview and require "node.scripts.preview"
    local prepare, report
    if preview then prepare, report = preview.sampler(context, copy) end

    local function list(row, outcome, ...)
        row.command = command_line(...)
        if report then
            row.words = { ... }
            return report((...), row, outcome)
        end
        host.emit("columns", COLUMNS, "")
        host.emit("row", json.encode(row), "")
    end
    local function measure(amounts)
        if amounts and (preview or context.options.review) then host.emit("amounts", json.encode(amounts), "") end
    end
    local function skip(name, ...)
        measure { ["untried " .. (host.define(name) or { name = name }).name] = 1 }
        list({ action = "skip", changes = "" }, nil, name, ...)
    end

    function host.call(name, ...)
        local kind, treatment = context.command_kind(name)
        if treatment == "run" then return call_node(name, ...) end
        if treatment then return require(treatment)((name:lower():gsub("^usher:", "")), ...) end
        if kind == "built-in" or kind == "custom" then
            if calls.only_reads(name, ...) then return call_node(name, ...) end
            skip(name, ...)
            if preview then host.emit("skipped", name, "") end
            return { dry_run = true }
        end
        if prepare then prepare(name) end
        local outcome, message, code, hint = context.copy_call(copy, name, ...)
        if not outcome and kind ~= "read" and not Run.is_stop(message) then
            measure { [("rejected %s (%s)"):format(name, code)] = 1 }
            local why = preview and (hint or "") ~= "" and message .. "; " .. hint or message
            list({ action = "reject", changes = code .. " " .. Run.as_utf8(why) }, nil, name, ...)
        end
        if not outcome then return nil, message, code, hint end
        measure(outcome.amounts)
        if outcome.changes or preview and outcome.amounts then
            list({ action = "write", changes = outcome.changes, money = money_text(outcome.response),
                jobs = added_jobs() }, outcome, name, ...)
        end
        return outcome.response
    end

    function host.http(method, url)
        skip("http", method, url)
        return 200, "", ""
    end

    function host.mail(_, _, _, _, ...)
        skip("mail", ...)
        return true
    end

    function host.append(file, text)
        skip("append", file, text)
        return true
    end

    if preview then preview.silence(host) end
    return function(...)
        local outcome, message, code, hint = context.copy_call(copy, ...)
        return outcome and outcome.response, message, code, hint
    end
end
