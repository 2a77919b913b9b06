--- What this feature adds to the explorer (usher/house/explorer/features.lua).
local json = require("usher.house.core").json

local function requires_answers(world, event)
    local ok, questions = world:send { words = { "usher:questions", event }, is_venue = true }
    for _, question in ipairs(ok and json.decode(questions) or {}) do
        if question.required then return true end
    end
    return false
end

---@type FeatureExplorer
return {
    has_guests = true,
    needs_client = requires_answers,
    search = function(beyond) require("usher.house.explorer.answers").search(beyond) end,
    draw_answers = function(...) return require("usher.house.explorer.answers").draw(...) end,
    advice = {
        ["set-answers"] = "`set-answers` keeps the price of a booking. A guest cannot send it for one, "
            .. "but a client can.",
    },
}
