--- What this feature brings to a generated season (usher/house/season/parts.lua).

---@type SeasonPart
return { shipped = { ballot = { setup = { [[set-event 3 --merge {"ballot":true}]],
    [[enter-ballot 3 $cy {"email":"cy@example.org","consent":true}]] } } } }
