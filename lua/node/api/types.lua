--- The types of responses, each declared once in a file of types/. Command definitions and HTTP routes refer to them by
--- name. The OpenAPI document and docs/reference/responses.md are generated from them, and tests check real responses
--- against them.
---
--- Clients are generated from these names and fields, so none may be removed or renamed.
require "node.api.types.common"
require "node.api.types.orders"
require "node.api.types.tickets"
require "node.api.types.payment_attempts"
require "node.api.types.codes"
require "node.api.types.items"
require "node.api.types.price_lists"
require "node.api.types.reports"
require "node.api.types.counter"
require "node.api.types.payments"
require "node.api.types.events"
require "node.api.types.productions"
require "node.api.types.policies"
require "node.api.types.plugins"
require "node.api.types.cluster"
require "node.api.types.interfaces"
require "node.api.types.jobs"
require "node.api.types.erasures"
require "node.api.types.restored"
require "node.api.types.plugin_data"
require "node.api.types.guests"
require "node.api.types.waiting_room"

return require("node.api.declare").types
