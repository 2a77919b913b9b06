--- Connects a script VM to the spec that runs it. It runs inside the VM, after the script runtime has loaded, and
--- passes on what a spec can fake or inspect but a node's C code never sees as Lua values.
-- luacheck: read globals json
local adapt = require("node.scripts.order_fields").adapt

--- The functions of src/script/trial/spec_services.c.
---@class SpecLink
---@field tell fun(kind: string, ...: any) Sends a message to the spec.
---@field printed fun(text: string) Tells the debugger about output.
---@field is_fake fun(name: string): boolean
---@field call_fake fun(name: string, ...: any): table Returns `response`, `message`, `code` and `hint`, or `raised`.
---@field unparsed_request fun(): string The JSON arguments of a node command that the spec has started, or "".
---@field has_client boolean Whether the VM runs a client script.

--- Returns a `usher` table that calls the fakes of `house:fake_command`. It calls the real one in tail calls, so that
--- errors name the same lines as on a node.
---@param spec SpecLink
local function with_fakes(usher, spec)
    local function fake_name(name) -- "usher:set-event" and "set_event" both mean "set-event".
        name = tostring(name):gsub("^usher:", ""):gsub("_", "-")
        return spec.is_fake(name) and name
    end
    local function call_fake(name, ...)
        local results = spec.call_fake(fake_name(name) --[[@as string]], ...)
        if results.raised then error(results.raised, 0) end
        if results.response ~= nil then return adapt(results.response) end
        return nil, results.message, results.code, results.hint
    end
    local function call(name, ...) return (fake_name(name) and call_fake or usher.call)(name, ...) end
    local function each(name, arguments)
        if not fake_name(name) then return usher.each(name, arguments) end
        local rows, at = assert(call_fake(name, arguments)), 0
        return function()
            at = at + 1
            return rows[at]
        end
    end
    return setmetatable({ call = call }, {
        __index = function(_, name)
            if type(name) ~= "string" then return nil end
            return function(...)
                if name == "each" and not fake_name(name) then return each(...) end
                if fake_name(name) then return call_fake(name, ...) end
                return usher[name](...)
            end
        end,
        __call = function(_, version) return usher(version) end,
        __newindex = function() error("usher is read-only", 2) end,
        __metatable = false,
    })
end

--- Passes on the results of host.http or host.mail, unless the fake has raised an error, which arrives as INTERNAL.
local function unless_raised(result, message, code, ...)
    if result == nil and code == "INTERNAL" then error(message, 0) end
    return result, message, code, ...
end

---@param runtime table The module node.scripts.runtime.
---@param host table Its `host`, with the field `spec`.
return function(runtime, host)
    local spec = host.spec --[[@as SpecLink]]
    local emit, http, submit_mail = host.emit, host.http, host.mail
    local mail, node_command, script = runtime.mail, runtime.node_command, runtime.script
    local mail_fields

    require "node.scripts.random_bytes"()
    runtime.usher = with_fakes(runtime.usher, spec)
    function host.log(level, text)
        spec.printed(text .. "\n")
        spec.tell("log", level, text)
    end
    function host.emit(kind, text, columns)
        local is_stderr = kind == "write" and text:find "^2 "
        if kind == "out" or is_stderr then spec.printed(is_stderr and text:sub(3) or text) end
        if kind ~= "out" or spec.has_client then return emit(kind, text, columns) end
        spec.tell("log", "info", (text:gsub("\n$", "")))
    end
    function host.http(...) return unless_raised(http(...)) end
    function runtime.mail(fields)
        mail_fields = fields
        return mail(fields)
    end
    function host.mail(...)
        spec.tell("mail_fields", mail_fields)
        return unless_raised(submit_mail(...))
    end
    function runtime.node_command(run, ctx, req, name)
        local unparsed = spec.unparsed_request()
        return node_command(run, ctx, unparsed ~= "" and json.decode(unparsed) or req, name)
    end
    function runtime.script(compiled)
        local function mark_end(...)
            emit("returned", "", "")
            return ...
        end
        return script(function()
            local chunk = compiled -- A traceback calls the local of this name the main chunk.
            return mark_end(chunk())
        end)
    end
end
