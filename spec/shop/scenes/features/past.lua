run "set past-fare 1"
run "set past-fare 2"
local rows = run "timeline key past-fare"
assert.same({ 1, 2 }, { rows[#rows].before.value, rows[#rows].after.value })
checked.timeline = true
