--- Answers each roll call for the runs that are going on this node (features/runs/survey.lua). It has no commands.
local node = ...
local stored = node.require "features.runs.stored"

local TICK_MS = 250

local answered = {} -- The last roll call, by the token of a run.

local function answer()
    local before = answered
    answered = {}
    for _, run in ipairs(node.runs()) do
        local number = node.stored(stored.roll_call.key)
        local is_new = before[run.token] ~= number
        local code = is_new and select(3, usher.call("usher:record-run", "answer", json.encode(run)))
        if not code or code == "CONFLICT" then answered[run.token] = number end
    end
end

if node.every then node.every(TICK_MS, answer) end

return {}
