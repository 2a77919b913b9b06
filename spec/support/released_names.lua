--- Lists what a release has, for lua/engine/releases/check.lua. The names come from a node of that release, and the
--- keys of declarations from the tables with which its source validates them.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local releases = require "spec.support.released"

local M = {}

local PROBE = [[
local function keys(t)
    local out = json.list {}
    for key in pairs(t) do out[#out + 1] = type(key) == "string" and key:match "^[%w_-]+$" or nil end
    return out
end
local function command_with(name, run)
    return command { name = name, summary = name, read = "local", args = { { "words", "string" } },
        run = function(tx, req) return { words = run(tx, json.decode(req.words)) } end }
end
local LIBRARIES = { json = json, math = math, string = string, table = table, utf8 = utf8 }
return policy { commands = {
    command_with("probe-library", function(_, name) return keys(LIBRARIES[name]) end),
    command_with("probe-module", function(_, wanted)
        local ok, module = pcall(require, wanted.name)
        local found = {}
        if not ok or type(module) ~= "table" then return keys(found) end
        for key in pairs(module) do found[key] = true end
        for key in wanted.candidates:gmatch "%S+" do -- A metatable may provide these.
            found[key] = found[key] or select(2, pcall(function() return module[key] ~= nil end)) == true or nil
        end
        return keys(found)
    end),
    command_with("probe-methods", function(tx, candidates)
        local found = {}
        for _, name in ipairs(candidates) do
            found[name] = select(2, pcall(function() return type(tx[name]) end)) == "function" or nil
        end
        return keys(found)
    end),
    command_with("probe-plugin-methods", function(_, groups)
        local found = {}
        for _, group in ipairs(groups) do
            for name in pairs(require("features.plugins.methods")[group]) do found[name] = true end
        end
        return keys(found)
    end),
    command_with("probe-hooks", function(_, scopes)
        return keys(require("engine.hook_list").with_scope(table.unpack(scopes)))
    end),
    command_with("probe-commands", function()
        local found = require("features.plugins.runner").native.command_names()
        for _, name in ipairs(keys(found)) do found[name] = not name:find "^probe%-" or nil end
        return keys(found)
    end),
} }]]

--- For each part of a declaration, how the tables with its words begin in the previous release's source.
local DECLARATIONS = {
    argument = { 'keys[] = { "help",' },
    argument_types = { "type_names[] = { [ARG_STRING]" },
    best = { "BEST = { score" },
    charge = { "KEYS = { text = true, price" },
    code = { "CODE = shapes.record { kind" },
    command = { 'keys[] = { "name", "aliases",' },
    grants = { "GRANTS = shapes.record({" },
    guest = { 'keys[] = { "args",' },
    guest_bounds = { 'keys[] = { "min",' },
    guest_form = { 'keys[] = { "title",' },
    job = { "JOB = { run = " },
    metric = { "METRIC = shapes.record({" },
    migration = { "{ keys = shapes" },
    needs = { "NEEDS = { commands = true" },
    page = { "SECTION = shapes.record { menu" },
    page_slots = { "SLOTS = { list" },
    plugin = { "KEYS = { name = true, version", "SECTIONS = { settings" },
    policy = { "POLICY = { name = true", "OPTIONAL_KEYS = { codes" },
    question = { "QUESTION = shapes.record({" },
    question_types = { "EXPECTED = { text", "SHOWN_TYPES = {" },
    records = { "{ indexes = true" },
    retire = { "known or { order = true" },
    route = { "ROUTE = shapes.record({" },
    rule = { "RULE_KEYS = {" },
    ruleset = { "SETTINGS = { types", "settings = { waiting_room" },
    setting = { "SETTING = shapes.record { true, help" },
    setting_types = { "TYPES = { string = shapes.utf8" },
    shop = { "MEMBERS = { payment" },
    shop_page = { "PAGE = shapes.record { true, title" },
    shop_payment = { "PAYMENT_OPTIONS = {" },
    timer = { "TIMER = shapes.record({" },
    verbs = { "VERBS = { take = true" },
    view = { "VIEW = shapes.record { title" },
    view_places = { 'one_of("menu", "order"' },
    waiting_room = { "KINDS = { opens" },
}
local CAPABILITIES = { "LEVELS = { added_languages" }

--- Returns the code that validates declarations, on one line and without Lua's comments.
local function source_of(release)
    local folders = "lua/engine src/command"
    for _, folder in ipairs(releases.find_lua(release, "^features$")) do folders = folders .. " " .. folder.path end
    local pipe <close> = assert(io.popen(("cd %s && find %s -type f -exec cat {} + "
        .. "| sed 's/\\(^\\| \\)---\\? .*//' | tr -s ' \\n' ' '"):format(release.tree, folders)))
    return pipe:read "a"
end

--- Returns the keys of some Lua tables in the source, or the strings of some lists, C arrays or calls.
local function words_in(source, beginnings)
    local words = {}
    for _, beginning in ipairs(beginnings) do
        local at = source:find(beginning, 1, true)
        assert(at and not source:find(beginning, at + 1, true), "the source must have exactly one " .. beginning)
        local body, after = source:match(beginning:find "{" and "(%b{})()" or "(%b())()", at)
        local pattern = '"([%w_]+)"'
        words[#words + 1] = source:match("^ %u+%.([%w_]+) = ", after) -- A key that the next statement adds.
        body = body:sub(2, -2)
        if not beginning:find "%[%] =" and body:find "=" then
            -- A function that is a table's value may assign to variables, but not right after a comma.
            body, pattern = ", " .. body:gsub('"[^"]*"', ""):gsub("%b{}", ""):gsub("%b()", ""), ", +([%a_][%w_]*) = "
        end
        for word in body:gmatch(pattern) do words[#words + 1] = word end
    end
    return words
end

--- Returns the field `name = [[WORDS]],` in lines of up to 120 characters.
local function field(indent, name, words)
    table.sort(words)
    local lines = { indent .. name .. " = [[" }
    for i, word in ipairs(words) do
        if #lines[#lines] + #word > 116 then
            lines[#lines + 1] = indent .. "    " .. word
        else
            lines[#lines] = lines[#lines] .. (i > 1 and " " or "") .. word
        end
    end
    return table.concat(lines, "\n") .. "]],"
end

local PRINT_FORMER_NAMES =
    [[LUA_PATH_5_4='lua/?.lua' lua5.4 -e 'for name in pairs(require "base.former_names") do print(name) end']]

--- The modules that a bundle can require, also under former names. The others do not load in the policy VM.
local function module_names(release)
    local paths, names = releases.lines_of(release, PRINT_FORMER_NAMES), {}
    for folder in ("base engine features usher"):gmatch "%S+" do
        for _, file in ipairs(releases.find_lua(release, "^" .. folder .. "/.*%.lua$")) do
            paths[#paths + 1] = file.name
        end
    end
    for _, path in ipairs(paths) do
        local is_elsewhere = path:find "commands/" or path:find "node/" or path:find "/programs/"
            or path:find "^usher/types/"
        if not is_elsewhere then names[#names + 1] = path:gsub("%.lua$", ""):gsub("/", ".") end
    end
    table.sort(names)
    return names
end

--- Returns the words that follow each variable or module name and a dot in the release's source.
local function members_used(release)
    local used = {}
    for _, use in ipairs(releases.lines_of(release, [[grep -rhoE --include='*.lua' '\w+("\))?\.\w+' lua]])) do
        local holder, member = use:match "^([%w_]+).*%.(.*)"
        if holder then used[holder] = (used[holder] or "") .. " " .. member end
    end
    return used
end

local function text_from(c, release)
    c:must(1, "deploy-policy", json.encode { ["policy.lua"] = PROBE })
    local function ask(name, words) return c:must(1, "probe-" .. name, json.encode(words)).words end
    local quoted_in_c = releases.lines_of(release,
        [[grep -rhoE '\{ "[a-z_]+", [a-z_]+ \}' src/policy | cut -d '"' -f 2]])
    local source, parts = source_of(release), {}
    local out = {
        ("--- The names that version %s has. spec/released/names_spec.lua writes this file."):format(release.version),
        "return {",
        ("    version = %q,"):format(release.version),
        field("    ", "commands", ask("commands", {})),
        field("    ", "policy_methods", ask("methods", quoted_in_c)),
        field("    ", "plugin_methods", ask("plugin-methods", { "own", "granted", "implied", "declared" })),
        field("    ", "declared_methods", ask("plugin-methods", { "declared" })),
        field("    ", "capabilities", words_in(source, CAPABILITIES)),
        "    declarations = {",
        field("        ", "hooks", ask("hooks", { "ruleset", "policy" })),
        field("        ", "plugin_hooks", ask("hooks", { "plugin" })),
    }
    for part in pairs(DECLARATIONS) do parts[#parts + 1] = part end
    table.sort(parts)
    for _, part in ipairs(parts) do
        out[#out + 1] = field("        ", part, words_in(source, DECLARATIONS[part]))
    end
    out[#out + 1] = "    },\n    shipped = {"
    for _, name in ipairs(releases.lines_of(release, "ls lua/plugins")) do
        out[#out + 1] = ("        [%q] = %q,"):format(name, c:must(1, "install-plugin", name, "--check").sha256)
    end
    out[#out + 1] = "    },\n    libraries = {"
    for name in ("json math string table utf8"):gmatch "%S+" do
        out[#out + 1] = field("        ", name, ask("library", name))
    end
    out[#out + 1] = "    },\n    modules = {"
    local function list_at(level) return loadfile(("lua/engine/releases/names_0_%d.lua"):format(level)) end
    local before = list_at(release.feature_level - 1) or list_at(release.feature_level)
    local earlier = before and before().modules or {}
    local used = members_used(release)
    for _, name in ipairs(module_names(release)) do
        local candidates = (earlier[name] or "") .. (used[name:match "[^.]*$"] or "")
        local members = ask("module", { name = name, candidates = candidates })
        out[#out + 1] = field("        ", ("[%q]"):format(name), members)
    end
    return table.concat(out, "\n") .. "\n    },\n}\n"
end

--- Returns the text of the previous release's file in lua/engine/releases.
---@param release Release
---@return string
function M.text(release)
    return cluster.set_up(function()
        local c = cluster.new { n = 1, program = release.program }
        local text = text_from(c, release)
        c:close()
        return text
    end)
end

return M
