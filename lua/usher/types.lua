---@meta
--- LuaCATS annotations for the objects that a policy sees. Editors read them, and docs/reference/lua-api.md is
--- generated from them. This file contains no code: the objects are implemented in src/policy.

--- The number of an event's numbered seats in each status.
---@class Counts
---@field free integer Seats that are available.
---@field held integer Seats in holds.
---@field booked integer Seats in bookings.
---@field blocked integer Seats that an operator has withdrawn from sale.

--- One thing that tickets are sold for, such as a performance or one leg of a train journey.
---@class Event
---@field id string The event's ID.
---@field status "open"|"closed" Whether the event is on sale.
---@field attributes table The attributes, decoded from JSON. The table is empty if there are none.
---@field attributes_text string The attributes as the original JSON text.
---@field ruleset string The name of the event's ruleset, or `""` if it uses the policy's top-level settings.
---@field currency string The ISO 4217 currency code, or `""` if the event has none yet.
---@field zone string|nil The attribute `zone`.
---@field start integer The start time, from the attribute `start`. If the event has no valid start time, reading this
--- field rejects the request with `CONFLICT`.
---@field starts_at integer|nil The same as `start`, but nil if the event has no valid start time.
---@field time_zone string|nil The time zone of `starts_at`: the attribute `zone`, or else `web.shop.time_zone` from
--- the configuration.
---@field utc_offset_ms integer|nil The offset of `time_zone` at `starts_at`. It is positive east of UTC.
---@field chart string The ID of the event's seating chart.
---@field counts Counts The number of numbered seats in each status.
---@field seats_total integer The number of numbered seats in the chart.
---@field index integer The log index of the event's last change.
local Event = {}

--- Looks up a numbered seat.
---@param label string The seat's label or alias.
---@return Seat|nil seat The seat, or nil if the event has no such seat.
function Event:seat(label) end

--- Lists the event's rows.
---@return Row[] rows The rows, in chart order.
function Event:rows() end

--- Finds runs of adjacent free seats. A run never crosses an aisle.
---@param options? { min?: integer, category?: string } `min` is the minimum length of a run, and `category` limits
--- the search to one category.
---@return Seat[][] runs The seats of each run.
function Event:runs(options) end

--- Looks up a standing area.
---@param name string The area's name.
---@return Area|nil area The area, or nil if the event has no such area.
function Event:area(name) end

--- Lists the event's standing areas.
---@return Area[] areas The areas.
function Event:areas() end

--- Lists the categories in the event's chart.
---@return string[] names The category names.
function Event:categories() end

--- Finds a seat label that differs from `label` by one edit, for a "did you mean" hint.
---@param label string A label that was not found.
---@return string|nil label The similar label, or nil if there is none.
function Event:nearest(label) end

--- Lists the seats at a table.
---@param name string The table's name in the chart.
---@return Seat[]|nil seats The seats, or nil if there is no such table.
function Event:table(name) end

--- Lists the event's tables, smallest first.
---@param options? { free?: boolean, min?: integer } `free` selects tables whose seats are all free, and `min` selects
--- tables with at least that many seats.
---@return Seat[][] tables The seats of each table.
function Event:tables(options) end

--- Lists the event's sections.
---@return Section[] sections The sections, in chart order.
function Event:sections() end

--- Picks one representative place for each category, for example to look up its price. That is the category's first
--- free seat, or else its first seat, or else an area.
---@return (Seat|Area)[] samples One seat or area per category.
function Event:samples() end

--- A summary of one section of an event.
---@class Section
---@field name string The section's name.
---@field first Seat The section's first seat.
---@field free integer The number of free seats.
---@field held integer The number of held seats.
---@field booked integer The number of booked seats.
---@field blocked integer The number of blocked seats.

--- A row of seats. `row[i]` is the seat at position `i`, and `#row` is the number of seats.
---@class Row
---@field name string The row's name.
---@field section string The name of the row's section.
---@field event Event The event that the row belongs to.

--- A numbered seat at an event.
---@class Seat
---@field label string The seat's label, such as `A1`.
---@field alias string|nil A second name from the chart, such as pretix's `seat_guid`.
---@field event Event The event that the seat belongs to.
---@field row Row The seat's row.
---@field section string The name of the seat's section.
---@field position integer The position in the row, starting at 1, so that `seat.row[seat.position] == seat`.
---@field category string The seat's category.
---@field table string|nil The name of the table that the seat is at.
---@field x number The horizontal coordinate in the chart, or 0 if the chart has none.
---@field y number The vertical coordinate in the chart.
---@field accessible boolean Whether the seat is for a wheelchair user.
---@field companion boolean Whether the seat is for a wheelchair user's companion.
---@field restricted boolean Whether the seat has a restricted view.
---@field status "free"|"held"|"booked"|"blocked" The seat's current status.
---@field order Order|nil The order that holds or has booked the seat.
---@field reason string|nil The reason why the seat is blocked.
---@field seat Seat The seat itself, so that a seat can be used like a `Place`.
---@field count integer Always 1, so that a seat can be used like a `Place`.
local Seat = {}

--- Returns the adjacent seat in the same row.
---@param step 1|-1 1 for the next seat, or -1 for the previous one.
---@param across? boolean Whether to look across an aisle.
---@return Seat|nil seat The seat. It is nil at the end of the row, and at an aisle unless `across` is true.
function Seat:next(step, across) end

--- A standing area: a number of unnumbered places, such as the floor at a concert.
---@class Area
---@field name string The area's name.
---@field label string The same as `name`.
---@field category string The area's category.
---@field capacity integer The number of places.
---@field held integer The number of held places.
---@field booked integer The number of booked places.
---@field free integer The number of free places. It is negative if the area is overbooked.
---@field overbook boolean Whether a rule of the event may let the area exceed its capacity.
---@field event Event The event that the area belongs to.

--- One item of a request or an order: either a numbered seat, or some places in a standing area.
---@class Place
---@field seat Seat|nil The seat, if the item is a numbered seat.
---@field area Area|nil The area, if the item consists of standing places.
---@field event Event The event of the seat or area.
---@field label string The seat's label or the area's name.
---@field category string The category of the seat or area.
---@field type string|nil The ticket type, such as `child` in `A1=child`.
---@field count integer The number of places. It is 1 for a seat.
---@field price integer In an order, the total price of all `count` places.
---@field data any The value of `data` in `{"seat":"A1","data":{}}`. The order stores it, and it moves with the ticket.
---@field answers table|nil In an order, the answers for this ticket. If `count` is more than 1, use
--- `order.ticket_answers`.

