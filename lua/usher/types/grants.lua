---@meta
--- LuaCATS annotations for what plugins can grant.
--- Editors read them, and docs/reference/lua-api.md is generated from them.

--- Functions that Usher asks before it rejects a request. See
--- [Grant something](../sell/plugins.md#grant-something).
---@class PluginGrants: Closed
---@field types? table<string, PluginTicketType> Up to 16 ticket types. Buyers ask for them as `PLUGIN.KEY`.
---@field early_access? fun(tx: Tx, customer: string, event: Event, opens_at?: integer): integer|nil Returns the time
--- from which the customer may buy without a presale code, or nil. `opens_at` is the start of the general sale, if one
--- is planned. It affects only a production's sale dates and the policy's `rules.window`, and cannot change anything.
---@field pay_later? fun(tx: Tx, order: Order): boolean|nil Returns whether a guest may book this order unpaid,
--- although a payment plugin requires payment online.
---@field stock? fun(tx: Tx, item: OrderItem): integer|nil Returns the whole stock of an item if the plugin keeps it
--- without `set-item`, so that the limits against hoarding apply.
---@field admit? fun(tx: Tx, code: string, event?: Event, wants_used?: boolean): Order|nil Receives a scanned code that
--- is no ticket's, in upper case, and the `--event` of `scan`. Returns the order that the code stands for, or nil. Each
--- scan admits the next of that order's tickets for the event. If the code stands for several orders, it returns one
--- with an unused ticket, or one with a used ticket if `wants_used` is true, as for an undo.
---@field card? fun(tx: Tx, order: Order): string|nil Returns the code that `admit` accepts for this order, or nil.
--- Doors that work offline store its hash, so it must be hard to guess. If it fails, they get only the tickets.

--- A ticket type that a plugin adds to all events that have prices. Use a rule to limit who may buy it.
---@class PluginTicketType: Closed
---@field name string The name in the shop and at the counter, up to 60 bytes.
---@field price fun(tx: Tx, ask: Ask, place: Place, price: integer): integer|nil Receives the policy's price of a
--- standard ticket. Returns the price of this type, or nil if the place is not sold with it.

--- The argument of `tx:keep_seats`.
---@class KeepOptions: Closed
---@field customer string The customer's ID.
---@field seats SeatLike[] The places, which may be at several events.
---@field event? Event The event in which labels are looked up.
---@field expires_at integer When the places go back on sale, at most 400 days from now.

--- What Usher asks a listener of `usher.invoices`. Without `order` and `text`, it asks for a page of unpaid invoices.
---@class InvoiceQuery
---@field order? string Return this order's unpaid invoice on account.
---@field text? string Return the invoices whose numbers this text from a bank statement contains.
---@field after? string Continue the page that had this `after`.

--- An invoice in the list that a listener of `usher.invoices` returns.
---@class PayableInvoice
---@field number string What the buyer quotes in a bank transfer.
---@field orders string[] The IDs of the orders that such a transfer pays for.
---@field name? string The buyer's name.
---@field due_at? integer Until this time, the door does not ask for the balance.
---@field since? integer No ledger entry before this one can be a transfer for the invoice.
---@field after? string On the last invoice of a page, if more follow: a word that marks the position.

--- What Usher asks a listener of `usher.discount`, before it applies a voucher to a new order or a hold.
---@class DiscountQuery
---@field customer string The customer's ID.
---@field order? Order The hold, if it exists already.
---@field seats Place[] The tickets that the order will have, with their prices.
---@field charges Charge[] The policy's own fees, discounts and taxes for them.

--- A change that `tx:broken_rules` judges before it is made.
---@class PlannedChange
---@field seats Place[] The entries of `order.seats` that the booking would have.
---@field command string The command that would make the change, which the rules see as `ask.command`.

--- `"unpaid"` lasts until the first payment, and `"ended"` begins when the line is credited. `"suspended"` means that a
--- chargeback or a refund has left the order with a balance. An order on account counts as paid until it is due.
---@alias PurchaseStatus "active"|"unpaid"|"suspended"|"ended"

--- The state of what a line of a bill has bought.
---@class Purchase
---@field status PurchaseStatus The buyer may use it only while this is `"active"`.
---@field count integer How many of the items or tickets the buyer may use.

---@class (partial) Tx
local Tx = {}

--- Derives the state of a purchase from its order's bill and balance. Only a plugin has this method.
---@param order Order|string The order or its ID. If it no longer exists, the purchase has ended.
---@param item? string The item's ID. The default is the order's tickets.
---@return Purchase purchase The state now.
function Tx:purchase(order, item) end

--- Holds free seats for a customer until a date, at today's prices. The rules for taking seats and `hold_max` do not
--- apply, but the events must be open. The customer confirms or pays the hold as usual. Only a plugin has this method.
---@param t KeepOptions The customer, the seats and the date.
---@return Order order The hold.
function Tx:keep_seats(t) end

--- Releases a hold that this plugin has made with `tx:keep_seats`. For any other order, and for a hold whose expiry
--- time has changed since, it rejects the request with `NOPERM`.
---@param order Order The hold.
---@return Order order The released order.
function Tx:release_kept(order) end

--- Judges a booking as it stands by the rules with `on = "always"`. Use it inside `tx:attempt` to see where a change
--- that bypasses the rules would lead. Only a plugin has this method.
---@param order Order The booking.
---@param planned? PlannedChange Judges only a part of the booking, for a form, which cannot attempt a change.
---@return table<string, string> messages The message of each rule that it breaks, by the rule's name.
function Tx:broken_rules(order, planned) end

--- Returns whether an order has lost tickets in a cancellation whose jobs are still waiting for a possible undo. A job
--- that was added earlier should then repeat itself, because the undo will not add it again. Only a plugin has this
--- method.
---@param order_id string The order's ID.
---@return boolean suspended Whether the tickets may still come back unannounced.
function Tx:is_suspended(order_id) end

--- A job that is neither done nor dead.
---@class KeyedJob
---@field key string Its key. It has a suffix if the job waits for the possible undo of a cancellation.
---@field state "waiting"|"failing" A running job keeps its state.
---@field due_at integer When its next attempt is or was due.

--- Lists up to 100 of the plugin's unfinished jobs by their keys, so that a job can wait for another. Only a plugin has
--- this method.
---@param name string The name of the jobs.
---@param key_prefix string The beginning of their `key`.
---@return KeyedJob[] jobs The jobs, sorted by key.
function Tx:jobs(name, key_prefix) end

--- Returns the size of the plugin's data. Only a plugin has this method.
---@return integer used_bytes What the plugin stores.
---@return integer quota_bytes What it may store.
function Tx:quota() end

--- Tells a plugin that its counters may have gone back. Only a plugin has this method.
---@return integer? at When `usher restore` or `usher recover` created this cluster, or when `plugin remove --purge`
--- deleted the plugin's data, whichever was later. It is nil if neither has happened.
function Tx:restored_at() end

--- Returns the ID of a new guest, whom only this plugin can log in. Nothing is stored. Only a plugin has this method.
---@return string customer The customer ID.
function Tx:new_customer() end

--- Returns the key with which a browser becomes a customer, by sending it to `POST /shop/key`. The links in that
--- customer's ticket mails contain the same key. Unless this plugin has created the customer with `tx:new_customer`,
--- the method rejects the request with `NOPERM`.
---@param customer string The customer ID.
---@return string key The key.
function Tx:login_key(customer) end

--- Logs a customer out of all browsers, and voids the links in earlier mails. Ticket codes stay valid. Unless this
--- plugin has created the customer, the method rejects the request with `NOPERM`.
---@param customer string The customer ID.
function Tx:revoke_keys(customer) end
