--- Checks the node scripts that `scripts reload` has read, before they replace the running ones.
local base64 = require("base.codecs").crypto.base64

--- Each definition is encoded separately, so that the node can pause in between.
local function question(node, scripts)
    local commands = {}
    for i, d in ipairs(node.commands()) do
        commands[i] = json.encode { name = d.name, aliases = d.aliases, kind = d.kind, access = d.access, read = d.read,
            usage = d.usage, args = d.args, response = d.response, since = d.since, about_node = d.about_node }
    end
    for i, script in ipairs(scripts) do
        script.text = base64(script.text)
        for path, text in pairs(script.modules or {}) do script.modules[path] = base64(text) end
        scripts[i] = json.encode(script)
    end
    return ('{"commands":[%s],"scripts":[%s],"wrappers":%s}'):format(table.concat(commands, ","),
        table.concat(scripts, ","), json.encode(usher.call("usher:wrappers", "--local") or json.list()))
end

--- Logs and shows what the check finds. Returns true, or nil, the first error and a code.
---@param node table
---@param ctx Context
return function(node, ctx)
    local scripts, first_error = node.reload "sources", nil
    if not scripts[1] then return true end
    local findings, message, code = node.on_worker("checker.scripts.for_reload", question(node, scripts))
    if not findings then return nil, "the check has failed: " .. message, code end
    for _, finding in ipairs(findings) do
        if finding.is_error and not first_error then
            first_error = finding.text
        else
            log.warn(finding.text)
            ctx:progress(("%s: %s\n"):format(finding.is_error and "error" or "warning", finding.text))
        end
    end
    if first_error then return nil, first_error, "BADARG" end
    return true
end