--- A ticket for one person.
---@class Ticket
---@field code string The code that admits the holder.
---@field event string The event's ID.
---@field seat string The seat's label or the area's name.
---@field standing boolean|nil True for a place in an area.
---@field category string|nil The category of the seat or area.
---@field type string|nil The ticket type.

--- One line of an order's bill. Tickets come first, then charges. The totals of all lines add up to the order's price.
---@class OrderLine
---@field event string|nil The event's ID. It is nil for a charge that covers several events.
---@field category string|nil The category of the tickets. It is nil for a charge.
---@field text string|nil The name of a charge. The line `"adjustment"` is the price change made by `tx:amend`.
---@field type string|nil The ticket type.
---@field count integer The number of units.
---@field price integer The price of one unit.
---@field total integer The amount that the line adds to the order's price.
---@field included integer|nil An amount that is already part of the price, such as a tax. The line's `total` is 0.
---@field refundable boolean|nil False if the amount is not refunded when the booking is cancelled.

--- A customer's hold or booking. An order is live while it is held or booked, and has ended in any other status.
---@class Order
---@field id string The order's ID.
---@field customer string The customer's ID.
---@field status "held"|"booked"|"released"|"cancelled"|"expired" The order's current status.
---@field expires_at integer|nil The time when the hold expires. It is nil unless the order is held.
---@field first_held_at integer The time when the seats were first held.
---@field changed_at integer The time of the last change.
---@field tickets Ticket[] One ticket for each seat and standing place. It is empty unless the order is booked and the
--- cluster has feature level 3. The codes are secrets, so never pass them to `tx:emit` or return them to other users.
---@field booked_at integer|nil The time when the order was booked.
---@field refunds Refund[] The amount that each cancellation of a booking returns to the customer.
---@field paid integer The payments, less all refunds that are owed or made.
---@field balance integer The amount that the customer still has to pay. In a hook, a negative balance is the amount
--- that will be refunded after the hook.
---@field refunded integer The refunds that have been made.
---@field refund_owed integer The refunds that are owed and have not been made.
---@field seats Place[] The order's seats and standing places.
---@field lines OrderLine[] The lines of the order's bill.
---@field price integer The total price.
---@field currency string|nil The currency of the order's event, if it has one.
---@field metadata string|nil The client's metadata, as JSON text.
---@field contact Contact|nil The buyer's contact details.
---@field answers table|nil The buyer's answers to questions about the whole order.
---@field ticket_answers (table|false)[]|nil The answers for each ticket, in the order of `seats`, or false for a ticket
--- without any. Three standing places are three tickets.
---@field policy integer The version of the policy that last evaluated the order.
---@field index integer The log index of the order's last change.
---@field unjudged boolean Whether the order bypassed the rules with `rules = false`.

--- A buyer's contact details. Each text has at most 254 bytes.
---@class Contact
---@field name? string The buyer's name.
---@field email? string The email address.
---@field phone? string The phone number.
---@field language? string A language tag, such as `en` or `pt-BR`.

--- A refund for all or part of a booking.
---@class Refund
---@field at integer The time of the refund.
---@field price integer The refunded amount.
---@field kept? integer The amount of non-refundable charges that the venue kept.
---@field seats? table[] The places that were cancelled.

--- The authenticated user who sent a request. This is an account from the configuration, not a customer.
---@class User
---@field name string The user's name.
---@field access "public"|"client"|"operator"|"admin" The user's access level.
---@field roles table The user's roles, as both a list and a set: `roles["box-office"]` is true if the user has that
--- role.
---@field guest? true Present if the request comes from a guest of the shop.

--- Any value that identifies a seat or some standing places: an object, a label such as `"A1"`, or a table such as
--- `{ seat = seat, type = "child" }` or `{ area = area, count = 3 }`.
---@alias SeatLike Seat|Place|Area|string|{ seat?: any, area?: any, event?: Event, type?: string, count?: integer }

--- A ranking of blocks of seats for `tx:best`. It is either a value from `usher.scores`, or a function that receives
--- the seats of a block and returns a number. The block with the highest number wins.
---@alias Score { by: string, x?: number, y?: number }|fun(seats: Seat[]): number

