--- The check of `doctor` that names unfinished runs. It does not warn, because a script may fail on purpose.
local health = require "base.health"

local function check()
    local open = {}
    for _, run in ipairs(usher.call("usher:runs", "--local", "--limit", "200") or {}) do
        if (run.outcome == "unfinished" or run.outcome == "failed") and run.writes > 0 then open[#open + 1] = run end
    end
    return open[1] and health.row("runs", "ok", ("run %d of `%s`%s not finished"):format(open[1].run, open[1].script,
        open[2] and (" and %d more are"):format(#open - 1) or " is"),
        "see `usher runs`; `usher run --resume` finishes a script, and a job resumes by itself")
end

return { order = 85, check }
