--- Decides which fields of plugins' records are exported. Any field may be a secret, even the ID, so a field is left
--- out unless the plugin or the user names it.
local program = require "console.program"

local M = {}

--- Returns the exported fields of the kind with the name "PLUGIN.KIND".
---@alias FieldChooser fun(name: string, kind: StoredKind): string[]

---@param named string[] The values of --field.
---@param with_contacts? boolean
---@return FieldChooser
function M.chooser(named, with_contacts)
    local chosen = {}
    for _, name in ipairs(named) do
        local kind, field = name:match "^([^.]+%.[^.]+)%.([^.,]+)$"
        if not kind then
            program.fail("BADARG", ("--field %s does not name one field"):format(name), "write PLUGIN.KIND.FIELD")
        end
        chosen[kind] = program.join(chosen[kind] or {}, { field })
    end
    return function(name, kind)
        if not kind.export then return chosen[name] or {} end
        if chosen[name] then
            program.fail("BADARG", ("the exported fields of %s are fixed"):format(name),
                "use --field only for records that declare no `export`")
        end
        return program.join(kind.export.fields, with_contacts and kind.export.contacts or {})
    end
end

return M
