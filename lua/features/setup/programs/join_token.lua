--- Implements `usher join-token`, which offers this machine's profile and secrets to machines that join.
local cluster = require "console.connection.cluster"
local command = require "console.command"
local crypto = require "usher.crypto"
local host = require "base.host"
local native = require "console.native"
local profile_text = require "features.setup.profile_text"
local program = require "console.program"
local token = require "features.setup.token"

local function read_secrets(folder)
    local secrets = {}
    for _, name in ipairs(native.list_folder(folder)) do
        if name:find "^%w[%w_.-]*$" then secrets[name] = native.read_text(folder .. "/" .. name) end
    end
    return secrets
end

local function run(o)
    local profile = native.load_profile(o.file, o.profile)
    local text = profile.name == "default" and native.read_text(profile.file) or ""
    if not profile_text.has_machine(text) then
        program.fail("CONFLICT", profile.file .. " is not a profile that `usher init NAME` has written",
            "copy it to the new machine, and use `usher add-node` (docs/operate/cluster.md)")
    elseif not profile.has_authority then
        program.fail("CONFLICT", ("a token needs the cluster's own TLS, which %s does not enable"):format(profile.file),
            'add `tls = { plain = "all" }` and restart the node, or use `usher add-node` (docs/operate/cluster.md)')
    end
    local secret = crypto.hex(crypto.random(16))
    local offer = { text = text, secrets = read_secrets(profile.file:gsub("[^/]+$", "") .. "secrets") }
    native.trust_profile(profile)
    local connection <close> = cluster.connect(o)
    local response = host.json.decode(connection:call { "usher:offer-profile", secret, host.json.encode(offer),
        o.ttl and "--ttl", o.ttl })
    program.note(("Run this on each new machine before %s. It gives away the cluster's secrets, so keep it private.")
        :format(os.date("%H:%M %Z", response.expires_at // 1000)))
    program.say("sudo usher init --join " .. token.encode { address = response.address, secret = secret,
        authority = native.authority_certificates(profile) })
end

---@type Program
return {
    position = 56, since = "0.4.0", summary = "Print the command with which a machine joins",
    description = "Prints the command with which other machines join a cluster that `init` has set up. Whoever has the "
        .. "token gets the cluster's secrets, until it expires, a new one replaces it, or the node stops.",
    example = "usher join-token",
    options = { { "ttl", "string", meta = "DURATION",
        help = "how long the token works. Defaults to `30m`, and is at most a day" } },
    yields = command.is_users,
    run = run,
}
