-- Writes the C source of the files that are compiled into the binary.
--
--   lua embed.lua lua OUT PROJECT FILE...     embed_files[] and embed_keys[] of base/embed.h, for the parts that
--                                             lua/base/source_tree.lua finds, and payment_methods[]
--   lua embed.lua SCRIPT OUT PROJECT FILE...  the source that SCRIPT's function returns. It gets a table of this file's
--                                             helpers, PROJECT and the list of the files.
--
-- It must run on the Lua that Usher contains, because its bytecode goes into the binary.
-- The contents go into the file OUT.bin, which the assembler includes. String literals would take seconds to compile.
local generator, out, project = ...
local symbol = "embedded_" .. out:match "([%w_]+)%.c$"
local paths = { select(4, ...) }

-- ccache knows not to cache a file in which it finds `.incbin \"`.
local ESCAPES = { ["\n"] = '\\n"\n"', ['"'] = '\\"' }
for byte = 0, 255 do ESCAPES[string.char(byte)] = ESCAPES[string.char(byte)] or ("\\%03o"):format(byte) end

---@param text string
---@return string literal A question mark is escaped too, because it could start a trigraph.
local function c_string(text) return '"' .. text:gsub('[%c"?\\\128-\255]', ESCAPES) .. '"' end

local blob, blob_bytes = {}, 0

---@param bytes string
---@return string fields A pointer to the bytes, which a NUL follows, and their number.
local function embedded(bytes)
    local at = blob_bytes
    blob[#blob + 1], blob_bytes = bytes .. "\0", at + #bytes + 1
    return ("(const void *)(%s + %d), %d"):format(symbol, at, #bytes)
end

---@param map table<string, any>
---@param format fun(key: string, value: any): string
---@return string text The formatted entries, sorted by key.
local function sorted_text(map, format)
    local keys = {}
    for key in pairs(map) do keys[#keys + 1] = key end
    table.sort(keys)
    for i, key in ipairs(keys) do keys[i] = format(key, map[key]) end
    return table.concat(keys)
end

---@param modules table<string, string[]> What lua/base/feature_files.lua returns.
---@return string rows The rows of embed_keys[].
local function declared_keys(modules)
    local is_prefix = {}
    for _, module in ipairs(modules.stored) do
        for _, data in pairs((require(module))) do
            is_prefix[data.prefix or data.key] = data.prefix ~= nil
        end
    end
    return sorted_text(is_prefix, function(text, flag) return ("{ %s, %s },\n"):format(c_string(text), flag) end)
end

---@return string rows The rows of payment_methods[].
local function payment_methods()
    local methods = dofile(project .. "/lua/base/payment_methods.lua")
    local function member(property, value) return (", .%s = %s"):format(property, value) end
    local function row(name, properties)
        return ("{ .name = { %s, %d }%s },\n"):format(c_string(name), #name, sorted_text(properties, member))
    end
    return sorted_text(methods.SPECIAL, row) .. row("", methods.ORDINARY)
end

local PLACEHOLDER = "\x82=" -- The chunk name "=" in bytecode: its length plus one, with the top bit set, and its text.

---@param text string
---@return string code The bytecode without its chunk name, or "" if the text is not Lua.
---@return integer name_at The number of bytes that come before the chunk name.
local function bytecode(text)
    local chunk = load(text, "=", "t")
    if not chunk then return "", 0 end
    local code = string.dump(chunk)
    local from, to = assert(code:find(PLACEHOLDER, 1, true))
    return code:sub(1, from - 1) .. code:sub(to + 1), from - 1
end

--- Returns the source of a table whose values are strings, integers, lists or such tables.
local function literal(value)
    if type(value) ~= "table" then return ("%q"):format(value) end
    local items = {}
    for i, item in ipairs(value) do items[i] = literal(item) end
    if items[1] then return ("{ %s }"):format(table.concat(items, ", ")) end
    local function field(key, item) return ("[%q] = %s,\n"):format(key, literal(item)) end
    return ("{\n%s}"):format(sorted_text(value, field))
end

local function lua_source()
    local tree = dofile(project .. "/lua/base/source_tree.lua")
    local modules = tree.feature_files()
    local is_wanted, by_name, count = {}, {}, 0
    for _, path in ipairs(paths) do is_wanted[path] = true end
    for name, file in pairs(tree.files) do by_name[name] = is_wanted[file.path] and tree.read(name) or nil end
    by_name["base/compiled_feature_files"] = "return " .. literal { lists = modules, parts = tree.feature_parts() }
    by_name["base/source_tree"] = nil
    by_name["base/compiled_command_parts"] = "return " .. literal(tree.command_parts())
    local catalogues = dofile(project .. "/src/languages/catalogues.lua")
    local words = catalogues.compiled_modules(function(path) return is_wanted[project .. "/" .. path] end, literal)
    for name, text in pairs(words) do by_name[name] = text end
    local files = sorted_text(by_name, function(name, text)
        local code, name_at = bytecode(text)
        local part = tree.files[name] and tree.files[name].part or "core"
        count = count + 1
        return ("{ %s, %s, %s, %s, %d },\n"):format(c_string(name), c_string(part), embedded(text), embedded(code),
            name_at)
    end)
    return '#include "base/embed.h"\nconst struct embed_file embed_files[] = {\n' .. files .. "{ 0 } };\n"
        .. ("const size_t embed_files_count = %d;\n"):format(count)
        .. "const struct embed_key embed_keys[] = {\n" .. declared_keys(modules) .. "{ 0, 0 } };\n"
        .. '#include "base/payment_methods.h"\n'
        .. "const struct payment_method payment_methods[] = {\n" .. payment_methods() .. "};\n"
end

local source = generator == "lua" and lua_source()
    or dofile(generator)({ c_string = c_string, embedded = embedded, sorted_text = sorted_text }, project, paths)
local assembly = ('.pushsection .rodata\n.globl %s\n.hidden %s\n%s: .incbin "%s.bin"\n.popsection')
    :format(symbol, symbol, symbol, out)
local bytes <close>, file = assert(io.open(out .. ".bin", "wb")), assert(io.open(out, "w"))
assert(bytes:write(table.concat(blob)))
assert(file:write("/* Made by src/base/embed.lua. */\n__asm__(", c_string(assembly), ");\n",
    "extern const char ", symbol, "[];\n", source))
assert(file:close())
