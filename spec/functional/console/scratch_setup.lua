--- The set-up that scratch_spec.lua shares with the shop's spec of that name.
local assert = require "luassert"
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local usher = cluster.usher:sub(1, 1) == "/" and cluster.usher or uv.cwd() .. "/" .. cluster.usher

local c, dir

local function has(text, ...)
    for _, part in ipairs { ... } do assert(text:find(part, 1, true), ("no %q in:\n%s"):format(part, text)) end
end

local function lacks(text, ...)
    for _, part in ipairs { ... } do assert(not text:find(part, 1, true), ("%q in:\n%s"):format(part, text)) end
end

local function read(path)
    local file <close> = assert(io.open(path))
    return file:read "a"
end

local function run(words, input)
    local status, out, err = process.run({ usher, table.unpack(words) }, { cwd = dir, input = input, seconds = 120,
        env = { USHER_ADDR = c:addresses(), XDG_STATE_HOME = dir } })
    return out, err, status
end

local function must(...)
    local out, err, status = run { ... }
    assert(status == 0, out .. err)
    return out
end

--- Returns the output and the errors of these lines, in a scratch copy.
local function scratch(lines) return run({ "console", "-w", "json" }, "scratch\n" .. lines .. "\n") end

--- Types the lines into a console, where an error does not end the input. Returns the output and the errors.
local function typed(lines)
    local out, err = dir .. "/typed.out", dir .. "/typed.err"
    cluster.write(out, "")
    local t = terminal.start({ "sh", "-c", 'cd "$1" && exec "$0" console -w json >typed.out 2>typed.err', usher, dir },
        { dir = dir, width = 400, env = { USHER_ADDR = c:addresses(), XDG_STATE_HOME = dir } })
    local _ <close> = setmetatable({}, { __close = function() t:close() end })
    local seen = 0
    local function await_prompt()
        seen = process.wait_for("the next prompt", 20, function()
            local text = read(out)
            return text:find("\n[^\n]*> *$", seen + 1) and #text
        end)
    end
    await_prompt()
    for line in lines:gmatch "%S[^\n]*" do
        t:line(" " .. line) -- The space keeps it out of the history, and avoids the notes about that.
        await_prompt()
    end
    return read(out):gsub("[^\n]*@default> [^\n]*\n?", ""):gsub("[^\n]*%.%.%.> [^\n]*\n", ""), read(err)
end

local function typed_scratch(lines) return typed("scratch\n" .. lines) end

local function deploy(text) must("deploy-policy", "--", text) end

local function open()
    c = cluster.new { n = 1 }
    dir = uv.cwd() .. "/" .. cluster.directory()
    must("add-chart", "hall", '[{"row":"A","seats":12},{"row":"B","seats":12},{"row":"C","seats":12}]')
    must("add-event", "gala", "hall")
    must("book", "gala", "maria.lopez", "C1", "C2")
    must "snapshot"
    must("book", "gala", "li.wei", "C3")
    return dir, c
end

local function close()
    c:close()
    os.execute("rm -rf '" .. dir .. "'")
end

return {
    usher = usher, has = has, lacks = lacks, read = read, run = run, must = must, scratch = scratch, deploy = deploy,
    typed = typed, typed_scratch = typed_scratch, open = open, close = close,
}
