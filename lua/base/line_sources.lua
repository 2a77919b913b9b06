--- The source of a bill's line that staff have added. STAFF_SOURCE in src/store/ledger/entry_rows.h is the same.
local M = {}

local STAFF = "staff"

---@param name string The user's name, which may be empty.
---@return string
function M.of_staff(name) return name == "" and STAFF or STAFF .. ":" .. name end

---@param line table A line of a bill, or a charge of an order's terms.
---@return boolean
function M.is_from_staff(line) return (line.source or ""):match "^[^:]*" == STAFF end

return M
