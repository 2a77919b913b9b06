--- Applies the `wrappers` of the policy and the plugins to transaction commands (docs/program/commands.md).
---
--- A wrapped command is a copy of the command's table with more options, whose `run` calls the wrappers. The engine
--- uses it wherever it would use the original (src/policy/engine/loading/wrapping.c), so no caller can avoid it.
local active = require "engine.active_plugins"
local collections = require "base.collections"
local did_you_mean = require "base.did_you_mean"
local shapes = require "base.shapes"

local append, shallow_copy = collections.append, collections.copy

local M = {}

--- The built-in commands by name, and the functions of wrapping.c. The policy VM sets this field.
---@type { built_in: table<string, table>, atomic: function, run_wrapper: function, with_values: function,
--- where: fun(f: function): string }
M.native = nil

---@class Wrapper
---@field run WrapperFunction
---@field again? WrapperFunction
---@field options table[] In the form of a list.
---@field guest string[] The options that guests may pass.
---@field plugin? string The plugin that it belongs to.
---@field written? WrapperFunction A plugin's `run` as its author has written it.
---@field fail? fun(message: string, level: integer) Raises an error that is blamed on its plugin.

--- The wrappers of each command, outermost first. The list is empty if the author has left the command out on purpose.
---@alias Wrappers table<string, Wrapper[]>

local NONE = {}

local function fail(text, ...) error(text:format(...), 0) end

