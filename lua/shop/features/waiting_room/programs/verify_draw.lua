--- Implements `usher verify-draw FILE`, which needs no cluster. A waiting room orders its visitors by a random draw.
--- The command checks that draw, using the list of entries that a visitor has saved to FILE.
local command = require "console.command"
local host = require "base.host"
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"

local function read_list(path)
    local file <close>, why = io.open(path)
    if not file then program.fail("NOTFOUND", "cannot read " .. why) end
    local list, problem = host.json.decode(native.read_text(path))
    if problem then program.fail("BADARG", "the file is not valid JSON: " .. problem) end
    if type(list) == "table" and list.more then
        program.fail("BADARG", "the file has only one page of the list; save the whole list from the waiting page")
    end
    return list
end

local function verify(o)
    local result, message, code = require("features.waiting_room.verify").verify(read_list(o.args[1]),
        { token = o.token, commitment = o.commitment, position = o.position }, function() return nil end)
    if not result then program.fail(code == "BADARG" and "BADARG" or "CONFLICT", message --[[@as string]]) end
    printers.new(o.format):print(host.json.encode(result))
end

---@type Program
return {
    position = 120, since = "0.3.0", summary = "Check a waiting room's draw",
    description = "Checks a saved list of a waiting room's [draw](draw.md) without a cluster. It exits with status 1 "
        .. "if a check fails. With an event in place of the file, the [cluster checks it](#verify-draw).",
    example = "usher verify-draw draw-final.json",
    args = { { "file", "file", meta = "FILE.json", help = "the list, as the shop's waiting page saves it" } },
    options = {
        { "token", "string", help = "the token that a visitor received on joining" },
        { "commitment", "string", meta = "HASH", help = "the commitment that was published before the opening" },
        { "position", "number", help = "the position that the token's owner was given" },
    },
    takes = function(o)
        for _, word in ipairs(o.words) do
            if word:lower():find ".%.json$" then return true end
        end
    end,
    yields = function(o) return require("console.connection.cluster").is_named(o) and command.is_users(o) end,
    run = function(o) return program.amending(program.as_failure, verify, o) end,
}
