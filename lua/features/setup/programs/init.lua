--- Implements `usher init`. Its work is in features/setup/steps.lua, which `usher --help` need not load.
local additions = require "features.setup.additions"
local cluster = require "console.connection.cluster"
local native = require "console.native"
local program = require "console.program"

local BUILT_IN_FILE = "(built in)" -- The same as CONFIG_BUILT_IN in src/script/config.h.

local function reject_options(o, why, ...)
    for _, option in ipairs { ... } do
        if o[option:sub(3):gsub("-", "_")] then program.usage_error(o, option .. " " .. why) end
    end
end

local function run(o)
    if o.join and o.args[1] then program.usage_error(o, "init --join does not accept " .. o.args[1]) end
    if o.copy then
        reject_options(o, "cannot be combined with --copy", "--restore", "--join")
        o.restore, o.backup = o.copy, not o.copy:find "^%a+://" and o.copy or nil
        if o.backup then reject_options(o, "needs a store, not a file", "--cluster", "--history") end
    else
        reject_options(o, "needs --copy", "--no-contacts")
    end
    if o.proxy then
        reject_options(o, "cannot be combined with --proxy", "--http-port", "--email", "--acme", "--acme-ca")
    end
    if not o.restore then
        reject_options(o, "needs --restore", "--recovery-key", "--cluster", "--history", "--closed", "--dry-run")
    end
    if o.join then reject_options(o, "cannot be combined with --join", "--restore") end
    if not o.args[1] then
        local why = o.join and "cannot be combined with --join" or ("needs the %s's host name"):format(additions.site())
        reject_options(o, why, "--http-port", "--forwarded", "--email", "--acme", "--acme-ca", "--proxy")
    end
    if not (o.dir or o.dry_run) and native.user_name() ~= "root" then
        reject_options(o, "needs sudo, or --dir FOLDER", "--join", "--proxy",
            o.args[1] and (o.copy and "--copy" or "--restore"))
        local name = table.remove(o.args)
        if name then program.note(("This is only a local trial. To serve %s, use sudo."):format(name)) end
    end
    require "features.setup.steps"(o)
end

---@type Program
return {
    position = 55, client = "user ca w", since = "0.4.0", summary = "Set up, restore or copy a server",
    description = "Writes a profile and its secrets, starts the node and prints a set-up link. It overwrites nothing "
        .. "but the data of a staging copy. See [Go live](../start/go-live.md).",
    example = "usher init tickets.example.org",
    args = { { "name", "string", optional = true,
        help = "the host name to serve. Without it or without root, `init` runs a trial in the current folder" } },
    options = {
        { "join", "string", meta = "TOKEN",
            help = "join the cluster that printed this token. `@FILE` reads it from a file" },
        { "restore", "string", meta = "URL", help = "rebuild a lost server from this off-site store. Without NAME, it "
            .. "is a trial that never writes to the store" },
        { "copy", "file", meta = "SOURCE",
            help = "make or refresh a [staging copy](../operate/copies.md) from a store's URL or a backup file" },
        { "no-contacts", "bool", help = "leave the customers' contact details out of the copy" },
        { "proxy", "string", meta = "IP[,IP]", help = "serve plain HTTP to this reverse proxy, which has the "
            .. "certificate for NAME. `--web` then defaults to `localhost:8000`" },
        { "recovery-key", "file", meta = "FILE",
            help = "the file with the recovery key. Without it, `--restore` asks for the key" },
        { "cluster", "string", meta = "ID",
            help = "the cluster to restore. Defaults to the newest, unless that is ambiguous" },
        { "history", "string", meta = "FOLDER",
            help = "a node's folder whose history to restore, if the folders differ" },
        { "closed", "bool", help = "keep the restored events closed until `usher reopen-sales`" },
        { "dry-run", "bool", help = "only check that the store and the recovery key restore the data" },
        { "dir", "file", min = 1, help = "keep all files in this folder, and run the node until Ctrl-C instead of as a "
            .. "service. This needs no root" },
        { "address", "string", meta = "HOST:PORT", help = "the address at which other nodes reach this one. Defaults "
            .. "to the machine's first IP address and port 6000" },
        { "listen", "string", meta = "HOST:PORT",
            help = "where the node listens, if `--address` is forwarded to this machine" },
        { "web", "string", meta = "HOST:PORT",
            help = "where the node serves HTTP. Defaults to `*:443`, or `localhost:8000` in a trial" },
        { "http-port", "string", meta = "N",
            help = "the port for the certificate authority's challenges. Defaults to 80" },
        { "forwarded", "bool", help = "accept a DNS record with an address that is forwarded to this machine" },
        { "email", "string", meta = "ADDRESS", help = "the contact for the certificate authority" },
        { "acme", "string", meta = "URL", help = "the ACME directory. Defaults to that of Let's Encrypt" },
        { "acme-ca", "file", meta = "FILE", help = "the certificate to trust when connecting to that directory" },
    },
    yields = function(o)
        local profile = program.try(native.load_profile)
        local has_cluster = cluster.is_named(o) or profile and profile.file ~= BUILT_IN_FILE
        return has_cluster and require("console.command").is_users(o)
    end,
    run = run,
}
