--- Reads and validates installation.lua (docs/program/apply.md). Every error names a line of that file.
local collections = require "base.collections"
local did_you_mean = require "base.did_you_mean"
local expressions = require "checker.expressions"
local git_lfs = require "base.git_lfs"
local lua_source = require "base.lua_source"
local native = require "console.native"
local parts = require "features.apply.installation_parts"
local program = require "console.program"
local shapes = require "base.shapes"
local shared = require "base.shared_libraries"

local M = { FILE = "installation.lua" }

--- The metatable of `env "NAME"`, `file "PATH"` and `default`. The first two are read only for the chosen profile.
local Reference = { __name = "secret or default" }
local DEFAULT = setmetatable({}, Reference)
local DEPTH_MAX = 32

local function is_reference(value) return getmetatable(value) == Reference end

local function is_data(value, depth)
    if type(value) == "string" then return utf8.len(value) end
    if type(value) == "number" then return value - value == 0 end
    if type(value) ~= "table" then return type(value) == "boolean" end
    if is_reference(value) or depth > DEPTH_MAX or value[1] ~= nil and shapes.list_fault(value) then return false end
    for key, member in pairs(value) do
        if value[1] == nil and type(key) ~= "string" or not is_data(member, depth + 1) then return false end
    end
    return true
end

---@class InstallationForms
local forms = {}

forms.path = shapes.where("a path inside this folder", function(value)
    return type(value) == "string" and value ~= "" and not shared.leaves(value)
end)

--- Returns the shape of a table whose keys are names.
---@param item Shape
---@return Shape
function forms.named(item) return shapes.map(item, utf8.len, "an entry needs a name, as in NAME = VALUE") end

local values = forms.named(shapes.where('a plain value, default, env "NAME" or file "PATH"', function(value)
    return is_reference(value) or is_data(value, 0)
end))

--- Marks the tables in which a profile replaces each value as a whole.
local Settings = {}
forms.settings = { name = values.name, check = function(...) return setmetatable(values.check(...), Settings) end }

--- Returns the shape of a table with a `source` and these keys. A string is short for `{ source = STRING }`.
---@param fields table<string, Shape>
---@return Shape
function forms.sourced(fields)
    fields.source = fields.source or forms.path
    local record = shapes.record(fields, { sorted = true })
    return { name = "a path or a table", check = function(path, value)
        return record.check(path, type(value) == "string" and { source = value } or value)
    end }
end

