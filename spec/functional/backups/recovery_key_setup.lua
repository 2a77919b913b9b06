--- The set-up that recovery_key_spec.lua shares with the shop's spec of that name.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local process = require "spec.support.process"
local stores = require "spec.support.store"

local FROM_FILE = 'master_key = file(env "KEY_FILE")'

local c, store, web, profile

local function key_file(i) return ("%s/master-%d"):format(require("luv").fs_realpath(c.dir), i) end

--- Runs `usher` on the machine of node i, and returns its status and output.
local function run(i, name, ...)
    local env = { KEY_FILE = key_file(i), USHER_ADDR = "" }
    for variable, value in pairs(stores.ENV) do env[variable] = value end
    local status, out, err = process.run({ cluster.usher, name, "--file", c.config, ... }, { env = env })
    return status, out .. err
end

local function master_key(recovery_key)
    files.write(c.dir .. "/words", recovery_key or "")
    local _, out = process.run { cluster.usher, "config", "recovery-key", recovery_key and c.dir .. "/words" }
    return out:match "%x+"
end

local function configure(keys) files.write(c.config, (profile:gsub("KEYS", function() return keys end))) end

local function start()
    for i = 1, c.n do c:start(i) end
    c:ready()
    process.wait_for("the level", 30, function()
        local state = c:must(1, "feature-level")
        return state.level == state.supported
    end)
end

local function open_shop(n)
    web, store = curl.new(cluster.free_port(n)), stores.start()
    c = cluster.new { n = n, start = false, env = function(i) return { KEY_FILE = key_file(i) } end,
        profile = ('web = { listen = "localhost:%d" }, archive = "ARCHIVE", KEYS'):format(web.port) }
    profile = files.read(c.config):gsub("ARCHIVE", c.dir .. "/archive")
    configure(FROM_FILE)
    local words = select(3, process.run { cluster.usher, "config", "recovery-key" }):match ": (%S+)\n"
    files.write(c.dir .. "/first-words", words)
    local key = master_key(words)
    for i = 1, n do files.write(key_file(i), key .. "\n") end
    start()
    c:must(1, "add-event", "1", "A 1-50")
    c:must(1, "book", "1", "ann", "A1")
    c:must(1, "settings-set", store:settings())
    for i = 1, n do c:must(i, "backup-offsite") end
    return key, c, web, store
end

local function end_case()
    store:close()
    c:close()
end

return {
    FROM_FILE = FROM_FILE, key_file = key_file, run = run, master_key = master_key, configure = configure,
    start = start, open_shop = open_shop, end_case = end_case,
}
