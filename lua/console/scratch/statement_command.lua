--- Runs a statement of a scratch copy in a transaction. This file is added to the policy's files for that one request,
--- so it runs in the policy VM.
-- luacheck: read globals command deny json
local globals = _ENV

--- Returns a function to call in place of `policy`, which adds the command `scratch-statement`.
---@param make_policy function
---@param locals table<string, any> The top-level variables of policy.lua.
---@param compile fun(environment: table): function Returns the statement, which takes `tx` and the policy's table.
return function(make_policy, locals, compile)
    return function(spec)
        local function run(tx, req)
            local variables, assigned, printed = json.decode(req.variables), {}, json.list {}
            variables.print = variables.print or function(...)
                local texts = table.pack(...)
                for i = 1, texts.n do texts[i] = tostring(texts[i]) end
                printed[#printed + 1] = table.concat(texts, "\t")
            end
            setmetatable(assigned, { __index = function(_, name)
                if variables[name] ~= nil then return variables[name] end
                if locals[name] ~= nil then return locals[name] end
                return globals[name]
            end })
            local results = table.pack(compile(assigned)(tx, spec))
            if results[1] == nil and results[2] ~= nil then return table.unpack(results, 1, 3) end
            for name, value in pairs(setmetatable(assigned, nil)) do
                if type(value) == "function" then
                    deny { code = "BADARG", message = ("the function %s cannot outlive its transaction"):format(name),
                        hint = "add it to the policy with `local function NAME` or policy { price = function ... }" }
                end
            end
            local values = json.list {}
            for i = 1, results.n do values[i] = { value = results[i] } end
            return { values = values, assigned = assigned, printed = printed }
        end
        local extended = {}
        for key, value in pairs(spec) do extended[key] = value end
        extended.commands = { command { name = "scratch-statement", access = "public", staff_role = "door",
            summary = "Run a statement", args = { { "variables", "string" } }, run = run },
            table.unpack(spec.commands or {}) }
        return make_policy(extended)
    end
end
