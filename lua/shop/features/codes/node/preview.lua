--- Says in a script's preview what its writes do to codes.
local money = require "usher.money"

local KINDS = { pass = "a pass", access = "an access code" }

local function worth(terms)
    local minor = math.tointeger(tonumber(terms.amount))
    local amount, kind = minor and money.format(minor, terms.currency) or terms.amount, terms.kind:lower()
    if kind == "gift-card" then return "a gift card of " .. amount end
    if kind ~= "voucher" then return KINDS[kind] end
    if amount then return ("a voucher for %s off each %s"):format(amount, terms.per or "order") end
    return ("a voucher for %s%% off"):format(terms.percent)
end

---@type table<string, WriteDescriber>
return {
    ["set-code"] = function(response) return "code " .. response.code, worth(response) end,
    ["add-codes"] = function(response, request)
        local count = #response.codes
        return "list " .. response.list, (count == 1 and "1 code, " or count .. " codes, each ") .. worth(request)
    end,
    ["remove-code"] = function(response) return "code " .. response.code, "removed" end,
}
