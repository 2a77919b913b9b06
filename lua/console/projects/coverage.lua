--- Collects the lines that specs run in their houses, and the rules that reject, for `test --coverage` and `--lcov`.
---
--- A VM knows a file only by a name such as "policy.lua", which other policies of the same specs share. Lines are
--- therefore credited to the file's text.
local core = require "usher.house.core"
local lines = require "usher.house.explorer.lines"
local native = require "console.native"
local script_side = require "usher.house.script_side"
local sorted_keys = require("base.collections").sorted_keys
local unbundled = require "usher.house.unbundled"

local M = {}

---@class CoveredFile
---@field path string Relative to the folder of the specs.
---@field text string
---@field has_code table<integer, true>
---@field ran table<integer, true>

---@class Coverage
---@field ran table<string, table<integer, true>> The lines that have run, by the text of their file.
---@field sets table<table<string, true>, table<string, string>> Each set of "FILE:LINE", with its policy's files.
---@field others table<string, string> The files of the plugins and scripts that the houses run now.
---@field rules table<string, table<string, true>> The names of the rules, by the text of their main file.
---@field rejected table<string, true> The rules that have rejected a request.
local Coverage = {}
Coverage.__index = Coverage

--- Moves the lines of all known files from the sets to `self.ran`.
function Coverage:credit()
    for set, files in pairs(self.sets) do
        for where in pairs(set) do
            local name, line = where:match "^(.*):(%d+)$"
            local text = files[name] or self.others[name]
            if text then
                self.ran[text] = self.ran[text] or {}
                self.ran[text][tonumber(line)], set[where] = true, nil
            end
        end
    end
end

local function watch_policies(self)
    local methods, set_of_vm = getmetatable(core.vm()), {}
    local load, note_lines, built_in = methods.load, methods.note_lines, native.rule_names(core.vm())
    -- The explorer uses this method for a set of its own.
    function methods.note_lines(vm, set) note_lines(vm, set or set_of_vm[vm]) end
    function methods.load(vm, bundle, version)
        local files = unbundled(bundle or "")
        set_of_vm[vm] = {}
        self.sets[set_of_vm[vm]] = files
        vm:note_lines()
        local results = table.pack(load(vm, bundle, version))
        local names = native.rule_names(vm)
        for name in pairs(built_in) do names[name] = nil end
        if results[1] and files["policy.lua"] then self.rules[files["policy.lua"]] = names end
        return table.unpack(results, 1, results.n)
    end
end

local function note_plugin_rules(self, store)
    for _, plugin in ipairs(store:plugins(true)) do
        local names = {}
        for _, rule in ipairs(plugin.manifest.rules or {}) do
            names[plugin.name .. "/" .. rule.name] = not rule.observe or nil
        end
        self.rules[(plugin.files or {})["plugin.lua"] or ""] = names
    end
end

local function watch_requests(self)
    local methods = getmetatable(core.store())
    local run = methods.run
    function methods.run(store, vm, words, ...)
        local results = table.pack(run(store, vm, words, ...))
        local rule = not results[1] and core.json.decode("{" .. results[5] .. "}").rule
        if rule then self.rejected[rule] = true end
        if words[1] == "usher:install-plugin" then note_plugin_rules(self, store) end
        return table.unpack(results, 1, results.n)
    end
end

local function watch_scripts(self)
    local set = {}
    self.sets[set] = {}
    core.note_script_lines(set)
    script_side.sources = setmetatable({}, { __index = self.others, __newindex = function(_, name, text)
        if self.others[name] and self.others[name] ~= text then self:credit() end
        self.others[name] = text
    end })
end

--- Watches all houses for the rest of the process.
---@return Coverage
function M.start()
    local self = setmetatable({ ran = {}, sets = {}, others = {}, rules = {}, rejected = {} }, Coverage)
    watch_policies(self)
    watch_requests(self)
    watch_scripts(self)
    return self
end

--- Returns the text of the working directory's Lua files, by path: those that a deployment or an installation takes,
--- and others that have run.
local function own_files(self)
    local files, candidates = {}, native.list_folder "."
    for main, read in pairs { ["policy.lua"] = core.bundle, ["plugin.lua"] = core.plugin_bundle } do
        for path, text in pairs(unbundled(native.file_kind(main) and read "." or "")) do files[path] = text end
    end
    for name in pairs(self.others) do candidates[#candidates + 1] = name:gsub("^%./", "") end
    for _, path in ipairs(candidates) do
        local text = path:find "%.lua$" and native.file_kind(path) == "file" and native.read_text(path, true)
        if self.ran[text] then files[path] = text end
    end
    return files
end

--- Returns the files under test in the working directory, and their rules that have rejected nothing.
---@return CoveredFile[]
---@return string[]
function Coverage:result()
    self:credit()
    local texts, files, silent = own_files(self), {}, {}
    for _, path in ipairs(sorted_keys(texts)) do
        local text = texts[path]
        if path:find "%.lua$" and not path:find "_spec%.lua$" and path ~= "explore.lua" and load(text, "=", "t") then
            files[#files + 1] = { path = path, text = text, has_code = lines.with_code(text, true),
                ran = self.ran[text] or {} }
        end
        for name in pairs(self.rules[text] or {}) do silent[name] = not self.rejected[name] or nil end
    end
    return files, sorted_keys(silent)
end

---@param file CoveredFile
local function counts_of(file)
    local found, hit = 0, 0
    for line in pairs(file.has_code) do found, hit = found + 1, hit + (file.ran[line] and 1 or 0) end
    return found, hit
end

--- Returns the report for a person.
---@param files CoveredFile[]
---@param silent string[]
---@param prefix string It precedes each path.
---@return string
function M.text(files, silent, prefix)
    if not files[1] then return "The specs ran no file of their folder.\n" end
    local out, all_found, all_hit = { "" }, 0, 0
    for _, file in ipairs(files) do
        local found, hit = counts_of(file)
        local ranges = lines.ranges(file.has_code, function(line) return file.ran[line] end)
        all_found, all_hit = all_found + found, all_hit + hit
        out[#out + 1] = ranges and ("Never ran: %s%s:%s"):format(prefix, file.path, ranges)
    end
    out[1] = ("The specs ran %d of %d lines."):format(all_hit, all_found)
    out[#out + 1] = silent[1] and "Rules that never rejected: " .. table.concat(silent, ", ")
    return table.concat(out, "\n") .. "\n"
end

--- Returns a tracefile of LCOV, in which a line has the count 0 or 1.
---@param files CoveredFile[]
---@param prefix string It precedes each path.
---@return string
function M.lcov(files, prefix)
    local out = {}
    for _, file in ipairs(files) do
        out[#out + 1] = ("TN:\nSF:%s%s\n"):format(prefix, file.path)
        for _, line in ipairs(lines.sorted(file.has_code)) do
            out[#out + 1] = ("DA:%d,%d\n"):format(line, file.ran[line] and 1 or 0)
        end
        out[#out + 1] = ("LF:%d\nLH:%d\nend_of_record\n"):format(counts_of(file))
    end
    return table.concat(out)
end

return M
