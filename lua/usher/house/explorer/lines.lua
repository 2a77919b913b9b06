--- Finds the lines of a Lua file that have code, and those that have never run.
local M = {}

--- Returns the set of lines with instructions in the functions of a file. Lua reveals them only for one function at a
--- time, so this reads the compiled chunk (ldump.c).
local function lines_in_functions(source, with_main)
    local chunk, lines = string.dump(assert(load(source, "=", "t", {}))), {}
    local at = 33 -- After the header and the number of upvalues.
    local function size()
        local value = 0
        repeat
            local byte = chunk:byte(at)
            value, at = value << 7 | byte & 0x7f, at + 1
        until byte >= 0x80
        return value
    end
    local function skip(bytes) at = at + bytes end
    local function skip_string() skip(math.max(size() - 1, 0)) end
    local function read_function(is_main)
        skip_string()
        local line, last = size(), size()
        skip(3)
        skip(4 * size())
        for _ = 1, size() do -- Constants.
            local tag = chunk:byte(at)
            skip(1)
            if tag & 0xf == 3 then skip(8) elseif tag & 0xf == 4 then skip_string() end
        end
        skip(3 * size())
        for _ = 1, size() do read_function(false) end
        local count = size()
        local deltas, absolute = at, {}
        skip(count)
        for _ = 1, size() do absolute[size()] = size() end
        for pc = 0, count - 1 do
            line = absolute[pc] or line + string.unpack("b", chunk, deltas + pc)
            -- A function's last line has a return that is usually not reached.
            local is_final_return = pc == count - 1 and (is_main or line == last)
            local is_prologue = is_main and pc == 0 -- It is on line 1, whatever that has.
            if (with_main or not is_main) and not is_final_return and not is_prologue then lines[line] = true end
        end
        for _ = 1, size() do
            skip_string()
            size()
            size()
        end
        for _ = 1, size() do skip_string() end
    end
    read_function(true)
    return lines
end

--- Returns the set of the lines that have code in the functions of a file. A bare `end` or bracket is no code.
---@param source string
---@param with_main? boolean Adds the lines outside functions.
---@return table<integer, true>
function M.with_code(source, with_main)
    local has_code, number = lines_in_functions(source, with_main), 0
    for text in source:gmatch "([^\n]*)\n?" do
        number = number + 1
        if text:find "^%s*end[%s,)}]*$" or text:find "^[%s,)}]*$" then has_code[number] = nil end
    end
    return has_code
end

---@param set table<integer, true>
---@return integer[]
function M.sorted(set)
    local numbers = {}
    for number in pairs(set) do numbers[#numbers + 1] = number end
    table.sort(numbers)
    return numbers
end

--- Returns the lines with code that have not run, such as "4-6,9", or nil if there are none.
---@param has_code table<integer, true>
---@param has_run fun(line: integer): any
---@return string?
function M.ranges(has_code, has_run)
    local ranges, range = {}, nil
    for _, number in ipairs(M.sorted(has_code)) do
        if has_run(number) then
            range = nil
        elseif range then
            range.to = number
        else
            range = { from = number }
            ranges[#ranges + 1] = range
        end
    end
    for i, one in ipairs(ranges) do ranges[i] = one.from .. (one.to and "-" .. one.to or "") end
    return ranges[1] and table.concat(ranges, ",")
end

--- Returns the lines in functions that have not run, such as "policy.lua:4-6,9", or nil if there are none.
---@param name string The file's name in error messages.
---@param source string
---@param ran table<string, true> Has "NAME:LINE" for each line that has run.
---@return string?
function M.never_ran(name, source, ran)
    local ranges = M.ranges(M.with_code(source), function(line) return ran[name .. ":" .. line] end)
    return ranges and name .. ":" .. ranges
end

return M
