local order = book()
local code = run("tickets " .. order).tickets[1].code
local scan = ("scan %s --event %s"):format(code, run("ticket " .. code).event)
check(scan, { ticket = { seat = "A1" } })
refused(scan, "^CONFLICT")
run("reissue " .. order)
assert.not_equal(code, run("tickets " .. order).tickets[1].code)
