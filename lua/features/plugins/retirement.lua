--- Retires the records that plugins have declared as belonging to an order or an event. This follows the stored layout,
--- so it includes disabled and removed plugins.
local budget = require "engine.budget"
local plugin_keys = require "features.plugins.stored"
local plugin_tx = require "features.plugins.tx"
local records = require "features.plugins.records"

local DATA = plugin_keys.data.prefix

--- Returns the kinds of all plugins whose records belong to an `owner`, which is "order" or "event".
local function kinds_of(tx, owner)
    local kinds, key = {}, tx:key_at(DATA, 1)
    while key do
        local name = key:match("^[^/]*", #DATA + 1)
        local store = records.open(tx, name)
        for kind, stored in pairs(store and store.layout.kinds or {}) do
            local retire = stored.retire or {}
            kinds[#kinds + 1] = retire[owner] and { store = store, name = kind, title = name .. "." .. kind,
                field = retire[owner], needs_code = retire.code }
        end
        key = tx:keys(DATA, DATA .. name .. "0", 1)[1] -- "0" follows "/", so this skips the plugin's other keys.
    end
    table.sort(kinds, function(a, b) return a.title < b.title end)
    return kinds
end

---@return table[] records, string? more
local function find(kind, id, limit)
    if kind.store.layout.keys_pending then kind.store:reject_busy() end
    if kind.field == "id" then return { kind.store:read(kind.name, id) } end
    return kind.store:find(kind.name, { [kind.field] = id }, { limit = limit or 1000 }, true)
end

local function code_of(kind) return ((plugin_tx.active[kind.store.name] or {}).retire or {})[kind.name] end

local function add_files(one, kind, record, files)
    for name, body in pairs(files) do
        if type(name) ~= "string" or type(body) ~= "string" or not utf8.len(name .. body) then
            error(("retire.files of %s must return a table from names to texts"):format(kind.title), 0)
        end
        table.insert(one.files, { name = name, body = body, order = one.id, expires_at = record.expires_at })
    end
end

---@type Retiring
return {
    rank = 1,
    attached = records.add_about_order,
    prepare = function(tx) return kinds_of(tx, "order") end,
    keep = function(tx, one, kinds)
        for _, kind in ipairs(kinds) do
            local found, more = find(kind, one.id)
            local code = code_of(kind)
            for _, record in ipairs(found) do
                table.insert(one.data, json.encode(record))
                if kind.needs_code and kind.store:is_live(kind.name, record) then
                    if not code then return ("the plugin of %s is not running"):format(kind.title) end
                    if code.keep == true or code.keep and code.keep(tx, record) then
                        return kind.title .. " is still needed"
                    end
                    if one.files and code.files then add_files(one, kind, record, code.files(tx, record)) end
                end
            end
            if more then return kind.title .. " has over 1,000 records" end
        end
    end,
    drop = function(tx, one, kinds)
        for _, kind in ipairs(kinds) do
            local drop = (code_of(kind) or {}).drop
            for _, record in ipairs((find(kind, one.id))) do
                kind.store:write(kind.name, record.id, nil)
                if drop then drop(tx, record) end
            end
        end
    end,
    clear = function(tx, event)
        for _, kind in ipairs(kinds_of(tx, "event")) do
            repeat
                local found, more = find(kind, event.id, 100)
                for _, record in ipairs(found) do kind.store:write(kind.name, record.id, nil) end
                if more and budget.is_spent(tx, "side") then return false end
            until not more
        end
        return true
    end,
}
