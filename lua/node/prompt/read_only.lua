--- Makes a console session refuse writes (docs/program/console.md#look-without-changing-anything). A command that is
--- not declared to change nothing counts as a write.
local declared = require "console.declared"
local reject = require("base.errors").reject
local request_words = require "base.request_words"

local M = {}

local is_on ---@type boolean? It is nil until the host's functions have been replaced.

local function refuse(name)
    reject("NOPERM", ("this session is read-only, so `%s` was not run"):format(name),
        "try it after `scratch`, or allow writes with `read-only off`")
end

--- The word may also be the value of another option.
local function is_dry_run(definition, words)
    local is_value = {}
    for _, value in ipairs(request_words.values(definition, words)) do is_value[value.position] = true end
    for i = 2, #words do
        if words[i] == "--dry-run" and not is_value[i] then return true end
    end
    return false
end

local function only_reads(host, definition, words)
    if definition.read or definition.read_only or definition.about_node == "reports" then return true end
    if definition.kind ~= "node" then return is_dry_run(definition, words) end
    local built_in = host.define("usher:" .. definition.name)
    if json.encode(built_in or false) ~= json.encode(definition) then return false end -- It is a user's own.
    local reads = declared.command(definition.name).reads
    return reads == true or reads and reads[words[2] or ""] or is_dry_run(definition, words)
end

local function guard(host)
    for _, name in ipairs { "call", "ask" } do
        local send = host[name]
        host[name] = function(...)
            local definition = is_on and host.define((...))
            if definition then
                local words = table.pack(...)
                for i = 1, words.n do words[i] = tostring(words[i]) end
                if not only_reads(host, definition, words) then refuse(definition.name) end
            end
            return send(...)
        end
    end
    for _, name in ipairs { "http", "mail", "append" } do
        local act = host[name]
        host[name] = function(...)
            if is_on and not (name == "http" and ... == "GET") then refuse(name) end
            return act(...)
        end
    end
end

--- Switches the mode, and confirms that to the client, because a node before 0.8.0 takes the request for a comment.
---@param host table
---@param switch string "on" or "off"
function M.set(host, switch)
    if is_on == nil then guard(host) end
    is_on = switch ~= "off"
    host.emit("out", "read-only\n")
end

return M
