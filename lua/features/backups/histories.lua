--- Sorts the folders of an archive into histories. A cluster has several if a majority was put back from an image, and
--- has then used the same log indices for other entries. Only the folders of one history may be combined.
local M = {}

---@alias FolderComparison { differing: integer, common: integer } See src/cluster/recovery/archive_compare.h.
---@alias ComparedFolder { name: string, earlier: FolderComparison[] }

---@class History
---@field name string A folder that is in no other history.
---@field folders string The names of all its folders, with slashes between them.
---@field forks table<string, FolderComparison> Where it parts from each other history, by that one's name.

--- Returns the sorted names, and the comparisons by both names.
---@param compared ComparedFolder[]
local function by_names(compared)
    local names, pair = {}, {}
    for i, folder in ipairs(compared) do
        names[i], pair[folder.name] = folder.name, { [folder.name] = { differing = 0, common = 0 } }
        for j, found in ipairs(folder.earlier) do
            pair[folder.name][names[j]], pair[names[j]][folder.name] = found, found
        end
    end
    table.sort(names)
    return names, pair
end

--- A folder may begin after another has ended. It still differs from that one if it continues a third that does.
local function spread_forks(names, pair)
    repeat
        local is_complete = true
        for _, one in ipairs(names) do
            for _, third in ipairs(names) do
                local fork = pair[one][third]
                for _, other in ipairs(fork.differing > 0 and names or {}) do
                    local continues = pair[other][third].common >= fork.differing
                    if continues and one ~= other and pair[one][other].differing == 0 then
                        pair[one][other], pair[other][one], is_complete = fork, fork, false
                    end
                end
            end
        end
    until is_complete
end

local function count_differing(comparisons, names)
    local count = 0
    for _, name in ipairs(names) do
        if comparisons[name].differing > 0 then count = count + 1 end
    end
    return count
end

--- Returns the histories. A folder that ends before a fork is in those on both sides.
---@param compared ComparedFolder[]
---@return History[]
function M.of(compared)
    local names, pair = by_names(compared)
    spread_forks(names, pair)
    -- A folder that reaches beyond a fork differs from more folders than one that ends before it.
    local seeds = table.move(names, 1, #names, 1, {})
    table.sort(seeds, function(a, b)
        local more = count_differing(pair[a], names) - count_differing(pair[b], names)
        return more > 0 or more == 0 and a < b
    end)
    local list, is_placed = {}, {}
    for _, seed in ipairs(seeds) do
        if not is_placed[seed] then
            local members, forks = { seed }, {}
            for _, name in ipairs(names) do
                if name ~= seed and count_differing(pair[name], members) == 0 then
                    members[#members + 1], is_placed[name] = name, true
                end
            end
            for _, member in ipairs(members) do
                for name, found in pairs(pair[member]) do
                    local known = forks[name] or found
                    if found.differing > 0 and found.common >= known.common then forks[name] = found end
                end
            end
            list[#list + 1] = { name = seed, folders = table.concat(members, "/"), forks = forks }
        end
    end
    return list
end

--- Returns the histories that have the most of some folders, or none if they have none of them.
---@param list History[]
---@param folders string Names, with slashes between them.
---@return History[]
function M.having(list, folders)
    local found, most = {}, 1
    for _, history in ipairs(list) do
        local count = 0
        for name in folders:gmatch "[^/]+" do
            if ("/" .. history.folders .. "/"):find("/" .. name .. "/", 1, true) then count = count + 1 end
        end
        if count > most then found, most = {}, count end
        if count == most then found[#found + 1] = history end
    end
    return found
end

--- Returns the entry after which `list[i]` has changes that the histories before it lack. If the archive does not reach
--- back to where they part, it may have earlier ones, and the second result is false.
---@param list History[]
---@param i integer
---@return integer index, boolean is_exact
function M.fork(list, i)
    local index, is_exact = 0, true
    for j = 1, i - 1 do
        local fork = list[i].forks[list[j].name] or list[j].forks[list[i].name]
        local shared = fork.common > 0 and fork.common or fork.differing - 1
        if shared > index then index, is_exact = shared, fork.common > 0 end
    end
    return index, is_exact
end

return M
