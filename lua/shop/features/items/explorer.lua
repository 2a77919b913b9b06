--- What this feature adds to the explorer (usher/house/explorer/features.lua).
---@type FeatureExplorer
return { card_of = function(house, order) return ((house:run { "usher:gift-cards", order } or {})[1] or {}).code end }
