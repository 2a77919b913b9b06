--- Finds the lines of a Lua file that are inside functions and have never run.
local M = {}

--- Returns the set of lines with instructions in the functions of a file. Lua reveals them only for one function at a
--- time, so this reads the compiled chunk (ldump.c).
local function lines_in_functions(source)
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
            if not is_main and not (pc == count - 1 and line == last) then lines[line] = true end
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

--- Returns the lines that have not run, such as "policy.lua:4-6,9", or nil if there are none.
---@param name string The file's name in error messages.
---@param source string
---@param ran table<string, true> Has "NAME:LINE" for each line that has run.
---@return string?
function M.never_ran(name, source, ran)
    local has_code, ranges, range, number = lines_in_functions(source), {}, nil, 0
    for text in source:gmatch "([^\n]*)\n?" do
        number = number + 1
        if has_code[number] and not text:find "^%s*end[%s,)}]*$" then
            if ran[name .. ":" .. number] then
                range = nil
            elseif range then
                range.to = number
            else
                range = { from = number }
                ranges[#ranges + 1] = range
            end
        end
    end
    for i, one in ipairs(ranges) do ranges[i] = one.from .. (one.to and "-" .. one.to or "") end
    return ranges[1] and name .. ":" .. table.concat(ranges, ",")
end

return M
