--- A node script whose commands call built-in ones with the caller's permissions.
-- luacheck: read globals command usher
local function forwarding(name, access, target)
    return command { name = name, access = access, args = { { "words", "string", many = true, optional = true } },
        run = function(_, req) return usher.call(target, table.unpack(req.words)) end }
end

return { forwarding("my-seats", "public", "seats"), forwarding("my-book", "client", "book"),
    forwarding("my-add-event", "client", "add-event"), forwarding("my-log", "operator", "log") }
