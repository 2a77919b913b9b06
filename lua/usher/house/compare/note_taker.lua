--- The policy as which usher/house/compare/specs.lua runs a spec. It stands in for busted and `usher.test`, and notes
--- each house with its requests. No request runs, so a test that computes with a response ends there.
-- luacheck: read globals json policy command
local OPTIONS = { "rows", "areas", "charts", "events", "orders", "kv", "now", "user", "plugins", "setup", "types",
    "codes", "price_list" }

--- Stands for a value that is not known here. It can be called and indexed.
local anything = {}
setmetatable(anything, { __index = function(_, key) return type(key) == "string" and anything or nil end,
    __call = function() return anything end })

local function new_house(noted, user)
    local house = {}
    local function note(step)
        if pcall(json.encode, step) then table.insert(noted.steps, step) end
    end
    local function send(_, line, options)
        note { line = line, user = type(options) == "table" and rawget(options, "user") or user }
        local reference = "$#" .. #noted.steps -- The order that this step makes.
        return setmetatable({ id = reference, order = reference }, getmetatable(anything))
    end
    house.grants, house.refuses, house.run, house.says = send, send, send, send
    function house.pass(_, duration) note { pass = tostring(duration) } end
    function house.at(_, time) note { at = time } end
    function house.play(_, script)
        note { script = script }
        return house
    end
    function house.as(_, other)
        return new_house(noted, { access = other.access or "client", roles = other.roles, guest = other.guest })
    end
    return setmetatable(house, getmetatable(anything))
end

local function take_notes()
    local notes, set_ups, modules = json.list {}, {}, {}
    local function house(options)
        local noted = { options = {}, steps = json.list {} }
        for _, key in ipairs(OPTIONS) do
            if pcall(json.encode, options[key]) then noted.options[key] = options[key] end
        end
        notes[#notes + 1] = noted
        return new_house(noted)
    end
    local function describe(_, body)
        local outer = #set_ups
        pcall(body)
        for i = #set_ups, outer + 1, -1 do set_ups[i] = nil end
    end
    local function it(_, body)
        for _, set_up in ipairs(set_ups) do pcall(set_up) end
        pcall(body)
    end
    local globals = { describe = describe, context = describe, it = it, test = it, setup = pcall, lazy_setup = pcall,
        before_each = function(set_up) set_ups[#set_ups + 1] = set_up end,
        assert = setmetatable({}, { __index = anything, __call = function(_, ...) return ... end }),
        ipairs = ipairs, pairs = pairs, next = next, select = select, tostring = tostring, tonumber = tonumber,
        type = type, pcall = pcall, error = error, setmetatable = setmetatable, string = string, table = table,
        math = math }
    setmetatable(globals, getmetatable(anything))
    modules["usher.test"] = setmetatable({ house = house, property = house, json = json }, getmetatable(anything))
    function globals.require(name)
        if modules[name] == nil then
            local is_found, module = pcall(require, "theirs.modules." .. name)
            modules[name] = is_found and module(globals, name) or anything
        end
        return modules[name]
    end
    local _, returned = pcall(require "theirs.main", globals)
    if type(returned) == "table" then house(returned) end
    return { notes = json.encode(notes) }
end

return policy { commands = { command { name = "take-notes", run = take_notes } } }
