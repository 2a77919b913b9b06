--- Implements `usher tls ca`, which prints the certificate that clients need in order to trust the nodes. While the
--- cluster secret is being rotated, there is one for each secret.
local native = require "console.native"
local program = require "console.program"

local function certificates(profile)
    if not profile.has_authority then
        program.fail("NOTFOUND",
            ('%s: %s.tls is not "auto", so the cluster has no CA of its own'):format(profile.file, profile.name),
            "give clients the certificate of the CA that signed your certificate")
    end
    return native.authority_certificates(profile)
end

local function run(o)
    local profile = program.amending(program.as_failure, native.load_profile, o.file, o.args[1] or o.profile)
    io.stdout:write(program.amending(program.as_wrong_name, certificates, profile))
end

---@type Program
return {
    position = 160, summary = "Print the certificate of the cluster's own authority",
    takes = function(o, form) return not o.qualified and form.run end,
    verbs = {
        { name = "ca", run = run, since = "0.2.0", summary = "Print the certificate of the cluster's own authority",
            description = "Prints the certificate of the cluster's own certificate authority, for clients to trust. It "
                .. 'needs a profile with `tls = "auto"`, but no running node.',
            example = "usher tls ca --config secure",
            args = { { "profile", "string", optional = true, help = "the profile, as for `--config`" } } },
    },
}
