-- This script releases an event's holds. Replace it with your own code. It shows a preview and asks first:
--
--     usher run FOLDER/script.lua EVENT
local script = require "usher.script"

local request = script.arguments {
    summary = "Releases the holds of an event.",
    args = { { "event", "string", help = "the event's ID" } },
    options = { { "except", "string", meta = "CUSTOMER", help = "keep this customer's holds" } },
}

local releases = {}
for order in usher.each("orders", { event = request.event, status = "held" }) do
    if order.customer ~= request.except then releases[#releases + 1] = { "release", order.id } end
end

local failures = script.batch(releases)
print(("holds released: %d"):format(#releases - #failures))
if failures[1] then return nil, failures[1].message, failures[1].code end
