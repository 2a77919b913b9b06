--- Finds variables through which a plugin tries to pass values between the policy VM and the script VM. Each VM loads
--- plugin.lua separately, so such a variable exists twice, and a change in one VM is never seen in the other.
---
--- A local variable of plugin.lua is reported if functions in both VMs use it and at least one of them assigns to the
--- variable or its fields. Constants, helper functions and modules are fine.
local M = {}

local MAIN = "plugin.lua"

--- Finds the upvalues that are reachable from the functions in `roots`. Returns a map from upvalue ID to { name =,
--- users = }. `users` lists the first and last line of each function that refers to the upvalue.
local function reachable_variables(describe, roots)
    local variables, seen, queue = {}, {}, { roots }
    local function visit(value)
        if (type(value) == "table" or type(value) == "function") and not seen[value] then
            seen[value], queue[#queue + 1] = true, value
        end
    end
    for _, value in ipairs(queue) do
        if type(value) == "table" then
            for _, member in next, value do
                if #queue < 10000 then visit(member) end -- The limit keeps large data tables cheap to search.
            end
        else
            local file, first, last, upvalues = describe(value)
            for _, one in ipairs(file == MAIN and upvalues or {}) do -- Only functions from plugin.lua count.
                variables[one.id] = variables[one.id] or { name = one.name, users = {} }
                table.insert(variables[one.id].users, { first, last })
                if one.name ~= "_ENV" then visit(one.value) end
            end
        end
    end
    return variables
end

--- Returns true if `line` is within one of the { first, last } line ranges in `ranges`.
local function is_inside(ranges, line)
    for _, range in ipairs(ranges) do
        if line >= range[1] and line <= range[2] then return true end
    end
    return false
end

--- Returns the number of the first line that assigns to the top-level local `name`, or nil. It marks the variable
--- <const> and reads the line from the compiler's error. A pattern match could not tell an assignment from a field in a
--- table constructor.
local function assigning_line(compile, lines, name)
    local changed = {}
    for i, line in ipairs(lines) do
        local names, rest = line:match "^(local%s[%w_,%s]*)(.*)$"
        -- A local function cannot have an attribute, and a variable that is followed by "<" already has one.
        if names and not names:find "^local%s+function" and not rest:find "^<" then
            changed[i] = names:gsub("%f[%w_]" .. name .. "%f[^%w_]", "%0 <const>") .. rest
        else
            changed[i] = line
        end
    end
    local ok, message = pcall(compile, table.concat(changed, "\n"), MAIN, {})
    if ok then return nil end
    local line_number = message:match("^[^:]*:(%d+):.*'" .. name .. "'")
    return line_number and math.tointeger(line_number)
end

--- Returns a true value if a line of Lua source assigns to a field of the table `name`, or passes that table to
--- table.insert or table.remove.
local function changes_field(line, name)
    -- Empty the strings, drop the comment, and rewrite an index such as t[k] as the field t.x.
    local code = " " .. line:gsub('"[^"]*"', '""'):gsub("%-%-.*", ""):gsub("%b[]", ".x")
    return code:find("[^%w_.]" .. name .. "%.[%w_.]+%s*=[^=]") or code:find("table%.insert%(%s*" .. name .. "[,.]")
        or code:find("table%.remove%(%s*" .. name .. "[,.)]")
end

--- Returns the number of a source line that assigns to the variable `name` or its fields, or nil. It considers only the
--- lines of the functions that refer to the variable. `function_ranges` has the { first, last } lines of each.
local function changing_line(compile, lines, name, function_ranges)
    local line = assigning_line(compile, lines, name)
    if line and is_inside(function_ranges, line) then return line end
    for i, text in ipairs(lines) do
        if text:find(name, 1, true) and is_inside(function_ranges, i) and changes_field(text, name) then return i end
    end
end

--- Raises an error if a plugin modifies a variable that is used both by its functions in the policy VM and by its
--- functions in the script VM.
---@param definition table The result of engine.plugin's `load`, without a name.
---@param source string The text of plugin.lua.
---@param native table The functions of src/policy/engine/loading/plugin_load.c.
function M.check(definition, source, native)
    local d, lines, found = definition, {}, nil
    local in_policy_vm = reachable_variables(native.describe, { d.hooks, d.rules, d.commands, d.price })
    local in_script_vm = reachable_variables(native.describe, { d.jobs, d.timers, d.routes, d.node_commands })
    for line in (source .. "\n"):gmatch "([^\n]*)\n" do lines[#lines + 1] = line end
    for id, variable in next, in_policy_vm do
        if in_script_vm[id] and variable.name ~= "_ENV" then
            local script_users = in_script_vm[id].users -- The line ranges of the functions that use the variable.
            local users = table.move(script_users, 1, #script_users, #variable.users + 1, variable.users)
            local line = changing_line(native.chunks.compile, lines, variable.name, users)
            if line and (not found or line < found.line) then found = { line = line, name = variable.name } end
        end
    end
    if found then
        error(("%s:%d: '%s' is changed here, but hooks, rules and transaction commands run in another VM than jobs, "
            .. "timers and routes, and the two share no variables; pass values with tx:enqueue or tx:set"):format(MAIN,
            found.line, found.name), 0)
    end
end

return M
