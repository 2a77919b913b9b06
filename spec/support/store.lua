--- Runs the S3-compatible store of s3_store.py.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

local M = {}

local KEY_ID, SECRET, REGION = "test-key", "store/secret+0123456789", "eu-test-1"

--- The variables with which a restore reads the store.
M.ENV = { AWS_ACCESS_KEY_ID = KEY_ID, AWS_SECRET_ACCESS_KEY = SECRET, AWS_REGION = REGION }

local Store = {}
Store.__index = Store

--- Starts an empty store with the given switches of s3_store.py, such as "versioned".
function M.start(...)
    local dir, port = cluster.directory(), cluster.free_port()
    local self = setmetatable({ dir = dir, origin = "http://127.0.0.1:" .. port }, Store)
    self.url = self.origin .. "/backups/playhouse"
    for _, name in ipairs { ... } do self:switch(name, true) end
    self.process = process.start({ "/usr/bin/python3", "spec/support/s3_store.py", tostring(port), dir .. "/store" },
        { out = dir .. "/out" })
    self.process:await_ready()
    return self
end

function Store:switch(name, is_on)
    local path = ("%s/store.%s"):format(self.dir, name)
    if is_on then files.write(path, "") else os.remove(path) end
end

--- Returns the arguments of `settings-set` for this store.
function Store:settings(url)
    return "offsite.url=" .. (url or self.url), "offsite.region=" .. REGION, "offsite.key_id=" .. KEY_ID,
        "offsite.secret=" .. SECRET
end

--- Returns a line with the path and the size of each object and each version.
function Store:objects()
    return (select(2, process.run { "sh", "-c", 'find "$0"/store* -type f -printf "%p %s\n" | sort', self.dir }))
end

--- Returns the contents of each object, by its path, apart from the signs of life.
function Store:contents()
    local contents = {}
    for path in self:objects():gmatch "(%S+/store/%S+) %d+" do
        contents[path] = not path:find "/alive/" and files.read(path) or nil
    end
    return contents
end

--- Returns the path of an object that no longer begins with what `contents` had, or nil.
function Store:lost_since(contents)
    local now = self:contents()
    for path, bytes in pairs(contents) do
        if (now[path] or ""):sub(1, #bytes) ~= bytes then return path end
    end
end

function Store:close()
    self.process:kill()
    self.process:wait(10)
    process.run { "rm", "-r", self.dir }
end

return M
