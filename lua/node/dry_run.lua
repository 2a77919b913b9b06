--- Sets up the Lua VM of a client script for a dry run. Transaction commands then run on a copy of the state. Other
--- actions with side effects, such as HTTP requests and mails, are skipped and listed in the output.

--- The built-in node commands that only read. They run on the node, so they do not see the dry run's changes.
local READ_ONLY = {}
for name in ([[commands config health help is-leader journal leader liabilities log nodes ps sales search status takings
    tax whoami]]):gmatch "%S+" do
    READ_ONLY[name], READ_ONLY["usher:" .. name] = true, true
end

local COLUMNS = '["action","command","changes"]'
local WORD_CHARACTERS_MAX = 200

--- Formats arguments as a command line. A long or binary argument is replaced by its size.
local function command_line(...)
    local words = table.pack(...)
    for i = 1, words.n do
        local word = tostring(words[i])
        local characters = utf8.len(word) -- This is nil if the word is not valid UTF-8.
        if not characters or characters > WORD_CHARACTERS_MAX then
            word = ("<%d bytes>"):format(#word)
        elseif word == "" or word:find "[%s'\"\\]" then
            word = "'" .. word:gsub("'", [['\'']]) .. "'" -- Quote it as for a shell.
        end
        words[i] = word
    end
    return table.concat(words, " ", 1, words.n)
end

--- Waits until this node has applied every write that was acknowledged so far, and then returns a copy of the state.
--- Raises an error on failure.
local function copy_state(context)
    -- The two `events` queries serve only to wait. The leader responds to the first one. The second one runs on this
    -- node, and waits until the node has caught up with the log index of the leader's response.
    local result, message, code, hint = context.host.call("usher:events", "--linearizable")
    if result then result, message, code, hint = context.host.call("usher:events") end
    if result then result, message, code, hint = context.copy_state() end
    return result or error({ code = code, message = message, hint = hint }, 0)
end

---@param context ClientScriptContext
return function(context)
    local host, copy = context.host, copy_state(context)
    local call_node = host.call

    local function list(action, changes, ...)
        host.emit("columns", COLUMNS, "")
        host.emit("row", json.encode { action = action, command = command_line(...), changes = changes }, "")
    end

    function host.call(name, ...)
        local kind = context.command_kind(name)
        if kind == "built-in" and READ_ONLY[name] then return call_node(name, ...) end
        if kind == "built-in" or kind == "custom" then
            list("skip", "", name, ...)
            return { dry_run = true }
        end
        local outcome, message, code, hint = context.copy_call(copy, name, ...)
        if not outcome then return nil, message, code, hint end
        if outcome.changes then list("write", outcome.changes, name, ...) end
        return outcome.response
    end

    function host.http(method, url)
        list("skip", "", "http", method, url)
        return 200, "", ""
    end

    function host.mail(_, _, _, _, ...)
        list("skip", "", "mail", ...)
        return true
    end

    function host.append(file, text)
        list("skip", "", "append", file, text)
        return true
    end
end
