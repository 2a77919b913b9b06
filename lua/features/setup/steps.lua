--- The steps of `usher init`. A failure before the node starts leaves nothing behind, so the command can be repeated.
local Machine = require "features.setup.machine"
local additions = require "features.setup.additions"
local calls = require "features.setup.cluster_calls"
local crypto = require "usher.crypto"
local files = require "console.files"
local host = require "base.host"
local is_loopback = require("node.config.exposure").is_loopback
local native = require "console.native"
local network = require "features.setup.network"
local profile_text = require "features.setup.profile_text"
local program = require "console.program"
local recovery_key = require "base.recovery_key"
local source = require "features.setup.source"
local staging = require "features.setup.staging"
local tokens = require "features.setup.token"

local CERTIFICATE_MS, LISTEN_MS, UNDO_MS = 45000, 5000, 10000
local LOCAL_WEB = "localhost:8000"
local ACME_CA = "acme-ca.pem" -- A copy among the secrets, which the service can read and joining machines get.

local function say(format, ...)
    program.say(format:format(...))
    native.flush(io.stdout)
end

local function default_address()
    local ip = network.own_ip() or program.fail("NOTFOUND", "this machine has no IP address", "give --address")
    return (ip:find ":" and "[%s]:6000" or "%s:6000"):format(ip)
end

