--- Asks whether the argument was meant as one of the names in the input, and fails if none is close. A name may be a
--- path. Its last component must then be close, and the whole path decides the order.
local SUGGESTIONS_MAX = 4

---@param a string
---@param b string
---@return integer edits The number of insertions, deletions, replacements and swaps of neighbours.
local function distance(a, b)
    local rows = {}
    for i = 0, #a do
        local row = { [0] = i }
        for j = 1, #b do
            if i == 0 then
                row[j] = j
            else
                local replaced = rows[i - 1][j - 1] + (a:byte(i) == b:byte(j) and 0 or 1)
                row[j] = math.min(replaced, rows[i - 1][j] + 1, row[j - 1] + 1)
            end
            local is_swap = i > 1 and j > 1 and a:sub(i - 1, i) == b:sub(j - 1, j):reverse()
            if is_swap then row[j] = math.min(row[j], rows[i - 2][j - 2] + 1) end
        end
        rows[i] = row
    end
    return rows[#a][#b]
end

local word = arg[1]
local last = word:match "[^/]*$"
local near, fewest = {}, #last // 3 + 1
for name in io.lines() do
    local edits = math.min(distance(last, name:match "[^/]*$"), distance("test_" .. last, name))
    if edits < fewest then near, fewest = {}, edits end
    if edits == fewest then near[#near + 1] = name end
end
if not near[1] then os.exit(1) end

table.sort(near, function(a, b)
    local from_a, from_b = distance(word, a), distance(word, b)
    return from_a < from_b or from_a == from_b and a < b
end)
print(("did you mean %s?"):format(table.concat(near, " or ", 1, math.min(#near, SUGGESTIONS_MAX))))
