--- The module that every_context_spec.lua puts into a policy and a plugin. Once it is armed, the next `fire` in the
--- chosen context calls one method of `tx`, and makes one mistake.
-- luacheck: read globals command json rule
local calls = require "calls"

local M = {}

local armed, outcome

local function fingerprint(tx)
    local parts = { tx:keys "", tx:charts(), (tx:item_counts "cap") }
    for _, event in ipairs(tx:events()) do parts[#parts + 1] = event end
    for _, order in ipairs((tx:orders {})) do parts[#parts + 1] = { order, #tx:ledger(order) } end
    for _, key in ipairs(parts[1]) do parts[#parts + 1] = tx:get(key) end
    return json.encode(parts)
end

local function message_of(problem) return tostring(type(problem) == "table" and problem.message or problem) end

--- Returns the message of the call's error, if any.
local function caught(tx, method)
    local before = fingerprint(tx)
    local is_done, problem = pcall(calls[method], tx)
    local has_changed = fingerprint(tx) ~= before
    if has_changed then table.insert(is_done and outcome.wrote or outcome.kept, method) end
    return not is_done and message_of(problem) or nil
end

local FILLER = ("x"):rep(64):rep(1000)

local function write(tx, bytes) tx:emit("filler", FILLER:sub(1, bytes)) end

local function undone(tx, f)
    local _, result = tx:attempt(function() error({ f() }) end)
    return result[1]
end

local ROOM, ROOM_STEP, CHUNK, CHUNKS = 2000, 40, 60000, 600

--- Writes until little more than ROOM bytes are left in the transaction.
local function fill(tx)
    local size, writes = CHUNK, 0
    while size > 0 and writes < CHUNKS do
        local fits = writes < 500 or undone(tx, function() write(tx, size + ROOM) return true end)
        if fits then write(tx, size) else size = size // 2 end
        writes = writes + 1
    end
    assert(size == 0, "a transaction has no limit")
end

local MISTAKES = {}

function MISTAKES.none(tx, method) outcome.error = caught(tx, method) end

function MISTAKES.fail(tx, method)
    pcall(calls[method], tx)
    error "on purpose"
end

function MISTAKES.loop(tx, method)
    pcall(calls[method], tx)
    while true do end
end

function MISTAKES.overflow(tx, method)
    pcall(calls[method], tx)
    for _ = 1, CHUNKS do write(tx, CHUNK) end
end

--- Lets every method run out of room at each of its changes in turn.
function MISTAKES.cramp(tx)
    fill(tx)
    for method in pairs(calls) do
        for used = ROOM - ROOM_STEP, 0, -ROOM_STEP do
            local message = undone(tx, function()
                write(tx, used)
                return caught(tx, method)
            end)
            if not (message or ""):find "can write at most" then break end
            outcome.cramped[method] = true
        end
    end
end

--- Does nothing unless the probe is armed for this context.
function M.fire(context, tx)
    if not armed or armed.context ~= context then return end
    local plan = armed
    armed, outcome.has_fired = nil, true
    MISTAKES[plan.mistake](tx, plan.method)
end

function M.hooks(names)
    local hooks = {}
    for _, name in ipairs(names) do hooks[name] = function(tx) M.fire(name, tx) end end
    return hooks
end

function M.rule()
    return rule { name = "probe", check = function(tx)
        M.fire("rule", tx)
        return true
    end }
end

function M.wrapper(tx, req, proceed)
    local response = proceed(req)
    M.fire("wrapper", tx)
    return response
end

--- Returns the commands OWNER-arm, OWNER-outcome, OWNER-read and OWNER-write.
function M.commands(owner)
    local function firing(context)
        return function(tx)
            M.fire(context, tx)
            return {}
        end
    end
    local function arm(_, req)
        armed, outcome = req, { wrote = {}, kept = {}, cramped = {} }
        return {}
    end
    local words = { { "context", "string" }, { "mistake", "string" }, { "method", "string" } }
    return {
        command { name = owner .. "-arm", read = "local", args = words, run = arm },
        command { name = owner .. "-outcome", read = "local", run = function() return outcome end },
        command { name = owner .. "-read", read = "local", run = firing "read" },
        command { name = owner .. "-write", access = "operator", run = firing "write" },
    }
end

return M
