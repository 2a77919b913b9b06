---@type SeasonPart
return { left_out = { timeline = "it reads the log of a running node, which a house lacks" } }
