--- Lists and replaces the stored secrets that are sealed with the master key (src/base/seal.h).
local settings = require "features.settings.stored"
local stored_data = require "engine.stored_data"

local M = {}

local RECORDS_PER_PAGE = 20

---@class SealedSecret
---@field key string The stored key, without its first byte.
---@field purpose string
---@field name string
---@field text string

--- Calls `visit` for each secret under a key, and returns the record.
---@param visit SecretVisitor
local function each_secret(tx, key, visit)
    local data, id = stored_data.find(key)
    local record = data and data.sealed and tx:get(key)
    if not (data and record) then return nil end
    stored_data.own(data, "secrets")[data.name](id, record, function(holder, field, ...)
        if holder and holder[field] then visit(holder, field, ...) end
    end)
    return record
end

--- Returns the secrets of the next few records. `after` is absent on the last page.
---@param tx Tx
---@param after? string
---@return { secrets: SealedSecret[], after?: string }
function M.page(tx, after)
    local page, left = { secrets = json.list() }, RECORDS_PER_PAGE
    after = "\1" .. (after or "")
    for _, data in ipairs(stored_data.with "sealed") do
        local prefix = data.prefix or data.key --[[@as string]]
        local from = after:sub(1, #prefix) == prefix and after or nil
        for _, key in ipairs((from or after < prefix) and tx:keys(prefix, from, left) or {}) do
            each_secret(tx, key, function(holder, field, purpose, name)
                table.insert(page.secrets, { key = key:sub(2), purpose = purpose, name = name, text = holder[field] })
            end)
            left = left - 1
            if left == 0 then return { secrets = page.secrets, after = key:sub(2) } end
        end
    end
    return page
end

--- Replaces a secret, unless it has changed since it was read. Returns false if `change` is malformed.
---@param tx Tx
---@param change { key: string, old: string, new: string }
---@return boolean
function M.replace(tx, change)
    if type(change) ~= "table" or type(change.key) ~= "string" or type(change.new) ~= "string"
        or #change.new ~= #tostring(change.old) or not change.new:find "^1:[%w+/=]+$" then
        return false
    end
    local key, is_changed = "\1" .. change.key, false
    local record = each_secret(tx, key, function(holder, field)
        if holder[field] == change.old then holder[field], is_changed = change.new, true end
    end)
    if is_changed then tx:set(key, record) end
    -- The nodes keep a copy of the settings, which must open after they have dropped the former key.
    if is_changed and stored_data.find(key).feature == "settings" then tx:set(settings.revision.key, tx.index) end
    return true
end

return M
