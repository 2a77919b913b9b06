--- Tells the user of a deployment how many bookings break a rule that must hold always. It runs in the client.
local host = require "base.host"
local program = require "console.program"

---@param send fun(words: string[]): string Runs a command, and returns JSON or raises a Problem.
---@param advice? string How to list them.
return function(send, advice)
    local orders, count, page, failure = {}, 0, {}, nil
    repeat
        local text = program.try(send,
            { "usher:broken-rules", "--linearizable", page.next and "--after=" .. page.next })
        if not text then return program.note "run `usher broken-rules` to see which bookings break a rule" end
        page = host.json.decode(text)
        for _, one in ipairs(page.bookings) do
            failure = failure or one.failed and one
            if not (one.observes or one.failed or orders[one.order]) then count, orders[one.order] = count + 1, true end
        end
    until not page.next
    if failure then
        program.note((("warning: the rule %s fails for the booking %s: %s"):format(failure.rule, failure.order,
            failure.message):gsub("%c", "?")))
    end
    if count == 0 then return end
    program.note(("%s already %s a rule that must hold always; %s"):format(program.counted(count, "booking"),
        count == 1 and "breaks" or "break", advice or "`usher broken-rules` lists them"))
end
