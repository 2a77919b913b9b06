--- Checks each payment provider's key with the provider's `ping`, which only reads, and remembers the result.
---
--- Stripe allows a small account 10,000 reads a month. However often they are asked, three nodes together ping a
--- working provider about 3,600 times at most in 30 days.
-- luacheck: read globals json now
local plugin_keys = require "features.plugins.stored"
local setting_keys = require "features.settings.stored"

local M = {}

local TIMEOUT_MS = 8000
local MINUTE_MS, HOUR_MS = 60000, 3600000
local FRESH_MS = 10000

--- How long a success is trusted, by who asks. "speaker" is the node that sends the alarms, and "member" any other.
local LASTS_MS = { drill = 0, speaker = 30 * MINUTE_MS, member = 2 * HOUR_MS, doctor = HOUR_MS }
-- So that a person gets a fresh result, `doctor` can save up this many of its hourly pings.
local SAVED_MAX = 3

---@class PingResult
---@field at_ms integer
---@field setup string Changes with the plugins and the stored settings.
---@field problem? string
---@field since? integer When the pings began to fail.
---@field spent_until integer `doctor` has used its pings up to this time.

---@type table<string, PingResult>
local results = {}
local offers = {}

--- Sets the providers that the shop offers.
---@param offered { plugin: string }[]
function M.use(offered) offers = offered end

local function setup_of(node)
    return json.encode { node.stored(plugin_keys.generation.key) or 0, node.stored(setting_keys.revision.key) or 0 }
end

--- Returns how long a result is trusted. A failure is checked again soon, and less often the longer it lasts.
---@param last PingResult
local function lifetime_ms(last, asker, at_ms)
    if asker == "doctor" and last.spent_until <= at_ms + (SAVED_MAX - 1) * HOUR_MS then return FRESH_MS end
    return math.min(LASTS_MS[asker], last.since and math.max(FRESH_MS, (at_ms - last.since) // 4) or math.huge)
end

--- Pings each provider, unless its last result is recent and nothing has been changed since.
---@param node table
---@param asker "drill"|"speaker"|"member"|"doctor"
function M.refresh(node, asker)
    if node.config().trial or node.gate() ~= "open" then return end -- It reaches no provider.
    for _, offer in ipairs(offers) do
        local last, setup, at_ms = results[offer.plugin], setup_of(node), now()
        if last and (last.setup ~= setup or last.at_ms > at_ms) then last.spent_until = 0 end
        if not last or last.setup ~= setup or math.abs(at_ms - last.at_ms) >= lifetime_ms(last, asker, at_ms) then
            local spent_until = last and last.spent_until or 0
            if asker == "doctor" then
                spent_until = math.min(math.max(spent_until, at_ms) + HOUR_MS, at_ms + SAVED_MAX * HOUR_MS)
            end
            -- `usher.payments` gives every provider that has `ping` a job of this name, which calls it.
            local is_well, problem = node.try_job(offer.plugin, "outage", TIMEOUT_MS)
            results[offer.plugin] = is_well ~= nil and { at_ms = at_ms, setup = setup, spent_until = spent_until,
                problem = not is_well and problem or nil, since = not is_well and (last and last.since or now()) or nil,
            } or nil
        end
    end
end

--- Returns the last result for a plugin, if it has one.
---@param plugin string
---@return PingResult?
function M.last(plugin) return results[plugin] end

return M
