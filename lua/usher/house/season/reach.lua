--- Counts what seasons have reached, because a command that is never accepted would hide its faults silently.
local collections = require "base.collections"
local moves = require "usher.house.season.moves"
local parts_of = require "usher.house.season.parts"

---@class SeasonReach
---@field requests integer
---@field accepted integer
---@field writes table<string, true> The write commands that were on offer.
---@field occasions table<string, fun(step: SeasonStep): any>
---@field owners table<string, string> The owner of each of those commands, and of each occasion.
---@field succeeded table<string, true>
---@field rejections table<string, string> The latest rejection of each command, if possible of a sound request.
---@field was_judged table<string, boolean> Whether that request was sound.
---@field left_out table<string, string>
---@field touching table<string, true> The features and plugins whose commands have changed an order.
---@field pairs table<string, true> Those that have changed the same order, as "A B".
local Reach = {}
Reach.__index = Reach

---@param parts SeasonPart[]
---@return SeasonReach
function Reach.new(parts)
    local occasions, owners = parts_of.merged(parts, "occasions")
    return setmetatable({ occasions = occasions, owners = owners,
        requests = 0, accepted = 0, writes = {}, succeeded = {}, rejections = {}, was_judged = {}, touching = {},
        pairs = {}, left_out = parts_of.merged(parts, "left_out") }, Reach)
end

--- The codes of a request with a wrong value or sender, which say little about why a command never succeeds.
local MISTAKES = collections.set_of "BADARG NOTFOUND NOPERM NOAUTH"

---@param step SeasonStep
function Reach:count(step)
    self.requests, self.accepted = self.requests + 1, self.accepted + (step.ok and 1 or 0)
    for name, is_it in pairs(step.ok and self.occasions or {}) do
        self.succeeded[name] = self.succeeded[name] or is_it(step) and true or nil
    end
    local name = step.command and step.command.name
    if name and step.ok and step.wrote ~= false then
        self.succeeded[name] = true
    elseif name and not (MISTAKES[step.code] and self.was_judged[name]) then
        self.was_judged[name] = not MISTAKES[step.code]
        self.rejections[name] = table.concat(step.words, " ") .. ": " .. (step.ok and "it changed nothing" or step.text)
    end
end

--- Notes the commands of a season that has ended, and which features have met. Node commands count as writes, because
--- they do not declare whether they write.
---@param season Season
function Reach:add(season)
    for name, command in pairs(season.commands) do
        if not command.read and moves.is_for_season(command) then
            self.writes[name], self.owners[name] = true, season.owner(command) or ""
        end
    end
    for _, owners in pairs(season.touched_by) do
        for owner in pairs(owners) do
            self.touching[owner] = true
            for other in pairs(owners) do self.pairs[owner .. " " .. other] = true end
        end
    end
end

--- Returns the commands and occasions that have never succeeded, although nobody has given a reason.
---@param owner? string Only those of this feature or plugin.
---@return string[]
function Reach:missed(owner)
    local missed = {}
    for _, name in ipairs(collections.sorted_keys(self.owners)) do
        local is_missed = not self.succeeded[name] and not self.left_out[name]
        missed[#missed + 1] = is_missed and self.owners[name] == (owner or self.owners[name]) and name or nil
    end
    return missed
end

---@param seconds number The CPU time of the seasons.
---@param owner? string Lists only what concerns this feature or plugin.
---@return string
function Reach:report(seconds, owner)
    local count, succeeded, lines = 0, 0, {}
    for name in pairs(self.writes) do count, succeeded = count + 1, succeeded + (self.succeeded[name] and 1 or 0) end
    lines[1] = ("%d steps, of which %d were accepted, at %d steps a second."):format(self.requests, self.accepted,
        self.requests // math.max(seconds, 0.001))
    lines[2] = ("%d of %d write and node commands have succeeded."):format(succeeded, count)
    for _, name in ipairs(self:missed(owner)) do
        lines[#lines + 1] = ("Never succeeded: %s"):format((self.rejections[name] or name):sub(1, 240))
    end
    local names, met, apart = collections.sorted_keys(self.touching), 0, {}
    for i, name in ipairs(names) do
        local others = {}
        for j, other in ipairs(names) do
            local has_met = self.pairs[name .. " " .. other]
            met = met + (j > i and has_met and 1 or 0)
            others[#others + 1] = not has_met and (name == owner or not owner and j > i) and other or nil
        end
        apart[#apart + 1] = others[1] and ("  %s: %s"):format(name, table.concat(others, ", ")) or nil
    end
    lines[#lines + 1] = ("%d of %d pairs of features have touched the same order.%s"):format(met,
        #names * (#names - 1) // 2, apart[1] and " These have not:" or "")
    return table.concat(collections.append(lines, apart), "\n") .. "\n"
end

return Reach
