--- Compares texts and sets of files.
local M = {}

--- Splits a text into lines without their newlines.
---@param text string
---@return string[]
function M.lines(text)
    local out = {}
    local terminated = text:sub(-1) == "\n" and text or text .. "\n"
    for line in terminated:gmatch("(.-)\n") do out[#out + 1] = line end
    return out
end

--- The maximum number of cells (old lines times new lines) in the table that compare() builds. A larger change is shown
--- as one block of removed lines and one block of added lines.
local CELLS_MAX = 1000000
local CONTEXT = 2

--- Computes a diff from the list of lines `a` to the list `b`, using their longest common subsequence. Returns a list
--- of { marker, line } pairs. The marker is "+" for an added line, "-" for a removed line and " " for an unchanged
--- line.
local function compare(a, b)
    -- Skip the common lines at the start and at the end. What differs is a[first..last_a] and b[first..last_b].
    local out, first = {}, 1
    while first <= #a and first <= #b and a[first] == b[first] do
        out[#out + 1] = { " ", a[first] }
        first = first + 1
    end
    local last_a, last_b = #a, #b
    while last_a >= first and last_b >= first and a[last_a] == b[last_b] do last_a, last_b = last_a - 1, last_b - 1 end
    local n, m = last_a - first + 1, last_b - first + 1
    -- If the differing ranges are too large to compare, report all their lines as removed and added.
    if n * m > CELLS_MAX then n, m = 0, 0 end
    -- length[i][k] is the length of the longest common subsequence of a[first + i .. last_a] and b[first + k ..
    -- last_b].
    local length = {}
    for i = n, 0, -1 do
        length[i] = {}
        for k = m, 0, -1 do
            if i == n or k == m then
                length[i][k] = 0
            elseif a[first + i] == b[first + k] then
                length[i][k] = length[i + 1][k + 1] + 1
            else
                length[i][k] = math.max(length[i + 1][k], length[i][k + 1])
            end
        end
    end
    -- Walk through both ranges. At each mismatch, skip the line that leaves the longer common subsequence.
    local i, k = 0, 0
    while i < n and k < m do
        if a[first + i] == b[first + k] then
            out[#out + 1] = { " ", a[first + i] }
            i, k = i + 1, k + 1
        elseif length[i + 1][k] >= length[i][k + 1] then
            out[#out + 1] = { "-", a[first + i] }
            i = i + 1
        else
            out[#out + 1] = { "+", b[first + k] }
            k = k + 1
        end
    end
    for x = first + i, last_a do out[#out + 1] = { "-", a[x] } end
    for x = first + k, last_b do out[#out + 1] = { "+", b[x] } end
    for x = last_a + 1, #a do out[#out + 1] = { " ", a[x] } end
    return out
end

-- Formats the result of compare() as a diff, with some unchanged lines around each change. Returns nil if nothing has
-- changed.
local function format_changes(changes)
    local keep, any = {}, false
    for i, change in ipairs(changes) do
        local marker = change[1] -- "+", "-", or " " for an unchanged line
        if marker ~= " " then
            any = true
            for near = i - CONTEXT, i + CONTEXT do keep[near] = true end
        end
    end
    if not any then return nil end
    local out, gap = {}, false
    for i, change in ipairs(changes) do
        if keep[i] then
            if gap then out[#out + 1] = "  ..." end
            gap = false
            out[#out + 1] = change[1] .. " " .. change[2]
        else
            gap = true
        end
    end
    return table.concat(out, "\n")
end

--- A run of changed lines. `old` and `new` are the positions at which it starts in either list.
---@alias Hunk { old: integer, new: integer, removed: integer, added: integer }

--- Returns the runs of lines in which two lists differ.
---@param old_lines string[]
---@param new_lines string[]
---@return Hunk[]
function M.hunks(old_lines, new_lines)
    local hunks, hunk, old, new = {}, nil, 1, 1
    for _, change in ipairs(compare(old_lines, new_lines)) do
        if change[1] == " " then
            hunk = nil
        elseif not hunk then
            hunk = { old = old, new = new, removed = 0, added = 0 }
            hunks[#hunks + 1] = hunk
        end
        if change[1] ~= "+" then old = old + 1 end
        if change[1] ~= "-" then new = new + 1 end
        if hunk then hunk.removed, hunk.added = old - hunk.old, new - hunk.new end
    end
    return hunks
end

--- Returns what `lines` has in place of each line of `base`, and before it. The index after the last line has what
--- follows that line.
---@return { before: string[], is_kept: boolean }[]
local function edits_of(base, lines)
    local edits = { { before = {}, is_kept = true } }
    for _, change in ipairs(compare(base, lines)) do
        if change[1] == "+" then
            table.insert(edits[#edits].before, change[2])
        else
            edits[#edits].is_kept = change[1] == " "
            edits[#edits + 1] = { before = {}, is_kept = true }
        end
    end
    return edits
end

--- Returns the lines that `edits` makes of the base's lines `first` to `last`, and whether they are a change.
local function block_of(base, edits, first, last)
    local lines, is_changed = {}, false
    for i = first, last do
        table.move(edits[i].before, 1, #edits[i].before, #lines + 1, lines)
        lines[#lines + 1] = i < last and edits[i].is_kept and base[i] or nil
        is_changed = is_changed or edits[i].before[1] ~= nil or not edits[i].is_kept
    end
    return lines, is_changed
end

--- Combines two texts that were both made from `base`, line by line. The result has the line ends of `theirs`.
---@param base string
---@param theirs string
---@param ours string
---@return string? text Nil if both have changed the same or neighbouring lines in different ways.
---@return integer? line Where the first such change is in `theirs`.
function M.merge(base, theirs, ours)
    local function lines_of(text) return M.lines((text:gsub("\r\n", "\n"))) end
    local old, out, first, their_line = lines_of(base), {}, 1, 1
    local their_edits, our_edits = edits_of(old, lines_of(theirs)), edits_of(old, lines_of(ours))
    for i = 1, #old + 1 do
        if their_edits[i].is_kept and our_edits[i].is_kept then -- A line that both have kept ends a block.
            local their_lines, have_they_changed = block_of(old, their_edits, first, i)
            local our_lines, have_we_changed = block_of(old, our_edits, first, i)
            local are_equal = table.concat(their_lines, "\n") == table.concat(our_lines, "\n")
            if have_they_changed and have_we_changed and not are_equal then return nil, their_line end
            local chosen = have_we_changed and our_lines or their_lines
            table.move(chosen, 1, #chosen, #out + 1, out)
            out[#out + 1], first, their_line = old[i], i + 1, their_line + #their_lines + 1
        end
    end
    local line_end = theirs:find "\r\n" and "\r\n" or "\n"
    return table.concat(out, line_end) .. line_end
end

--- Returns the sorted union of the keys of two tables.
---@param a table<string, any>
---@param b table<string, any>
---@return string[]
function M.names(a, b)
    local set, out = {}, {}
    for name in pairs(a) do set[name] = true end
    for name in pairs(b) do set[name] = true end
    for name in pairs(set) do out[#out + 1] = name end
    table.sort(out)
    return out
end

--- Returns a diff of two maps from file name to text. `from` and `to` label them in the headers.
---@param old_files table<string, string>
---@param new_files table<string, string>
---@param from string
---@param to string
---@return string
function M.of_files(old_files, new_files, from, to)
    local parts = {}
    for _, name in ipairs(M.names(old_files, new_files)) do
        local old_lines = old_files[name] and M.lines(old_files[name]) or {}
        local new_lines = new_files[name] and M.lines(new_files[name]) or {}
        local text = format_changes(compare(old_lines, new_lines))
        if text then
            local old_name = old_files[name] and name or "(no file)"
            local new_name = new_files[name] and name or "(no file)"
            parts[#parts + 1] = ("--- %s of %s\n+++ %s of %s\n%s"):format(old_name, from, new_name, to, text)
        end
    end
    return table.concat(parts, "\n")
end

--- Lists the files that differ, such as "added a.lua", "changed b.lua" and "removed c.lua".
---@param old_files table<string, string>
---@param new_files table<string, string>
---@return string[]
function M.changed_files(old_files, new_files)
    local list = {}
    for _, name in ipairs(M.names(old_files, new_files)) do
        local old, new = old_files[name], new_files[name]
        if old ~= new then list[#list + 1] = (not old and "added " or new and "changed " or "removed ") .. name end
    end
    return list
end

return M
