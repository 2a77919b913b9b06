--- Renames gift cards and passes in a copy without contact details, so that their codes are useless in the original.
local code_data = require "features.codes.code_data"

local M = {}

local MARK = "COPY"

--- The definition may have its new name already.
---@type Aliasing
function M.alias(tx, word)
    if word == "" or #word > code_data.BYTES_MAX or word:find("^" .. MARK .. ("%-%w%w%w%w"):rep(4) .. "$") then
        return nil
    end
    local alias = ("%s-%s"):format(MARK, code_data.generate(tx, "alias " .. word))
    local code = tx:get(code_data.PREFIX .. word) or tx:get(code_data.PREFIX .. alias)
    return code and (code.kind == "gift-card" or code.kind == "pass") and alias or nil
end

return M