--- Returns the line of each key in the text, by a path such as "plugins.fees.source".
local function lines_of_keys(text)
    local lines, words, prefixes, key, line, counted = {}, {}, { "" }, nil, 1, 0
    for from, to, kind in lua_source.tokens(text) do
        local word = text:sub(from, to)
        line, counted = line + select(2, text:sub(counted + 1, from):gsub("\n", "")), from
        if word == "=" then
            key = prefixes[#prefixes] .. (words[#words] == "]" and words[#words - 1]:sub(2, -2) or words[#words])
            lines[key] = line
        elseif word == "{" then
            prefixes[#prefixes + 1] = words[#words] == "=" and key .. "." or prefixes[#prefixes]
        elseif word == "}" then
            prefixes[#prefixes] = nil
        end
        if kind ~= "comment" then words[#words + 1] = word end
    end
    return lines
end

---@class Description
---@field folder string
---@field checkout? string Has the files with secrets that a commit lacks.
---@field profile string
---@field lines table<string, integer>
---@field wanted table The file's table, with the profile's values.
local Description = {}
Description.__index = Description

--- Returns the file and the line of a key, or else of the nearest table around it.
---@param path string
---@return string
function Description:where(path)
    local line = self.lines[("profiles.%s.%s"):format(self.profile, path)] or self.lines[path]
    local outer = path:match "^(.+)[.[]"
    return line and ("%s:%d"):format(M.FILE, line) or outer and self:where(outer) or M.FILE
end

--- Raises the error for a mistake at a key.
---@param path string
---@param message string
---@param hint? string
---@return any nothing
function Description:fail(path, message, hint)
    return program.fail("BADARG", ("%s: %s: %s"):format(self:where(path), path, message), hint)
end

--- Calls `f`, and adds a key with its line to the Problem that it raises.
---@param path string
---@param f function
---@return any ...
function Description:at(path, f, ...)
    return program.amending(program.prefixed(self:where(path) .. ": " .. path), f, ...)
end

--- Returns the path of the `source` of an entry.
---@param path string
---@param entry { source?: string }
---@return string
function Description:source(path, entry)
    local source = entry.source or self:fail(path, "has no source", 'add source = "PATH"')
    local file <close> = native.file_kind(self.folder .. "/" .. source) == "file"
        and io.open(self.folder .. "/" .. source, "rb") or nil
    if file and git_lfs.is_pointer(file:read(100) or "") then
        self:fail(path .. ".source", source .. " is a pointer of Git LFS", git_lfs.HINT)
    end
    if native.file_kind(self.folder .. "/" .. source) then return self.folder .. "/" .. source end
    local parent, name = source:match "^(.-)([^/]*)/*$"
    local names = {}
    for _, other in ipairs(native.list_folder(self.folder .. "/" .. parent)) do
        names[other:gsub("/$", "")] = not other:find "^%."
    end
    local nearest = did_you_mean.nearest(name, names)
    return self:fail(path .. ".source", source .. " does not exist",
        nearest and ("did you mean `%s%s`?"):format(parent, nearest))
end

---@param self Description
local function secret_path(self, name)
    local is_committed = not shared.leaves(name) and native.file_kind(self.folder .. "/" .. name)
    return shared.path_from(not is_committed and self.checkout or self.folder, name)
end

--- Returns a setting's value, which is nil for `default`, and whether it must not be shown.
---@param path string
---@param value any
---@return any value, boolean is_secret
function Description:value(path, value)
    if not is_reference(value) then return value, false end
    if value == DEFAULT then return nil, false end
    local text = value.env and os.getenv(value.env)
        or value.file and self:at(path, native.read_text, secret_path(self, value.file))
    text = (text or ""):gsub("[\r\n]+$", "")
    if text == "" then
        self:fail(path, value.env and ("the environment variable %s is not set"):format(value.env)
            or value.file .. " is empty")
    end
    return text, true
end

--- Returns the value of a setting that the cluster does not encrypt, which is nil for `default`.
---@param path string
---@param value any
---@param hint? string Where a secret belongs instead.
---@return any
function Description:plain_value(path, value, hint)
    if is_reference(value) and value ~= DEFAULT then
        self:fail(path, "cannot be a secret, because the cluster stores and shows this setting as plain text",
            "write the value itself" .. (hint and ", or " .. hint or ""))
    end
    return (self:value(path, value))
end

---@param kind "env"|"file"
---@param is_false? fun(kind: string, name: string): boolean
---@return function
local function referring_to(kind, is_false)
    return function(name)
        if type(name) ~= "string" then error(kind .. " needs a name in quotes", 2) end
        if is_false and is_false(kind, name) then return false end
        return setmetatable({ [kind] = name }, Reference)
    end
end

local function evaluate(text, seed, is_false)
    ---@type table<string, any>
    local globals = { default = DEFAULT, ipairs = ipairs, pairs = pairs, tonumber = tonumber, tostring = tostring,
        math = collections.copy(math), string = collections.copy(string), table = collections.copy(table),
        env = referring_to("env", is_false), file = referring_to("file", is_false) }
    local chunk, result = load(text, "@" .. M.FILE, "t", setmetatable({}, { __index = function(_, name)
        if globals[name] then return globals[name] end
        local nearest = did_you_mean.nearest(name, globals)
        error(("`%s` is not defined; %s"):format(name,
            nearest and ("did you mean `%s`?"):format(nearest) or "put text in quotes"), 2)
    end }))
    local ok = false
    function Reference.__tostring()
        error("env, file and default cannot be part of a text; use one as a setting's whole value", 3)
    end
    math.randomseed(seed)
    if chunk then ok, result = pcall(chunk) end
    rawset(Reference, "__tostring", nil)
    if not ok then program.fail("BADARG", tostring(result)) end
    if type(result) ~= "table" then
        program.fail("BADARG", M.FILE .. " must return a table", 'write return { policy = "policy" }')
    end
    local repeated = expressions.repeated_keys(expressions.of(text))[1]
    if repeated then program.fail("BADARG", ("%s:%d: %s"):format(M.FILE, repeated.line, repeated.text)) end
    return result
end

local function shape_of_file()
    local fields = {}
    for _, part in ipairs(parts()) do
        for key, shape in pairs(part.keys(forms)) do fields[key] = shape end
    end
    fields.profiles = forms.named(shapes.record(collections.copy(fields), { sorted = true }))
    return shapes.record(fields, { sorted = true })
end

local function is_record(value) return type(value) == "table" and value[1] == nil end

local function overlay(base, changes)
    for key, value in pairs(changes) do
        local merges = getmetatable(base) ~= Settings and is_record(value) and is_record(base[key])
        base[key] = merges and overlay(base[key], value) or value
    end
    return base
end

--- Returns the path of the first difference. A missing secret is none, because `Description:value` reports it.
local function difference(path, value, other, is_missing)
    if value == other or is_reference(value) and value ~= DEFAULT and is_missing(next(value)) then return nil end
    if type(value) ~= "table" or type(other) ~= "table" then return path end
    for _, side in ipairs { value, other } do
        for key in pairs(side) do
            local found = difference(path .. "." .. key, value[key], other[key], is_missing)
            if found then return found end
        end
    end
end

--- A reference counts as true in a condition, even if its variable or file is missing. So the file runs again with
--- `false` for those, and must give the chosen profile the same values.
---@param self Description
local function check_conditions(self, text, seed)
    local missing = {}
    local function is_missing(kind, name)
        if kind == "env" and os.getenv(name) then return false end
        if kind == "file" and native.file_kind(secret_path(self, name)) then return false end
        missing[("%s %q"):format(kind, name)] = true
        return true
    end
    local raw = program.try(evaluate, text, seed, is_missing)
    if not (raw and next(missing)) then return end
    raw.profiles = { [self.profile] = (raw.profiles or {})[self.profile] }
    local ok, other = pcall(shape_of_file().check, "", raw)
    local path = other.path
    if ok then
        overlay(other, other.profiles[self.profile] or {}).profiles = self.wanted.profiles
        path = (difference("", self.wanted, other, is_missing) or ""):match "^%.(.*)"
    end
    if not path then return end
    self:fail(path, ("a condition depends on %s, which is missing")
        :format(table.concat(collections.sorted_keys(missing), " or ")),
        "provide it, or put what differs in `profiles`")
end

---@param folder string
---@param profile? string The value of --config.
---@param checkout? string The folder in a checkout, if `folder` has the files of one of its commits.
---@return Description
function M.read(folder, profile, checkout)
    if not native.file_kind(folder .. "/" .. M.FILE) then
        program.fail("BADARG", ("there is no %s in %s"):format(M.FILE, program.shell_word(folder)),
            "`usher apply new FOLDER` starts one, and `usher apply pull FOLDER` writes the cluster's")
    end
    local text = native.read_text(folder .. "/" .. M.FILE)
    local seed = math.random(0)
    local raw = evaluate(text, seed)
    local self = setmetatable({ folder = folder, checkout = checkout, profile = "", lines = lines_of_keys(text) },
        Description)
    local ok, result = pcall(shape_of_file().check, "", raw)
    if not ok and type(result) ~= "table" then error(result, 0) end
    if not ok then self:fail(result.path, result.message) end
    self.profile = profile or "default"
    local profiles = result.profiles or {}
    if next(profiles) and not profiles[self.profile] then
        self:fail("profiles", ("there is no profile `%s`%s"):format(self.profile,
            shapes.suggestion(self.profile, collections.sorted_keys(profiles))), "--config NAME chooses the profile")
    end
    self.wanted = overlay(result, profiles[self.profile] or {})
    check_conditions(self, text, seed)
    return self
end

return M
