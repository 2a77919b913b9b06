--- What this feature adds to the explorer (usher/house/explorer/features.lua).
---@type FeatureExplorer
return {
    sell_with_price_list = function(id, price_list, chart, starts)
        return { { "set-price-list", id, price_list },
            { "add-production", id, "--title", "Play", "--chart", chart, "--zone", "UTC" },
            { "add-dates", id, table.unpack(starts) }, { "set-production", id, "--status", "published" } }
    end,
}
