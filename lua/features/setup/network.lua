--- Checks host names, DNS records and ports before `usher init` writes anything.
local native = require "console.native"
local program = require "console.program"
local shell = require "console.machine.shell"

local M = {}

local EACCES, EADDRINUSE, EADDRNOTAVAIL = 13, 98, 99

M.split = require("console.connection.address").split

--- Returns the shop's host name in lowercase.
---@param typed string
---@return string
function M.host_name(typed)
    local name = typed:lower():gsub("%.$", "")
    if not name:find "^[%l%d][%l%d.-]*%.%l[%l%d-]*$" then
        program.fail("BADARG", ("`%s` is not a public host name"):format(typed), name:find "[\128-\255]"
            and "write its ASCII form, which has xn--" or "write only the name, such as tickets.example.org")
    end
    return name
end

--- Returns this machine's first IP address, apart from loopback.
---@return string?
function M.own_ip()
    local ok, output = shell("hostname", "-I")
    return ok and output:match "^[%x.:]+" or nil
end

--- Fails unless all DNS records of `name` lead here. It ignores /etc/hosts, as the certificate authority does.
---@param name string
---@param is_forwarded? boolean Accept any address.
function M.check_records(name, is_forwarded)
    local found, output = shell("getent", "-s", "dns", "ahosts", name .. ".")
    local here = M.own_ip() or "this machine"
    if not found then
        program.fail("NOTFOUND", name .. " has no DNS record (/etc/hosts does not count, because the certificate "
            .. "authority cannot see it)",
            ("add an A record that leads to %s, and try again in a few minutes"):format(here))
    end
    for ip in output:gmatch "(%S+)%s+STREAM" do
        if not is_forwarded and not native.can_listen(ip, 0) then
            program.fail("CONFLICT", ("the %s record of %s has %s, which is not an address of this machine")
                :format(ip:find ":" and "AAAA" or "A", name, ip),
                ("make it lead to %s, or add --forwarded if a router or your provider forwards it here"):format(here))
        end
    end
end

--- Fails unless the node could listen on this port.
---@param option string The option that chooses it.
---@param host string
---@param port integer
function M.check_port(option, host, port)
    local ok, why, number = native.can_listen(host, port)
    if ok then return end
    local hints = {
        [EADDRINUSE] = ("stop the program that `ss -ltnp sport = %d` shows, or use %s"):format(port, option),
        [EACCES] = "use sudo, or choose a port above 1023 with " .. option,
        [EADDRNOTAVAIL] = option == "--address" and ("if it is forwarded here, add --listen '*:%d'"):format(port)
            or "give an address of this machine with " .. option,
    }
    program.fail("CONFLICT", ("cannot listen on port %d of %s: %s")
        :format(port, host == "*" and "this machine" or host, why), hints[number])
end

return M
