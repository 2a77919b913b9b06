--- Keeps from a cluster what its members of the previous release, 0.3.0, could not load or run. The cluster has such
--- members as long as its feature level is below LEVEL.
local M = {}

local LEVEL = 4

local NEW_MODULES = { ["usher.email"] = true, ["usher.payments.mode"] = true, ["usher.payments.pacing"] = true,
    ["usher.payments.returns"] = true, ["engine.previous_release"] = true }
local NEW_METHODS = { hold = true, book = true, move = true, release = true, cancel = true }
local NEW_SETTINGS = { iban = true, bic = true, money = true }
local NEW_FOLDERS = { base = true, features = true }

local function table_or_empty(value) return type(value) == "table" and value or {} end

--- Rejects the request if `what` is given and a member may still run the previous release.
---@param tx Tx
---@param what? string The subject of the message, such as "a package".
function M.refuse(tx, what)
    if not what or tx.feature_level >= LEVEL then return end
    deny { code = "CONFLICT", message = what .. " needs version 0.4.0 on every node",
        hint = "finish the upgrade first" }
end

--- Returns a module or method that a policy or plugin uses, or a built-in command that it copies, if version 0.3.0
--- lacks it. The result is a phrase, or nil. It reads the source, because a command uses them only when it runs.
---@param files table<string, string>
---@return string?
function M.too_new_in_files(files)
    for file, text in pairs(files) do
        if not file:find "%.lua$" then text = "" end
        if text:find('since = "0.4.0"', 1, true) then return "the copied command in " .. file end
        for name in text:gmatch "%f[%w_]tx:(%l+) *[{(]" do
            if NEW_METHODS[name] then return ("tx:%s in %s"):format(name, file) end
        end
        if text:find "%f[%w_]slow_for *= *[\"']" then return "slow_for in " .. file end
        for name in text:gmatch "require%s*%(?%s*[\"']([%w_.]+)[\"']" do
            local path = name:gsub("%.", "/")
            local is_own = files[path .. ".lua"] or files[path .. "/init.lua"]
            if not is_own and (NEW_MODULES[name] or NEW_FOLDERS[name:match "^(%a+)%."]) then
                return ("the module %s in %s"):format(name, file)
            end
        end
    end
end

local function door_rule_in(rules)
    for _, rule in ipairs(rules) do
        if rule.on.scan or rule.on.reenter then return ("the door's rule '%s'"):format(rule.name) end
    end
end

local function question_in(list) return list and require("features.guests.questions").too_new[list] or nil end

local function too_new_in_settings(set)
    if question_in(set.questions) then return question_in(set.questions) end
    if door_rule_in(set.rules) then return door_rule_in(set.rules) end
    if set.hooks.bill then return "the hook 'bill'" end
    for _, charge in ipairs(table_or_empty(set.charges)) do
        local key = charge.tax ~= nil and "tax" or charge.source and "source"
            or charge.skip_discounted and "skip_discounted"
        if key then return ("a charge's key '%s'"):format(key) end
    end
end

--- Returns something in a loaded policy that version 0.3.0 would refuse to load, as a phrase, or nil.
---@param policy table
---@return string?
function M.too_new_in_policy(policy)
    local phrase = policy.usher and 'usher = "0.4"' or too_new_in_settings(policy)
    for _, set in pairs(policy.rulesets) do phrase = phrase or too_new_in_settings(set) end
    return phrase
end

local SINCE_LEVEL_4 = { 'usher = "0.4"', "the hook 'notice'", "the hook 'unwait'", "the hook 'bill'" }
for name in ([[announce terms set_code remove_code add_line remove_line add_item remove_item
    hold book move release cancel]]):gmatch "%S+" do
    table.insert(SINCE_LEVEL_4, ("'%s' in needs.tx"):format(name))
end

--- Returns something in a plugin that version 0.3.0 would refuse to load, as a phrase, or nil.
---@param definition table The result of features.plugins.loader's `define`.
---@param declared table<string, true> The result of features.plugins.manifest's `declared`.
---@param required table<string, true> The built-in modules that the plugin required while it loaded.
---@return string?
function M.too_new_in_plugin(definition, declared, required)
    for _, phrase in ipairs(SINCE_LEVEL_4) do
        if declared[phrase] then return phrase end
    end
    if question_in(definition.questions) then return question_in(definition.questions) end
    if door_rule_in(definition.rules) then return door_rule_in(definition.rules) end
    for name, timer in pairs(definition.timers) do
        local is_from_library = name == "poll" and required["usher.payments"] -- Each node has its own version of it.
        if timer.at_start ~= nil and not is_from_library then return "a timer's at_start" end
    end
    for _, setting in ipairs(definition.settings) do
        if NEW_SETTINGS[setting.type] then return "a setting of type " .. setting.type end
    end
    for _, command in ipairs(definition.commands) do
        if table_or_empty(table_or_empty(command.guest).form).ended then return "guest.form.ended" end
        for _, name in ipairs(table_or_empty(table_or_empty(command.guest).args)) do
            if name == "dry-run" then return "dry-run in guest.args" end
        end
    end
    for _, key in ipairs { "test", "lead_ms" } do
        if table_or_empty(definition.shop.payment)[key] ~= nil then return "shop.payment." .. key end
    end
end

return M
