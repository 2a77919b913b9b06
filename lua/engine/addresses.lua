--- Finds and removes email addresses in text and in JSON values. text_next_address() in src/base/text.c has the same
--- definition of an address.
local M = {}

local REMOVED = "[erased]"
local ADDRESS = "%f[%w\128-\255._+'-]([.']*)([%w\128-\255_+-][%w\128-\255._+'-]*@[%w\128-\255.-]+)"

---@alias AddressTest fun(address: string): any Returns a true value for the addresses to remove.

--- Redacts the email addresses in `text` for which `is_erased` returns true. Returns three values: the new text,
--- whether any address was redacted, and whether other addresses remain.
---@param text string
---@param is_erased AddressTest
---@return string text, boolean found, boolean others
function M.remove_from_text(text, is_erased)
    if not text:find("@", 1, true) then return text, false, false end
    -- Test the whole text first, because it may be one address with characters that the pattern ADDRESS excludes.
    if is_erased(text) then return REMOVED, true, false end
    local found, others = false, false
    local rest = text:gsub(ADDRESS, function(before, word) -- `before` is any dots or apostrophes before the address.
        local address, after = word:match "^(.-)(%.*)$" -- Final dots end a sentence, and are not part of the address.
        if not address:find "@.*%." then return nil end -- The domain has no dot, so this is not an address.
        if is_erased(address) then
            found = true
            return before .. REMOVED .. after
        end
        others = true
    end)
    return rest, found, others
end

--- Returns whether `text` contains an email address.
---@param text string
---@return boolean
function M.is_in(text)
    local _, _, has_address = M.remove_from_text(text, function() return false end) -- Removes nothing.
    return has_address
end

--- Returns the list `copy` without the nil gaps that removing elements has left. An element that is also nil in
--- `original` is a JSON null, and keeps its place.
local function without_removed(copy, original)
    local list, last, count = json.list {}, 0, 0
    for i in pairs(original) do last = math.max(last, i) end
    for i = 1, last do
        if copy[i] ~= nil or original[i] == nil then
            count = count + 1
            list[count] = copy[i]
        end
    end
    return list
end

--- Removes erased email addresses from a JSON value. The function `is_erased` tests an address. If `whole` is true, any
--- part of the value that has an erased address and no other address is removed entirely, because that part is about
--- the erased person. The result is nil if the whole value is removed.
---@param value any
---@param is_erased AddressTest
---@param whole? boolean
---@return any value The value without the erased addresses.
---@return boolean found Whether it had an erased address.
---@return boolean others Whether it has any other address.
function M.remove(value, is_erased, whole)
    local found, others, rest = false, false, value
    if type(value) == "string" then
        rest, found, others = M.remove_from_text(value, is_erased)
    elseif type(value) == "table" then
        rest = {}
        for key, member in pairs(value) do
            local _, in_key, other_in_key = M.remove(key, is_erased)
            local kept, in_member, other_in_member = M.remove(member, is_erased, whole)
            found = found or in_key or in_member
            others = others or other_in_key or other_in_member
            if not in_key then rest[key] = kept end
        end
        if found and json.is_list(value) then rest = without_removed(rest, value) end
    end
    if not found then return value, false, others end
    if whole and not others then return nil, true, false end
    return rest, true, others
end

--- Returns whether two email addresses are equal. Both must have matched the same search, which has already compared
--- their decoded domain names. A domain label in Punycode (xn--) therefore counts as equal to any non-ASCII label.
---@param a string
---@param b string
---@return boolean
function M.is_same(a, b)
    -- Replaces each dot-separated part of the address that matches the pattern `label` with "*".
    local function masked(address, label) return (address:lower():gsub("%f[^@.]" .. label .. "%f[.\0]", "*")) end
    local ASCII_FORM, UNICODE_FORM = "xn%-%-[%w-]+", "[^@.]*[\128-\255][^@.]*"
    return a:lower() == b:lower() or masked(a, ASCII_FORM) == masked(b, UNICODE_FORM)
        or masked(a, UNICODE_FORM) == masked(b, ASCII_FORM)
end

return M
