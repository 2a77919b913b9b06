--- Prepares a client script, or the handlers of node scripts, for debugging on a scratch copy. Each run is in a child
--- process, so the copy does not change. It writes no files either.
local program = require "console.program"
local script_file = require "console.scripts.file"
local script_files = require "usher.house.script_files"
local scripts = require "console.scratch.scripts"
local text = require "console.debugger.text"

local M = {}

local REGISTERS_HANDLER = { on = true, on_job = true, every = true }

local function read_file(path)
    local file <close> = io.open(path)
    return file and file:read "a"
end

--- For each first word of a line to debug, its arguments and a function that returns the function that runs it.
---@type table<string, { usage: string, prepare: fun(on: ScratchScripts, args: string[], input?: string): function }>
M.ACTIONS = {}

M.ACTIONS.run = { usage = "SCRIPT [ARG...]", prepare = function(on, args, input)
    local script, texts = script_file.read(args), {}
    for path in pairs(script.named) do texts[path] = read_file(path) end -- Every run must read the same.
    return function()
        local files = script_files.new(script.named, input, function(path) return texts[path] end)
        local status, problem = on:run_client(script, function(kind, frame) return files:frame(kind, frame) end)
        return problem and error(problem) or ("ended with status %d"):format(status)
    end
end }

M.ACTIONS.load = { usage = "FILE", prepare = function(on, args)
    local script = script_file.read(args)
    return function() on:load(script) end
end }

M.ACTIONS.fire = { usage = "HOOK [JSON]",
    prepare = function(on, args) return function() on:fire(args[1], args[2]) end end }

M.ACTIONS.pass = { usage = "DURATION", prepare = function(on, args) return function() on:pass(args[1]) end end }

M.ACTIONS.hooks = { usage = "COMMAND [ARG...]", prepare = function(on, args)
    if not on.loaded[1] then program.fail("CONFLICT", "no node script is loaded", "type `load FILE` first") end
    return function()
        if on.commands[args[1]] then return "responded with " .. on:call(args) end
        on:with_hooks(function()
            local ok, code, message, hint = on.copy:run(args)
            if not ok then program.fail(code, "the command was rejected: " .. message, hint) end
        end)
    end
end }

---@param copy ScratchCopy
---@param words string[] One of ACTIONS, and its arguments.
---@param input? string A client script's standard input.
---@return DebugTarget
function M.on_copy(copy, words, input)
    local on, action = scripts.of(copy), M.ACTIONS[words[1]]
    if not words[2] then program.fail("BADARG", ("usage: debug %s %s"):format(words[1], action.usage)) end
    local run = action.prepare(on, program.from(words, 2), input)
    on:side() -- Starting the host is slow, and is no part of the trace.
    return { subject = "script", description = { "On a private copy: " .. text.command(words) }, sources = {},
        run = function()
            local _ <close> = copy:begin "debug"
            function on.note() end
            local ending, problem = program.try(run)
            return problem and { failure = text.error(problem) } or { response = ending or "ended" }
        end }
end

--- Prepares a script for debugging on a copy of the cluster's state.
---@param words string[] The script's path and arguments.
---@param on? string[] For a node script, what sets off its handlers: a command, "start", "fire ..." or "pass ...".
---@param input? string
---@return DebugTarget
function M.on_cluster(words, on, input)
    local script = script_file.read(words)
    for name in ("\n" .. script.text):gmatch "\n([%a_]+)%s*%(" do
        if not on and REGISTERS_HANDLER[name] then
            program.fail("BADARG", script.name .. " is a node script, so say what sets off its handlers",
                "for example, put --on 'book 1 ann A1' or --on 'pass 1d' before its name")
        end
    end
    local user = require("console.debugger.window").call "usher:whoami"
    local copy = require("console.scratch.copy").download { name = user.name, access = user.access, roles = user.roles }
    if not on or on[1] == "start" then
        return M.on_copy(copy, program.join({ on and "load" or "run" }, words), input)
    end
    local _ <close> = copy:begin "load"
    scripts.of(copy):load(script)
    return M.on_copy(copy, M.ACTIONS[on[1]] and on or program.join({ "hooks" }, on))
end

return M
