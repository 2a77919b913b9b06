--- Runs a venue whose admin gets alarms through a real relay.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local json = require "cjson"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local M = {}

local Venue = {}
Venue.__index = Venue

-- These depend on the machine that runs the specs.
M.IGNORED = "fsync,disk,memory,lua,lag"

local ELECTION_MS = 1500 -- A busy machine must cause no election, because `pass` would make days of it.

--- A payment provider whose key is a setting.
local PROVIDER = [[
return plugin(require("usher.payments").definition {
    name = "acme", label = "Card", settings = { key = { "string", default = "good", help = "the key" } },
    ping = function(ctx) assert(ctx.settings.key == "good", "status 401: invalid API key") end,
    start = function(_, attempt) return { reference = "c" .. attempt.payment, url = "https://pay.example/" } end,
    fetch = function() return { status = "open" } end,
})]]

function Venue:start_relay()
    self.relay = process.start({ "/usr/bin/python3", "spec/support/mail_relay.py", tostring(self.relay_port) },
        { out = ("%s/relay-%f.out"):format(self.c.dir, process.now()) })
    self.read_count = 0
    self.relay:await_ready()
end

--- Returns whether every status report that the `doctor` of node i would use names that version of the policy.
local function is_reported(c, i, version)
    for _, member in ipairs(c:must(i, "status", "--cluster")) do
        if member.reachable and member.policy ~= version then return false end
    end
    return true
end

--- Waits for the status reports too. `pass` skips minutes, so a report that is a second old would delay the end of an
--- alarm by several checks.
function Venue:deploy(fields)
    local c = self.c
    local version = c:must(c:leader(), "deploy-policy",
        ("return policy { price = function() return 2500 end, %s }"):format(fields or "")).version
    c:catch_up()
    for i = 1, c.n do
        process.wait_for("reports of the new policy", 30, function()
            return not c:running(i) or is_reported(c, i, version)
        end)
    end
end

function Venue:install(name, source)
    local path = ("%s/%s"):format(self.c.dir, name)
    assert(os.execute(("mkdir -p '%s'"):format(path)))
    cluster.write(path .. "/plugin.lua", source)
    local status, out, err = self.c:run("plugin", "install", path, "--yes", "--no-test", "--force")
    assert(status == 0, out .. err)
end

--- Returns the mails since the last call, each as "SUBJECT\nTEXT".
---@return string[]
function Venue:mails()
    local all = {}
    for line in self.relay:output():gmatch "\n({[^\n]*)" do
        local mail = json.decode(line)
        all[#all + 1] = mail.headers.subject .. "\n" .. mail.parts[1].content
    end
    local new = table.move(all, self.read_count + 1, #all, 1, {})
    self.read_count = #all
    return new
end

--- Lets every running node check `count` times, `minutes` apart, and returns the mails.
function Venue:pass(count, minutes)
    for _ = 1, count do
        for i = 1, self.c.n do
            if self.c:running(i) then self.c:must(i, "alarms-check", "--minutes", tostring(minutes or 1)) end
        end
    end
    return self:mails()
end

--- Returns the texts of a node's alarms, as the banner shows them.
function Venue:banner(i)
    local texts = {}
    for k, alarm in ipairs(self.c:must(i or 1, "alarms").alarms) do texts[k] = alarm.text end
    return table.concat(texts, "\n")
end

function Venue:close()
    self.relay:kill()
    shim.close(self.c)
end

--- Starts `n` nodes that sell the event 1.
function M.start(n)
    return cluster.set_up(function()
        local port = cluster.free_port(n)
        local self = setmetatable({ relay_port = cluster.free_port(), web = curl.new(port) }, Venue)
        local c = shim.new { n = n, profile = ([[web = { listen = "localhost:%d", shop = { name = "Playhouse" } },
            mail = { relay = "smtp://127.0.0.1:%d", from = "tickets@venue.example", tls = "none" },
            election_timeout_ms = %d]]):format(port, self.relay_port, n > 1 and ELECTION_MS or 500) }
        self.c = c
        self:start_relay()
        process.wait_for("feature level 5", 30, function() return c:must(1, "status").feature_level >= 5 end)
        c:must(1, "settings-set", "alarms.ignore=" .. M.IGNORED)
        self:deploy()
        c:must(1, "add-event", "1", "A 1-90", "--currency", "EUR")
        c:must(1, "invite", "ann", "--access", "admin", "--email", "ann@venue.example")
        c:must(1, "invite", "carl", "--staff-role", "cashier", "--email", "carl@venue.example")
        c:must(1, "backup", "first")
        self:install("acme", PROVIDER)
        c:catch_up()
        return self
    end)
end

return M
