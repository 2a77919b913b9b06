-- School visits to a museum. A class needs a teacher, and one teacher is admitted free for every 15 students.
local rules = require "usher.rules"

--- Returns how many tickets in the request have the ticket type `kind`.
local function count(ask, kind)
    local n = 0
    for _, place in ipairs(ask.seats) do
        if place.type == kind then n = n + place.count end
    end
    return n
end

return policy {
    name = "school", hold_ttl = "2d", hold_max = "14d", -- Schools need days to confirm.
    rules = { rule {
        name = "with-teacher", on = "always",
        message = "a class needs at least one teacher", hint = "add one: A1=teacher",
        check = function(_, ask) return count(ask, "student") == 0 or count(ask, "teacher") > 0 end,
    } },
    price = rules.price_zones { default = { 900, student = 500, teacher = 900 } },
    charges = function(_, ask) -- The discount is recalculated whenever the order's tickets change.
        local free = math.min(count(ask, "student") // 15, count(ask, "teacher"))
        return free > 0 and { { text = "Free for teachers", price = -900 * free } } or {}
    end,
}
