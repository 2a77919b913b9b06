--- The kinds of arguments that name stored codes.
local kinds = require "base.argument_kinds"

---@type table<string, ArgumentKind>
return {
    code = { values = kinds.sorted("codes", "code", "kind") },
    code_list = { help = "the name of a list of codes", values = kinds.listed("codes", "list") },
}
