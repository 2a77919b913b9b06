-- When a node proves its off-site backup by itself. spec/functional/backups/backup_proof_spec.lua tests the proof.
local MINUTE_MS, HOUR_MS, DAY_MS = 60000, 3600000, 86400000

describe("the daily proof of the off-site backup", function()
    local FILE, BYTES = "1.usher", "backup"
    local proof, state, time, stored

    local node = {
        status = function() return { uptime_ms = time, address = "a" } end,
        members = function() return {} end,
        committed = function() return { index = 1, digest = "d" } end,
        archive = function() return { index = 1 } end,
        read_archive = function(name) return name and BYTES or ("%s %d"):format(FILE, #BYTES) end,
        try_restore = function() return { digest = "d" } end,
    }

    --- Lets time pass, and returns the number of attempts so far and the status in `doctor`.
    local function after(ms)
        time = time + ms
        proof.tick(node)
        return { proof.of(state).attempts, proof.check(node, state).status }
    end

    before_each(function()
        time, stored = 0, BYTES
        state = { since_ms = 0, copied_ms = 0, rounds = 0, index = 1, store = { find = function() return stored end } }
        local file = { name = FILE, is_base = true, index = 1, parts = { [0] = true }, part_bytes = 100 }
        local modules = {
            ["features.backups.node.uploader"] = { state = function() return state end,
                check_differing = function() end },
            ["features.backups.node.downloads"] = { with = function() return { index = 1, passed_over = {} } end },
            ["features.backups.offsite_reader"] = { choose = function() return {} end },
            ["features.backups.offsite_files"] = { folder_of = tostring, key = function() return FILE end,
                list = function() return { ["a/" .. FILE] = file } end },
        }
        proof = assert(loadfile("lua/features/backups/node/proof.lua", "t", setmetatable({
            require = function(name) return modules[name] end,
            now = function() return time end,
            sleep = function() state.rounds = state.rounds + 1 end,
            log = { warn = function() end },
        }, { __index = _G })))()
    end)

    it("begins three minutes after the start, and repeats every day", function()
        assert.same({ 0, "warn" }, after(3 * MINUTE_MS - 1))
        assert.same({ 1, "ok" }, after(1))
        assert.same({ 1, "ok" }, after(DAY_MS - 1))
        assert.same({ 2, "ok" }, after(1))
    end)

    it("finds damage within a day, and then tries every hour", function()
        after(HOUR_MS)
        stored = "BACKUP"
        assert.same({ 2, "error" }, after(DAY_MS))
        stored = BYTES
        assert.same({ 2, "error" }, after(HOUR_MS - 1))
        assert.same({ 3, "ok" }, after(1))
        assert.same({ 3, "ok" }, after(HOUR_MS))
    end)

    it("waits until the store works", function()
        state.failure = { message = "the store is down" }
        assert.same({ 0, "warn" }, after(DAY_MS))
        state.failure = nil
        assert.same({ 1, "ok" }, after(1))
    end)
end)
