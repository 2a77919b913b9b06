--- Tells from an export's words whether a booking or a date still stands.
local words = require "base.cells.words"

local M = {}

local STATUSES = {}
for status, list in pairs {
    valid = "paid valid booked confirmed complete completed ok sold active attending checkedin used success successful "
        .. "succeeded issued bezahlt gultig gebucht bestatigt paye payee valide confirme pagado valido confirmado",
    ended = "refunded fullyrefunded cancelled canceled void voided expired deleted failed declined returned chargeback "
        .. "chargedback notattending calledoff storniert storno erstattet abgesagt entfallt abgelaufen annule annulee "
        .. "rembourse remboursee cancelado cancelada anulado anulada reembolsado",
} do
    for word in list:gmatch "%S+" do STATUSES[word] = status end
end

--- Implements `status` of the module `usher.script`, which script_types.lua describes.
---@param text string
---@return "valid"|"ended"|nil
function M.read(text) return #text <= 20 and STATUSES[words.key(text)] or nil end

return M
