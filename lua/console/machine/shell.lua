--- Runs a program of the system.
---@param ... string The program and its arguments.
---@return boolean succeeded
---@return string output With what it wrote to stderr.
return function(...)
    local words = {}
    for i, word in ipairs { ... } do words[i] = require "base.shell_word"(word) end
    local pipe = assert(io.popen(table.concat(words, " ") .. " </dev/null 2>&1"))
    local output = pipe:read "a":gsub("%f[%s]%s+$", "")
    return pipe:close() == true, output
end
