--- Keeps a plugin's wrappers apart from the code around them. Requests and responses cross the border as copies, and
--- the plugin gets its own `tx`, also where the command runs with a stand-in that `guard` would not recognize.
local loader = require "features.plugins.loader"
local plugin_tx = require "features.plugins.tx"

local M = {}

local function text_or_nil(value) return type(value) == "string" and value or nil end

--- Returns what a plugin sees of an error. It is always a table, which `guard` does not blame on the plugin.
local function shown_error(problem)
    if type(problem) ~= "table" then return { code = "INTERNAL", message = tostring(problem) } end
    return { code = text_or_nil(problem.code) or "DENIED", message = text_or_nil(problem.message),
        hint = text_or_nil(problem.hint), reason = text_or_nil(problem.reason) }
end

--- After a failed command, the plugin may replace the error, but cannot succeed, which would hide a rejection.
---@return WrapperFunction
local function isolated(f, what, guard, native)
    local guarded = guard(what, function(tx, req, proceed) return plugin_tx.passed(f(tx, req, proceed)) end, true)
    return function(_, req, proceed)
        local call, is_open, problem, shown = native.call_number(), true, nil, nil
        local function own_proceed(request)
            if not is_open or call ~= native.call_number() then
                error("proceed can be called only by the running wrapper, and not after it has failed", 2)
            end
            if type(request) ~= "table" then error("proceed expects the request, as in proceed(req)", 2) end
            request, is_open = plugin_tx.passed(request), false
            local done, result = native.try(proceed, request)
            if not done then
                problem, shown = result, shown_error(result)
                error(shown, 0)
            end
            is_open = true
            return (plugin_tx.passed(result))
        end
        local done, response, added, code = native.try(guarded, native.tx, plugin_tx.passed(req), own_proceed)
        is_open = false
        if not done and not (shown and rawequal(response, shown)) then error(response, 0) end
        local is_own_rejection = done and response == nil and added ~= nil
        if shown and not is_own_rejection then error(problem, 0) end
        return response, added, code
    end
end

--- Returns a plugin's wrappers in the form that engine/wrappers.lua runs.
---@param name string The plugin's name.
---@param wrappers Wrappers
---@param guard fun(what: string, f: function, is_hook?: boolean): function
---@param native table The functions of src/policy/engine/loading/plugin_load.c.
---@return Wrappers
function M.prepare(name, wrappers, guard, native)
    local out = {}
    for command, list in pairs(wrappers) do
        local what = "wrapper " .. command
        for i, wrapper in ipairs(list) do
            out[command] = out[command] or {}
            out[command][i] = { plugin = name, written = wrapper.run, guest = wrapper.guest,
                options = loader.copy(wrapper.options, function(f) return guard(what, f) end),
                run = isolated(wrapper.run, what, guard, native),
                fail = guard(what, function(message) error(message, 0) end),
                again = wrapper.again and isolated(wrapper.again, what, guard, native) }
        end
    end
    return out
end

return M
