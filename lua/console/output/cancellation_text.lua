--- Describes for a terminal what a dry run of `cancel-event` or `remove-event --cancel-orders` found.
local money = require "usher.money"
local settlement_text = require "node.settlement_text"

local function is_preview(value)
    return type(value) == "table" and type(value.preview) == "table" and value.event and value.cancelled
        and math.type(value.preview.refund) == "integer"
end

local function summary(orders, refund, currency)
    return ("%d order%s, with refunds of %s%s"):format(orders, orders == 1 and "" or "s",
        money.decimal(refund, currency), currency and " " .. currency or "")
end

--- Returns a line that says how the refunds go back, or "" if there are none.
local function ways_back(result)
    local text = result.settlement and settlement_text.of(result.settlement)
    return text and "\nOf these: " .. text or ""
end

local function describe(result)
    local preview, details = result.preview, {}
    details[#details + 1] = preview.title
    details[#details + 1] = preview.start
    return ("%s%s: %s%s%s"):format(result.event, details[1] and (" (%s)"):format(table.concat(details, ", ")) or "",
        summary(result.cancelled, preview.refund, preview.currency), result.done == false and " in this step" or "",
        preview.over and "\nThis date is over. Cancelling it refunds its audience." or "")
end

---@param value table A response.
---@return string|nil text Nil if the response is not such a dry run.
local function of(value) return is_preview(value) and describe(value) .. ways_back(value) or nil end

return { of = of, is_preview = is_preview, summary = summary, ways_back = ways_back, describe = describe }
