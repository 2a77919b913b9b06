--- Machines for `usher init`: each is a folder with a loopback address of its own. The system's programs for DNS and
--- services are replaced, so nothing is looked up or installed.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local uv = require "luv"

local M = { usher = uv.fs_realpath(cluster.usher) }

local PROGRAMS = {
    getent = [[case $4 in
        tickets.usher.test. | staging.usher.test.) echo "127.0.0.1 STREAM $4" ;;
        moved.usher.test.) printf '127.0.0.1 STREAM %s\n2001:db8::1 STREAM\n' "$4" ;;
        *) exit 2 ;; esac]],
    hostname = "echo 127.0.0.1",
    systemctl = 'echo "$*" > "$DESTDIR/systemctl.args"',
    chgrp = 'echo "$*" > "$DESTDIR/chgrp.args"',
}

local Machine = {}
Machine.__index = Machine

local all = {}

--- Returns the machine 127.0.0.`number`, whose shop has the port `web_port`.
function M.new(number, web_port)
    local root, ip = uv.fs_realpath(cluster.directory()), "127.0.0." .. number
    local self = setmetatable({ root = root, dir = root .. "/home", address = ip .. ":" .. cluster.free_port(),
        web = ip .. ":" .. web_port, children = {},
        env = { PATH = root .. ":" .. os.getenv "PATH", DESTDIR = root, USHER_ADDR = "" } }, Machine)
    assert(uv.fs_mkdir(self.dir, tonumber("755", 8)))
    for name, text in pairs(PROGRAMS) do
        files.write(root .. "/" .. name, "#!/bin/sh\n" .. text .. "\n")
        assert(uv.fs_chmod(root .. "/" .. name, tonumber("755", 8)))
    end
    all[#all + 1] = self
    return self
end

--- Starts `usher` in the machine's folder.
function Machine:start(...)
    local child = process.start({ M.usher, ... },
        { cwd = self.dir, env = self.env, out = ("%s/out-%d"):format(self.root, #self.children) })
    table.insert(self.children, child)
    return child
end

--- Runs `usher`, and returns its status and all its output.
function Machine:run(...)
    local child = self:start(...)
    return child:wait(60), child:output()
end

function Machine:must(name, ...)
    local status, out, err = process.run({ M.usher, name, "-w", "json", ... }, { cwd = self.dir, env = self.env })
    assert(status == 0, out .. err)
    return json.decode(out)
end

--- Runs `init` until it ends or leaves its node running, and calls `self.meanwhile`. Returns its output and itself.
function Machine:init(...)
    local child = self:start("init", "--address", self.address, "--web", self.web, ...)
    process.wait_for("init", 120, function()
        if self.meanwhile then self.meanwhile() end
        return child:ended() or child:output():find "runs until", child:output()
    end)
    return child:output(), child
end

function Machine:is_empty() return uv.fs_scandir_next(assert(uv.fs_scandir(self.dir))) == nil end

function Machine:stop()
    for _, child in ipairs(self.children) do
        child:signal "sigint"
        child:wait(30)
    end
end

--- Stops and deletes all machines.
function M.close()
    for _, machine in ipairs(all) do machine:stop() end
    for _, machine in ipairs(all) do
        local _, faults = process.run { "grep", "-rIE", "Sanitizer|runtime error:|assertion failed", machine.root }
        assert(faults == "", faults)
        process.run { "rm", "-r", machine.root }
    end
    all = {}
end

return M
