--- Carries out the requests of a season: commands, routes, the parts' actions, `pass DURATION` and `install PLUGIN...`.
local collections = require "base.collections"
local core = require "usher.house.core"
local plugins = require "usher.house.plugins"
local script_side = require "usher.house.script_side"
local users = require "usher.house.users"

local json = core.json

local M = { ADMIN = { name = "admin", access = "admin" } }

local function user_of(who)
    if users.STAFF_ACCESS[who] then return { name = who, access = users.STAFF_ACCESS[who], staff_role = who } end
    if who == "admin" or who == "client" then return { name = who, access = who } end
    return { name = "guest", access = "client", guest = who }
end
M.user_of = user_of

--- Runs a transaction or a node command. Returns true and JSON, or false, a text and the code.
---@param season Season
---@param words string[]
---@param user table
---@return boolean ok
---@return string text
---@return string? code
function M.command(season, words, user)
    local house, command = season.house, season.commands[words[1]]
    if command and command.kind == "node" then
        local side = script_side.of(house)
        local outcome = side:finish(side:ready():call(words, user)).outcome
        return not outcome.code, outcome.code and outcome.code .. " " .. outcome.message or outcome.json, outcome.code
    end
    local ok, text_or_code, message = house.store:run(house.vm, words, house.now, user, house.accepts_comps)
    return ok, ok and text_or_code or text_or_code .. " " .. message, not ok and text_or_code or nil
end

--- Sends a write three times: as a dry run, in earnest, and again with the same ID.
local function write(season, step, seed)
    local user = user_of(step.who)
    local function run(result, ...)
        season.house.vm:seed(seed)
        result.ok, result.text, result.code = M.command(season,
            collections.append({ step.words[1], ... }, { table.unpack(step.words, 2) }), user)
        result.wrote = select(2, season.house.store:written())
        return result
    end
    user.remembers_requests = true
    step.dry_run = run({}, "--dry-run")
    local id = step.dry_run.ok and "--request=" .. seed or nil
    if id then run(step, id) else run(step) end
    step.again = step.ok and id and run({}, id) or nil
end

--- Sends a node command, and before that its dry run if it has one.
local function on_node(season, step)
    local side = script_side.of(season.house)
    local function run(result, words)
        local writes = side.writes
        result.ok, result.text, result.code = M.command(season, words, user_of(step.who))
        result.wrote = side.writes > writes or nil
        return result
    end
    for _, argument in ipairs(step.command.args) do
        if argument.name == "dry-run" and not collections.set_of(step.words)["--dry-run"] then
            step.dry_run = run({}, { step.words[1], "--dry-run", table.unpack(step.words, 2) })
        end
    end
    run(step, step.words)
end

local function route(season, step)
    local method, path, body = table.unpack(step.words)
    local user = user_of(step.who)
    local response = season.house:request(method .. " " .. path, { user = user, body = body, headers = body
        and { ["content-type"] = body:find "^{" and "application/json" or "application/x-www-form-urlencoded" } })
    step.ok, step.text = response.status < 400, response.json and response.body or tostring(response.status)
    step.failure = response.status == 500 and (response.error or response.body) or nil
end

--- Holds expire on time. Timers and jobs run at the end, as on a node that was switched off meanwhile.
local function pass(season, duration)
    local house = season.house
    house:pass(duration)
    house:run_timers()
    for _, job in ipairs(house:run_jobs()) do
        if job.error then error(("the job %s/%s: %s"):format(job.queue, job.name, job.error), 0) end
    end
    return true
end

--- The script VMs start after the last one, because each installation would restart them.
local function install(season, ...)
    local house, names = season.house, { ... }
    for _, name in ipairs(names) do
        local part = season.plugins[name] or error("there is no plugin " .. name, 0)
        plugins.store(house, part.plugin, part.settings)
        for prefix, fake in pairs(part.hosts or {}) do house:fake_http(prefix, fake) end
    end
    for _, name in ipairs(names) do
        script_side.of(house):current():configure(name, season.plugins[name].secrets or {})
    end
    season:read_commands()
    script_side.of(house):settle()
    return true
end

local ACTIONS = { pass = pass, install = install, twin = function() return true end } -- See the law `undoing`.

--- Runs a step's request, and notes the outcome in the step.
---@param season Season
---@param step SeasonStep
---@param seed integer For the IDs that it makes.
function M.send(season, step, seed)
    local name = step.words[1]
    local action = ACTIONS[name] or season.actions[name]
    step.command = not action and season.commands[name] or nil
    season.house.vm:seed(seed)
    if action then
        local has_ended, result = pcall(action, season, table.unpack(step.words, 2))
        step.ok, step.text = has_ended and result and true or false, "{}"
        step.failure = not has_ended and tostring(type(result) == "table" and result.message or result) or nil
    elseif name == name:upper() then
        route(season, step)
    elseif step.command and step.command.kind == "transaction" and not step.command.read then
        write(season, step, seed)
    elseif step.command and step.command.kind == "node" then
        on_node(season, step)
    else
        step.ok, step.text, step.code = M.command(season, step.words, user_of(step.who))
        step.wrote = false
    end
    step.response = step.ok and json.decode(step.text) or nil
end

return M
