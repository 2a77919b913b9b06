local page = run "feed"
while page.more do page = run("feed " .. page.cursor) end
local order = run "book $event ann A1".order
check("feed " .. page.cursor, { more = false, reset = false, orders = { { order = order, status = "booked" } } })
