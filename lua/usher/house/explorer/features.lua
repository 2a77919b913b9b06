--- What the features' explorer.lua files add to the explorer. One feature at most has each field, other than `search`.
local feature_files = require "base.feature_files"

---@class FeatureExplorer
---@field search? fun(beyond: Beyond) Tries further sequences.
---@field has_guests? boolean Commands can be sent as a guest. Otherwise a client sends them.
---@field needs_client? fun(world: World, event: string): boolean Whether the explorer's guests cannot buy at an event.
---@field draw_answers? fun(draw: Draw, event: string, tickets: integer): table Returns random answers to the questions
--- of an event, for a comparison.
---@field advice? table<string, string> Why answers can evade a price, by the command that has changed them.
---@field policy_keys? string Further keys of the policy with which a plugin is explored, as Lua source.
---@field code_prefix? string The prefix of the keys under which codes are stored.
---@field code_in_setup? fun(line: string): string? Returns the code that a command of the set-up stores.
---@field card_of? fun(house: House, order: string): string? Returns the code of the gift card that an order has bought.
---@field sell_with_price_list? fun(id: string, price_list: string, chart: string, starts: string[]): string[][] Returns
--- the commands that put dates on sale. Their IDs start with `id` and a hyphen.

---@class FeaturesExplorer: FeatureExplorer
---@field searches (fun(beyond: Beyond))[]
local all = { searches = {} }
for _, feature in ipairs(feature_files.load "explorer") do
    for name, value in pairs(feature) do
        assert(not all[name], "two features declare the explorer's " .. name)
        if name == "search" then table.insert(all.searches, value) else all[name] = value end
    end
end
return all
