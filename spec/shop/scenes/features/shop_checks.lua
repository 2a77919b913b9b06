-- Specs: alarms online_payments
local json = require "cjson"
local process = require "spec.support.process"

run "set-event $event --rules hasty"
process.wait_for("doctor finds the short holds", 30, function()
    local rows = json.encode(run "doctor")
    return rows:find("too soon to pay", 1, true), rows
end)
run "close-event $event"
checked.doctor = true
