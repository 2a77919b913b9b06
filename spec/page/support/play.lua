--- Runs a browser scene against a cluster from theatre.open(). Raises an error with the nodes' logs if the scene fails.
local process = require "spec.support.process"

---@param file string The scene's file, relative to spec/page and without ".js".
---@param scene string The name of a function that the file exports.
---@param options { seconds: number?, env: table<string, string>? }?
---@return string output The text that the scene printed.
return function(c, file, scene, options)
    options = options or {}
    local argv = { "node", "spec/page/support/browser.js", ("spec/page/%s.js"):format(file), scene }
    for i = 0, c.n - 1 do argv[#argv + 1] = ("http://localhost:%d"):format(c.web + i) end
    local pids = {}
    for i, node in ipairs(c.nodes) do pids[i] = tostring(node.process.pid) end
    local env = { NODE_PATH = "build/page/node_modules", USHER_PIDS = table.concat(pids, " "),
        USHER_SHOP = c.shop_url }
    for name, value in pairs(options.env or {}) do env[name] = value end
    local log = ("%s/%s.log"):format(c.dir, scene)
    os.remove(log)
    local run = process.start(argv, { out = log, env = env })
    local status = run:wait(options.seconds or 120)
    local output = run:output()
    if status ~= 0 then error(("%s, %s:\n%s\n%s"):format(file, scene, output, c:logs()), 2) end
    return output
end
