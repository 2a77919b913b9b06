--- What this feature brings to a generated season (usher/house/season/parts.lua).
---@type SeasonPart
return {
    setup = { function(draw) -- An event that soon sells out.
        return [[add-event small [{"row":"A","seats":2}] --currency EUR --rules taxed --attributes ]]
            .. ('{"price":3000,"start":"%s"}'):format(draw:date("%Y-%m-%dT19:30Z", 9, 30))
    end, "book small $ann A1 A2 --method cash", "wait small $bob 1" },
}
