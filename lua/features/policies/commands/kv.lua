--- The commands for the policy's key-value store: get, set and keys.
local budget = require "engine.budget"
local helpers = require "engine.order_helpers"
local is_internal = require "features.policies.is_internal_key"

--- Parses a value as JSON. Text that does not look like JSON is taken as a string, so that `set mode strict` works.
local function value_of(tx, text)
    local value, message = json.decode(text)
    -- json.decode reads more levels than a key can store, and tx:raw rejects those.
    if type(value) == "table" then tx:raw((text:gsub("^\u{FEFF}", ""))) end
    if value ~= nil or text == "null" then return value end
    -- Text that starts with [, { or " was meant as JSON, so report the syntax error.
    if message and text:find('^%s*[%[{"]') then deny { code = "BADARG", message = "value: " .. message } end
    return text
end

--- Returns `text` if it is a valid key, and rejects the request otherwise.
local function key_of(text)
    if text == "" or #text > 512 or text:find("[%c]") then
        deny { code = "BADARG", message = "a key must have 1 to 512 bytes and no control characters" }
    end
    return text
end

--- Implements `set`, which stores a value, or deletes the key if no value is given.
local function set(tx, req)
    local key = key_of(req.key)
    local value = req.value and value_of(tx, req.value)
    tx:set(key, value)
    return { key = key, value = value }
end

--- Implements `get`, which returns a stored value or rejects the request if there is none.
local function get(tx, req)
    local value = tx:get(key_of(req.key))
    if value == nil then
        deny { code = "NOTFOUND", message = ("no value is stored under '%s'"):format(req.key) }
    end
    return { key = req.key, value = value }
end

--- Implements `keys`, which returns one page of the keys that start with req.prefix. Usher's own keys for waiting lists
--- and webhooks are hidden, unless req.prefix starts with "wait:", "waitc:" or "webhooks/".
local function keys(tx, req)
    local prefix, list, after = req.prefix, {}, req.after
    -- Never list keys that start with the byte \1. They hold private data, such as the hashes of API keys.
    if prefix:find "^\1" then return helpers.list(list, false) end
    local show_internal = prefix:find "^waitc?:" or prefix:find "^webhooks/"
    repeat
        local batch = tx:keys(prefix, after, helpers.LIST_MAX)
        for i, key in ipairs(batch) do
            -- End the page if it is full or the execution budget runs low. The budget is checked every 100 keys.
            if #list == helpers.LIST_MAX or (i % 100 == 0 and budget.is_spent(tx, "page")) then
                return helpers.list(list, true, ("keys '%s' --after '%s'"):format(prefix, after))
            end
            if show_internal or not is_internal(key, tx) then list[#list + 1] = key end
            after = key
        end
    until #batch < helpers.LIST_MAX
    return helpers.list(list, false)
end

return {
    command {
        name = "get", group = "values", kind = "transaction", access = "operator", read = "linearizable",
        staff_role = "none",
        since = "0.1.0", response = "Value",
        summary = "Read a value from the policy's key-value store",
        example = "get presale",
        description = [[Returns a value that was stored by `set`, or by the policy with `tx:set`.]],
        args = { { "key", "string", means = "key", help = "the key, up to 512 bytes" } },
        errors = {
            BADARG = "The key is empty, too long or contains control characters.",
            NOTFOUND = "No value is stored under this key.",
        },
        run = get,
    },
    command {
        name = "set", group = "values", kind = "transaction", access = "operator",
        staff_role = "none",
        since = "0.1.0", response = "Value",
        summary = "Store or delete a value in the policy's key-value store",
        example = [[set presale '{"codes":["FAN"]}']],
        description = [[Stores a value that the policy can read with `tx:get`, so that settings can change without a
            deployment. Without a value, or with `null`, it deletes the key. The value is a Lua value, so
            a `null` inside it counts as absent.]],
        args = {
            { "key", "string", means = "key", help = "the key, up to 512 bytes" },
            { "value", "string", selects = true, means = "any", optional = true,
                help = "JSON, or plain text that is stored as a string, up to 64 KiB" },
        },
        errors = { BADARG = "The key is invalid, or the value is malformed JSON." },
        run = set,
        again = function(tx, req) return { key = req.key, value = tx:get(req.key) } end,
    },
    command {
        name = "keys", group = "values", kind = "transaction", access = "operator", read = "local",
        staff_role = "none",
        since = "0.1.0", response = "(string|More)[]",
        summary = "List the keys in the policy's key-value store",
        example = "keys pre",
        description = [[Lists the keys that start with a prefix, in sorted order. Usher's own keys for waiting lists
            and webhooks are omitted, unless the prefix starts with `wait:`, `waitc:` or `webhooks/`.]],
        args = { { "prefix", "string", selects = true, means = "key", default = "",
            help = "only keys that start with this text" } },
        options = { { "after", "string", means = "cursor", meta = "KEY", help = "continue the list after this key" } },
        run = keys,
    },
}
