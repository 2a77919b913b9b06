---@meta
--- LuaCATS annotations for the methods that the shop adds to a plugin's `tx`.
--- Editors read them, and docs/reference/lua-api.md is generated from them.

--- The line of a bill that has bought a code.
---@class PurchasedLine: Closed
---@field order Order The order.
---@field item string The item's ID.
---@field number? integer Which of these items has bought the code, if the order has several. The default is 1.

--- A ticket that another system has sold.
---@class ImportedTicket
---@field event string The event's ID.
---@field place string The label of the seat or area.
---@field price integer What was paid for it.
---@field type? string The ID or the name of a ticket type. If the price list lacks it, the ticket is a standard one.
---@field barcode? string The code that is printed on it.
---@field scanned? boolean Whether it has been used.

--- The argument of `tx:import_order`.
---@class ImportedSale
---@field tickets ImportedTicket[] The tickets.
---@field types? string[] Ticket types to recognize besides those of the price lists.
---@field line? { text: string, source: string } The line that makes up the difference to the tickets' usual prices, as
--- for a series. A ticket keeps it until it moves to another date or price.
---@field booked_at? integer When they were sold.
---@field owed? integer How much of their prices is still to be paid.
---@field reference? string The other system's number of the order.
---@field name? string The buyer's name.
---@field email? string The buyer's address.
---@field phone? string The buyer's phone number. An invalid one is left out.

---@class (partial) Tx
local Tx = {}

--- Runs one step of an import. `imports.commands` calls it. Only a plugin that lists it in `needs.tx` has this method.
---@param name string The kind of list.
---@param writer table Its functions `add`, `state` and `remove`.
---@param step string The step.
---@return table response The response to the step.
function Tx:import(name, writer, step) end

--- Books what another system has sold, for a new guest, without rules, mails or takings. Only the function `add` of a
--- plugin's import can call it.
---@param sale ImportedSale The tickets and the buyer.
---@return Order order The paid booking.
function Tx:import_order(sale) end

--- Issues the gift cards of an order that counts as paid. A listener of `usher.invoices` calls it when it has put the
--- order on account. Only a plugin has this method.
---@param order_id string The order's ID.
function Tx:issue_paid_cards(order_id) end

--- Looks up an item that `set-item` has stored. Only a plugin has this method.
---@param id string The item's ID.
---@return table? item The item as the command `items` shows it, or nil.
function Tx:item(id) end

--- Lists up to 200 stored items. Only a plugin has this method.
---@param after? string Start after this ID.
---@return table[] items The items, with their stock.
function Tx:items(after) end

--- Lists the live orders that have items but no ticket for an event, which `tx:orders` leaves out. They are sorted by
--- ID. Only a plugin has this method.
---@param event Event The event.
---@param after? string Start after this ID.
---@return Order[] orders Up to 200 orders. The list can be empty although more follow.
---@return string? next The value of `after` for the next page, if there is one.
function Tx:item_orders(event, after) end

--- Stores an item as `set-item` does, or removes it. Only a plugin has this method.
---@param id string The item's ID.
---@param definition table|nil The item's fields, or nil to remove it.
function Tx:set_item(id, definition) end

--- Looks up stored items on today's terms, or rejects the request. Only a plugin has this method.
---@param words string[] The items as in `sell-items`, such as `"programme*2"` or `"donation=500"`.
---@return NewItem[] items What `tx:add_item` and `tx:hold_items` accept.
function Tx:quote_items(words) end

--- Creates a hold that has only items, which the buyer pays like any other. Only a plugin has this method.
---@param t { customer: string, items: NewItem[] } The customer and the items.
---@return Order order The hold.
function Tx:hold_items(t) end

--- Stores a new code that nobody can guess, as `codes.set` does. Only a plugin has this method. While a cancellation
--- is being undone, it restores the code that the plugin has revoked for the same `line` in that cancellation.
---@param spec CodeSpec Its definition.
---@param line? PurchasedLine What has bought the code. It is then accepted only while that purchase is active.
---@return Code code The stored code. Its field `code` is what the buyer types.
function Tx:issue_code(spec, line) end

--- Replaces a code that this plugin has issued, other than a gift card. Only a plugin has this method.
---@param code string The old code, which is no longer accepted.
---@return Code code The new code, with the same definition, uses and purchase.
function Tx:replace_code(code) end

--- Deletes a code that this plugin has issued. For any other code, it rejects the request with `NOPERM`.
---@param code string The code.
---@return boolean removed False if the code was already deleted.
function Tx:revoke_code(code) end

--- Asks the `grants.pay_later` of all plugins, as `usher.payments` does. Only a plugin has this method.
---@param order Order A guest's order.
---@return boolean allowed Whether it may be booked unpaid.
function Tx:may_pay_later(order) end

--- Returns the venue's bank account, which is that of the plugin `transfer`. Only a plugin has this method.
---@return { holder: string, iban: string, bic?: string }? account The account, or nil without that plugin.
function Tx:bank_account() end
