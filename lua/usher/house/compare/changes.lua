--- The changes between the files of two policies, without those of comments and white space.
local collections = require "base.collections"
local diff = require "base.diff"
local lines = require "usher.house.explorer.lines"
local lua_source = require "base.lua_source"

local M = {}

--- A changed line, or a run of lines that has another length now.
---@class CodeHunk
---@field file string
---@field removed integer[] The numbers of its lines in the old file.
---@field added integer[] The same in the new file.
---@field before integer The number of the new file's line before which it stands, if it adds none.
---@field text string The code of both versions.
---@field runnable integer[] Those of `added` that run in requests, and not while the policy loads.

--- Returns the code of each line that has any, and the numbers of those lines.
local function code_lines(source)
    local texts, numbers, number, at = {}, {}, 1, 1
    for from, to, kind in lua_source.tokens(source) do
        number, at = number + select(2, source:sub(at, from - 1):gsub("\n", "")), from
        if kind ~= "comment" and numbers[#numbers] == number then
            texts[#texts] = texts[#texts] .. " " .. source:sub(from, to)
        elseif kind ~= "comment" then
            texts[#texts + 1], numbers[#numbers + 1] = source:sub(from, to), number
        end
    end
    return texts, numbers
end

local function slice(list, first, count) return table.move(list, first, first + count - 1, 1, {}) end

local function add_hunks(hunks, file, old, new)
    local old_texts, old_numbers = code_lines(old)
    local new_texts, new_numbers = code_lines(new)
    local old_lines, new_lines = diff.lines(old), diff.lines(new)
    local has_code = file:find "%.lua$" and load(new, "=", "t", {}) and lines.with_code(new) or {}
    local function add(old_first, removed, new_first, added)
        local hunk = { file = file, removed = slice(old_numbers, old_first, removed), runnable = {},
            added = slice(new_numbers, new_first, added), before = new_numbers[new_first] or #new_lines + 1 }
        local texts = {}
        for _, number in ipairs(hunk.removed) do table.insert(texts, old_lines[number]) end
        for _, number in ipairs(hunk.added) do
            table.insert(texts, new_lines[number])
            if has_code[number] then table.insert(hunk.runnable, number) end
        end
        hunk.text, hunks[#hunks + 1] = table.concat(texts, "\n"), hunk
    end
    for _, hunk in ipairs(diff.hunks(old_texts, new_texts)) do
        if hunk.removed == hunk.added then
            for i = 0, hunk.added - 1 do add(hunk.old + i, 1, hunk.new + i, 1) end
        else
            add(hunk.old, hunk.removed, hunk.new, hunk.added)
        end
    end
end

---@param old table<string, string>
---@param new table<string, string>
---@return CodeHunk[]
function M.between(old, new)
    local hunks = {}
    for _, file in ipairs(diff.names(old, new)) do
        if old[file] ~= new[file] and file ~= "explore.lua" then
            add_hunks(hunks, file, old[file] or "", new[file] or "")
        end
    end
    return hunks
end

--- Returns the first and the last line of the block that a line is indented in, or twice its own number.
local function block_around(texts, number)
    local function indent(i) return #(texts[i]:match "^(%s*)%S" or (" "):rep(200)) end
    local depth, first, last = indent(number), number, number
    while depth > 0 and first > 1 and indent(first) >= depth do first = first - 1 end
    while depth > 0 and last < #texts and indent(last) >= depth do last = last + 1 end
    return first, last
end

--- Returns the changed lines. For one outside the functions, such as a rule's `on`, it adds the lines of the same table
--- and those that mention what it defines.
---@param hunks CodeHunk[]
---@param files table<string, string> The new ones.
---@return table<string, true> lines As "FILE:LINE".
function M.affected_lines(hunks, files)
    local affected, is_defined = {}, {}
    for _, hunk in ipairs(hunks) do
        for _, number in ipairs(hunk.added) do
            local first, last = number, number
            if not hunk.runnable[1] then first, last = block_around(diff.lines(files[hunk.file]), number) end
            for line = first, last do affected[hunk.file .. ":" .. line] = true end
        end
        for name in (hunk.runnable[1] and "" or hunk.text):gmatch "([%a_][%w_]*)%s*[=,]" do is_defined[name] = true end
    end
    for file, text in pairs(next(is_defined) and files or {}) do
        for number, line in ipairs(diff.lines(text)) do
            for name in line:gmatch "[%a_][%w_]*" do
                if is_defined[name] then affected[file .. ":" .. number] = true end
            end
        end
    end
    return affected
end

--- Returns the new files with one change taken back.
---@param hunk CodeHunk
---@param old table<string, string>
---@param new table<string, string>
---@return table<string, string>
function M.without(hunk, old, new)
    local files, old_lines, new_lines = collections.copy(new), diff.lines(old[hunk.file] or ""),
        diff.lines(new[hunk.file] or "")
    local first = hunk.added[1] or hunk.before
    local out = slice(new_lines, 1, first - 1)
    if hunk.removed[1] then table.move(old_lines, hunk.removed[1], hunk.removed[#hunk.removed], #out + 1, out) end
    table.move(new_lines, first + (hunk.added[1] and hunk.added[#hunk.added] - first + 1 or 0), #new_lines, #out + 1,
        out)
    files[hunk.file] = table.concat(out, "\n")
    return files
end

--- Returns where changes are, such as "policy.lua:4-6,9".
---@param hunks CodeHunk[] In the order of `between`.
---@return string
function M.places(hunks)
    local out, ranges = {}, {}
    for _, hunk in ipairs(hunks) do
        local file, numbers = hunk.file, hunk.added
        if not numbers[1] then file, numbers = "the old " .. file, hunk.removed end
        if not ranges[file] then ranges[file], out[#out + 1] = {}, file end
        local previous = ranges[file][#ranges[file]]
        if previous and previous[2] + 1 == numbers[1] then
            previous[2] = numbers[#numbers]
        else
            table.insert(ranges[file], { numbers[1], numbers[#numbers] })
        end
    end
    for i, file in ipairs(out) do
        local texts = {}
        for k, range in ipairs(ranges[file]) do
            texts[k] = range[1] == range[2] and tostring(range[1]) or table.concat(range, "-")
        end
        out[i] = file .. ":" .. table.concat(texts, ",")
    end
    return table.concat(out, ", ")
end

return M
