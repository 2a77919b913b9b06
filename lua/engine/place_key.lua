--- Returns the key under which the check-in for a seat or standing area is stored. A standing area has one key for each
--- ticket type.
---@param place table A Place, or a table in the form that tx:move accepts.
---@return string
return function(place)
    if place.seat then return place.event.id .. ":" .. place.seat.label end
    return ("%s:%s=%s"):format(place.event.id, place.area.label, place.type or "")
end
