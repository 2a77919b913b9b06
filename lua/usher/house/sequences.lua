--- The random search of `test.property` and the explorer. It plays moves until one breaks a law, shrinks that sequence,
--- and writes it as a spec. The caller says what a move, a state and a law are, and draws its moves with
--- usher.house.random, so that a seed repeats a search.
local M = {}

--- A broken law. The caller adds its own fields.
---@class BrokenLaw
---@field moves? any[] The sequence that ends with it. This module sets it.

--- Plays a move, and checks the laws. It returns the next state, or nil to end the sequence, and any broken law.
---@alias PlayMove fun(state: any, move: any): any, BrokenLaw?

--- Plays moves from a state until one ends the sequence. Returns the broken law, if any, and the moves.
---@param state any
---@param tries integer How often it calls `choose` at most.
---@param choose fun(try: integer): any Returns a move, or nil to use up the try.
---@param play PlayMove
---@return any finding
---@return any[] moves
function M.walk(state, tries, choose, play)
    local moves, finding = {}, nil
    for try = 1, tries do
        local move = choose(try)
        if move then
            moves[#moves + 1] = move
            state, finding = play(state, move)
            if finding then finding.moves = moves end
            if finding or not state then break end
        end
    end
    return finding, moves
end

--- Plays given moves from a state. Returns the first law that they break, or nil.
---@param state any
---@param moves any[]
---@param play PlayMove
---@return any finding
function M.replay(state, moves, play) return (M.walk(state, #moves, function(i) return moves[i] end, play)) end

-- ---- Shrinking ---------------------------------------------------------------------------------

---@class Shrinking
--- Plays the moves from the start, and returns what they break if that is the same fault as `finding`.
---@field replay fun(moves: any[], finding: any): any
--- Returns the sequences that may remain without the move `i`. Give it if later moves must change with the removal.
--- Moves are then removed only one at a time.
---@field without? fun(moves: any[], i: integer): any[][]
---@field simpler? fun(finding: any, i: integer): any[] Returns simpler moves that may replace the move `i`.
---@field replays_max? integer

local function spliced(moves, first, last, replacement)
    local out = table.move(moves, 1, first - 1, 1, {})
    out[first] = replacement
    return table.move(moves, last + 1, #moves, #out + 1, out)
end

--- Returns the finding of the shortest and simplest sequence that it can reach. That may be `finding` itself.
---@generic T: BrokenLaw
---@param finding T
---@param how Shrinking
---@return T
function M.shrink(finding, how)
    local best, replays_left = finding --[[@as any]], how.replays_max or math.huge

    local function adopt(moves)
        replays_left = replays_left - 1
        local found = replays_left >= 0 and how.replay(moves, best)
        best = found or best
        return found
    end

    --- Tries to remove each run of moves, with ever shorter runs. The last move stays, because it breaks the law.
    local function remove_runs()
        local size = #best.moves // 2
        while size >= 1 and replays_left > 0 do
            local first = 1
            while first + size <= #best.moves do
                if not adopt(spliced(best.moves, first, first + size - 1)) then first = first + size end
            end
            size = size // 2
        end
    end

    local function remove_one()
        for i = #best.moves - 1, 1, -1 do
            for _, rest in ipairs(how.without(best.moves, i)) do
                if adopt(rest) then return end
            end
        end
    end

    local function simplify(i)
        for _, move in ipairs(how.simpler and best.moves[i] and how.simpler(best, i) or {}) do
            if adopt(spliced(best.moves, i, i, move)) then return true end
        end
    end

    local remove = how.without and remove_one or remove_runs
    repeat
        local before = best
        remove()
        for i = 1, #best.moves do
            repeat until not simplify(i)
        end
    until best == before
    return best
end

-- ---- Writing -----------------------------------------------------------------------------------

--- Returns a script for `house:play`, with an `as` line wherever the sender changes.
---@param lines { text: string, sender?: string }[]
---@return string
function M.script(lines)
    local out, sender = {}, nil
    for _, line in ipairs(lines) do
        if line.sender and line.sender ~= sender then sender, out[#out + 1] = line.sender, "as " .. line.sender end
        out[#out + 1] = line.text
    end
    return table.concat(out, "\n")
end

--- Returns the statement that plays a script, to be pasted into a spec.
---@param script string
---@return string
function M.statement(script) return ("  house:play [[\n    %s\n  ]]"):format((script:gsub("\n", "\n    "))) end

return M
