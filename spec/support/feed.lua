--- Law 19 on real nodes: a copy that follows the feed equals the cluster, and a webhook has named each order that the
--- feed lists, or has got `missed`. Removals are left out, because ageing and retiring send no message.
local Copy = dofile "lua/features/feed/test_copy.lua"
local shop = require "spec.support.shop"
local json = require "cjson"

local Witness = {}
Witness.__index = Witness

--- Returns the webhook's key `events` with all kinds, because the default leaves out money and check-ins.
local function all_events()
    for _, key in ipairs(dofile("lua/features/jobs/config.lua")[1][2].item.keys) do
        if key[1] == "events" then return ("events = { %s }"):format((key[2].item.name:gsub("`", ""))) end
    end
end

--- `profile` has the webhook for the nodes' profile.
function Witness.new()
    local receiver = shop.start()
    return setmetatable({ copy = Copy.new(), receiver = receiver, unnamed = {},
        profile = shop.profile(receiver.port, assert(all_events())), named_at = {},
        seen = 0, gaps = 0, missed_at = 0 }, Witness)
end

function Witness:close() self.receiver.close() end

local function read_messages(self)
    for i = self.seen + 1, #self.receiver.requests do
        local request = self.receiver.requests[i]
        local message = json.decode(request.body)
        if message.type == "missed" then
            self.gaps, self.missed_at = self.gaps + 1, math.max(self.missed_at, message.data.index)
        elseif message.data.order then
            local indices = self.named_at[message.data.order] or {}
            indices[#indices + 1] = tonumber(request.headers["webhook-id"]:match "_(%d+)_%d+$")
            self.named_at[message.data.order] = indices
        end
    end
    self.seen = #self.receiver.requests
end

--- Lets the copy catch up, and notes which messages the webhook owes. The more often, the stricter the law is, because
--- one message covers all changes of its order between two calls.
---@param read CopyReader
function Witness:follow(read)
    local since, resets = self.copy.index, self.copy.resets
    local ids = self.copy:follow(read, 5)
    if self.copy.resets > resets then
        self.unnamed, self.gaps_needed = {}, self.gaps_before + 1
    elseif since then
        for _, id in ipairs(ids) do
            if self.copy.orders[id] then self.unnamed[{ id = id, since = since, last = self.copy.index }] = true end
        end
    end
    self.gaps_before = self.gaps
end

local function is_named(self, change)
    for _, index in ipairs(self.named_at[change.id] or {}) do
        if index > change.since and index <= change.last then return true end
    end
    return self.missed_at > change.since
end

--- Lets the copy catch up, and returns what breaks the law now, or nil. Repeat it while messages are on their way.
---@param read CopyReader
---@return string?
function Witness:problem(read)
    self:follow(read)
    read_messages(self)
    for change in pairs(self.unnamed) do
        if not is_named(self, change) then
            return ("no webhook message has named order %s in the entries %d to %d"):format(change.id, change.since + 1,
                change.last)
        end
        self.unnamed[change] = nil
    end
    if self.gaps < (self.gaps_needed or 0) then return "the feed was reset, but the webhook has got no `missed`" end
    return self.copy:difference(read)
end

return Witness
