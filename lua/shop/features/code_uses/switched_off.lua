--- Finds out whether a policy without the key `codes` would make issued codes worthless.
local code_data = require "features.codes.code_data"
local price_lists = require "features.price_data.price_lists"

--- These keep a deployment within its budget.
local CODES_MAX, EVENTS_MAX, PAGE = 2000, 20000, 200

local function is_valid(tx, name)
    local code = assert(code_data.describe(tx, name))
    return code.left ~= 0 and code.status ~= "ended" and (code.to or math.huge) > tx.now
end

local function has_valid_code(tx)
    local after
    for _ = 1, CODES_MAX // PAGE do
        local keys = tx:keys(code_data.PREFIX, after, PAGE)
        for _, key in ipairs(keys) do
            -- The code of a price list applies only to that list's events.
            if not tx:get(key).list and is_valid(tx, key:sub(#code_data.PREFIX + 1)) then return true end
        end
        if #keys < PAGE then break end
        after = keys[PAGE]
    end
    return false
end

local function has_event_without_price_list(tx)
    local count, page = 0, tx:events()
    while page[1] and count < EVENTS_MAX do
        for _, event in ipairs(page) do
            if event.ruleset ~= price_lists.RULESET then return true end
        end
        count, page = count + #page, tx:events(page[#page])
    end
    return false
end

--- An event with a price list accepts codes under every policy.
---@param tx Tx
---@param candidate table
---@return string?
return function(tx, candidate)
    if candidate.codes or not has_valid_code(tx) then return nil end
    local is_lost = not code_data.are_accepted(tx, candidate)
        or code_data.declared(tx) and has_event_without_price_list(tx)
    return is_lost and "the policy lacks `codes = {}`, so valid vouchers, passes and gift cards would not work" or nil
end
