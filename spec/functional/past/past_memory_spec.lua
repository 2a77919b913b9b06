-- Labels: slow
--- Tests the past on a node that has little memory left. A sanitizer could not run under such a limit.
local archives = require "spec.functional.backups.archive_setup"
local files = require "spec.support.files"
local process = require "spec.support.process"

describe("a node without the memory for a copy", function()
    it("refuses to load a backup of its archive, and goes on", function()
        local c = archives.start(1)
        finally(function() c:close() end)
        local pid, before = ("%d"):format(c.nodes[1].process.pid), ("%d"):format(c:must(1, "status").applied)
        local function limit(bytes)
            assert.equal(0, (process.run { "prlimit", "--pid", pid, "--data=" .. bytes .. ":" }))
        end
        c:must(1, "set", "toll", "1")
        archives.wait_archived(c, 1, c:must(1, "status").applied)
        c:must(1, "purge") -- Now only the archive has the past.
        limit(files.read("/proc/" .. pid .. "/status"):match "VmData:%s*(%d+)" * 1024 + 12000000)
        assert.matches("^LIMIT .*needs %d+ MB of memory", select(2, c:call(1, "earlier-state", "index", before)))
        assert.matches("^LIMIT .*needs %d+ MB of memory", select(2, c:call(1, "timeline", "key", "toll")))
        limit "unlimited"
        assert.equal("key toll: set to 1", c:must(1, "timeline", "key", "toll")[2].change)
    end)
end)
