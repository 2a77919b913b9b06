--- The policy's own values: get, set, keys.
local helpers = require "engine.order_helpers"

--- A value is JSON; a plain word stands for itself, so that `set mode strict` works.
local function value_of(text)
    local value, message = json.decode(text)
    if value ~= nil or text == "null" then return value end
    if message and text:find('^%s*[%[{"]') then deny { code = "BADARG", message = "value: " .. message } end
    return text
end

local function key_of(text)
    if text == "" or #text > 512 or text:find("[%c]") then
        deny { code = "BADARG", message = "a key has 1 to 512 printable bytes" }
    end
    return text
end

local function set(tx, req)
    local key = key_of(req.key)
    local value = req.value and value_of(req.value)
    tx:set(key, value)
    return { key = key, value = value }
end

local function get(tx, req)
    local value = tx:get(key_of(req.key))
    if value == nil then
        deny { code = "NOTFOUND", message = ("nothing is kept under '%s'"):format(req.key) }
    end
    return { key = req.key, value = value }
end

local function keys(tx, req)
    local list = tx:keys(req.prefix, req.after, helpers.LIST_MAX)
    local last = list[#list]
    local more = #list == helpers.LIST_MAX and #tx:keys(req.prefix, last, 1) > 0
    return helpers.list(list, more, more and ("keys '%s' --after '%s'"):format(req.prefix, last))
end

return {
    command {
        name = "get", group = "values", kind = "transaction", access = "operator", read = "linearizable",
        since = "0.1.0", response = "Value",
        summary = "Read a value from the policy's key-value store",
        example = "get presale",
        description = [[Returns a value that was stored by `set`, or by the policy with `tx:set`.]],
        args = { { "key", "string", help = "the key, up to 512 bytes" } },
        errors = {
            BADARG = "The key is empty, too long or contains control characters.",
            NOTFOUND = "No value is stored under this key.",
        },
        run = get,
    },
    command {
        name = "set", group = "values", kind = "transaction", access = "operator",
        since = "0.1.0", response = "Value",
        summary = "Store or delete a value in the policy's key-value store",
        example = [[set presale '{"codes":["FAN"]}']],
        description = [[Stores a value that the policy can read with `tx:get`, so that settings can change without a
            deployment. Without a value, or with `null`, it deletes the key.]],
        args = {
            { "key", "string", help = "the key, up to 512 bytes" },
            { "value", "string", optional = true, help = "JSON, or plain text that is stored as a string" },
        },
        errors = { BADARG = "The key is invalid, or the value is malformed JSON." },
        run = set,
        again = function(tx, req) return { key = req.key, value = tx:get(req.key) } end,
    },
    command {
        name = "keys", group = "values", kind = "transaction", access = "operator", read = "local",
        since = "0.1.0", response = "(string|More)[]",
        summary = "List the keys in the policy's key-value store",
        example = "keys pre",
        description = [[Lists the keys that start with a prefix, in sorted order.]],
        args = { { "prefix", "string", default = "", help = "only keys that start with this text" } },
        options = { { "after", "string", meta = "KEY", help = "continue the list after this key" } },
        run = keys,
    },
}
