--- The standard streams and the files of a client script. They are on the client (console/scripts/streams.lua).
local crypto = require("base.codecs").crypto
local input = require "node.scripts.runs.input"

local STDIN, STDERR = 0, 2

local File = {}
File.__index = File

local function ask(context, request)
    if not context.is_extended then error("only `usher run` gives a script input and files", 0) end
    return assert(context.ask_client("file", json.encode(request)))
end

local function checked(answer)
    return answer.code and error({ code = answer.code, message = answer.message, hint = answer.hint }, 0) or answer
end

local function check_use(file, use)
    if getmetatable(file) ~= File then error(("write file:%s(...), with a colon"):format(use), 3) end
    if file.use ~= use then error(file.use and "the file is not open to " .. use or "the file is closed", 3) end
end

--- Returns the text up to the position that `end_in(buffer, at, bytes_so_far)` finds, or up to the end of the file.
local function take(file, end_in)
    local parts, bytes = {}, 0
    repeat
        if file.at > #file.buffer then
            file.buffer, file.at = crypto.unbase64(checked(ask(file.context, { read = file.id })).data), 1
        end
        local last = end_in(file.buffer, file.at, bytes)
        local part = file.buffer:sub(file.at, last)
        parts[#parts + 1], bytes, file.at = part, bytes + #part, file.at + #part
    until last or part == ""
    local text = table.concat(parts)
    input.add(file.context, text)
    return text
end

local function end_of_line(buffer, at) return (buffer:find("\n", at, true)) end

function File:read(format)
    check_use(self, "read")
    format = type(format) == "string" and format:match "^%*?(.?)" or format or "l"
    if format == "a" then return take(self, function() end) end
    local text
    if format == "l" or format == "L" then
        text = take(self, end_of_line)
    elseif math.type(format) == "integer" and format > 0 then
        text = take(self, function(buffer, at, bytes)
            return format - bytes <= #buffer - at + 1 and at + format - bytes - 1 or nil
        end)
    else
        error('read takes "l", "L", "a" or a positive number of bytes', 2)
    end
    if text == "" then return nil end
    if format ~= "l" or text:sub(-1) ~= "\n" then return text end
    return text:sub(1, text:sub(-2) == "\r\n" and -3 or -2)
end

function File:lines(format)
    check_use(self, "read")
    return function() return self:read(format) end
end

function File:write(...)
    check_use(self, "write")
    local parts, host = table.pack(...), self.context.host
    for i = 1, parts.n do
        local kind = type(parts[i])
        if kind ~= "string" and kind ~= "number" then error("write takes strings and numbers, not " .. kind, 2) end
    end
    local text = table.concat(parts)
    if not self.id then
        host.emit("out", text)
    elseif self.id == STDERR and not self.context.is_extended then
        host.emit("progress", text)
    else
        local id = self.new_id and self.context.journal:is_in_new_work() and self.new_id or self.id
        host.emit("write", id .. " " .. text)
    end
    return self
end

function File:close()
    local use = self.use
    self.use = nil
    if use and (self.id or 0) > STDERR then checked(ask(self.context, { close = self.id })) end
    return true
end

--- An error does not complete a draft, so the client must still find that open.
function File:__close(problem)
    if problem and self.is_draft and self.context.journal.run:will_pause() then self.use = nil end
    self:close()
end

local USES = { r = "read", w = "write", a = "write" }

---@param context ClientScriptContext
---@return ScriptFileHandle stdin, ScriptFileHandle stdout, ScriptFileHandle stderr, function open
return function(context)
    local function new(id, use)
        return setmetatable({ context = context, id = id, use = use, buffer = "", at = 1 }, File)
    end
    local function open(path, mode)
        mode = tostring(mode or "r"):gsub("b$", "")
        if type(path) ~= "string" or not USES[mode] then error('open takes a path, and "r", "w" or "a"', 2) end
        local journal = context.journal
        local keep = mode == "w" and journal:continues_file(path) or nil
        local answer = ask(context, { open = crypto.base64(path), mode = keep and "a" or mode, keep = keep,
            draft = journal.run:will_pause() or nil })
        if answer.code then return nil, answer.message, answer.code, answer.hint end
        journal.run.opened[path], journal.run.has_drafts = true, journal.run.has_drafts or answer.is_draft
        if mode == "w" then journal.run:note_file(path) end
        local file = new(answer.id, USES[mode])
        file.new_id, file.is_draft = answer.new_id, answer.is_draft
        return file
    end
    return new(STDIN, "read"), new(nil, "write"), new(STDERR, "write"), open
end
