--- The commands that keep a person's corrections of `import` for the next file from the same source.
local audit = require "features.access.audit"
local PREFIX = require("features.tables.stored").choices.prefix

local SOURCES_MAX, NAME_BYTES_MAX = 200, 60

local function list(tx, req)
    local sources = json.list {}
    for _, key in ipairs(tx:keys(PREFIX .. (req.kind and req.kind .. ":" or ""), nil, SOURCES_MAX)) do
        local kind, name = key:match("^([^:]*):(.*)$", #PREFIX + 1)
        sources[#sources + 1] = { kind = kind, source = name, choices = tx:get(key) }
    end
    return sources
end

local function set(tx, req)
    local key, choices = ("%s%s:%s"):format(PREFIX, req.kind, req.source), req.choices and json.decode(req.choices)
    if not req.kind:find "^[%w_-]+$" or #req.kind > NAME_BYTES_MAX or #req.source > NAME_BYTES_MAX
        or not req.source:find "^%C+$" then
        deny { code = "BADARG", message = ("a kind and a source need names of 1 to %d bytes"):format(NAME_BYTES_MAX) }
    end
    if req.choices and type(choices) ~= "table" then
        deny { code = "BADARG", message = "the choices must be a JSON object" }
    end
    if choices and not tx:get(key) and #tx:keys(PREFIX, nil, SOURCES_MAX) == SOURCES_MAX then
        deny { code = "LIMIT", message = ("at most %d sources can be saved"):format(SOURCES_MAX) }
    end
    tx:set(key, choices)
    audit.record(tx, "setting", choices and "changed" or "removed", ("import %s: %s"):format(req.kind, req.source))
    return { kind = req.kind, source = req.source, choices = choices }
end

return {
    command {
        name = "import-sources", group = "orders", kind = "transaction", access = "operator", read = "linearizable",
        staff_role = "cashier", since = "0.5.0", response = "ImportSource[]",
        summary = "List the saved choices of imports",
        example = "import-sources",
        description = "Lists the choices that `import --save` has stored for `import --source`.",
        args = { { "kind", "string", selects = true, means = "import_kind", optional = true,
            help = "only those for this kind of list" } },
        run = list,
    },
    command {
        name = "set-import-source", group = "orders", kind = "transaction", access = "operator",
        staff_role = "manager", since = "0.5.0", response = "ImportSource",
        summary = "Save or delete the choices for a source of files",
        example = [[set-import-source statement bank '{"date_order":"dmy"}']],
        description = "Stores choices, as `import --save` does. Without choices, it deletes the source.",
        args = {
            { "kind", "string", means = "import_kind", help = "the kind of list" },
            { "source", "string", means = "import_source", help = "the source's name, up to 60 bytes" },
            { "choices", "json", means = "import_choices", optional = true,
                help = "the choices, as in the response of `import`" },
        },
        errors = {
            BADARG = "A name or the choices are malformed.", LIMIT = "More than 200 sources would be saved.",
        },
        run = set,
        again = function(_, req) return { kind = req.kind, source = req.source } end,
    },
}