--- The current transaction. Commands, rules, price functions and hooks read and change the state through it. Rules
--- and price functions may only read.
---@class Tx
---@field plugin? { name: string, settings: table } In a plugin, its name and its settings. A plugin's `tx` has its own
--- key-value data, and only the changing methods that the plugin [declares](../guides/write-plugin.md#permissions).
---@field now integer The time of the log entry. This is a policy's only clock.
---@field index integer The log index that the entry will have.
---@field user User The user who sent the request.
---@field feature_level integer The cluster's feature level. It is below 3 while a node runs a version before 0.3.0.
---@field dry_run boolean Whether the request has `--dry-run`, so that its effects will be undone.
---@field policy { version: integer, name: string, rules: string[] } The active policy and the names of its rules.
local Tx = {}

--- Looks up an event.
---@param id string The event's ID.
---@return Event|nil event The event, or nil if it does not exist.
function Tx:event(id) end

--- Looks up an order.
---@param id string The order's ID.
---@return Order|nil order The order, or nil if it does not exist.
function Tx:order(id) end

--- Lists up to 1,000 orders, oldest first.
---@param filter OrderFilter Selects the orders.
---@return Order[] orders The matching orders.
---@return true|nil more True if more orders match than were returned.
function Tx:orders(filter) end

--- Iterates over all matching orders, however many there are:
--- `for order in tx:each_order { event = event, status = "live" } do`.
---@param filter OrderFilter Selects the orders. Omit `limit`.
---@return fun(): Order|nil iterator Returns the next order.
function Tx:each_order(filter) end

--- Lists events, oldest first.
---@param after? Event|string Start after this event.
---@param limit? integer The maximum number of results. The default and the upper limit are 1,000.
---@return Event[] events The events.
function Tx:events(after, limit) end

--- Lists the IDs of seating charts in sorted order.
---@param after? string Start after this ID.
---@param limit? integer The maximum number of results. The default and the upper limit are 1,000.
---@return string[] ids The chart IDs.
function Tx:charts(after, limit) end

--- Counts the places that a customer has at an event, over all live orders.
---@param event Event The event.
---@param customer string The customer's ID.
---@param category? string Count only places of this category.
---@return integer held The number of held places.
---@return integer booked The number of booked places.
function Tx:count(event, customer, category) end

--- Counts the tickets of one type at an event, over all customers. The store maintains this count, so the cost does
--- not depend on the number of orders.
---@param event Event The event.
---@param type string The ticket type.
---@return integer held The number of held tickets.
---@return integer booked The number of booked tickets.
function Tx:tickets(event, type) end

--- Returns the settings that apply to an event.
---@param event? Event The event. Without it, the policy's own settings are returned.
---@return Settings settings The settings of the event's ruleset, or the policy's own if the event has no ruleset.
function Tx:settings(event) end

--- Lists the policy's rulesets.
---@return table<string, true> names The names of the rulesets.
function Tx:rulesets() end

--- Returns a random number. The arguments work as in `math.random`.
---@param m? integer The lower bound, or the upper bound if `n` is omitted.
---@param n? integer The upper bound, inclusive.
---@return number value An integer within the bounds, or a float from 0 up to 1 if there are no arguments.
function Tx:random(m, n) end

--- Generates a random secret. Return the secret to the client once, and store only its hash.
---@return string secret The secret.
---@return string sha256 The secret's SHA-256 hash, as 64 hexadecimal digits.
function Tx:new_secret() end

--- Reads a value from the policy's key-value store.
---@param key string The key, at most 512 bytes long.
---@return any value The value, or nil if the key does not exist.
function Tx:get(key) end

--- Writes a value to the policy's key-value store.
---@param key string The key, at most 512 bytes long.
---@param value any Any value that can be encoded as JSON. Nil deletes the key.
function Tx:set(key, value) end

--- Lists keys of the policy's key-value store in sorted order.
---@param prefix string List only keys that start with this text.
---@param after? string Start after this key.
---@param limit? integer The maximum number of results. The default and the upper limit are 1,000.
---@return string[] keys The keys.
function Tx:keys(prefix, after, limit) end

--- Returns the key at a position in the sorted list of keys with a prefix, without reading the keys before it.
---@param prefix string Count only keys that start with this text. It must not be empty.
---@param position integer The position, starting at 1.
---@return string? key The key, or nil if there are fewer keys.
function Tx:key_at(prefix, position) end

--- Sends a notification to the `commit` handlers of node scripts. They receive it after the log entry has committed.
---@param name string The name of the notification.
---@param value? any Its data, which must be encodable as JSON.
function Tx:emit(name, value) end

--- The options of `tx:enqueue`.
---@class JobOptions
---@field at? integer Do not run the job before this time, in milliseconds since 1970.
---@field delay? integer|string Do not run the job before this much time has passed: milliseconds, or text like `"15m"`.
---@field key? string Add nothing if a waiting, running or failing job with the same name has this key.
---@field attempts? integer The number of failures after which the job is dead. The default is 150, about one day.

--- Adds a [durable job](../guides/jobs.md). The leader runs it at least once, after the transaction has committed.
---@param name string The name that selects the job's handler. It consists of letters, digits, `_`, `-` and `.`.
---@param data? any What the handler receives as `job.data`. It must be encodable as at most 32 KiB of JSON.
---@param options? JobOptions When the job runs, and how often.
---@return string id The job's ID, or that of the existing job with the same key.
---@return boolean new False if a job with the same key exists.
function Tx:enqueue(name, data, options) end

--- Returns the codes, such as vouchers and presale codes, that the request gave with `--code`.
---@param order? Order Also include the codes that this order was bought with.
---@return table<string, true> codes The codes.
function Tx:codes(order) end

--- Lists one of the request's codes under `codes_applied` in the response. Usher detects the codes that change a price
--- or a rule's decision, so this is needed only for a code that a hook acts on.
---@param code string The code, as it was typed.
function Tx:code_applied(code) end

--- Makes the rules evaluate requests as if they came with the given codes and from no user. Use it to carry out a
--- customer's earlier request during another client's command, as the waiting list does.
---@param codes string[]|nil The codes. Nil restores the request's real codes and user.
---@param since? integer The time of the earlier request. Rules see it as `ask.waiting`.
function Tx:with_codes(codes, since) end

--- Calls a function whose failure must not fail the command. If the function raises an error, or would need more than
--- three quarters of the command's budget, its effects are undone and the command continues.
---@param f function The function to call.
---@param ... any Its arguments.
---@return boolean done Whether the function completed.
---@return any ... The function's results, or its error.
function Tx:attempt(f, ...) end

--- Reports how much of its budget the command has used.
---@return integer percent The percentage of the instruction limit or of the time limit, whichever is higher.
function Tx:used() end

--- Creates an order for free seats. The rules evaluate the request, the order is priced, and the hook `take` runs.
---@param t TakeOptions The customer, the seats and further options.
---@return Order order The order.
function Tx:take(t) end

--- Turns a hold into a booking.
---@param order Order The hold.
---@param options? ConfirmOptions The new metadata and the payment details.
---@return Order order The booked order.
function Tx:confirm(order, options) end

--- Changes when a hold expires. The rules for the verb `extend` evaluate the request.
---@param order Order The hold.
---@param until_ms integer The new expiry time. It is at most `hold_max` after the seats were first held.
---@param options? { rules?: boolean } `rules = false` bypasses the rules and `hold_max`.
---@return Order order The extended order.
function Tx:extend(order, until_ms, options) end

--- Ends an order, or removes some of its places. The remaining places are priced again as a smaller party.
---@param order Order The order.
---@param how "released"|"cancelled"|"expired" How the order or the places end.
---@param seats? SeatLike[] The places to remove. By default the whole order ends.
---@param options? { refund_fees?: boolean, owed?: boolean, force?: boolean, keep?: integer } `refund_fees` also
--- refunds the non-refundable charges. `owed` records the refund as owed even if the order was paid elsewhere. With
--- `force`, a hook cannot reject the change. `keep` withholds up to this amount of a booking's refund, such as a fee.
---@return Order order The order after the change.
function Tx:finish(order, how, seats, options) end

--- Records a payment. Any amount beyond the balance is owed back as a refund. It needs feature level 3.
---@param order Order The order, which may have any status.
---@param payment { method: string, amount?: integer, reference?: string } The amount defaults to the balance. A
--- repeated method and reference record nothing.
---@return Order order The order after the payment.
---@return LedgerEntry entry The payment.
function Tx:pay(order, payment) end

--- Records a refund, with one entry for each payment that it returns. It fails with `CONFLICT` if the payments do not
--- cover the amount. It needs feature level 3.
---@param order Order|string The order, or the ID of an order that has been deleted.
---@param options? RefundOptions The amount and further details.
---@return Order|nil order The order after the refund, or nil if it has been deleted.
---@return LedgerEntry entry The last entry that was written.
function Tx:refund(order, options) end

--- Gives up money that the order's cancellations have kept. It is then owed as a refund. It needs feature level 3.
---@param order Order The order, which may have any status.
---@param amount integer The most to give up.
---@param to? Order Another order, whose balance the money pays before anything is refunded.
---@return integer waived The amount that was given up.
function Tx:waive(order, amount, to) end

--- Returns an order's ledger entries, oldest first.
---@param order Order|string The order, or the ID of an order that has been deleted.
---@return LedgerEntry[] entries The entries.
function Tx:ledger(order) end

--- Returns the ledger entries of all orders, in the order in which they were recorded.
---@param filter { from?: integer, to?: integer, owed?: boolean, after?: integer, limit?: integer } The same filters as
--- in the `ledger` command.
---@return LedgerEntry[] entries At most `limit` entries, which is 100 by default.
---@return integer? after If there are more entries, the `after` of the next page.
function Tx:ledger_page(filter) end

--- Moves an order to other places. The rules evaluate the move, and the order is priced again.
---@param order Order The order.
---@param seats SeatLike[] All places that the order has after the move.
---@param options? { rules?: boolean, overbook?: boolean } `rules = false` bypasses the rules. `overbook` lets an area
--- exceed its capacity.
---@return Order order The order after the move.
function Tx:reseat(order, seats, options) end

--- Exchanges seats between two orders. The rules evaluate both. Each order keeps its ticket types and is priced again
--- for its new seats. A held seat cannot move into a newer hold, because that would restart its time limit.
---@param one Order The first order.
---@param seats SeatLike[] The seats that the first order gives up.
---@param other Order The second order.
---@param other_seats SeatLike[] The seats that the second order gives up.
---@param options? { rules?: boolean } `rules = false` bypasses the rules.
---@return Order one The first order after the swap.
---@return Order other The second order after the swap.
function Tx:swap(one, seats, other, other_seats, options) end

--- Transfers a live order to another customer. The rules for the verb `give` evaluate the request, with the new
--- customer as `ask.customer`. It needs feature level 2, and fails with `CONFLICT` below that.
---@param order Order The order.
---@param customer string The ID of the new customer.
---@param options? { rules?: boolean } `rules = false` bypasses the rules.
---@return Order order The order after the transfer.
function Tx:give(order, customer, options) end

--- Moves some of an order's places into a new order, without freeing them in between. The price and the payments are
--- divided, and the parts of a hold are then priced again. The rules for the verb `split` evaluate the request.
---@param order Order The order to split.
---@param seats SeatLike[] The places for the new order.
---@param options? { rules?: boolean, hook?: boolean } `rules = false` bypasses the rules, and `hook = false` skips the
--- hook `split`.
---@return Order order The new order.
function Tx:split(order, seats, options) end

--- Changes an order's price or metadata. The difference from the calculated price becomes a separate line, which is
--- kept when the order moves.
---@param order Order The order.
---@param changes { metadata?: string, price?: integer } The new metadata as JSON text, and the new price (0 or more).
---@return Order order The order after the change.
function Tx:amend(order, changes) end

--- Replaces an order's contact details. `give` and `forget` erase them. It fails with `CONFLICT` while a node runs a
--- version before 0.3.0.
---@param order Order The order.
---@param contact Contact|nil The details, or nil to erase them.
---@return Order order The order after the change.
function Tx:set_contact(order, contact) end

--- Replaces the answers that are stored with an order. A ticket keeps its answers when it is moved or split off. `give`
--- and `forget` erase all answers. It fails with `CONFLICT` while a node runs a version before 0.3.0.
---@param order Order The order.
---@param answers table|nil The answers for the whole order, at most 64 KB as JSON. Nil keeps them, and `{}` erases
--- them.
---@param ticket_answers? (table|false)[] The answers for each ticket, as in `order.ticket_answers`, with the same
--- limit. Nil keeps them, and `{}` erases them.
---@return Order order The order after the change.
function Tx:set_answers(order, answers, ticket_answers) end

--- Returns a field of an order's record, for the built-in commands.
---@param order Order The order.
---@param name string The field's name, such as `check_ins`.
---@return any value The field's rows.
function Tx:order_field(order, name) end

--- Replaces a field of an order's record, for the built-in commands.
---@param order Order The order.
---@param name string The field's name.
---@param value any The field's rows, or nil to delete it.
---@return Order order The order after the change.
function Tx:set_order_field(order, name, value) end

--- Finds the ticket that a code identifies. The ID of an order stands for all of its places if the order was booked
--- before feature level 3 and has not been given away or reissued since.
---@param code string A ticket's code as it was typed, or an order's ID.
---@return Order|nil order The order that has the ticket. The ticket is valid only if that order is booked.
---@return integer|string|nil position The ticket's position in `order.tickets`, or nil for an order's ID. Without an
--- order, it is the reason: `"void"`, `"unknown"`, or `"order_id"` for the ID of an order that needs ticket codes.
function Tx:ticket(code) end

--- Gives all tickets of a booked order new codes, and voids the old ones.
---@param order Order The order.
---@return Order order The same order.
function Tx:reissue(order) end

--- Signs a key for the link `/orders/ID#KEY`, with which any browser can act as a guest of the shop. The key does not
--- expire, so send it only to that guest.
---@param customer string The guest's customer ID.
---@return string|nil key The key, or nil if the customer is not a guest or the cluster is below feature level 3.
function Tx:guest_key(customer) end

--- Withdraws seats from sale.
---@param seats SeatLike[] The seats to block.
---@param reason? string The reason, which is stored with each seat.
function Tx:block(seats, reason) end

--- Puts blocked seats back on sale.
---@param seats SeatLike[] The seats to unblock.
function Tx:unblock(seats) end

--- Finds the best adjacent free seats that every rule allows and that have a price. It does not reserve them.
---@param t BestOptions The event, the party size and further options.
---@return (Seat|Place)[]|nil seats The seats, or nil if none were found. A seat with a ticket type is a `Place`.
---@return string? reason If none were found, a message that explains why.
---@return BestFailure? why If rules rejected the blocks that were tried, which rule it was.
function Tx:best(t) end

--- Tests whether the rules would allow a request, without carrying it out.
---@param ask JudgeOptions The request.
---@return true|nil allowed True if the rules allow the request.
---@return Denial|integer|nil result The rejection. If the request is allowed and `price` is true, its price.
function Tx:judge(ask) end

--- Finds alternatives close to a seat or an area.
---
--- For a seat, it returns up to 16 free blocks of adjacent seats in the same category, nearest first.
---
--- For an area, it returns other areas of the event that have enough free places. Areas of the same category come
--- first, ordered by their distance in the chart's list. It examines at most a few hundred areas.
---@param seat Seat|Area The starting point.
---@param count integer The number of places needed.
---@param options? NearOptions|integer For a seat, the search options. For an area, the maximum number of results.
---@return Seat[][]|Area[] found The blocks of seats, or the areas.
function Tx:near(seat, count, options) end

--- Finds a free seat that a request would leave without a free neighbor.
---@param ask Ask The request.
---@param aisles? boolean Whether to ignore seats next to an aisle or at the end of a row.
---@return Seat|nil seat The isolated seat, or nil if there is none.
function Tx:single(ask, aisles) end

--- Lists the occupied seats that are closer to a seat than a given distance.
---@param seat Seat The seat to measure from.
---@param distance number The distance in the chart's units, or in seats if `same_row` is true.
---@param same_row? boolean Whether to look only along the seat's row.
---@return Seat[] seats The occupied seats.
function Tx:within(seat, distance, same_row) end

--- Wraps JSON text so that it is copied into a response unchanged.
---@param text string Valid JSON text.
---@return any value A value to put in the command's response.
function Tx:raw(text) end

--- Summarizes a seating chart.
---@param id string The chart's ID.
---@return { id: string, seats: integer, rows: integer, areas: integer, categories: string[] }|nil chart The chart's
--- counts and categories, or nil if it does not exist.
function Tx:chart(id) end

--- Adds a seating chart.
---@param id string The chart's ID.
---@param plan { rows: table[], areas: table[] } The rows and areas, in the form that `tx:chart_plan` returns.
function Tx:chart_put(id, plan) end

--- Returns the full contents of a seating chart.
---@param id string The chart's ID.
---@return { rows: table[], areas: table[] }|nil plan The rows and areas, or nil if the chart does not exist.
function Tx:chart_plan(id) end

--- Removes a seating chart that no event uses. It needs feature level 2.
---@param id string The chart's ID.
function Tx:chart_remove(id) end

--- Switches an event to another seating chart. Occupied seats are matched by alias, then by section, row and number,
--- and then by label. If any of them has no match, it is listed in `lost` and nothing changes.
---@param event Event The event.
---@param chart string The ID of the new chart.
---@return { kept: integer, moved: table[], renamed: table[], lost: table[] }|nil changes The affected seats, each as
--- `{ seat, to, order, customer }`. The result is nil if the cluster is below feature level 2.
function Tx:event_rechart(event, chart) end

--- Adds an event.
---@param t { id: string, chart: string, attributes?: string, ruleset?: string, currency?: string, open?: boolean } The
--- event's properties. `chart` is a chart's ID, and `attributes` is JSON text.
---@return Event event The new event.
function Tx:event_put(t) end

--- Changes an event's properties.
---@param event Event The event.
---@param changes { attributes?: string, ruleset?: string, chart?: string, open?: boolean, currency?: string } The new
--- values. Omitted properties do not change.
function Tx:event_set(event, changes) end

--- Removes an event. It fails while the event has live orders.
---@param event Event The event.
function Tx:event_remove(event) end

--- Deletes an order that has ended.
---@param order Order The order.
function Tx:order_drop(order) end

--- Anonymizes a customer: replaces the customer's ID in all orders and deletes their metadata.
---@param customer string The customer's ID.
---@param replacement? string The ID to use instead. The default is a random ID.
---@return string replacement The ID that was used.
---@return integer orders The number of orders that were changed.
function Tx:forget(customer, replacement) end

--- Calls the policy's hook `forget`, so that the policy can anonymize the customer in its own data.
---@param customer string The customer's ID.
---@param replacement string The ID to use instead.
---@return boolean found Whether the hook found any data about the customer.
function Tx:forget_kept(customer, replacement) end

--- Returns the deployment record of a policy version.
---@param version integer The policy version.
---@return PolicyRecord|nil record The record, or nil if there is no such version.
function Tx:policy_record(version) end

--- Returns the source files of a policy version.
---@param version integer The policy version.
---@return table<string, string>|nil files The text of each file by name, or nil if the version is not stored.
function Tx:policy_files(version) end

--- Returns the default policy as source files: its `policy.lua` and one module for each file of built-in commands.
---@return table<string, string> files The text of each file by name.
function Tx:policy_default() end

--- Returns the `complete` function of a transaction command's argument or option. It fails with `NOPERM` if the user
--- may not run the command.
---@param command string The command's name.
---@param argument string The name of the argument or option.
---@return nil|fun(tx: Tx, prefix: string): string[] complete The function, or nil if there is none.
function Tx:completion(command, argument) end

--- Returns the commands that have a form in the shop. The command `guest-forms` builds the forms from them.
---@return table[] commands For each command, its `guest` declaration, and its `definition` as `commands` lists it.
function Tx:guest_forms() end

--- Compiles the files and deploys them as the next policy version. It fails with `CONFLICT` if an event uses a ruleset
--- that they do not define.
---@param files table<string, string> The text of each file by name.
---@param author? string The name to record as the author.
---@param restored? integer For a rollback, the version that the files come from.
---@return integer version The new version.
function Tx:policy_put(files, author, restored) end

--- Builds the response of the `seats` command.
---@param event Event The event.
---@param full? boolean Whether to describe every seat, as `seats --full` does.
---@param own? string A JSON list of seat labels, which becomes the field `own` of the response.
---@return any response A value for the command to return.
function Tx:seats_view(event, full, own) end

--- The conditions of `tx:orders` and `tx:each_order`. An order must meet all that are given.
---@class OrderFilter
---@field customer? string Only this customer's orders.
---@field event? Event Only orders for this event.
---@field status? string Only orders with this status. `"live"` means held or booked.
---@field since? integer Only orders that have changed since this time.
---@field after? string Start after the order with this ID.
---@field limit? integer The maximum number of results. The default and the upper limit are 1,000.

--- The argument of `tx:take`.
---@class TakeOptions
---@field customer? string The customer's ID. It is required unless `late` is given.
---@field seats? SeatLike|SeatLike[] The places to reserve. They are required unless `late` is given.
---@field event? Event The event in which labels such as `"A1"` are looked up.
---@field hold? integer|string|boolean How long to hold the seats: a duration such as `"15m"`, milliseconds, or true
--- for the shortest `hold_ttl` of their events. If it is omitted, the seats are booked at once.
---@field metadata? string JSON text to store with the order.
---@field rules? boolean False bypasses the rules. The order records this in `unjudged`.
---@field overbook? boolean Whether an area may exceed its capacity.
---@field late? Order An expired hold to confirm. Its seats must be free, their events must be open, and the rules must
--- allow the request.
---@field method? string How the booking was paid, such as `"cash"`. Without it and `unpaid`, a guest's booking is
--- unpaid, and any other counts as paid elsewhere.
---@field reference? string The provider's ID of the payment, or a receipt number. It needs `method`.
---@field unpaid? boolean Whether the booking has an open balance.
---@field price? integer For an import, the total price. It replaces the policy's prices and charges, and is divided
--- evenly among the tickets.
---@field booked_at? integer For an import, the original time of the booking and its payment.

--- The options of `tx:confirm`.
---@class ConfirmOptions
---@field metadata? string JSON text that replaces the order's metadata.
---@field rules? boolean False bypasses the rules.
---@field method? string How the balance was paid, as in `tx:take`.
---@field reference? string The provider's ID of the payment, or a receipt number.
---@field unpaid? boolean Whether the balance stays open.

--- The options of `tx:refund`.
---@class RefundOptions
---@field amount? integer The amount. The default is the amount that is owed.
---@field method? string How the money was returned. The default is the method of the payment.
---@field reference? string The provider's ID of the refund. A repeated reference records nothing.
---@field payment? integer The ledger entry of the payment to return. By default, newer payments are returned first.
---@field owed? boolean Whether the refund is only owed and has not been made yet.

--- An entry of the ledger. It has all fields of the [response](responses.md#ledgerentry) with this name.
---@class LedgerEntry
---@field entry integer The entry's number.
---@field kind "sale"|"payment"|"refund_owed"|"refund"|"transfer_out"|"transfer_in" What the entry records.
---@field amount integer The amount paid, refunded or transferred.
---@field method? string The payment method.
---@field reference? string The provider's ID of the payment or refund.
---@field payment? integer For a refund or transfer, the entry of the payment that it returns or moves.
---@field payment_reference? string The reference of that payment.
---@field already? boolean True if `tx:pay` or `tx:refund` found this earlier entry with the same reference.

--- The argument of `tx:best`.
---@class BestOptions
---@field event Event|Event[] The event. With a list, the same seats must be free at every event, and the result
--- contains the seats of all of them.
---@field count integer The number of seats.
---@field customer? string The customer for whom the rules evaluate the seats.
---@field category? string Search only this category.
---@field also? Event[] Further events at which the same seats must be free. Their seats are not returned.
---@field types? string[] The ticket type of each person, with `""` for none. Without it, seats are evaluated and
--- priced without ticket types, and a `BADARG` from the price function does not exclude them.
---@field hold? integer|string Evaluate the seats as a hold of this duration, as in `tx:take`. By default they are
--- evaluated as a booking.
---@field leaves? SeatLike[] For a move, the places that the order gives up. They count as free, and the rules evaluate
--- the new seats together with those that the order keeps.
---@field order? Order The order that moves. The default is the order that has the seats in `leaves`.
---@field score? Score The ranking of blocks.
---@field orphans? boolean False never leaves a single free seat, and true ignores the question. By default, blocks
--- that leave no single seat are preferred.
---@field split? boolean Whether the party may be split into groups of at least two if no block is large enough.
---@field tries? integer The maximum number of blocks to evaluate. The default is 1,000. The rules' `seat` functions are
--- called for at most 32 times as many seats.

--- Describes why `tx:best` found no seats.
---@class BestFailure
---@field rule string The rule that rejected the most blocks. `"price"` means the price function.
---@field refused integer The number of blocks that this rule rejected.
---@field tried integer The number of blocks that were evaluated.
---@field denial? Denial The rejection of the first block, if one rule rejected all of them.

--- The argument of `tx:judge`.
---@class JudgeOptions
---@field verb "take"|"confirm"|"reseat"|"extend"|"wait" The kind of request.
---@field customer? string The customer's ID.
---@field seats? SeatLike[] All places that the order would have afterward.
---@field leaves? SeatLike[] For a move, the places that the order gives up.
---@field order? Order The existing order that the request changes.
---@field metadata? string The request's metadata, as JSON text.
---@field event? Event For `wait`, the event to wait for.
---@field count? integer For `wait`, the number of places to wait for.
---@field hold? integer|string For `take`, the duration of the hold, as in `tx:take`. By default it is a booking.
---@field price? boolean Whether to call the price function too and return the price.
---@field rules? boolean False skips the rules, so that only the price function is called.
---@field trace? boolean Whether this is the client's actual request. A dry run then reports each rule's result for it.

--- The options of `tx:near` for a seat.
---@class NearOptions
---@field most? integer The maximum number of blocks to return, up to 16.
---@field singles? "never"|"ends" `"never"` excludes blocks that leave a single free seat. `"ends"` allows a single
--- seat only next to an aisle or at the end of a row.
---@field section? boolean Whether to search only the seat's section.
---@field far? boolean Whether to search the whole chart, however long that takes.
---@field any? boolean Whether to accept seats of any category.
---@field leaves? SeatLike[] Seats to treat as free.

--- The record of one policy deployment.
---@class PolicyRecord
---@field version integer The policy version.
---@field time integer The time of the deployment.
---@field author string The user who deployed it.
---@field sha256 string The SHA-256 hash of the policy's files.
---@field name string|nil The policy's name. It is nil if an older version of Usher wrote the record without it.
---@field restored integer|nil The version that a rollback restored, or -1 for a deployment. It is nil when `name` is.

--- The settings that apply to an event, with defaults filled in. `tx:settings` returns them.
---@class Settings
---@field hold_ttl integer How long a new hold lasts.
---@field hold_max integer How long a hold may last with extensions, counted from when the seats were first held.
---@field wait_ttl integer How long a hold offered by the waiting list lasts. It never exceeds `hold_max`.
---@field late_confirm boolean|nil Whether an expired hold can still be confirmed.
---@field rules Rule[] The rules, in the order in which they run.
---@field price nil|fun(tx: Tx, ask: Ask, seat: Place): integer The price function.
---@field hooks Hooks The hooks.
---@field best? { score?: Score, orphans?: boolean } The default options of the `best` command.
---@field settings? any The policy's custom settings.

--- The argument of `policy`. A ruleset accepts the same fields except `name`, `commands` and `rulesets`.
---@class PolicySpec
---@field name? string The policy's name.
---@field hold_ttl? string|integer How long a new hold lasts, as a duration or in seconds. The default is `"10m"`.
---@field hold_max? string|integer How long a hold may last with extensions. The default is `"30m"`.
---@field wait_ttl? string|integer How long a hold offered by the waiting list lasts. The default is `"15m"`. A value
--- above `hold_max` is reduced to `hold_max`.
---@field late_confirm? boolean Whether an expired hold can still be confirmed while its seats are free. It must be set
--- for all of the order's events.
---@field rules? (Rule|function)[] The rules, in the order in which they run. A plain function is a rule's `check`.
---@field price? fun(tx: Tx, ask: Ask, seat: Place): integer Returns the price of one place. By default, places cost 0.
---@field charges? Charge[]|fun(tx: Tx, ask: Ask, event: Event): Charge[] Up to 8 fees, discounts and taxes for each
--- order, or a function that returns them.
---@field questions? Question[] Up to 32 questions that buyers answer for each order or each ticket.
---@field types? string[] The ticket types that the `prices` command lists. The default is those of `rules.price_zones`.
---@field hooks? Hooks Functions that run when orders change.
---@field codes? table<string, CodeSpec> Vouchers, passes, gift cards and access codes. With this key, even if its table
--- is empty, the codes that `set-code` has stored are accepted too. A ruleset cannot have its own.
---@field best? { score?: Score, orphans?: boolean } How the `best` command and the waiting list choose seats. The
--- fields are those of `BestOptions`.
---@field rulesets? table<string, PolicySpec> Named variants that an event selects with `--rules`. A ruleset inherits
--- every field that it omits.
---@field commands? table[] Additional commands, made with `command`. One with a built-in command's name replaces it.
---@field settings? any Custom settings for the policy's own commands to read.

--- The argument of `plugin`, which `plugin.lua` returns. See [Write a plugin](../guides/write-plugin.md).
---@class PluginSpec
---@field name string The plugin's name: up to 32 lowercase letters, digits, `-` and `_`, starting with a letter.
---@field version? string The version to show to operators. Usher does not interpret it.
---@field summary? string What the plugin does, in one line.
---@field settings? table<string, PluginSetting> The settings that operators can change with `plugin set`.
---@field secrets? string[] The names of the secrets that each node's profile must provide.
---@field needs? PluginNeeds The permissions that the plugin asks for.
---@field hooks? Hooks Functions that run when orders change, after those of the policy.
---@field rules? (Rule|function)[] Rules for all events, which run after those of the policy.
---@field commands? table[] Commands made with `command`. They are transactions unless they have `kind = "node"`.
---@field jobs? table<string, function> The handlers of the plugin's jobs, by name.
---@field timers? table Functions that the leader runs periodically.
---@field routes? table[] The HTTP routes below `/x/NAME/`.
---@field questions? table[] Questions for buyers, which follow those of the policy.
---@field price? fun(tx: Tx, ask: Ask, place: Place, price: integer): integer Adjusts the price of one ticket, after the
--- policy has computed it.
---@field page? PluginPage Additions to the shop and the box office.
---@field shop? table What the plugin offers to buyers, such as a payment method. See [The shop](../guides/shop.md).

--- The permissions that a plugin asks for. `plugin install` shows them to the operator.
---@class PluginNeeds
---@field tx? string[] The changing methods of `tx` that its hooks and transaction commands use, such as `"finish"`.
---@field commands? string[] The commands that its jobs, timers, routes and node commands call.
---@field http? boolean Whether it sends HTTP requests.
---@field mail? boolean Whether it sends mail.

--- A function that runs after an order has changed, in the same transaction. `order` is the order after the change,
--- and `gone` lists the places that it lost. If the function fails, the command is rejected.
---@alias OrderHook fun(tx: Tx, order: Order, gone: Place[], other: Order|string|nil)

--- The hooks of a policy or a ruleset. A ruleset cannot have `tick` or `forget`.
---@class Hooks
---@field take? OrderHook Runs when an order is created.
---@field confirm? OrderHook Runs when a hold becomes a booking.
---@field booked? fun(tx: Tx, order: Order) Runs after `take` or `confirm` if the order is now booked.
---@field reseat? OrderHook Runs when an order moves to other places.
---@field release? OrderHook Runs when a hold is released. Seats released from a hold form a separate order, and the
--- hook receives that order. `other` is the hold that remains, or nil if all of it was released.
---@field cancel? OrderHook Runs when all or part of an order is cancelled. `other` is the order if it still has places.
---@field expire? OrderHook Runs when a hold expires. If it fails, it is undone and logged, and the hold still expires.
---@field split? OrderHook Runs when an order is split. `other` is the new order.
---@field give? OrderHook Runs when an order is transferred. `other` is the previous customer's ID.
---@field pay? fun(tx: Tx, order: Order, entry: LedgerEntry) Runs when a payment is recorded.
---@field refund? fun(tx: Tx, order: Order, entry: LedgerEntry) Runs when a refund is recorded as owed or as made.
---@field tick? fun(tx: Tx) Runs once a minute and when the leader changes. If it fails, it is undone and logged.
---@field forget? fun(tx: Tx, customer: string, replacement: string): boolean|nil Anonymizes a customer in the policy's
--- own data, and returns true if there was any.

--- A fee, discount or tax that appears as a line of each order. It has either `price` or `percent`.
---@class Charge
---@field text string The name on the bill, up to 60 bytes. It must be unique among the charges.
---@field price? integer A fixed amount. A negative amount is a discount.
---@field percent? number A percentage of the tickets and the preceding charges. A negative percentage is a discount.
---@field per? "ticket"|"order" Whether `price` is charged per ticket or per order. The default is `"order"`.
---@field included? boolean Whether the amount is already part of the price, such as VAT, and adds nothing to it.
---@field same_base? boolean Whether `percent` applies to the same amount as the preceding percentage, so that two
--- added taxes do not compound.
---@field refundable? boolean False if the venue keeps the amount when the booking is cancelled.

--- The argument of `rule`. It needs `seat`, `check` or both.
---@class RuleSpec
---@field name? string The name that rejections and dry runs report.
---@field code? string The error code of a rejection. The default is `"DENIED"`.
---@field message? string The message of a rejection. The word `SEAT` is replaced by the seat's label.
---@field hint? string Advice that is added to a rejection.
---@field exempt? string[] Roles that the rule does not apply to.
---@field on? string[] The verbs that the rule evaluates: `take`, `reseat`, `confirm`, `extend`, `wait`, `split` and
--- `give`. The default is `take` and `reseat`.
---@field seat? fun(tx: Tx, ask: Ask, seat: Seat, place: Place|nil): boolean Returns whether one numbered seat is
--- allowed. `tx:best` and the waiting list also use it to skip seats. It is never called for areas.
---@field check? fun(tx: Tx, ask: Ask): true|nil, Denial? Evaluates the whole request. It returns true to allow it. To
--- reject it, it calls `deny` or returns nil and a rejection.

--- An argument or option of a command, such as `{ "seats", "seat", many = true }`.
---@class ArgumentSpec
---@field [1] string The name.
---@field [2] string|string[] The type: `string`, `int`, `bool`, `json`, `duration`, `time`, `money`, `event`, `seat`,
--- `order`, `chart`, `customer`, `category`, `node`, `file` or `one_of`. A list of strings means one of those strings.
---@field many? boolean Whether it has several values. The last argument then takes all remaining values, and an option
--- may be repeated.
---@field or_text? boolean Whether a `json` argument also accepts text that does not start like JSON.
---@field pairs? boolean Whether seats come in pairs, FROM TO FROM TO. One pair's TO may then be another pair's FROM.
---@field optional? boolean Whether the argument may be omitted.
---@field default? string|number|boolean The value to use if the argument is omitted.
---@field choices? string[] The allowed values of a `one_of` argument.
---@field meta? string The placeholder in the usage line, such as `SEAT`.
---@field help? string The description that help and prompts show.
---@field complete? fun(ctx: Tx|table, prefix: string): string[] Returns the candidates for tab completion. It receives
--- `tx` in a policy, and the command context in a node script.

--- The argument of `command`.
---@class CommandSpec
---@field name string The command's name. Scripts call it with underscores in place of hyphens.
---@field aliases? string[] Other names for the command.
---@field kind? "transaction"|"node" Whether the command runs in a transaction or in a node script. A policy can define
--- only transaction commands.
---@field group? string The heading under which `help` lists the command. The default is `"other"`.
---@field access? "public"|"client"|"operator"|"admin" The access level that it requires. The default is `"client"`.
---@field read? "local"|"linearizable" Marks the command as read-only and selects its consistency.
---@field summary? string A one-line description for `help`.
---@field example? string An example command line for `help`.
---@field description? string The full description, for `help` and OpenAPI. An empty line separates paragraphs.
---@field response? string The type of the response, for OpenAPI, such as `"Order"` or `"Seat[]"`. The default is the
--- type of the built-in command that this one replaces.
---@field errors? table<string, string> For each error code, when the command returns it.
---@field since? string The version of Usher that introduced a built-in command. Omit it in your own commands.
---@field console_only? boolean Whether the command needs a terminal. OpenAPI omits such commands.
---@field guest? GuestDeclaration|false Lets guests of the shop call a transaction command.
---@field args? ArgumentSpec[] The positional arguments.
---@field options? ArgumentSpec[]|table<string, table> The `--name` options, as an ordered list or a table by name.
---@field run fun(tx: Tx, req: Request): any Runs the command and returns its response. To reject the request, it calls
--- `deny` or returns `nil, message, code`.
---@field again? fun(tx: Tx, req: Request): any Builds the response to a repeated request ID whose first request
--- created no order.

--- A command's arguments and options, by name. The values are already resolved: for example, an `event` argument is
--- an `Event`, and a `seat` argument is a `Place`.
---@class Request

--- The global `json`, which policies and scripts both have. Integers stay integers, null is nil, empty lists stay
--- lists, and keys are encoded in sorted order.
---@class Json
---@field encode fun(value: any): string Encodes a value as JSON.
---@field decode fun(text: string): any, string?, string? Decodes JSON text. If the text is invalid, it returns nil, a
--- message and `"BADARG"`.
---@field list fun(t: table): table Marks a table as a list, so that it is encoded as `[]` when it is empty.

---@type Json
json = {}

--- Creates a policy. The file `policy.lua` must return the result.
---@param spec PolicySpec The policy's settings.
---@return table policy The validated policy.
function policy(spec) end

--- Creates a rule for a policy's `rules`.
---@param spec RuleSpec|function The rule's definition. A plain function is used as its `check`.
---@return Rule rule The validated rule.
function rule(spec) end

--- Rejects the current request and undoes its effects. This function never returns.
---@param denial Denial|string The rejection, or only its message.
function deny(denial) end

--- Creates a command for a policy's `commands`.
---@param spec CommandSpec The command's definition.
---@return table command The command.
function command(spec) end
