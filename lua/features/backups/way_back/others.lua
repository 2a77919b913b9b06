--- Finds out what else runs, so that `usher restore --put-back` founds no second cluster.
local cluster = require "console.connection.cluster"
local connections = require "console.connection.connection"
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"
local signs = require "features.backups.node.signs"

local M = {}

local POLL_MS = 1000

--- A response of `put-back-step`.
---@class AskedNode
---@field address string
---@field cluster? string
---@field index integer
---@field serves boolean
---@field is_behind boolean
---@field first? string
---@field files string[]
---@field call fun(...: string): table Runs `put-back-step` there.

--- Returns the profile's nodes that run, by their addresses.
---@param o Invocation
---@param profile Profile
---@return table<string, AskedNode>
function M.ask(o, profile)
    local asked = {}
    for _, address in ipairs(profile.nodes) do
        local function call(...)
            cluster.resolve(o)
            local connection <close> = connections.open { addresses = { address }, user = o.user,
                password = o.password }
            return host.json.decode(connection:call { "usher:put-back-step", ... })
        end
        if native.is_listening(address) then
            asked[address] = program.amending(program.prefixed("cannot ask " .. address), call)
            asked[address].address, asked[address].call = address, call
        end
    end
    return asked
end

--- Returns the address of a node that acts as live according to the store, or nil. A node that has just crashed has a
--- fresh sign too, so this waits until each is renewed or expires.
---@param store S3Folder
---@return string?
function M.live_node(store)
    local first_seen, has_told = {}, false
    while true do
        local fresh
        for _, sign in pairs(signs.read(store)) do
            if signs.is_fresh(sign, nil, store:time()) then
                local writer = signs.writer(sign)
                if (first_seen[writer] or sign.at) ~= sign.at then return sign.address end
                first_seen[writer], fresh = sign.at, sign
            end
        end
        if not fresh then return nil end
        if not has_told then program.note(("waiting to see whether %s still runs"):format(fresh.address)) end
        has_told = true
        native.sleep_ms(POLL_MS)
    end
end

return M
