--- The set-up that explorer_spec.lua shares with the shop's spec of that name.
local explorer = require "usher.house.explorer"

local REWARD = [[commands = { command { name = "reward",
    args = { { "event", "event" }, { "customer", "customer" }, { "seat", "seat" } }, run = function(tx, req)
        if tx:get(req.customer) ~= "earned" then deny "buy a ticket first" end
        tx:set(req.customer, "used")
        return tx:book { customer = req.customer, seats = { req.seat }, price = 0 }
    end } }, hooks = { %s
    booked = function(tx, order) tx:set(order.customer, tx:get(order.customer) or "earned") end }]]

local function policy(fields) return ('local rules = require "usher.rules"\nreturn policy { %s }'):format(fields) end

--- Returns the sorted names of the findings, and the report.
local function explore(fields, options)
    options = options or {}
    options.policy, options.depth, options.walks = policy(fields), options.depth or 2, options.walks or 0
    local report, findings, search = explorer.run(options)
    local names = {}
    for i, finding in ipairs(findings) do names[i] = finding.name end
    table.sort(names)
    return names, report, search
end

return { policy = policy, explore = explore, REWARD = REWARD }
