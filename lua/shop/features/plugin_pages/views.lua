--- A view is a plugin's command whose response the staff page draws (docs/sell/plugins.md). No code of the plugin
--- reaches the browser, so a view cannot use the login of the person who opens it.
local is_label = require("engine.questions").is_label
local labels = require "base.labels"
local shapes = require "base.shapes"

local M = {}

---@class ManifestView
---@field command string
---@field place string
---@field title Label
---@field group? string Its group in the menu.
---@field takes string[] The names of the command's arguments and options.

local TITLE_BYTES_MAX = 60

--- Returns whether a label fits into a menu.
---@return boolean
function M.is_title(title)
    if title == nil or not is_label(title) then return false end
    for language, text in pairs(type(title) == "table" and title or { title }) do
        -- A venue's translation must not keep a plugin from loading.
        local is_too_long = #text > TITLE_BYTES_MAX and not labels.is_added(tostring(language))
        if is_too_long or not text:find "^%C+$" then return false end
    end
    return true
end

M.TITLE = shapes.required(shapes.where(("one line of at most %d bytes"):format(TITLE_BYTES_MAX), M.is_title))

local VIEW = shapes.record { title = M.TITLE, group = shapes.one_of("daily", "programme", "money", "setup"),
    place = shapes.required(shapes.one_of("menu", "order", "customer", "counter", "sale", "tasks", "search", "none")) }

local function argument_names(command)
    local names = json.list {}
    for _, section in ipairs { command.args or {}, command.options or {} } do
        for key, one in pairs(type(section) == "table" and section or {}) do
            local name = type(key) == "string" and key or type(one) == "table" and one[1]
            names[#names + 1] = type(name) == "string" and name:gsub("%-", "_") or nil
        end
    end
    table.sort(names)
    return names
end

local function read_view(command)
    local function fail(text, ...) error(("command '%s': view: %s"):format(command.name, text:format(...)), 0) end
    local view = command.view
    if type(view) ~= "table" then fail 'write { place = "menu", title = "Members" }' end
    shapes.need(VIEW, ("command '%s': view:"):format(command.name), view)
    return { command = command.name, place = view.place, title = view.title, group = view.group,
        takes = argument_names(command) }
end

--- Moves the key `view` of a plugin's commands to the list `definition.views`, and gives those commands their defaults.
--- Raises an error if a view is invalid.
---@param definition table
---@param commands table[]
function M.collect(definition, commands)
    definition.views = json.list {}
    for _, command in ipairs(commands) do
        if command.view ~= nil then
            table.insert(definition.views, read_view(command))
            command.view, command.access = nil, command.access or "operator"
            command.staff_role = command.staff_role or command.access == "operator" and "manager" or nil
            if command.kind ~= "node" then command.read = command.read or "linearizable" end
        end
    end
end

--- Makes each view's command validate the blocks that its function returns, and respond with `{ blocks = }`.
---@param definition table
---@param copy fun(value: any): any Returns a deep copy without functions and metatables.
function M.wrap(definition, copy)
    local own = { commands = {}, menu = {} }
    local by_name = {}
    for _, list in ipairs { definition.commands, definition.node_commands } do
        for _, command in ipairs(list) do own.commands[command.name], by_name[command.name] = true, command end
    end
    for _, view in ipairs(definition.views) do
        local command = by_name[view.command]
        local run = command.run
        own.menu[view.command] = view.place == "menu" or nil
        function command.run(context, req)
            local blocks, message, code = run(context, req)
            if blocks == nil and message ~= nil then return nil, message, code end
            return { blocks = require("features.plugin_pages.blocks").read(copy(blocks or {}), own, view.place) }
        end
    end
end

return M
