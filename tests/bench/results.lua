--- Collects the results of a benchmark's rounds, and prints their medians and ratios.
local json = require "cjson"
local process = require "spec.support.process"

local M = {}

local samples, order = {}, {}

--- Adds one round's value to the result `name`.
---@param name string
---@param value number
function M.record(name, value)
    if not samples[name] then
        samples[name] = {}
        order[#order + 1] = name
    end
    table.insert(samples[name], value)
end

--- Records the rate and the latency that a load generator has printed.
---@param name string
---@param result { per_second: number, p50_us: number, p99_us: number }
function M.record_load(name, result)
    M.record(name .. " /s", result.per_second)
    M.record(name .. " p50 us", result.p50_us)
    M.record(name .. " p99 us", result.p99_us)
end

--- Runs a program that prints JSON lines, and calls `each` with every decoded line.
---@param argv string[]
---@param each fun(line: table)
---@param allowed? integer An exit status that makes this function return false instead of raising an error.
---@return boolean ran
function M.lines_of(argv, each, allowed)
    local status, out, err = process.run(argv, { seconds = 300 })
    if status == allowed then
        io.stderr:write(err)
        return false
    end
    if status ~= 0 then error(table.concat(argv, " ") .. ":\n" .. out .. err) end
    for line in out:gmatch("[^\n]+") do
        if line:sub(1, 1) == "{" then
            print(line)
            each(json.decode(line))
        end
    end
    return true
end

local function median(list)
    local sorted = { table.unpack(list) }
    table.sort(sorted)
    return sorted[(#sorted + 1) // 2]
end

--- Prints the median of each result.
function M.print_medians()
    for _, name in ipairs(order) do print(("%-64s %12.1f"):format(name, median(samples[name]))) end
end

--- Prints the ratio of the results `a` and `b`. It pairs values of the same round, because the disk's speed changes
--- between rounds.
---@param text string
---@param a string
---@param b string
function M.print_ratio(text, a, b)
    local list, all = {}, {}
    for i, x in ipairs(samples[a] or {}) do
        local y = (samples[b] or {})[i]
        if y and y > 0 then list[#list + 1], all[#all + 1] = x / y, ("%.2f"):format(x / y) end
    end
    if #list > 0 then print(("%-64s %8.2f   of %s"):format(text, median(list), table.concat(all, " "))) end
end

return M