--- Returns the keys of a table in sorted order.
---@param t table<string, any>
---@return string[]
function M.names(t)
    local names = {}
    for name in pairs(t) do names[#names + 1] = name end
    table.sort(names)
    return names
end

-- ---- Declarations ----

--- Returns a new list of options, which a command may also declare by name.
local function option_list(options)
    if options[1] ~= nil then return append({}, options) end
    local list = {}
    for i, name in ipairs(M.names(options)) do
        list[i] = type(options[name]) == "table" and shallow_copy(options[name]) or { options[name] }
        table.insert(list[i], 1, name)
    end
    return list
end

local WRAPPER = shapes.record({ run = true, again = shapes.of "function", options = shapes.of "table",
    guest = shapes.of "table" }, { inherits = true })

---@return Wrapper
local function read_wrapper(what, spec)
    if type(spec) == "function" then spec = { run = spec } end
    if type(spec) ~= "table" then fail("%s is a %s, not a function or a table with `run`", what, type(spec)) end
    if rawget(spec, "args") ~= nil then fail("%s: unknown key 'args'; a wrapper adds `options`", what) end
    shapes.need(WRAPPER, what .. ":", spec)
    if type(spec.run) ~= "function" then fail("%s needs run = function(tx, req, proceed) ... end", what) end
    local options, is_own = option_list(spec.options or NONE), {}
    if #options ~= #M.names(spec.options or NONE) then fail("%s: options is a list with gaps", what) end
    for i, option in ipairs(options) do
        if type(option) ~= "table" or type(option[1]) ~= "string" then
            fail('%s: options[%d] must be { "name", "type" }', what, i)
        end
        if option.runs then fail("%s: --%s cannot have `runs`", what, option[1]) end
        is_own[option[1]] = true
    end
    for key, name in pairs(spec.guest or NONE) do
        if math.type(key) ~= "integer" or not is_own[name] then fail("%s: guest must list its own options", what) end
    end
    return { run = spec.run, again = spec.again, options = options, guest = append({}, spec.guest or NONE) }
end

--- Validates the `wrappers` of a policy or a plugin, or raises an error.
---@param section table
---@return Wrappers
function M.read(section)
    local out = {}
    for name, value in pairs(section) do
        if type(name) ~= "string" or not name:find "^%l[%l%d_%-]*$" then
            fail("wrappers: '%s' is not a command's name, as in wrappers = { cancel = ... }", tostring(name))
        end
        local what, is_list = "wrappers." .. name, type(value) == "table" and value[1] ~= nil
        local list = is_list and value or { value or nil }
        out[name] = {}
        for key in pairs(list) do
            if math.type(key) ~= "integer" or key > 1 and list[key - 1] == nil then
                fail("%s must be one wrapper, or a list of them without gaps", what)
            end
        end
        for i, spec in ipairs(list) do
            out[name][i] = read_wrapper(is_list and ("%s[%d]"):format(what, i) or what, spec)
        end
    end
    return out
end

-- ---- What may be wrapped ----

--- A plugin may wrap the built-in commands of these groups only, so a new group is closed to it.
local OPEN_GROUPS = { orders = true, events = true }

local function is_closed_to_plugins(declaration)
    if declaration.access == "admin" then return true end
    for _, other in pairs(OPEN_GROUPS[declaration.group] and NONE or M.native.built_in) do
        if other.group == declaration.group then return true end
    end
    return false
end

--- Returns why a command must not be wrapped, or nil. A replacement is as protected as the built-in command.
---@param definition table
---@param is_plugin boolean
---@return string?
local function refusal(definition, is_plugin)
    local built_in = M.native.built_in[definition.name]
    if built_in and built_in.group == "policy" then return "it manages policies or plugins" end
    if built_in and built_in.audience == "usher" then return "it is one of Usher's own steps" end
    if is_plugin and (is_closed_to_plugins(definition) or built_in and is_closed_to_plugins(built_in)) then
        return "a plugin cannot wrap the commands that administer the cluster"
    end
end

local function add_commands(by_name, list)
    for _, entry in ipairs(list) do
        if entry.name then by_name[entry.name] = entry else add_commands(by_name, entry) end
    end
    return by_name
end

--- Returns the transaction commands that a name stands for under a policy. `more` has further ones.
local function visible_commands(policy, more)
    local by_name = shallow_copy(M.native.built_in)
    for name, definition in pairs(active.commands) do by_name[name] = definition end
    return add_commands(add_commands(by_name, more or NONE), policy.commands)
end

local function refusal_of_name(name, commands, is_plugin)
    if commands[name] then return refusal(commands[name], is_plugin) end
    for _, other in ipairs(require("base.feature_files").node_command_names) do
        if other == name then return "it is a node command, and only transaction commands can be wrapped" end
    end
    for _, other in pairs(commands) do
        for _, alias in ipairs(other.aliases or NONE) do
            if alias == name then return ("it is an alias, so wrap `%s`"):format(other.name) end
        end
    end
end

--- Raises an error unless the options are valid, and each command that exists can be wrapped.
---@param wrappers Wrappers
---@param policy table
---@param plugin_commands? table[] For the wrappers of a plugin, its commands.
function M.check(wrappers, policy, plugin_commands)
    local commands = next(wrappers) and visible_commands(policy, plugin_commands)
    for _, name in ipairs(M.names(wrappers)) do
        local why = wrappers[name][1] and refusal_of_name(name, commands, plugin_commands ~= nil)
        if why then fail("wrappers: `%s` cannot be wrapped: %s", name, why) end
        for _, wrapper in ipairs(wrappers[name]) do
            local is_valid, problem = pcall(command, { name = name, options = wrapper.options, run = wrapper.run })
            if not is_valid then fail("wrappers: %s", problem) end
        end
    end
end

-- ---- Running ----

--- Returns the file and line of a wrapper.
---@param wrapper Wrapper
---@return string
function M.where(wrapper) return M.native.where(wrapper.written or wrapper.run) end

--- Returns the response of a function's results, or raises the rejection that they stand for. `misused` raises the
--- error for results that stand for neither.
local function response_of(misused, response, problem, code)
    if response ~= nil or problem == nil then return response end
    if type(problem) == "string" then deny { code = code, message = problem } end
    if type(problem) == "table" then error(problem, 0) end
    misused(("returned nil and a %s; to reject a request, return nil, message[, code]"):format(type(problem)))
end

--- C reads these options from the request as it was sent, and not from `req`.
local READ_BY_C = { "code", "answers" }

local function as_list(value) return type(value) == "table" and value or { value } end

local function texts_of(req, name)
    local list = as_list(req[name])
    return #list .. ":" .. table.concat(list, "\0")
end

--- Returns a function that calls `run` so that it also sees the changes which are made to `sent` in the meantime.
local function following_changes(name, run, sent)
    local before = {}
    for _, option in ipairs(READ_BY_C) do
        local is_text = sent[option] == nil or type(as_list(sent[option])[1]) == "string"
        before[option] = is_text and texts_of(sent, option) or nil
    end
    return function(tx, req)
        local changed = {}
        for option, text in pairs(before) do
            changed[option] = texts_of(req, option) ~= text and as_list(req[option]) or nil
        end
        if next(changed) then return M.native.with_values(name, changed, run, tx, req) end
        return run(tx, req)
    end
end

--- Returns the order that a response is or names, if there is one.
local function order_of(tx, response)
    local order = type(response) == "userdata" and response or type(response) == "table" and response.order
    local id = type(order) == "userdata" and (order --[[@as Order]]).id or order
    return type(id) == "string" and tx:order(id) or nil
end

--- What the latest wrapped command and its wrappers have returned besides objects, innermost first.
---@type { name: string, response: any, added?: table, misused?: fun(text: string) }[]
local results = NONE

--- Raises the error for a response that the engine could not write. It names the wrapper that has brought in a value
--- which JSON lacks. Looking for one only now costs the other requests nothing.
---@param name string The command.
---@param problem string
function M.blame_response(name, problem)
    local latest = results
    results = NONE
    for i, result in ipairs(latest) do
        -- A wrapper that passes a table on may have changed it.
        local is_passed_on = latest[i + 1] and rawequal(latest[i + 1].response, result.response)
        local is_encoded, why = pcall(json.encode, result.added or NONE)
        if is_encoded and not is_passed_on then is_encoded, why = pcall(json.encode, result.response) end
        if not is_encoded and result.name == name then
            if not result.misused then break end
            result.misused("returned a value that no response can hold: " .. why)
        end
    end
    error(problem, 0)
end

local HAS_RAW_MEMBERS = {}

--- Marks a built-in command's response whose members from `tx:raw` its wrappers get as plain values. Only a wrapped
--- command then pays for decoding a large one.
---@param response table
---@return table response
function M.decoded_if_wrapped(response) return setmetatable(response, HAS_RAW_MEMBERS) end

local function decode_raw_members(response)
    if type(response) ~= "table" or not rawequal(getmetatable(response), HAS_RAW_MEMBERS) then return end
    for name, value in pairs(setmetatable(response, nil)) do
        if type(value) == "userdata" then response[name] = json.decode(json.encode(value)) end
    end
end

--- Returns the function `key` of a wrapped command. Its third result has the fields that the wrappers add to the
--- response. They are kept apart until the end, so that every wrapper gets an `Order` from a command that returns one.
---@param key "run"|"again"
local function chain(definition, wrappers, key)
    local name = definition.name
    local function command_misused(text) fail("command %s %s", name, text) end
    return function(tx, sent)
        local innermost = following_changes(name, definition[key] or function() end, sent)
        local paid_id, left_due -- The order that the command has recorded a payment for, and its balance then.
        local checks, returned = NONE, NONE
        local function note(response, added, misused)
            if type(response) == "userdata" and not added then return end
            if returned == NONE then returned = {} end
            returned[#returned + 1] = { name = name, response = response, added = added, misused = misused }
        end
        local function call(position, req)
            local wrapper = wrappers[position]
            if not wrapper then
                checks = require("engine.quoted_price").defer(req)
                local response, problem, more = innermost(tx, req)
                response = response_of(command_misused, response, problem, more)
                decode_raw_members(response)
                note(response)
                local order = req.method and order_of(tx, response)
                if order and order.paid then paid_id, left_due = order.id, math.max(order.balance, 0) end
                return response, definition.since and type(more) == "table" and more or nil
            end
            if not wrapper[key] then return call(position + 1, req) end
            local fields, has_proceeded, has_succeeded
            local function misused(text)
                local raise = wrapper.fail or error
                raise(("%s: the wrapper of %s %s"):format(M.where(wrapper), name, text), 0)
            end
            local function proceed(request)
                if type(request) ~= "table" then
                    misused(("passed a %s, but proceed expects the request, as in proceed(req)"):format(type(request)))
                end
                if has_succeeded then misused "called proceed again after it had succeeded; keep its first response" end
                has_proceeded = true
                local response
                response, fields = M.native.atomic(call)(position + 1, request)
                has_succeeded = true
                return response == nil and {} or response
            end
            local response, added, code = M.native.run_wrapper(wrapper.written or wrapper.run, wrapper[key], tx, req,
                proceed)
            if not has_succeeded then checks, paid_id = NONE, nil end -- The command has been undone.
            if response == nil and added == nil then misused "returned nothing; end it with `return proceed(req)`" end
            response = response_of(misused, response, added, code)
            if not has_proceeded then misused "returned without calling proceed; call it, or reject with deny" end
            if added ~= nil and type(added) ~= "table" then
                misused(("returned a %s as the fields to add"):format(type(added)))
            end
            note(response, added, misused)
            for field, value in pairs(added or NONE) do
                fields = fields or {}
                fields[field] = value
            end
            return response, fields
        end
        local response, fields = call(1, sent)
        results = returned
        for _, check in ipairs(checks) do check() end
        -- Staff would be told to collect the new price, of which only the old one is recorded.
        local order = paid_id and tx:order(paid_id)
        if order and order.balance > left_due then
            fail("a wrapper of %s raised the order's price after its payment was recorded; record the rest with "
                .. "tx:pay, or add the fee in a hook (docs/program/commands.md)", name)
        end
        return response, nil, fields
    end
end

--- json.decode drops the members that are null, which `whole` still has.
local function restore_nulls(tx, decoded, whole)
    for key, value in pairs(type(decoded) == "table" and whole or NONE) do
        if decoded[key] == nil then decoded[key] = tx:raw "null" else restore_nulls(tx, decoded[key], value) end
    end
end

--- Returns a response with further fields. The engine calls it last.
---@param tx Tx
---@param response any
---@param fields table<string, any>
---@return table
function M.with_fields(tx, response, fields)
    local out = response
    if type(response) == "userdata" then
        local text = json.encode(response)
        out = json.decode(text)
        restore_nulls(tx, out, require("base.cjson").decode(text))
        local order = type(out) == "table" and out.metadata and type(out.order) == "string" and tx:order(out.order)
        if order and order.metadata then out.metadata = tx:raw(order.metadata) end
    end
    if type(out) ~= "table" or json.is_list(out) or out[1] ~= nil then
        fail "a wrapper can add fields only to a response that is an object"
    end
    out = shallow_copy(out)
    for field, value in pairs(fields) do out[field] = value end
    return out
end

-- ---- Wrapped commands ----

local function owner_of(wrapper) return wrapper.plugin and "the plugin " .. wrapper.plugin or "the policy" end

local function meaning_of(option)
    return json.encode { option[2], option.many or false, tostring(option.default), option.choices }
end

--- Returns a command's options followed by those of its wrappers. Equal declarations of one name are one option.
local function all_options(definition, wrappers)
    local options, known = option_list(definition.options or NONE), {}
    for _, arg in ipairs(definition.args or NONE) do known[arg[1]:gsub("_", "-")] = { owner = "the command" } end
    for _, option in ipairs(options) do
        known[option[1]:gsub("_", "-")] = { owner = "the command", meaning = meaning_of(option) }
    end
    for _, wrapper in ipairs(wrappers) do
        for _, option in ipairs(wrapper.options) do
            local name = option[1]:gsub("_", "-")
            if not known[name] then
                known[name], options[#options + 1] = { owner = owner_of(wrapper), meaning = meaning_of(option) }, option
            elseif known[name].meaning ~= meaning_of(option) then
                fail("%s adds --%s to `%s`, but %s declares it differently", owner_of(wrapper), name, definition.name,
                    known[name].owner)
            end
        end
    end
    return options
end

--- Returns a function that calls `run` without some fields of the request.
local function hiding(keys, run)
    return run and function(tx, req)
        local without = shallow_copy(req)
        for _, key in ipairs(keys) do without[key] = nil end
        return run(tx, without)
    end
end

--- A wrapper may be older than an option of the command that declares `since`, so the wrapper keeps that name.
local function without_taken_options(definition, wrappers)
    local is_added, kept, taken = {}, {}, {}
    for _, wrapper in ipairs(wrappers) do
        for _, option in ipairs(wrapper.options) do is_added[option[1]:gsub("-", "_")] = true end
    end
    for _, option in ipairs(option_list(definition.options or NONE)) do
        local key = option[1]:gsub("-", "_")
        if option.since and is_added[key] then taken[#taken + 1] = key else kept[#kept + 1] = option end
    end
    if not taken[1] then return definition end
    local out = shallow_copy(definition)
    out.options, out.run, out.again = kept, hiding(taken, definition.run), hiding(taken, definition.again)
    return out
end

--- Returns a wrapped command, or raises an error if the declarations do not fit together.
local function wrapped(definition, wrappers)
    definition = without_taken_options(definition, wrappers)
    local out = shallow_copy(definition)
    out.options, out.run = all_options(definition, wrappers), chain(definition, wrappers, "run")
    for _, wrapper in ipairs(wrappers) do
        if wrapper.again then out.again = chain(definition, wrappers, "again") end
        if wrapper.guest[1] and out.guest then
            out.guest = shallow_copy(out.guest)
            out.guest.args = append(append({}, out.guest.args or NONE), wrapper.guest)
        end
    end
    return command(out)
end

--- Returns the wrappers that apply to a command, outermost first: the policy's, and then the plugins' in their order.
---@param definition table
---@param policy table
---@param of_plugins? Wrappers The default is those of the enabled plugins.
---@return Wrapper[]
local function applying(definition, policy, of_plugins)
    local own = (policy.wrappers or NONE)[definition.name]
    local others = (of_plugins or active.wrappers)[definition.name]
    local list = own and not refusal(definition, false) and append({}, own) or {}
    return others and not refusal(definition, true) and append(list, others) or list
end

--- Returns a table that maps the table of each command to the one to use in its place, or nil if there is no wrapper.
--- A command whose wrappers do not fit together fails, because skipping one could skip a check.
---@param policy table
---@return table<table, table>?
function M.apply(policy)
    if not (next(policy.wrappers or NONE) or next(active.wrappers)) then return nil end
    return setmetatable({}, { __index = function(known, definition)
        local wrappers, out = applying(definition, policy), definition
        if wrappers[1] then
            local fits, result = pcall(wrapped, definition, wrappers)
            out = fits and result or shallow_copy(definition)
            if not fits then out.run = function() error(result, 0) end end
        end
        known[definition] = out
        return out
    end })
end

--- Returns the commands that have wrappers under a policy, sorted by name.
---@param policy table
---@return { name: string, wrappers: Wrapper[] }[]
function M.list(policy)
    local commands, list = visible_commands(policy), {}
    for _, name in ipairs(M.names(commands)) do
        local wrappers = applying(commands[name], policy)
        list[#list + 1] = wrappers[1] and { name = name, wrappers = wrappers } or nil
    end
    return list
end

--- Returns a message if the wrappers of a policy and of the enabled plugins do not fit together.
---@param policy table
---@param plugin? { name: string, wrappers: Wrappers, commands: table[] } One that is being installed.
---@return string?
function M.conflict(policy, plugin)
    local of_plugins = {}
    for name, list in pairs(active.wrappers) do
        of_plugins[name] = {}
        for _, wrapper in ipairs(list) do
            if not plugin or wrapper.plugin ~= plugin.name then table.insert(of_plugins[name], wrapper) end
        end
    end
    for name, list in pairs(plugin and plugin.wrappers or NONE) do
        of_plugins[name] = append(of_plugins[name] or {}, list)
    end
    if not (next(policy.wrappers or NONE) or next(of_plugins)) then return nil end
    local commands = visible_commands(policy, plugin and plugin.commands)
    for _, name in ipairs(M.names(commands)) do
        local wrappers = applying(commands[name], policy, of_plugins)
        if wrappers[1] then
            local fits, problem = pcall(wrapped, commands[name], wrappers)
            if not fits then return tostring(problem) end
        end
    end
end

--- Returns a warning for each wrapper of a command that does not exist, which may be that of a missing plugin.
---@param wrappers Wrappers
---@param policy table
---@param plugin_commands? table[]
---@return table<string, string> warnings By the command's name.
function M.unknown(wrappers, policy, plugin_commands)
    local commands, warnings = next(wrappers) and visible_commands(policy, plugin_commands) or {}, {}
    for name in pairs(wrappers) do
        warnings[name] = not commands[name] and ("the wrapper of `%s` does nothing until there is such a command%s")
            :format(name, did_you_mean.hint(name, commands)) or nil
    end
    return warnings
end

--- Returns the fields that the requests of the wrapped commands have. It is empty if a command is unknown.
---@param wrappers Wrappers
---@param policy table
---@param plugin_commands? table[]
---@return table<string, true>
function M.request_fields(wrappers, policy, plugin_commands)
    local commands, fields = next(wrappers) and visible_commands(policy, plugin_commands) or {}, {}
    local function add(list)
        for _, one in ipairs(option_list(list or NONE)) do fields[one[1]:gsub("-", "_")] = true end
    end
    for name, list in pairs(wrappers) do
        for _, wrapper in ipairs(list) do
            if not commands[name] then return {} end
            add(commands[name].args)
            add(commands[name].options)
            add(wrapper.options)
        end
    end
    return fields
end

--- Returns whether a policy's command takes the arguments that the built-in one of its name requires. If not, it has
--- another purpose.
local function is_replacement(definition)
    local built_in = M.native.built_in[definition.name]
    for i, arg in ipairs(built_in and built_in.args or NONE) do
        local is_required = not arg.optional and arg.default == nil
        if is_required and ((definition.args or NONE)[i] or NONE)[2] ~= arg[2] then return false end
    end
    return built_in ~= nil
end

--- Returns a warning for each wrapped or replaced command whose siblings, which make the same change, are neither.
---@param wrappers Wrappers
---@param commands? table[] The commands of a policy.
---@return table<string, string> of_wrappers By the command's name.
---@return table<string, string> of_replacements
function M.uncovered(wrappers, commands)
    local how, changes, warnings = {}, {}, { wrapper = {}, replacement = {} }
    for name, definition in pairs(add_commands({}, commands or NONE)) do
        how[name] = is_replacement(definition) and "replacement" or nil
    end
    for name, list in pairs(wrappers) do how[name] = list[1] and "wrapper" or how[name] end
    for _, of_feature in ipairs(next(how) and require("base.feature_files").load "siblings" or NONE) do
        for change, names in pairs(of_feature) do changes[change] = append(changes[change] or {}, names) end
    end
    for _, change in ipairs(M.names(changes)) do
        local first, missing = nil, {}
        for _, name in ipairs(changes[change]) do
            if not (how[name] or wrappers[name]) then missing[#missing + 1] = name end
            if how[name] and not (first and first < name) then first = name end
        end
        if first and missing[1] then
            table.sort(missing)
            warnings[how[first]][first] = ("the %s of `%s` does not cover `%s`, which can also %s: wrap each too, or "
                .. "set it to false in `wrappers`"):format(how[first], first, table.concat(missing, "`, `"), change)
        end
    end
    return warnings.wrapper, warnings.replacement
end

return M
