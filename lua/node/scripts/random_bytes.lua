--- Makes this VM's `crypto.random` take its bytes from `math.random`, so that the seed of a run or a spec decides both.
--- Without a seed, `math.random` has the system's secure source.
local crypto = require("base.codecs").crypto

local system_bytes = crypto.random

local function drawn_byte() return string.char(math.random(0, 255)) end

return function()
    function crypto.random(count) return (system_bytes(count):gsub(".", drawn_byte)) end
end
