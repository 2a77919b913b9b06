--- Policies and plugins that the specs store on a release, some with a correction that version 0.9.0 accepts too.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"

local M = {}

M.HARMLESS = [[return policy {
    price = function(_, _, place) return place.event.id == "1" and 3000 or 2000 end,
    charges = { { text = "Fee", price = 150, refundable = false }, { text = "VAT", percent = 25, included = true } },
}]]

--- Without a declared version, 0.9.0 counts the tickets of all events in `ask.size`.
M.READS_SIZE = [[return policy {
    price = function(_, ask)
        return ask.size >= 4 and 3000 or 3500
    end,
}]]
M.COUNTS_ALL = [[return policy { usher = "0.9",
    price = function(_, ask)
        local size = 0
        for _, place in ipairs(ask.all) do size = size + place.count end
        return size >= 4 and 3000 or 3500
    end,
}]]

M.CALLS_TAKE = [[return policy { usher = "0.8",
    price = function() return 3000 end,
    commands = { command { name = "walk-in", summary = "Book a seat at the door",
        args = { { "event", "event" }, { "seats", "seat", many = true } },
        run = function(tx, req)
            return tx:take { customer = "door", seats = req.seats }
        end } },
}]]
M.CALLS_BOOK = M.CALLS_TAKE:gsub("tx:take", "tx:book")

M.CALLS_FINISH = [[return plugin { name = "no-show",
    needs = { tx = { "finish" } },
    commands = { command { name = "no-show", summary = "Cancel the order of a guest who did not come",
        args = { { "order", "order" } },
        run = function(tx, req)
            return tx:finish(req.order, "cancelled")
        end } },
}]]
M.CALLS_CANCEL = M.CALLS_FINISH:gsub('"finish"', '"cancel"'):gsub("tx:finish%b()", "tx:cancel(req.order)")

--- The findings of a cluster whose first policy is CALLS_TAKE, beside the plugin CALLS_FINISH.
M.DELETED_FORMS = { "plugin no-show plugin.lua:2", "plugin no-show plugin.lua:6", "policy 1 policy.lua:6" }

--- Deploys a policy of one file.
---@param source string
function M.deploy(c, source) return c:must(1, "deploy-policy", json.encode { ["policy.lua"] = source }) end

--- Installs a plugin of one file.
---@param source string
function M.install(c, source) return c:must(1, "install-plugin", json.encode { ["plugin.lua"] = source }, "--yes") end

--- Runs this version's `upgrade check`, and checks its exit status.
---@param ... string Its options.
---@return string[] findings Sorted, each such as "policy 3 policy.lua:12".
---@return table[] notices The rows of those about stored code.
function M.check(...)
    local status, out, err = process.run({ cluster.usher, "upgrade", "check", "-w", "json", ... }, { seconds = 120 })
    local is_json, rows = pcall(json.decode, out)
    assert(is_json, out .. err)
    local findings, notices = {}, {}
    for _, row in ipairs(rows) do
        if row.kind == "finding" then
            findings[#findings + 1] = ("%s %s:%s"):format(row.code, row.file, math.tointeger(row.line))
        else
            notices[#notices + 1] = row.code ~= "profile" and row or nil
        end
    end
    assert(status == (findings[1] and 1 or 0), out .. err)
    table.sort(findings)
    return findings, notices
end

return M