--- Returns the shop's host, and by how much its ports are raised.
---@param machine Machine
local function check_ports(machine)
    local own_host, own_port = network.split("--address", machine.nodes[#machine.nodes])
    local web_host, web_port = network.split("--web", machine.web)
    if machine.listen then
        network.check_port("--listen", network.split("--listen", machine.listen))
    else
        network.check_port("--address", own_host, own_port)
    end
    local shift = -1 -- Nodes on one host have consecutive HTTP ports.
    for _, address in ipairs(machine.nodes) do
        if network.split("--address", address) == own_host then shift = shift + 1 end
    end
    network.check_port("--web", web_host, web_port + shift)
    return web_host, shift
end

--- Checks the ports, writes the files, and returns the profile.
---@param machine Machine
local function prepare(machine, text, secrets)
    local web_host, shift = check_ports(machine)
    local profile = machine:write(profile_text.for_machine(text, machine), secrets)
    local acme = host.json.decode(profile.json).acme
    if acme then network.check_port("--http-port", web_host, acme.http_port + shift) end
    if shift > 0 then
        say("The %s of this node is on port %d, because nodes on one machine use consecutive ports.", additions.site(),
            select(2, network.split("--web", machine.web)) + shift)
    end
    return profile
end

-- ---- The first node --------------------------------------------------------------------------

local function acme_settings(o, name)
    return { name = name, email = o.email, directory = o.acme,
        http_port = o.http_port and (program.integer(o.http_port)
            or program.usage_error(o, "--http-port takes a number")),
        ca = o.acme_ca and ACME_CA }
end

--- Restores into memory, with a profile that is deleted again. It needs no port and no DNS record.
local function try_restore(o)
    local master, typo = recovery_key.master_key(source.recovery_key(o))
    if not master then return program.fail("BADARG", typo --[[@as string]]) end
    local _ <close> = native.catch_interrupts()
    local folder, _ <close> = files.temporary_folder "usher-restore-"
    source.fetch(o, folder .. "/archive")
    local machine <close> = Machine.new(folder .. "/machine", false)
    machine.nodes, machine.web = { "localhost:6000" }, LOCAL_WEB
    local profile = machine:write(profile_text.for_machine(profile_text.for_trial_restore "http://localhost", machine),
        { master = master, cluster = crypto.hex(crypto.random(32)), root = crypto.hex(crypto.random(24)) })
    local restored = source.restore(o, profile)
    if restored.incomplete then
        program.fail("CONFLICT", ("a restore would lack the changes after %s: %s"):format(
            os.date("%Y-%m-%d %H:%M:%S %Z", restored.time // 1000), restored.incomplete),
            restored.incomplete:find "`master_key`" and "finish `usher replace-recovery-key` on every machine"
                or "if the cluster still runs, run `usher backup-verify --repair --at ADDRESS` for each node")
    end
    say("%s %s as of %s: entry %d, digest %s. Nothing was written.",
        o.backup and "The file restores" or "The store and the recovery key restore",
        program.counted(restored.orders_live, "order"), os.date("%Y-%m-%d %H:%M:%S %Z", restored.time // 1000),
        restored.index, restored.digest)
end

--- Like `prepare`, and also returns the restore's summary. The long download precedes all writing, so that even a lost
--- terminal leaves nothing in the way of another attempt.
---@param o table
---@param machine Machine
local function prepare_restored(o, machine, text, secrets)
    check_ports(machine)
    require("features.backups.restoring").offer_closed(o)
    local caught <close> = native.catch_interrupts()
    local folder, _ <close> = files.temporary_folder "usher-restore-"
    source.fetch(o, folder)
    local profile = prepare(machine, text, secrets)
    local restored = source.restore(o, profile)
    if caught and native.was_interrupted() then program.fail("CANCELED", "interrupted") end
    return profile, restored
end

--- Waits for the shop's certificate, and returns a Problem if it does not come.
local function certificate_problem(machine, call)
    local problem = { code = "NOTREADY", message = "there is no certificate yet" }
    program.note "waiting for the certificate"
    local is_served = calls.poll(machine, CERTIFICATE_MS, function()
        for _, row in ipairs(call "doctor") do
            if row.check == "certificate" then
                problem.message, problem.hint = row.text, row.advice
                return row.status ~= "error"
            end
        end
    end)
    return not is_served and problem or nil
end

local function say_restored(restored)
    say("Restored %s, including any holds, as of %s.", program.counted(restored.orders_live, "order"),
        os.date("%Y-%m-%d %H:%M:%S %Z", restored.time // 1000))
    if restored.incomplete then say("Later changes may be missing: %s.", restored.incomplete) end
end

--- Starts the node of a staging copy, and removes the contact details if its profile says so.
---@param machine Machine
---@param profile Profile
local function start_copy(machine, profile, certificate)
    local call, keys = calls.caller(profile, machine.nodes[1]), host.json.decode(profile.json)
    staging.start(machine, call, certificate)
    local problem = keys.acme and certificate_problem(machine, call)
    say("This copy is at %s. It reaches no mail relay, payment provider, webhook or off-site backup. The same command "
        .. "refreshes it.", (keys.web or {}).url or machine.nodes[1])
    say("Invited people and API keys work as in the original, but the users of its profile do not. To log in, run "
        .. "`usher invite NAME --access admin --file %s`.", program.shell_word(machine.file))
    if problem and machine.is_service then error(problem) end
    if problem then native.print_error(problem) end
end

--- Gives a staging copy the state of its source. Its node stops only once that has been restored.
---@param machine Machine
local function refresh(o, machine, name)
    local profile = staging.profile_for_refresh(o, machine, name)
    local last = host.json.decode(profile.json).acme and native.is_listening(machine.nodes[1])
        and program.try(calls.caller(profile, machine.nodes[1]), "store-certificate", "read", "{}") or {}
    do
        local _ <close> = native.catch_interrupts()
        local folder, _ <close> = files.temporary_folder "usher-restore-"
        source.fetch(o, folder)
        say_restored(staging.replace_data(o, machine, function(directory)
            return source.restore(o, profile, directory)
        end))
    end
    start_copy(machine, profile, last.issued)
end

local function new_profile_text(o, url, name)
    if o.restore and not o.copy and not name then return profile_text.for_trial_restore(url) end
    local text = o.proxy and profile_text.behind_proxy(url, o.proxy)
        or profile_text.new(url, name and acme_settings(o, name))
    text = o.copy and profile_text.for_copy(text) or text
    return o.no_contacts and profile_text.without_contacts(text) or text
end

---@param machine Machine
---@param name? string A trial has none.
local function found(o, machine, name)
    local web_host, web_port = network.split("--web", machine.web)
    local url = name and "https://" .. name .. ((web_port == 443 or o.proxy) and "" or ":" .. web_port)
        or "http://" .. (web_host:find "^[*0.:]+$" and "localhost:" .. web_port or machine.web)
    if name and not o.proxy then network.check_records(name, o.forwarded) end
    local key = o.restore and source.recovery_key(o) or recovery_key.new()
    local master, typo = recovery_key.master_key(key)
    if not master then program.fail("BADARG", typo --[[@as string]]) end
    local text = new_profile_text(o, url, name)
    local is_local = is_loopback(machine.web) and is_loopback(machine.listen or machine.nodes[1])
    if not (name or o.proxy or is_local) then text = profile_text.without_tls(text) end
    local secrets = { master = master, cluster = crypto.hex(crypto.random(32)), root = crypto.hex(crypto.random(24)),
        [ACME_CA] = o.acme_ca and native.read_text(o.acme_ca) }
    local profile, restored
    if o.restore then
        profile, restored = prepare_restored(o, machine, text, secrets)
    else
        profile = prepare(machine, text, secrets)
    end
    machine:keep()
    say("The profile is %s, and the data is in %s.", machine.file, machine.data)
    if restored then
        say_restored(restored)
        if o.copy then return start_copy(machine, profile) end
    else
        say("\nWrite down this recovery key, and keep it off this machine. Backups are useless without it:\n\n    %s\n",
            key)
    end
    local call = calls.caller(profile, machine.nodes[1])
    program.amending(function(problem)
        local later = "; once the node runs, "
        problem.hint = (problem.hint or machine:log_hint())
            .. (restored and later .. "run `usher jobs resume`" or additions.text("welcome_hint", later))
    end, function()
        machine:start()
        calls.wait_until_ready(machine, call)
    end)
    local problem = name and not o.proxy and certificate_problem(machine, call)
    local mandate = restored and name and program.try(call, "promote-step", "await") or {}
    if mandate.no_store then
        say("The %s runs at %s, but the restored settings name no off-site store. So it makes no off-site backups, and "
            .. "cannot tell whether the old server still runs. Make sure that it is off, and set `offsite` again, in "
            .. "%s or with `usher settings-set`. Then check `usher jobs`, and run `usher jobs resume`.%s",
            additions.site(), url, machine.file, additions.text("after_restore", " "))
    elseif mandate.copy then
        say("The old server still runs, so %s is a copy, and sends nothing. To replace the old server, stop it, and "
            .. "run `usher promote`.", url)
    elseif restored and not name then
        say("This trial is at %s. It sends no mail, and leaves the store and the payment providers alone.", url)
    elseif restored then
        say("The %s is back at %s. Mails, refunds and off-site backups wait: run `usher carry-over`, which adds "
            .. "any later sales that it finds, check `usher jobs`, then run `usher jobs resume`.%s", additions.site(),
            url, additions.text("after_restore", " "))
    else
        local welcomes = additions.all "welcome"
        for _, welcome in ipairs(welcomes) do say("%s", welcome(url, call)) end
        if not welcomes[1] then say("The HTTP API is at %s. `usher key create NAME` makes a key for it.", url) end
    end
    if o.closed then say "Sales are closed until you run `usher reopen-sales`." end
    if problem and machine.is_service then error(problem) end
    if problem then native.print_error(problem) end
end

-- ---- A further node --------------------------------------------------------------------------

--- Writes the files of a machine that joins, and returns the profile.
---@param machine Machine
---@param token JoinToken
local function prepare_joining(o, machine, token)
    local address, offer = machine.nodes[1], calls.fetch_offer(token)
    local others = program.without(offer.members, { [address] = true })
    if #others < #offer.members then
        program.fail("CONFLICT", address .. " is already a member",
            ("choose another --address, or run `usher remove-node %s` if its data is lost"):format(address))
    end
    machine.nodes = program.join(others, { address })
    local given, caught <close> = host.json.decode(offer.profile), native.catch_interrupts()
    if not o.web and profile_text.is_behind_proxy(given.text) then machine.web = LOCAL_WEB end
    local profile = prepare(machine, given.text, given.secrets)
    if caught and native.was_interrupted() then program.fail("CANCELED", "interrupted") end
    machine:begin_join()
    return profile
end

--- Returns the profile that an interrupted join has left. It has the secrets, so the token may have expired.
---@param machine Machine
---@param token JoinToken
local function resume_joining(o, machine, token)
    local profile, address = native.load_profile(machine.file), machine.nodes[#machine.nodes]
    local is_same_cluster = native.authority_certificates(profile):find(token.authority, 1, true)
    if not is_same_cluster or o.address and o.address ~= address then
        program.fail("CONFLICT", ("this machine has begun to join %s as %s")
            :format(is_same_cluster and "the cluster" or "another cluster", address),
            ("repeat that command, or stop its node and move %s and %s away"):format(machine.folder, machine.data))
    end
    program.note "continuing the interrupted join"
    return profile
end

--- Makes the node a voter, and returns the number of voters. An interrupted join may have done that, or may still be
--- being undone.
local function add_node(machine, call, address)
    local voters, role
    calls.poll(machine, UNDO_MS, function()
        voters, role = 0, nil
        for _, member in ipairs(call "nodes") do
            if member.role == "voter" then voters = voters + 1 end
            if member.address == address then role = member.role end
        end
        return role ~= "learner"
    end)
    return role == "voter" and voters or call("add-node", address, "--timeout", "10m").voters
end

---@param machine Machine
local function join(o, machine)
    local token = tokens.decode(native.read_argument(o.join))
        or program.fail("BADARG", "the token is damaged", "copy all of what `usher join-token` prints")
    local profile = machine.is_joining and resume_joining(o, machine, token) or prepare_joining(o, machine, token)
    local address, call = machine.nodes[#machine.nodes], calls.caller(profile, token.address)
    say("The profile is %s, and the data is in %s. If this is interrupted, run the same command again.", machine.file,
        machine.data)
    machine:start()
    calls.poll(machine, LISTEN_MS, function() return native.is_listening(address) end)
    local voters = program.amending(function(problem)
        problem.hint = ("let the other nodes reach %s, then run the same command again; %s")
            :format(address, machine:log_hint())
    end, add_node, machine, call, address)
    machine:end_join()
    say("%s has joined, and the cluster has %d nodes.%s", address, voters,
        voters == 2 and " Add a third now, because sales stop if either of two fails." or "")
    say("To send buyers here too, add this machine to the %s's %s.", additions.site(),
        profile_text.is_behind_proxy(native.read_text(machine.file)) and "proxy" or "DNS record")
end

---@param o Invocation
return function(o)
    if o.dry_run then return try_restore(o) end
    local name = o.args[1] and network.host_name(o.args[1])
    local is_trial = not name and not o.join
    local machine <close> = Machine.new(o.dir or is_trial and "." or nil, o.join ~= nil, o.copy ~= nil, o.restore)
    machine.nodes = machine.nodes or { o.address or is_trial and "localhost:6000" or default_address() }
    machine.listen, machine.web = o.listen, o.web or (is_trial or o.proxy) and LOCAL_WEB or "*:443"
    if machine.is_service and native.file_kind "config.lua" then
        program.note "Commands in this folder use its config.lua, so run those for the service elsewhere."
    end
    local set_up = machine.copy and refresh or found
    if o.join then join(o, machine) else set_up(o, machine, name) end
    if machine.is_service then return end
    local _ <close> = native.catch_interrupts(false, true) -- A container ends with this process.
    say("The node runs until you press Ctrl-C. To start it again: %s", table.concat(machine:node_command(), " "))
    while not native.was_interrupted() do
        machine:check_running(true)
        if not machine.pid then return say("The node was stopped%s.", o.copy and ", perhaps by a refresh" or "") end
        native.sleep_ms(100)
    end
end
