-- When a node takes its archive for a later history. spec/functional/cluster/rolled_back tests what follows.
describe("a node whose archive is ahead of a log with one member", function()
    local function has_later_archive(role)
        local mandate = { wait_ms = function() return 0 end, hold_writes = function() end,
            judgement = function() return {} end,
            is_waiting = function() end, name = function() end, is_copy = function() return true end }
        local modules = { ["features.backups.node.mandate"] = mandate,
            ["features.backups.node.downloads"] = { clear = function() end } }
        local rollback = assert(loadfile("lua/features/backups/node/rollback.lua", "t",
            setmetatable({ require = function(name) return modules[name] or {} end }, { __index = _G })))()
        local node = {
            archive = function() return { index = 3000 }, { index = 3000, log_index = 100 } end,
            members = function() return { {} } end,
            status = function() return { role = role, applied = 100, uptime_ms = 0 } end,
        }
        rollback.guard_round(node, function() end)
        return rollback.has_later_archive(node)
    end

    it("was put back if it leads", function() assert.is_true(has_later_archive "leader") end)

    it("only catches up if it follows", function() assert.is_false(has_later_archive "follower") end)
end)
