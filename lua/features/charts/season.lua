--- What this feature brings to a generated season (usher/house/season/parts.lua).
---@type SeasonPart
return { setup = { 'add-chart studio [{"row":"A","seats":8},{"row":"B","seats":6}]' } }
