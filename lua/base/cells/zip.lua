--- Reads the parts of a workbook, which is a ZIP archive.
local report = require "base.cells.report"
local zip = require "base.zip"

local M = {}

--- The limit on the total unpacked size of the files that are read from one workbook.
M.UNPACKED_BYTES_MAX = 60 * 1024 * 1024

--- Rejects a workbook that is damaged. It does not return.
---@param format string
function M.damaged(format, ...)
    report.reject(nil, nil, "open it in a spreadsheet program, and save it again as .xlsx, .ods or CSV",
        "the workbook cannot be read: " .. format, ...)
end

--- Opens a ZIP archive, and returns a function that unpacks one file by name. That function returns nil if the archive
--- has no such file. Names are case-insensitive, as in Office Open XML.
---@param bytes string
---@return fun(name: string): string|nil
function M.open(bytes)
    local entries, unpacked = {}, 0
    for _, entry in ipairs(zip.entries(bytes) or M.damaged("the file is incomplete") or {}) do
        entries[entry.name:lower()] = entry
    end
    return function(name)
        local entry = entries[name:lower()]
        if not entry then return nil end
        unpacked = unpacked + entry.size
        if unpacked > M.UNPACKED_BYTES_MAX then
            report.too_big("save the sheet as CSV", "the workbook is larger than %d MiB when unpacked",
                M.UNPACKED_BYTES_MAX >> 20)
        end
        if entry.encrypted then M.damaged("it is protected by a password") end
        return zip.unpack(bytes, entry) or M.damaged("its part %s is damaged", report.quote(name))
    end
end

return M
