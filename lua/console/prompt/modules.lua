--- Sends the modules that a Lua statement requires to the console's session. They come from the working directory, and
--- from the libraries of its usher.libraries.lua.
local crypto = require("base.codecs").crypto
local native = require "console.native"

local function calls_require(statement)
    local code = statement:find("require", 1, true) and statement:gsub("^%s*=", "")
    return code and (load("return " .. code, "=console", "t") or load(code, "=console", "t"))
        and require("console.scratch.tokens").variables(code).require
end

---@param session ConsoleSession
---@param statement string
return function(session, statement)
    if not calls_require(statement) or not require("base.shared_libraries").may_be_needed(statement) then return end
    require("features.sharing.libraries").fetch "."
    local words = { "--usher:modules" }
    for name, text in pairs(native.files(native.read_script_modules("console", statement))) do
        words[#words + 1] = name .. ":" .. crypto.base64(text)
    end
    session:query(table.concat(words, " "))
end
