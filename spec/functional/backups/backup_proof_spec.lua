-- Labels: slow
--- Tests that a node proves its off-site backup by a restore, and that `init --restore --dry-run` does.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local shim = require "spec.support.shim"
local store_support = require "spec.support.store"

describe("the proof of an off-site backup", function()
    local c, store, key_file, master

    local function new_key(path)
        files.write(path, select(3, process.run { cluster.usher, "config", "recovery-key" }):match ": (%S+)\n")
        return select(2, process.run { cluster.usher, "config", "recovery-key", path }):match "%x+"
    end

    local function doctor(check)
        for _, row in ipairs(c:must(1, "doctor")) do
            if row.check == check then return row.status .. " " .. row.text end
        end
    end

    local function run(...)
        local status, out, err = c:run(...)
        return status .. " " .. out .. err
    end

    local function dry_run(key)
        local status, out, err = process.run({ cluster.usher, "init", "--restore", store.url, "--dry-run",
            "--recovery-key", key }, { env = store_support.ENV })
        return status .. " " .. out .. err
    end

    --- Changes a byte in the middle or at the end of the store's last object of a kind.
    local function damage(extension, is_at_end)
        local path
        for name in store:objects():gmatch "(%S+) %d+" do
            path = name:find(extension, 1, true) and not name:find "/aside/" and name or path
        end
        local bytes = files.read(path)
        local at = is_at_end and #bytes or #bytes // 2
        files.write(path, bytes:sub(1, at - 1) .. string.char(bytes:byte(at) ~ 1) .. bytes:sub(at + 1))
        return files.read(path)
    end

    setup(function()
        store = store_support.start()
        key_file = store.dir .. "/key"
        master = new_key(key_file)
        c = shim.new { n = 1, profile = ("master_key = %q, archive = %q"):format(master, store.dir .. "/archive") }
        process.wait_for("feature level 5", 30, function() return c:must(1, "status").feature_level >= 5 end)
        c:must(1, "add-event", "1", "A 1-50")
        c:must(1, "settings-set", store:settings())
        c:must(1, "book", "1", "ann", "A1")
    end)
    teardown(function()
        shim.close(c)
        store:close()
    end)

    it("restores the cluster's digest, on the node and on any machine", function()
        assert.matches("^warn this node has not restored", doctor "restorable")
        assert.matches("^0 ", run "backup-verify")
        assert.matches("^ok .*matched the cluster 0.0 hours ago", doctor "restorable")
        assert.matches("^0 .*1 order .*digest " .. c:must(1, "status").digest, dry_run(key_file))
        new_key(store.dir .. "/other")
        assert.matches("^2 .*another recovery key", dry_run(store.dir .. "/other"))
    end)

    it("works in a read-only session", function()
        c:must(1, "book", "1", "bob", "A50")
        assert.matches("^0 .*bytes", run("console", "--read-only", "-c", "backup-verify"))
    end)

    it("finds a damaged full backup and a damaged log, and repairs both", function()
        for _, extension in ipairs { ".usher", ".log" } do
            local damaged = damage(extension)
            assert.matches("^1 .*damaged.*%-%-repair %-%-at " .. c.nodes[1].address, run "backup-verify")
            assert.matches("^error .*" .. extension, doctor "restorable")
            assert.matches("^warn ", doctor "quorum")
            assert.falsy(dry_run(key_file):find(c:must(1, "status").digest))
            assert.matches("^0 ", run("backup-verify", "--repair"))
            local kept = {}
            for path, bytes in pairs(store:contents()) do kept[bytes] = path end
            assert.matches("/aside/", kept[damaged] or "nowhere")
        end
        assert.matches("^ok ", doctor "restorable")
    end)

    it("does not take a damaged last frame for the end of the log", function()
        c:must(1, "book", "1", "bob", "A2")
        assert.matches("^0 ", run "backup-verify")
        damage(".log", true)
        assert.matches("^1 .*damaged after entry %d+", dry_run(key_file))
        assert.matches("^0 ", run("backup-verify", "--repair"))
        assert.matches("^0 ", dry_run(key_file))
    end)

    it("notices an emptied bucket within minutes, says so, and fills it again", function()
        for path in store:objects():gmatch "(%S+) %d+" do os.remove(path) end
        c:faults(1, "clock 180 wall\n")
        process.wait_for("doctor reports the loss", 30, function()
            return c:call(1, "doctor"):find "the off%-site store has lost a full backup"
        end)
        process.wait_for("the store can be restored", 30, function() return dry_run(key_file):find "^0 " end)
    end)

    it("agrees with a restore from the recovery key after the master key has changed", function()
        c:stop(1)
        local keys = ("%q, former_master_keys = { %q }"):format(new_key(store.dir .. "/new"), master)
        files.write(c.config, (files.read(c.config):gsub(("%q"):format(master), keys)))
        c:start(1)
        c:ready()
        local result = run "backup-verify"
        assert.equal(result:find "^0" ~= nil, dry_run(store.dir .. "/new"):find "^0" ~= nil, result)
    end)
end)
