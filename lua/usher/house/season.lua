--- Plays generated seasons, in which buyers, staff, jobs and time use a few features and plugins together, and checks
--- laws after each step (docs/internals/testing.md#generated-seasons).
local notation = require "usher.house.season.notation"
local Seasons = require "usher.house.season.seasons"
local words = require "usher.house.words"

local M = {}

--- The argument of `test.season`.
---@class SeasonsOptions: Closed
---@field plugin? string|table A plugin that takes part in every season, as for `house:install`.
---@field setup_file? string Its set-up file. The default is `explore.lua` in its folder.
---@field seasons? integer How many seasons to play. The default is 5.
---@field seed? integer The seed of the first. The default is 1.
---@field turns? integer About how many requests are accepted in each. The default is 200.
---@field shipped? string[] The shipped plugins that may take part. The default is all.
---@field steps? string Plays only these steps, as a finding has printed them.

--- Plays seasons. Returns the report, and whether a law was broken or a command never succeeded.
---@param options SeasonsOptions
---@param note? fun(text: string) Receives a line after each season.
---@return string report
---@return boolean has_failed
function M.run(options, note)
    local self, out, first = Seasons.new(options), {}, options.seed or 1
    self.note = note
    if options.steps then
        local finding = self:replay(notation.read(options.steps))
        return finding and self:describe(finding) or "", finding ~= nil
    end
    for seed = first, first + (options.seasons or 5) - 1 do self:play(seed) end
    local missed = self:reach_the_rest(first)
    for i, finding in ipairs(self.findings) do out[i] = self:describe(finding) end
    out[#out + 1] = self.reach:report(self.seconds, self.own and self.own.name)
    out[#out + 1] = missed[1] and "Give a command that never succeeds a `setup`, `values` or `moves`, or name it in "
        .. "`left_out`.\n" or nil
    out[#out + 1] = not self.findings[1] and "No law was broken.\n" or nil
    return table.concat(out, "\n"), (self.findings[1] or missed[1]) ~= nil
end

--- Fails the test if a season breaks a law, or if a write command never succeeds.
---@param options? SeasonsOptions By default, only the shipped plugins take part.
function M.assert_clean(options)
    local report, has_failed = M.run(options or {})
    if has_failed then words.fail(report) end
end

return M
