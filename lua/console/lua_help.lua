--- Provides `help` for Lua functions and classes, from the LuaCATS annotations that also generate the reference.
local host = require "base.host"

local M = {}

local ANNOTATED = { "node/script_types", "usher/types/events", "usher/types/orders", "usher/types/tx",
    "usher/types/tx_options", "usher/types/grants", "usher/types/views", "usher/types/bills",
    "usher/types/items", "usher/types/definitions",
    "usher/types/policy_globals", "node/plugin_types", "engine/asks" }
--- The classes of the variables whose usual name is not that of their class.
local CLASSES = { ctx = { "PluginContext", "Context" }, job = { "RunningJob" } }

--- Formats a block of annotations. A parameter, result or field becomes one indented line.
local function format_block(title, comments)
    local lines = { title }
    for _, comment in ipairs(comments) do
        local tag, rest = comment:match "^@(%a+)%s*(.*)$"
        if not tag then
            lines[#lines + 1] = comment:gsub("^ ", "")
        elseif tag == "param" or tag == "field" or tag == "return" then
            lines[#lines + 1] = (tag == "return" and "  returns " or "  ") .. rest
        end
    end
    return table.concat(lines, "\n")
end

--- Returns the help for the function or class `defined_as`, under the title `name`, or nil if `source` has none.
local function find(source, defined_as, name)
    local wanted = defined_as:lower():gsub(":", ".")
    local comments, class = {}, nil -- The current block of comment lines, and the class that the block declares.
    for line in (source .. "\n"):gmatch "(.-)\n" do
        local comment = line:match "^%-%-%-(.*)$"
        if comment then
            comments[#comments + 1] = comment
            class = comment:match "^@class%s+([%w_.]+)" or class
        else
            -- The comment block has ended. Return it if it describes the wanted function or class.
            local defined, parameters = line:match "^function ([%w_.:]+)(%b())"
            if defined and defined:lower():gsub(":", ".") == wanted then
                return format_block(name .. parameters, comments)
            end
            if class and class:lower() == wanted then return format_block(class, comments) end
            comments, class = {}, nil
        end
    end
end

--- Returns a line that lists the functions of `owner` in `source`, each with `prefix`, or "" if there are none.
local function see_also(source, owner, prefix)
    local names = {}
    for name in source:gmatch("\nfunction " .. owner .. "[.:]([%w_]+)") do names[#names + 1] = prefix .. name end
    return names[1] and "\nSee also: " .. table.concat(names, ", ") or ""
end

local function source_of(file) return host.source(file) or "" end

local function about_variable(variable, method, topic)
    local parts = {}
    for _, class in ipairs(CLASSES[variable] or {}) do
        for _, file in ipairs(ANNOTATED) do
            local source = source_of(file)
            local help = find(source, method == "" and class or class .. ":" .. method, topic)
            if help and method ~= "" then return help end
            parts[#parts + 1] = help and help .. see_also(source, class, variable .. ":")
        end
    end
    return parts[1] and table.concat(parts, "\n\n")
end

local function about_library(library, name)
    local source = host.source("usher/" .. library)
    if not source then return nil end
    local header = {}
    for comment in (source:match "^(.-\n)[^-]" or ""):gmatch "%-%-%-(.-)\n" do header[#header + 1] = comment end
    for _, file in ipairs(host.names()) do -- usher.rules has its functions in the files of a folder.
        if library == "rules" and file:find "^usher/rules/" and file ~= "usher/rules/common" then
            source = source .. source_of(file)
        end
    end
    if name ~= "" then return find(source, "M." .. name, library .. "." .. name) end
    return format_block("usher." .. library, header) .. see_also(source, "M", library .. ".")
end

--- Returns the help for a name such as `show`, `tx:take`, `Order`, `ctx`, `usher.money` or `money.format`, or nil.
---@param topic string
---@return string?
function M.about(topic)
    local owner, member = topic:gsub("^usher%.", ""):match "^([%w_]+)[.:]?([%w_]*)$"
    local help = owner and (about_variable(owner, member, topic)
        or topic:find "^usher%." and about_library(owner, member))
    for _, file in ipairs(ANNOTATED) do help = help or find(source_of(file), topic, topic) end
    return help or owner and about_library(owner, member)
end

return M
