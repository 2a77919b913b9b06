--- Shrinks a season's finding. A replay takes long, so it first guesses which moves matter, and leaves the rest to
--- usher.house.sequences.
local sequences = require "usher.house.sequences"

local REPLAYS_MAX = 200

local function labels_in(text) return text:gmatch "%$%a+(%d+)" end

local function with_words(move, words) return { label = move.label, who = move.who, words = words } end

--- Returns the moves that have changed something. With `only_related`, those that have changed orders must also share
--- an ID with the finding, or with a later move that stays.
local function selection(finding, steps, only_related)
    local is_named, moves = {}, {}
    for label in labels_in(finding.text) do is_named[tonumber(label)] = true end
    local shown_at = tonumber(finding.text:match "at step (%d+)")
    for i = #finding.moves, 1, -1 do
        local move, step = finding.moves[i], steps[i]
        local text = move.who .. " " .. table.concat(move.words, " ")
        local is_needed = i == #finding.moves or move.label == shown_at
        local is_related = is_needed or is_named[move.label] or not step.changed[1] or not step.dry_run
        for label in labels_in(text) do is_related = is_related or is_named[tonumber(label)] end
        if is_needed or step.ok and step.wrote ~= false and (is_related or not only_related) then
            table.insert(moves, 1, move)
            for label in labels_in(text) do is_named[tonumber(label)] = true end
        end
    end
    return moves
end

--- Returns a move without each of its options, or without each of the plugins that it installs.
local function simpler(finding, i)
    local move, moves = finding.moves[i], {}
    for at = #move.words, 2, -1 do
        local rest = { table.unpack(move.words) }
        local word = table.remove(rest, at)
        moves[#moves + 1] = (word:find "^%-%-%a[%w-]*=" or rest[1] == "install") and with_words(move, rest) or nil
    end
    return moves
end

---@param finding SeasonFinding
---@param steps SeasonStep[] Those of its moves.
---@param play fun(moves: SeasonMove[]): SeasonFinding?
---@return SeasonFinding
return function(finding, steps, play)
    local function replay(moves)
        local found = play(moves)
        return found and found.kind == finding.kind and found or nil
    end
    local best = replay(selection(finding, steps, true)) or replay(selection(finding, steps)) or finding
    local install = best.moves[1] -- Plugins take longest to set up, so they go first.
    for at = install.words[1] == "install" and #install.words + 1 or 1, 2, -1 do
        local moves = { table.unpack(best.moves) }
        local words = at > #install.words and { "install" } or { table.unpack(moves[1].words) }
        if at <= #words then table.remove(words, at) end
        moves[1] = with_words(install, words)
        best = best.moves[1].words[2] and replay(moves) or best
    end
    return sequences.shrink(best, { replay = replay, simpler = simpler, replays_max = REPLAYS_MAX })
end
