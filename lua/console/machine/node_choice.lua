--- Finds the node of a profile that `usher node` or `usher restore` acts as.
local native = require "console.native"
local program = require "console.program"
local refuse_problems = require "console.machine.refuse_problems"

local M = {}

--- `usher demo` sets this environment variable for its nodes. Such a node allows test payments, and keeps outgoing
--- emails in a mailbox instead of sending them.
M.DEMO_VARIABLE = "USHER_DEMO_NODE"

local PORT_MAX = 65535
local PATH_BYTES_MAX = 4095

--- Returns the profile, the node's position in it, counted from 0, and its data directory.
---@param o Invocation
---@param correct? fun(o: Invocation, profile: Profile, id: integer): integer Chooses another position.
---@return Profile profile, integer id, string directory
function M.find(o, correct)
    local shift, id = program.integer(o.shift or "0"), program.integer(o.id or "0")
    if not shift or shift < 0 or shift > PORT_MAX then
        program.usage_error(o, ("--shift-ports takes a number from 0 to %d, not %s"):format(PORT_MAX, o.shift))
    end
    local profile = program.amending(program.as_wrong_name, native.load_profile, o.file, o.profile, shift,
        os.getenv(M.DEMO_VARIABLE) ~= nil)
    refuse_problems(profile)
    id = id and id >= 0 and correct and correct(o, profile, id) or id
    local address = id and profile.nodes[id + 1] or program.fail("BADARG",
        ("--id %s: profile %s in %s has %d nodes"):format(o.id, profile.name, profile.file, #profile.nodes),
        ("use a number from 0 to %d, or add the address to the profile"):format(#profile.nodes - 1))
    local directory = o.data or ("%s/%s/%s"):format(profile.data, profile.name, address)
    if #directory > PATH_BYTES_MAX then program.usage_error(o, "the data directory's path is too long") end
    return profile, id --[[@as integer]], directory
end

return M
