--- Where the cluster stores secrets that are sealed with the master key (src/base/seal.h). Whatever calls `node.seal`
--- needs an entry in PLACES, or its secrets are lost with a replaced key.
local M = {}

local RECORDS_PER_PAGE = 20

--- The keys that start with `prefix`, in ascending order. `fields` calls `visit` for each field of a record that may
--- have a secret.
---@type { prefix: string, fields: fun(id: string, record: table, visit: SealedVisitor) }[]
local PLACES = {
    { prefix = "\1certificate", fields = function(_, record, visit)
        visit(record, "account", "acme account key", "the certificate authority's account")
        visit(record.issued, "key", "certificate key", "the certificate's key")
    end },
    { prefix = "\1person:", fields = function(id, person, visit)
        visit(person.code, "secret", "totp:" .. id, "the one-time code of " .. id)
        visit(person, "new_code", "totp:" .. id, "the unconfirmed one-time code of " .. id)
    end },
    { prefix = "\1setting:", fields = function(id, setting, visit)
        if setting.host then
            visit(setting, "text", require("features.settings.catalog").purpose(id, setting.host), id)
        end
    end },
}

---@alias SealedVisitor fun(holder: table?, field: string, purpose: string, name: string)

---@class SealedSecret
---@field key string The stored key, without its first byte.
---@field purpose string
---@field name string
---@field text string

--- Calls `visit` for each secret under a key, and returns the record.
---@param visit SealedVisitor
local function each_secret(tx, key, visit)
    for _, place in ipairs(PLACES) do
        local record = key:sub(1, #place.prefix) == place.prefix and tx:get(key)
        if type(record) == "table" then
            place.fields(key:sub(#place.prefix + 1), record, function(holder, field, ...)
                if holder and holder[field] then visit(holder, field, ...) end
            end)
            return record
        end
    end
end

--- Returns the secrets of the next few records. `after` is absent on the last page.
---@param tx Tx
---@param after? string
---@return { secrets: SealedSecret[], after?: string }
function M.page(tx, after)
    local page, left = { secrets = json.list() }, RECORDS_PER_PAGE
    after = "\1" .. (after or "")
    for _, place in ipairs(PLACES) do
        local is_inside = after:sub(1, #place.prefix) == place.prefix
        for _, key in ipairs((is_inside or after < place.prefix) and tx:keys(place.prefix, is_inside and after or nil,
            left) or {}) do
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
    if is_changed and key:find "^\1setting:" then tx:set("\1settings", tx.index) end
    return true
end

return M
