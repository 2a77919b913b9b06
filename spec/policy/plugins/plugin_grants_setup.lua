--- The set-up that plugin_grants_spec.lua shares with the shop's spec of that name.
local test = require "usher.test"

local POLICY = [[local rules = require "usher.rules"
return policy { %s price = rules.price_zones { default = { 1000, child = 500 } },
    rulesets = { later = { rules = { rules.window { from = "2026-02-01 10:00", to = "2026-03-01 10:00" } } },
        presale = { rules = { rules.window { to = "2026-02-01 10:00", codes = { "FAN" } } } } } }]]
local EARLY = [[grants = { early_access = function(_, customer, _, opens_at)
    return customer == "ann" and opens_at - 2 * 86400000 or nil end }]]
local KEEP = [[if x then return tx:release_kept(tx:order(x)) end
    return tx:keep_seats { customer = "ann", expires_at = tx.now + 20 * 86400000,
        seats = { { event = "later", seat = "A1" }, { event = "presale", seat = "A1" } }, %s }]]

local house

---@param fields string? Further fields of the policy, each followed by a comma.
local function begin_case(fields)
    house = test.house { policy = POLICY:format(fields or ""), rows = { "A: ........" }, now = "2026-01-01 10:00",
        events = { ["1"] = {}, ["2"] = {}, later = { rules = "later" }, presale = { rules = "presale" } } }
    return house
end

local function source(name, parts) return ('return plugin { name = %q, %s }'):format(name, parts) end

--- Installs a plugin whose command of the same name runs `body` with the argument `x`. Returns its permissions.
local function install(name, needs, body)
    local command = ([[command { name = %q, args = { { "x", "string", optional = true } },
        run = function(tx, req) local x = req.x %s end }]]):format(name, body)
    local text = source(name, ("needs = { tx = { %s } }, commands = { %s }"):format(needs, command))
    return table.concat(house:install(text).permissions, "\n")
end

local function install_grants(text) return table.concat(house:install(source("club", text)).permissions, "\n") end

local function refused(text, message)
    house:refuses({ "install-plugin", require "cjson".encode { ["plugin.lua"] = text }, "--yes" },
        { code = "BADARG", message = message })
end

local function keeper(name, more) install(name, '"keep_seats", "release_kept"', KEEP:format(more or "")) end

return {
    POLICY = POLICY, begin_case = begin_case, source = source, install = install, install_grants = install_grants,
    refused = refused, EARLY = EARLY, keeper = keeper,
}
