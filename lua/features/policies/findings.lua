--- Applies the upgrade check to the stored policies, and gathers all that it finds in a cluster. Nodes and
--- `usher upgrade check` both call this module, through src/policy/engine/examine.c.
local capabilities = require "engine.capabilities"
local check = require "engine.upgrade_check"
local plugin_findings = require "features.plugins.findings"
local runner = require "features.plugins.runner"

local M = {}

local function of_policy(tx, name, policy, files)
    local prices = {}
    local function add(set)
        for _, key in ipairs { "price", "charges" } do
            if type(set[key]) == "function" then prices[#prices + 1] = set[key] end
        end
    end
    add(policy)
    for _, set in pairs(policy.rulesets) do add(set) end
    local rows = check.of_code(tx, { name = name, files = files, declared = policy.usher, prices = prices,
        describe = runner.native.describe })
    for _, command in ipairs(not policy.usher and policy.commands or {}) do
        if command.name and runner.native.is_builtin(command.name) then
            rows[#rows + 1] = check.row("notice", name, ("its command %s replaces the built-in one for every caller, "
                .. "also for Usher itself; rename it unless you mean that"):format(command.name))
        end
    end
    return rows
end

local function of_active(tx)
    local record = tx:policy_record()
    if not record then return {} end
    local name = "policy " .. record.version
    if tx.policy.version ~= record.version then
        return { check.row("finding", name, tx:policy_load_error(record.version) or "it has failed to load") }
    end
    return record.is_older and of_policy(tx, name, tx:settings(), tx:policy_files()) or {}
end

local function of_active_code(tx)
    local rows, more = of_active(tx), plugin_findings.of_installed(tx)
    return table.move(more, 1, #more, #rows + 1, rows)
end

--- Rejects the request if the active policy or an enabled plugin has a finding.
---@param tx any
---@return true
function M.reject_any(tx)
    check.reject(of_active_code(tx))
    return true
end

--- Returns all findings and notices.
---@param tx any
---@return UpgradeRow[]
function M.of_cluster(tx)
    local rows, newest = of_active_code(tx), (tx:policy_record() or {}).version
    for version, count in pairs(tx:policy_usage().open_orders) do
        local problem = version ~= newest and tx:policy_load_error(version)
        if problem then
            local orders = count == 1 and "1 open order" or count .. " open orders"
            rows[#rows + 1] = check.row("notice", "policy " .. version,
                ("%s; it has sold %s, and a change that needs its prices needs --override"):format(problem, orders))
        end
    end
    return json.list(rows)
end

--- Rejects a policy that must not become the active one.
---@param tx any
---@param policy table The loaded policy.
---@param files table<string, string>
---@param source? integer The stored version from which its code comes, or 0 for the default policy.
function M.admit(tx, policy, files, source)
    local is_correction = check.findings(of_active(tx))[1] ~= nil
    if not (source or is_correction) then return capabilities.need(tx, "new_code", "deploying a policy") end
    local record = source and source > 0 and tx:policy_record(source)
    local is_older = record and record.is_older or is_correction and tx:policy_record().is_older
    if is_older then check.reject(of_policy(tx, "the policy", policy, files)) end
end

return M
