--- The help for Lua functions, classes, hooks and rules, from the annotations that also generate the reference.
local annotations = require "base.annotations"
local declared = require "base.console_declarations"
local examples = require "console.help.examples"
local host = require "base.host"
local text = require "console.help.text"

local ANNOTATED = { "^node/scripts/script_types$", "^node/scripts/plugin_types$", "^usher/types/",
    "^engine/asks$", "^engine/policy$", "^engine/questions$", "^features/plugins/settings$", "^base/dates$" }
--- The variables whose usual name is not that of their class.
local VARIABLES = { PluginContext = "ctx", Context = "ctx", RunningJob = "job", ScriptFileHandle = "file",
    ScriptModule = "script" }

local function description_blocks(title, description)
    local blocks, rows = { title }, {}
    for _, paragraph in ipairs(description.paragraphs) do blocks[#blocks + 1] = text.wrapped(paragraph) end
    for i, cells in ipairs(description.rows) do
        rows[i] = { cells[1], cells[2] .. (cells[3] and " Payload: " .. cells[3] or "") }
    end
    blocks[#blocks + 1] = text.columns(rows)
    return blocks
end

local function members_of(item)
    local rows = {}
    for _, tag in ipairs { "field", "param", "return" } do
        for _, row in ipairs(item[tag]) do
            rows[#rows + 1] = { (tag == "return" and "returns " or "") .. row.name, row.type .. ". " .. row.text }
        end
    end
    return text.columns(rows)
end

local function item_named(topics, name)
    for _, topic in ipairs(topics) do
        if topic.name == name then return topic.item end
    end
end

--- Describes the tables that a function takes as options.
local function add_options(blocks, topics, item)
    for _, row in ipairs(item.param) do
        local name = row.type:match "^%w*"
        local class = (name:find "%aOptions$" or name:find "%aSpec$" or name:find "%aRequest$")
            and item_named(topics, name)
        blocks[#blocks + 1] = class and class.name .. ":\n" .. members_of(class) or nil
    end
end

local function see_also(topics, prefix)
    local names = {}
    for _, topic in ipairs(topics) do
        names[#names + 1] = topic.name:sub(1, #prefix) == prefix and topic.name or nil
    end
    return names[1] and text.wrapped("See also: " .. table.concat(names, ", ")) or ""
end

local function variable_of(class) return VARIABLES[class] or class:gsub("^%u", string.lower) end

local function add_item(topics, item, name)
    local description, is_function = text.parse(item.text), item.kind == "function"
    if annotations.INTERNAL[item.name] or annotations.INTERNAL[name] or not description.paragraphs[1] then return end
    local alias = not is_function and variable_of(name) or name:match "^rules%.(.*)"
    topics[#topics + 1] = { name = name, alias = alias, about = table.concat(description.paragraphs, " "),
        item = item, page = function()
            local blocks = description_blocks(name .. (item.args or ""), description)
            blocks[#blocks + 1] = members_of(item)
            add_options(blocks, topics, item)
            blocks[#blocks + 1] = not is_function and see_also(topics, alias .. (alias == "script" and "." or ":"))
            local example, origin = description.example, nil
            if is_function and not example then example, origin = examples.of(name) end
            return text.page(blocks, example, origin or example and example:find "^[%l_]+ = " and "in a policy" or nil)
        end }
end

local function add_annotated(topics, source)
    for _, item in ipairs((annotations.parse(source))) do
        local class, method = item.name:match "^(%u%w+)(:.*)"
        if item.kind ~= "section" and not item.name:find "^%u%w*%." then
            add_item(topics, item, class and variable_of(class) .. method or item.name)
        end
    end
end

local function add_library(topics, library, source)
    local items, header = annotations.parse(source)
    for _, item in ipairs(items) do
        local name = item.kind == "class" and item.name or item.name:find "^M%." and library .. item.name:sub(2)
        if name then add_item(topics, item, name) end
    end
    return text.parse(header)
end

--- Adds the functions that usher.test takes from its parts, and the classes of their options.
local function add_test_functions(topics)
    local source = assert(host.source "usher/test")
    for name, variable, key in source:gmatch "\n    ([%w_]+) = ([%w_]+)%.([%w_]+)," do
        local module, by_name = source:match("\nlocal " .. variable .. ' = require "(.-)"'), {}
        for _, item in ipairs((annotations.parse(assert(host.source((module:gsub("%.", "/"))))))) do
            by_name[item.name] = item
        end
        local item = by_name["M." .. key]
        for _, row in ipairs(item and item.param or {}) do
            local class = not item_named(topics, row.type) and by_name[row.type]
            if class then add_item(topics, class, row.type) end
        end
        if item then add_item(topics, item, "test." .. name) end
    end
end

local function listing(topics, prefix)
    local rows = {}
    for _, topic in ipairs(topics) do
        if topic.name:sub(1, #prefix) == prefix then
            rows[#rows + 1] = { topic.name, text.first_sentence(topic.about) }
        end
    end
    return text.columns(rows, true)
end

local function add_module(topics, library, description)
    topics[#topics + 1] = { name = "usher." .. library, alias = library, about = description.paragraphs[1] or "",
        page = function()
            local blocks = description_blocks("usher." .. library, description)
            blocks[#blocks + 1] = (library == "rules" and listing or see_also)(topics, library .. ".")
            return text.page(blocks, description.example)
        end }
end

--- Adds the hooks of policies as hooks.NAME, and those of the cluster as on.NAME.
local function add_hooks(topics)
    local function add(name, about, example, origin)
        topics[#topics + 1] = { name = name, alias = name:match "%.(.*)", about = about,
            page = function() return text.page({ name, text.wrapped(about) }, example, origin) end }
    end
    for _, field in ipairs(item_named(topics, "Hooks").field) do
        local name, signature = field.name:gsub("%?", ""), (item_named(topics, field.type) or field).type
        local parameters = signature:match "%b()":gsub("%??: [^,)]+", "")
        add("hooks." .. name, field.text, ("hooks = { %s = function%s\n    print(%q)\nend }"):format(name, parameters,
            name), field.text:find "^Only in a plugin" and "in a plugin" or "in a policy")
    end
    for _, cells in ipairs(text.parse(item_named(topics, "on").text).rows) do
        add("on." .. cells[1], ("%s Payload: %s."):format(cells[2], cells[3]),
            ("on(%q, function(event) log.info(json.encode(event)) end)"):format(cells[1]), "in a node script")
    end
    local about = "Functions that run when an order or the cluster changes."
    table.insert(topics, 1, { name = "hooks", about = about, page = function()
        return text.page { "hooks", about,
            "The cluster's hooks, which a node script registers with `on`:\n" .. listing(topics, "on."),
            "The `hooks` of a policy or a plugin, which run in the transaction:\n" .. listing(topics, "hooks.") }
    end })
end

---@param topics HelpTopic[]
return function(topics)
    for _, pattern in ipairs(ANNOTATED) do
        for _, file in ipairs(host.names()) do
            if file:find(pattern) then add_annotated(topics, host.source(file)) end
        end
    end
    for _, feature in ipairs(declared.features()) do
        for _, file in ipairs(feature.help_types or {}) do add_annotated(topics, host.source(file)) end
    end
    for _, file in ipairs(host.names()) do
        local library, part = file:match "^usher/([%w_]+)/?([%w_]*)$"
        if library and part == "" and library ~= "script" then -- script_types.lua describes that one.
            add_module(topics, library, add_library(topics, library, host.source(file)))
        elseif library == "rules" and part ~= "common" then
            add_library(topics, library, host.source(file))
        elseif library == "house" and (host.source(file) or ""):find "\nfunction House:" then
            add_annotated(topics, host.source(file))
        end
    end
    add_test_functions(topics)
    add_hooks(topics)
end
