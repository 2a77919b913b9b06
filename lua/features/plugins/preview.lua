--- Shows what a migration would do to a plugin's data, for the dry run of an installation. It examines as many values
--- as a share of the transaction's budget allows.
local any_next = require("base.codecs").any_next
local budget = require "engine.budget"
local migration = require "features.plugins.migration"
local records = require "features.plugins.records"
local replaced = require "features.plugins.replaced"

local M = {}

local MASK, EXAMPLES, EXAMPLE_BYTES_MAX = "***", 3, 2000
local WHOLE = true -- A key that no field has.

-- ---- Masking ----

local function add_strings(list, value)
    if type(value) == "string" and value ~= "" then list[#list + 1] = value:lower() end
    for _, member in any_next, type(value) == "table" and value or {} do add_strings(list, member) end
end

--- Masks addresses, and texts that overlap with one of `secrets`, which a migration may have moved to another field.
local function masked(value, secrets)
    if type(value) == "table" then
        local out = json.is_list(value) and json.list {} or {}
        for field, member in any_next, value do
            out[type(field) == "string" and field:find "@" and MASK or field] = masked(member, secrets)
        end
        return out
    elseif type(value) ~= "string" or value == "" then
        return value
    end
    local text = value:lower()
    for _, secret in ipairs(secrets) do
        if text:find(secret, 1, true) or secret:find(text, 1, true) then return MASK end
    end
    return (text:find "@" or not utf8.len(value)) and MASK or value
end

local function short(value) return value and #json.encode(value) > EXAMPLE_BYTES_MAX and "(too long)" or value end

--- A flag, a count or an amount identifies nobody once the rest of its record is masked. A date or a phone number has
--- more digits.
local function is_anonymous(value)
    return type(value) == "boolean" or type(value) == "number" and math.abs(value) < 1e6
end

--- `personal` is the set of the fields that either revision declares as personal, and has WHOLE for a whole record.
local function record_example(personal, id, before, after)
    local secrets, versions = {}, { before = before, after = after }
    for _, record in pairs(versions) do
        for field, value in any_next, record do
            if personal[WHOLE] or personal[field] then add_strings(secrets, value) end
        end
    end
    local example = { id = personal[WHOLE] and MASK or masked(id, secrets) }
    for version, record in pairs(versions) do
        local out = masked(record, secrets)
        for field, value in any_next, out do
            if personal[field] or personal[WHOLE] and not is_anonymous(value) then out[field] = MASK end
        end
        example[version] = short(out)
    end
    return example
end

--- Nothing says what is personal in a plain key, so all text is masked, except for the first part of a key.
local function key_example(key, before, written)
    local function hide(value)
        local secrets = {}
        add_strings(secrets, value)
        return short(masked(value, secrets))
    end
    local function label(text) return (text:match "^\2r/([^/]+/)" or text:match "^[%a_-]+[/:]" or "") .. MASK end
    local after = {}
    for target, write in pairs(written) do
        if type(write.new) == "table" then write.new._version = nil end
        after[label(target)] = hide(write.new)
    end
    return { id = label(key), before = hide(before), after = next(after) and after or nil }
end

local function personal_of(kind, manifests)
    local fields = {}
    for _, manifest in ipairs(manifests) do
        for _, declared in ipairs(manifest.records or {}) do
            local personal = declared.name == kind and declared.personal
            for _, field in ipairs(personal == true and { WHOLE } or personal or {}) do
                fields[field], fields.customer = true, true
            end
        end
    end
    return fields
end

-- ---- Comparing fields ----

--- Counts a value's fields in `fields`, and notes which of them vary. A nested field has a name such as "a.b".
local function tally(fields, value, path)
    if type(value) == "table" and not json.is_list(value) and not (path or ""):find "%." then
        for field, member in any_next, value do tally(fields, member, (path and path .. "." or "") .. field) end
    elseif value ~= nil then
        local seen = fields[path or "value"]
        value = type(value) == "table" and json.encode(value) or value
        if not seen then
            fields[path or "value"] = { count = 1, first = value }
        else
            seen.count, seen.varies = seen.count + 1, seen.varies or seen.first ~= value
        end
    end
end

local function new_part(kind)
    return { kind = kind, examined = 0, complete = false, examples = json.list {}, lost = json.list {},
        uniform = json.list {} }
end

local function name_fields(part, before, after)
    for field in pairs(before) do part.lost[#part.lost + 1] = not after[field] and field or nil end
    for field, new in pairs(after) do
        local old = before[field]
        local was_so = old and not old.varies and old.first == new.first and old.count == new.count
        if new.count == part.examined and not new.varies and not was_so then table.insert(part.uniform, field) end
    end
    table.sort(part.lost)
    table.sort(part.uniform)
end

-- ---- Trying the migration ----

local function count_keys(tx, prefix)
    local count = 0
    for bit = 30, 0, -1 do
        if tx:key_at(prefix, count + (1 << bit)) then count = count + (1 << bit) end
    end
    return count
end

local function common_divisor(a, b) return b == 0 and a or common_divisor(b, a % b) end

--- Returns a step that reaches each of `count` positions once, and spreads the first ones evenly.
local function spreading_step(count)
    local step = count * 618 // 1000 + 1
    while count > 0 and common_divisor(count, step) > 1 do step = step + 1 end
    return step
end

---@param store RecordStore
local function try_records(store, kind, migrations, personal, is_spent)
    local tx, part, old_fields, new_fields, prefix = store.tx, new_part(kind), {}, {}, store:key(kind, "")
    part.total = count_keys(tx, prefix)
    local step = spreading_step(part.total)
    while part.examined < part.total and (part.examined == 0 or not is_spent()) do
        local key = assert(tx:key_at(prefix, part.examined * step % part.total + 1))
        local id, before, record = key:sub(#prefix + 1), tx:get(key), tx:get(key)
        record.id, record._version = id, nil
        for version = (before._version or 1) + 1, store.layout.version do
            local migrate = ((migrations[version] or {}).records or {})[kind]
            if migrate then record = migrate(record) end
        end
        before._version, record.id = nil, nil
        tally(old_fields, before)
        tally(new_fields, record)
        part.examined = part.examined + 1
        if #part.examples < EXAMPLES then table.insert(part.examples, record_example(personal, id, before, record)) end
    end
    part.complete = part.examined == part.total
    name_fields(part, old_fields, new_fields)
    return part
end

---@param store RecordStore
local function try_keys(store, migrations, is_spent)
    local tx, part, old_fields, new_fields = store.tx, new_part(nil), {}, {}
    local function observe(key, before, written)
        if not next(written) then return end
        before = written[key] and written[key].old or before -- The migration may have changed its argument.
        part.examined = part.examined + 1
        tally(old_fields, before)
        for target, write in pairs(written) do
            write.new = tx:get(records.prefix(store.name) .. target)
            if type(write.new) == "table" then write.new._version = nil end
            tally(new_fields, write.new)
        end
        if #part.examples < EXAMPLES then table.insert(part.examples, key_example(key, before, written)) end
    end
    while store.layout.keys_pending and not is_spent() do
        migration.migrate_keys(store, migrations, is_spent, observe)
        store:save_layout()
    end
    part.complete = not store.layout.keys_pending
    name_fields(part, old_fields, new_fields)
    return part
end

--- Returns a PluginMigrationPreview, or nil if nothing is to migrate. It changes data, so it is only for a dry run.
---@param tx Tx
---@param manifests PluginManifest[] The revision that has just been activated, and the one before it, if any.
---@param load fun(): table<integer, PluginMigration>
---@return table?
function M.of(tx, manifests, load)
    local name = manifests[1].name
    local store = records.open(tx, name)
    if not store or store.layout.complete >= store.layout.version then return nil end
    local layout, migrations, kept, kinds, tasks = store.layout, load(), replaced.current(tx, name), {}, {}
    for version = layout.complete + 1, layout.version do
        for kind in pairs((migrations[version] or {}).records or {}) do kinds[kind] = true end
    end
    for kind in pairs(kinds) do
        tasks[#tasks + 1] = function(is_spent)
            return try_records(store, kind, migrations, personal_of(kind, manifests), is_spent)
        end
    end
    if layout.keys_pending then
        tasks[#tasks + 1] = function(is_spent) return try_keys(store, migrations, is_spent) end
    end
    local preview = { from = layout.complete, to = layout.version, kept_until = kept and kept.expires_at,
        parts = json.list {} }
    for i, task in ipairs(tasks) do
        local done, part = tx:attempt(task, budget.part(tx, "page", #tasks - i + 1))
        if not done then
            preview.error = masked(tostring(type(part) == "table" and part.message or part), {})
        elseif part.examined > 0 then
            table.insert(preview.parts, part)
        end
    end
    migration.running, replaced.journal = nil, nil
    return preview
end

return M
