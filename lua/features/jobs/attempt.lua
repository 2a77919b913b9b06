--- Runs one attempt of a durable job. Node scripts, plugins and the handlers of tests share this module.
local DELAY_MS_MAX = 3650 * 86400000
local PERMANENT_MAIL_ERRORS = { DENIED = true, BADARG = true, TOOBIG = true }

--- Returns a delay in milliseconds, or nil if it is invalid. `delay` is text such as "30s".
local function delay_ms(delay)
    local ms = type(delay) == "string" and delay:find "%a$" and require("base.codecs").duration(delay)
    return ms and ms >= 0 and ms <= DELAY_MS_MAX and ms or nil
end

--- Returns the message of an error, which may be a string or a table with `message`, as valid UTF-8 of at most 1,000
--- bytes.
local function message_of(problem)
    local text = tostring(type(problem) == "table" and problem.message or problem)
    local is_valid, invalid_at = utf8.len(text)
    if not is_valid then text = text:sub(1, invalid_at - 1) end -- Keep only the valid prefix.
    -- Truncate to 1,000 bytes. The pattern matches a multibyte character at the end. Remove it if it is incomplete.
    return text:sub(1, 1000):gsub("[\xC0-\xFF][\x80-\xBF]*$", function(last)
        return utf8.len(last) and last or ""
    end)
end

--- Calls `handler(job)`. The attempt fails if the handler raises an error or returns `nil, message`.
---@param handler fun(job: RunningJob): any
---@param job table The job's `id`, `queue`, `name`, `data` and `attempt`.
---@return { error: string?, last: boolean?, repeat_ms: integer? } outcome The fields that `finish-jobs` expects.
return function(handler, job)
    local outcome, methods = {}, {}
    function methods.give_up(_, reason)
        outcome.error, outcome.last = message_of(reason or "the handler gave up"), true
    end
    function methods.mail_failed(_, problem, code, options)
        if PERMANENT_MAIL_ERRORS[code] and options and options.discard then return end
        -- The relay's reply may contain the address, and `forget` does not erase the errors of jobs.
        outcome.error = message_of((tostring(problem):gsub("%S+@%S+", "[address]")))
        outcome.last = PERMANENT_MAIL_ERRORS[code]
    end
    function methods.repeat_after(_, delay)
        outcome.repeat_ms = delay_ms(delay)
            or error('job:repeat_after takes a duration such as "30s"', 2)
    end
    local ok, result, message = pcall(handler, setmetatable(job, { __index = methods }))
    if not ok then
        outcome.error = outcome.error or message_of(result)
    elseif not result and type(message) == "string" then
        outcome.error = outcome.error or message_of(message)
    end
    return outcome
end
