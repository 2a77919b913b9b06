--- The set-up that staff_roles_spec.lua shares with the shop's spec of that name.
local assert = require "luassert"
local plugin_cluster = require "spec.support.plugin_cluster"

local PLUGIN = [[
local function who(_, req) return { body = req.user } end
return plugin { name = "desk", page = %s, routes = {
    { "GET", "/door", staff_role = "door", run = who }, { "GET", "/cashier", access = "client", run = who },
    { "GET", "/manager", run = who }, { "GET", "/none", access = "admin", run = who } },
    commands = { command { name = "leader-sees", access = "operator", staff_role = "door",
        run = function(tx)
            return { access = tx.user.access, role = tx.user.staff_role, roles = #tx.user.roles }
        end } } }
]]
local clients = {}

local c, root, follower

local function connect(i, name)
    local client = c:connect(i, 30)
    assert(client:call("AUTH", name, "secret"))
    return client
end

-- Returns the error code of a command that a role sends, or "OK".
local function outcome(role, ...)
    local reply, why = clients[role]:call(...)
    return reply and "OK" or why:match "^%u+"
end

---@param page string? The section `page` of the plugin, as Lua text.
local function open(page)
    c = plugin_cluster.new { n = 2, start = false, profile = [[users = {
        root = { password = "secret", access = "admin" }, desk = { password = "secret", access = "operator" },
        door = { password = "secret", staff_role = "door" },
        cashier = { password = "secret", staff_role = "cashier", roles = { "house" } },
        manager = { password = "secret", staff_role = "manager" },
        named = { password = "secret", access = "client", roles = { "manager" } } },
        scripts = { "]] .. require("luv").cwd() .. '/spec/functional/access/forwarding_script.lua" }' }
    c:start(1)
    c:start(2)
    root = plugin_cluster.log_in(c, "root", "secret")
    plugin_cluster.install(c, "desk", PLUGIN:format(page or "nil"), root)
    root("add-event", "1", '[{"row":"A","seats":20}]')
    follower = root("status").role == "leader" and 2 or 1
    for _, name in ipairs { "door", "cashier", "manager", "desk", "named", "root" } do
        clients[name] = connect(follower, name)
    end
    return c, root, follower
end

local function close()
    for _, client in pairs(clients) do client:close() end
    c:close()
end

return { clients = clients, outcome = outcome, open = open, close = close }
