--- The node scripts of an installation. They are files of each machine, so `usher apply` only compares them.
local native = require "console.native"
local shapes = require "base.shapes"

local function base_name(path) return path:match "[^/]*$" end

--- Returns the `hash` that `scripts` would show for a file.
local function hash_of(path)
    local text = native.read_text(path, true)
    local modules = native.read_script_modules(path, text) or ""
    return ("%016x"):format(native.hash64(text) ~ (modules ~= "" and native.hash64(modules) or 0))
end

---@param plan ApplyPlan
local function compare(plan, wanted)
    local cluster, running, is_running, is_named = plan:ask "applied", plan:ask "scripts", {}, {}
    local function differs(format, ...) table.insert(plan.drift, format:format(...)) end
    for _, row in ipairs(running) do is_running[row.hash or ""] = true end
    for _, source in ipairs(wanted.scripts or {}) do
        local hash = plan.file:at("scripts", hash_of, plan.file:source("scripts", { source = source }))
        is_named[hash], is_named[base_name(source)] = true, true
        if not is_running[hash] then differs("%s does not run this version of %s", cluster.node, source) end
    end
    for _, row in ipairs(running) do
        local is_shipped = native.read_built_in(row.script)
        if not (is_shipped or is_named[row.hash] or is_named[base_name(row.script)]) then
            plan:leave("the node script %s", row.script)
        end
    end
    for _, address in ipairs(cluster.other_scripts) do
        differs("%s runs other scripts than %s", address, cluster.node)
    end
    plan.stays_different = plan.drift[1] ~= nil
    for _, address in ipairs(wanted.scripts and cluster.unreachable or {}) do
        differs("%s is unreachable, so its scripts are unknown", address)
    end
end

---@type InstallationPart
return {
    order = 50,
    needs_node = true,
    keys = function(forms) return { scripts = shapes.list(forms.path) } end,
    annotation = "---@field scripts? string[] The node scripts that every machine should run.",
    plan = compare,
}
