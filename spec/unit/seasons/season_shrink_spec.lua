--- Tests how the finding of a generated season is shrunk.
local shrink = require "usher.house.season.shrink"

describe("a season's finding", function()
    it("is shrunk even if it needs a move that has changed nothing", function()
        local moves, steps = {}, {}
        for i = 1, 40 do
            moves[i] = { label = i, who = "admin", words = { "step", tostring(i) } }
            steps[i] = { ok = i ~= 7, changed = {} }
        end
        local function play(list)
            for _, move in ipairs(list) do
                if move.label == 7 then return { kind = "planted", text = "", moves = list } end
            end
        end
        assert.same({ moves[7], moves[40] }, shrink(play(moves), steps, play).moves)
    end)
end)
