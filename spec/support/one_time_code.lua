local process = require "spec.support.process"

--- Computes a one-time code with Python, independently of the node. `ahead` is a number of time steps.
return function(secret, ahead)
    local status, out, err = process.run { "/usr/bin/python3", "-c", [[
import base64, hmac, sys, time
mac = hmac.digest(base64.b32decode(sys.argv[1]), (int(time.time()) // 30 + int(sys.argv[2])).to_bytes(8, "big"), "sha1")
print("%06d" % ((int.from_bytes(mac[mac[19] & 15:][:4], "big") & 0x7fffffff) % 10**6), end="")]],
        secret, tostring(ahead) }
    assert(status == 0, err)
    return out
end
