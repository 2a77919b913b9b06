--- `require "cjson.safe"`: like `cjson`, but `encode` and `decode` return nil and a message instead of raising.
local cjson = require "engine.cjson"

local function guarded(f)
    return function(value)
        local ok, result = pcall(f, value)
        if ok then return result end
        return nil, result
    end
end

local function wrap(instance)
    local M = {}
    for name, value in pairs(instance) do M[name] = value end
    M._NAME = "cjson.safe"
    M.decode, M.encode = guarded(instance.decode), guarded(instance.encode)
    function M.new() return wrap(cjson.new()) end
    return M
end

return wrap(cjson)
