--- The layout of a gift card, which the plugins `mail` and `extras` share.
local labels = require "base.labels"
local money = require "usher.money"

local M = {}

local WORDS = labels.declare("gift_card", {
    title = "Gift card",
    from = "From {sender}",
    use = "Enter this code when you buy tickets, or show it at the box office.",
})

--- A row of the command `gift-cards`.
---@class GiftCardRow
---@field code string
---@field amount integer
---@field currency? string
---@field status? string

--- Returns a gift card as a document for `usher.pdf`.
---@param ctx PluginContext
---@param card GiftCardRow
---@param about { language?: string, sender?: string, message?: string }
---@return PdfDocument
function M.document(ctx, card, about)
    local function say(key) return labels.say(WORDS[key], about.language, about) end
    local gift = { { kind = "text", text = say "title", size = 16 },
        { kind = "text", text = money.localized(card.amount, card.currency, about.language), size = 30, bold = true,
            tone = "accent" }, { kind = "space" } }
    gift[#gift + 1] = about.message and { kind = "text", text = about.message, size = 11 }
    gift[#gift + 1] = about.sender and { kind = "text", text = say "from", size = 11, bold = true }
    local is_personal = about.message or about.sender
    local code = { { kind = "qr", text = card.code, size = is_personal and 110 or 170 },
        { kind = "text", text = card.code, size = is_personal and 12 or 14, bold = true },
        { kind = "space", size = 6 } }
    local use = is_personal and code or gift -- The instructions go where there is room.
    use[#use + 1] = { kind = "text", text = say "use", tone = "soft", size = not is_personal and 11 or nil }
    use[#use + 1] = ctx.site and { kind = "text", text = ctx.site, tone = "accent" }
    return { title = say "title", language = about.language, card = true,
        blocks = { { kind = "columns", columns = { gift, code } } } }
end

return M
