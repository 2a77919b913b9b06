---@meta
--- LuaCATS annotations for the transaction `tx` and its methods.
--- Editors read them, and docs/reference/lua-api.md is generated from them.

--- The authenticated user who sent a request. This is an account from the configuration, not a customer.
---@class User
---@field name string The user's name.
---@field access "public"|"client"|"operator"|"admin" The user's access level. It is `"client"` for door staff,
--- and `"operator"` for cashiers and managers.
---@field staff_role? "door"|"cashier"|"manager" The user's staff role, if any.
---@field roles table The user's roles, as both a list and a set: `roles["box-office"]` is true if the user has that
--- role.
---@field guest? true Present if the request comes from a guest of the shop.

--- Any value that identifies a seat or some standing places: an object, a label such as `"A1"`, or a table such as
--- `{ seat = seat, type = "child" }` or `{ area = area, count = 3 }`.
---@alias SeatLike Seat|Place|Area|string|{ seat?: any, area?: any, event?: Event, type?: string, count?: integer }

--- Tells `tx:best` how to rank blocks (groups of adjacent seats). It is either a value from `usher.scores`, or a
--- function that receives the seats of a block and returns a number. The block with the highest number wins.
---@alias Score { by: string, x?: number, y?: number }|fun(seats: Seat[]): number

--- The current transaction. Commands, rules, price functions and hooks read and change the state through it. Rules
--- and price functions may only read.
---@class Tx
---@field plugin? { name: string, settings: table } The name and settings of the running plugin, if any. Each plugin has
--- its own key-value data. A plugin must [declare](../program/plugins.md#permissions) each `tx` method that changes
--- anything other than the plugin's own data and jobs.
---@field now integer The time of the log entry, or the node's time in a read. This is a policy's only clock.
---@field index integer The log index that the entry will have.
---@field user User The user who sent the request.
---@field feature_level integer The cluster's feature level. It rises when every node runs a new version.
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
---@return true|nil lost True if the order `after` has never existed or was deleted long ago. Nothing is listed then.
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

--- The options of `tx:events_by_start`.
---@class StartFilter
---@field from? integer Begin at this start time. Backwards, begin before it.
---@field after? Event|string Begin after this event instead, to get the next page.
---@field to? integer End before this start time. Backwards, end with it.
---@field where? table<string, string|number|boolean|string[]> Only events that have all these attributes, such as
--- `{ route = "r7" }`. Values are compared as text, so 7 matches "7". One attribute may have a list of up to 64
--- strings, of which any matches.
---@field status? "open"|"closed" Only events with this status.
---@field chart? string Only events with this seating chart.
---@field ends_after? integer Omit events that have ended by this time. An event's `duration` attribute gives its length
--- in minutes, or as in `"365d"`. The default length is three hours.
---@field backwards? boolean List the latest event first.
---@field limit? integer The maximum number of results. The default and the upper limit are 1,000.

--- Lists events by their start time. Events without a start time come last. The method uses an index, so the events
--- that do not match do not slow it down.
---@param filter StartFilter Selects the events.
---@return Event[] events The events.
function Tx:events_by_start(filter) end

--- Lists the IDs of seating charts in sorted order.
---@param after? string Start after this ID.
---@param limit? integer The maximum number of results. The default and the upper limit are 1,000.
---@return string[] ids The chart IDs.
function Tx:charts(after, limit) end

--- Counts the seats and standing places that a customer has at an event, and returns two numbers: the held ones, and
--- the booked ones.
---@param event Event The event.
---@param customer string The customer's ID.
---@param category? string Count only places of this category.
---@return integer held The number of held places.
---@return integer booked The number of booked places.
function Tx:count(event, customer, category) end

--- Counts the tickets of one type at an event, over all customers. Usher keeps a running count, so the cost does not
--- depend on the number of orders.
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

--- Returns the key at `position` in the sorted list of keys that start with `prefix`. The earlier keys are not read.
---@param prefix string Count only keys that start with this text. It must not be empty.
---@param position integer The position, starting at 1.
---@return string? key The key, or nil if there are fewer keys.
function Tx:key_at(prefix, position) end

--- Sends a notification to the `commit` handlers of node scripts. The handlers receive the notification after the log
--- entry has committed.
---@param name string The name of the notification.
---@param value? any Its data, which must be encodable as JSON.
function Tx:emit(name, value) end

--- Runs the `notice` hooks of all plugins. Only a plugin that lists it in `needs.tx` has this method.
---@param order Order The order that has changed.
---@param name string What has happened, such as `resale_offered`.
---@param data? table The details.
function Tx:announce(order, name, data) end

--- Returns the plugin's records of one kind. Only a plugin has this method.
---@param kind string A key of the plugin's `records`.
---@return RecordSet records The records.
function Tx:records(kind) end

--- Calls a function that another plugin exports. Only a plugin has this method.
---@param name string An entry of `needs.calls`, such as `"members.member_until"`.
---@param ... any The arguments, which are copied.
---@return any ... Copies of the results.
function Tx:call(name, ...) end

--- Runs the other plugins' listeners for an event. Only a plugin has this method.
---@param name string An entry of `publishes`.
---@param data? any What each listener receives a copy of.
---@param each? fun(plugin: string, try: fun(): boolean, any) Keeps a failing listener from failing the request. It is
--- called in place of each listener. `try` runs the listener, and returns true and its result, or false and its error.
---@return any[] answers The results of the listeners that returned one. It is empty with `each`.
function Tx:publish(name, data, each) end

--- Adds a [durable job](../program/routes.md#run-durable-jobs). The cluster runs the job at least once, after the
--- transaction has committed.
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

--- Marks one of the request's codes as applied, so that the response lists it under `codes_applied`. Usher
--- automatically lists the codes that change a price or a rule's decision, so call this method only for a code that a
--- hook acts on.
---@param code string The code, as it was typed.
---@param applied? boolean False takes the code off the list.
function Tx:code_applied(code, applied) end

--- Makes the rules see the given voucher or access codes instead of the current request's codes. The method also hides
--- the current user from the rules. Use this method when a command carries out a request that a different customer made
--- earlier. For example, the waiting list uses it to offer freed seats to a waiting customer.
---@param codes string[]|nil The codes. Nil restores the request's real codes and user.
---@param since? integer The time of the earlier request. Rules see it as `ask.waiting`.
function Tx:with_codes(codes, since) end

--- Calls a function, and protects the command from that function's failure. If the function raises an error, or would
--- need more than three quarters of the command's budget, the changes that the function made are undone and the command
--- continues.
---@param f function The function to call.
---@param ... any Its arguments.
---@return boolean done Whether the function completed.
---@return any ... The function's results, or its error.
function Tx:attempt(f, ...) end

--- Reports how much of its execution budget the current command has used.
---@return integer percent The percentage of the instruction limit or of the time limit, whichever is higher.
function Tx:used() end

--- Holds available seats. The method checks the policy's rules, calculates the price, and runs the `take` hook.
---@param t HoldOptions The customer, the seats and further options.
---@return Order order The hold.
function Tx:hold(t) end

--- Books available seats at once. The method checks the policy's rules, calculates the price, and runs the hooks `take`
--- and `booked`.
---@param t BookOptions The customer, the seats and further options.
---@return Order order The booking.
function Tx:book(t) end

--- Turns a hold into a booking.
---@param order Order The hold.
---@param options? ConfirmOptions The new metadata and the payment details.
---@return Order order The booked order.
function Tx:confirm(order, options) end

--- Turns a hold into a booking with the policy's own command `confirm`, if it has one, and otherwise with `tx:confirm`.
--- Only plugins that declare `confirm` have this method. Use it in a command, not in a hook.
---@param order Order The hold.
---@param method? string How the balance was paid. Without it, the balance stays open.
---@return Order order The booked order.
function Tx:confirm_sale(order, method) end

--- Changes when a hold expires. The change is checked by the rules whose `on` field lists `extend`.
---@param order Order The hold.
---@param until_ms integer The new expiry time. It is at most `hold_max` after the seats were first held.
---@param options? { rules?: boolean } `rules = false` bypasses the rules and `hold_max`.
---@return Order order The extended order.
function Tx:extend(order, until_ms, options) end

--- Releases a hold, or some of its seats or standing places. If the hold still has tickets, it is priced again.
---@param order Order The hold.
---@param seats? SeatLike[] The places to release. By default the whole hold ends.
---@param options? CancelOptions The items to release, and further options.
---@return Order order The order after the change.
function Tx:release(order, seats, options) end

--- Cancels an order, or some of its seats or standing places. If the order still has tickets, it is priced again.
--- A booked ticket costs the policy's `return_fee`.
--- Tickets that were used at the door are refunded too, so check `order.tickets` before you let a guest cancel.
---@param order Order The order.
---@param seats? SeatLike[] The places to cancel. By default the whole order ends.
---@param options? CancelOptions What is refunded, and the items to cancel.
---@return Order order The order after the change.
function Tx:cancel(order, seats, options) end

--- Returns what the policy's `return_fee` would charge now for each ticket of a booking, for example for a form. It
--- judges each ticket at its own share of the order, so only a dry run gives the exact total.
---@param order Order The order.
---@param to? SeatLike[] For a move, the new place of each ticket. The default is a cancellation.
---@return (ReturnQuote|false)[] quotes By the tickets' positions. A ticket without terms has false or nil.
function Tx:return_fees(order, to) end

--- Records a payment. If the amount exceeds the order's balance, the excess is recorded as a refund that is owed to the
--- customer.
---@param order Order|string The order, which may have any status, or the ID of an order that has been deleted.
---@param payment { method: string, amount?: integer, reference?: string, undoes?: integer } The amount defaults to the
--- balance. If a payment with the same method and reference already exists, nothing is recorded. `undoes` is the ledger
--- entry of a refund that this payment reverses. Later refunds then treat it as being as old as the refunded payment.
---@return Order order The order after the payment. It is nil if the order has been deleted.
---@return LedgerEntry entry The payment.
function Tx:pay(order, payment) end

--- Records a refund. The ledger gets one entry for each payment from which money is returned. The method fails with
--- `CONFLICT` if the order's payments do not cover the amount.
---@param order Order|string The order, or the ID of an order that has been deleted.
---@param options? RefundOptions The amount and further details.
---@return Order|nil order The order after the refund, or nil if it has been deleted.
---@return LedgerEntry entry The last entry that was written.
function Tx:refund(order, options) end

--- Waives a fee or other money that the venue kept when tickets were cancelled. The amount is recorded as a refund that
--- is owed to the customer.
---@param order Order The order, which may have any status.
---@param amount integer The maximum amount of withheld money to waive, in minor units.
---@param to? Order Another order. The waived money pays that order's balance first, and only the rest is refunded.
---@param text? string The name of the kept lines of the bill that are credited first.
---@param event? string The ID of the event whose kept lines are credited before those of other events.
---@param owed? boolean If false, what was paid outside Usher counts as refunded at once, as in a cancellation.
---@return integer waived The amount that was actually waived.
function Tx:waive(order, amount, to, text, event, owed) end

--- Ends a refund that is owed, because the customer gives it up. The venue keeps the money, on a line without taxes.
--- Plugins cannot call it.
---@param order Order The order, which may have any status.
---@param amount integer At most `order.refund_owed`.
---@param text string The name of the line, up to 60 bytes.
---@param source string The source of the line.
function Tx:waive_refund(order, amount, text, source) end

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

--- Returns the number of the ledger's newest entry, or 0.
---@return integer entry The number.
function Tx:ledger_count() end

--- Moves an order to other seats or standing places. The policy's rules check the move. A hold is priced again. In a
--- booking, only the tickets that are added, or get another event, category or type, get today's prices.
---@param order Order The order.
---@param seats SeatLike[] All places that the order has after the move.
---@param options? MoveOptions What the move bypasses, and how its tickets are priced.
---@return Order order The order after the move.
function Tx:move(order, seats, options) end

--- Gives tickets another type or place, and prices them as `change-type` does. Their codes, check-ins and answers
--- follow them. Only a plugin has this method, if it declares `move`.
---@param order Order The order.
---@param tickets { ticket: string|integer, seat?: Seat, area?: Area, type?: string }[] The code or position of each
--- ticket, and what it becomes.
---@param reason string Why the change is made, for the audit trail.
---@return Order order The order after the change.
function Tx:correct_tickets(order, tickets, reason) end

--- Returns the lines of an order's bill, oldest first. For a hold, they are a quote.
---@param order Order|string The order, or the ID of an order that has been deleted.
---@param options? { summed?: boolean, after?: integer, limit?: integer } `summed` nets each line against its credits,
--- in no particular order. Otherwise the list has whole ledger entries after `after`, until it has `limit` lines.
---@return BillLine[] lines The lines. An order in which everything is free has none.
---@return integer? after If `limit` has left lines out, the `after` that continues the list.
function Tx:bill(order, options) end

--- Computes the taxes of a booking's tickets again, and credits and charges the difference. The total changes only with
--- the rate of a tax that is added to the price. Plugins do not have this method.
---@param order Order The booking.
---@param name? string The tax that gets another rate.
---@param rate? integer That rate, in thousandths of a percent, or 0 to remove the tax. Kept fees get it too.
---@param from? integer The rate to replace, if the order has the tax at several. With 0, lines that lack it get it.
---@param events? string[] The IDs of the events whose lines change. The default is all.
---@param item? string The ID of an item that gets the rate instead of the tickets.
---@return Order order The order after the change.
function Tx:correct_tax(order, name, rate, from, events, item) end

--- Makes tickets free. They get the discount "Free ticket" instead of their other fees and discounts, and keep it when
--- they move. `tx:add_line` skips them. Plugins do not have this method.
---@param order Order A held or booked order.
---@param options { seats?: SeatLike[], newest?: boolean, undo?: boolean } Without `seats`, all tickets become free, and
--- so do the items except gift cards. `newest` takes the last of equal standing tickets. `undo` removes the discount.
---@return Order order The order after the change.
function Tx:waive_price(order, options) end

--- Records that a payment was made with another method, as a refund and a new payment for which no hook runs. Plugins
--- do not have this method.
---@param order Order The order.
---@param payment integer The payment's ledger entry, or that of a refund.
---@param amount integer How much of it had the other method.
---@param method string That method.
function Tx:correct_method(order, payment, amount, method) end

--- Returns the terms on which tickets were sold, for a new order or a move. Terms can set any price, so a plugin
--- must have `terms` in `needs.tx` to read them or to pass them.
---@param order Order The order.
---@param seats? SeatLike[] The tickets. The default is the whole order.
---@return Terms terms Their prices, fees, discounts and taxes.
function Tx:terms(order, seats) end

--- Adds a named fee or discount to a held or booked order. It is shared out among the tickets, and stays with them.
---@param order Order The order.
---@param line NewLine The line.
---@return Order order The order with its new price.
function Tx:add_line(order, line) end

--- Takes a fee or a discount off a held or booked order, with its taxes. A plugin can remove only what it
--- has added.
---@param order Order The order.
---@param line { text: string } The name of the fee or discount.
---@return Order order The order with its new price.
function Tx:remove_line(order, line) end

--- Adds an item to a held or booked order.
---@param order Order The order.
---@param item NewItem The item. The request is rejected with `TAKEN` if too few are left.
---@return Order order The order with its new price.
function Tx:add_item(order, item) end

--- Takes items off a held or booked order, and records the refund. An order that has nothing left ends. Only then does
--- the hook `cancel` or `release` run.
---@param order Order The order.
---@param selection ItemSelection The items.
---@param options? { refund_fees?: boolean, owed?: boolean, keep?: integer } As for `tx:cancel`.
---@return Order order The order after the change.
function Tx:remove_item(order, selection, options) end

--- Counts an item in all orders.
---@param id string The item's ID.
---@return integer held How many are in holds.
---@return integer booked How many are in bookings.
function Tx:item_counts(id) end

--- Exchanges seats between two orders. The policy's rules are checked for both orders. Each order keeps its ticket
--- types and is priced again for its new seats. If both orders are holds, a seat cannot move to the hold with the
--- later `first_held_at`, because the seat could then stay held beyond its time limit. Standing places can be swapped
--- too.
---@param one Order The first order.
---@param seats SeatLike[] The seats that the first order gives up.
---@param other Order The second order.
---@param other_seats SeatLike[] The seats that the second order gives up.
---@param options? { rules?: boolean, fee?: boolean } As for `tx:move`.
---@return Order one The first order after the swap.
---@return Order other The second order after the swap.
function Tx:swap(one, seats, other, other_seats, options) end

--- Transfers a held or booked order to another customer. The transfer is checked by each policy rule whose `on` field
--- lists `give`, with the new customer as `ask.customer`.
---@param order Order The order.
---@param customer string The ID of the new customer.
---@param options? { rules?: boolean } `rules = false` bypasses the rules.
---@return Order order The order after the transfer.
function Tx:give(order, customer, options) end

--- Moves some of an order's seats or standing places into a new order, without freeing them in between. The price and
--- the payments are divided between the two orders. If the order is a hold, both orders are then priced again. The
--- split is checked by each policy rule whose `on` field lists `split`.
---@param order Order The order to split.
---@param seats SeatLike[] The places for the new order.
---@param options? { rules?: boolean, hook?: boolean } `rules = false` bypasses the rules, and `hook = false` skips the
--- hook `split`.
---@return Order order The new order.
function Tx:split(order, seats, options) end

--- Changes an order's price or metadata. The difference between the new price and the calculated price becomes a
--- separate line of the bill, which stays when the order moves to other seats.
---@param order Order The order.
---@param changes { metadata?: string, price?: integer } The new metadata as JSON text, and the new price (0 or more).
---@return Order order The order after the change.
function Tx:amend(order, changes) end

--- Replaces an order's contact details. The commands `give` and `forget` erase the contact details.
---@param order Order The order.
---@param contact Contact|nil The details, or nil to erase them.
---@return Order order The order after the change.
function Tx:set_contact(order, contact) end

--- Replaces the buyer's answers to checkout questions, which are stored with the order. A ticket keeps its answers when
--- it is moved or split off. The commands `give` and `forget` erase all answers.
---@param order Order The order.
---@param answers table|nil The buyer's answers to the questions about the whole order, at most 64 KB as JSON. Nil keeps
--- the stored answers, and `{}` erases them.
---@param ticket_answers? (table|false)[] The buyer's answers for each ticket, in the format of `order.ticket_answers`,
--- at most 64 KB as JSON. Nil keeps the stored answers, and `{}` erases them.
---@return Order order The order after the change.
function Tx:set_answers(order, answers, ticket_answers) end

--- Returns an optional field of a stored order. This method is intended for the built-in commands.
---@param order Order The order.
---@param name string The field's name, such as `check_ins`.
---@return any value The field's rows.
function Tx:order_field(order, name) end

--- Replaces an optional field of a stored order. This method is intended for the built-in commands.
---@param order Order The order.
---@param name string The field's name.
---@param value any The field's rows, or nil to delete it.
---@return Order order The order after the change.
function Tx:set_order_field(order, name, value) end

--- Finds the ticket that a code identifies. If an order was booked while the cluster was below feature level 3, the
--- order's ID also works as a code for all of its tickets, until the order is given away or reissued.
---@param code string A ticket's code as it was typed, or an order's ID.
---@return Order|nil order The order that has the ticket. The ticket is valid only if that order is booked.
---@return integer|string|nil position The ticket's position in `order.tickets`, or nil if `code` is an order's ID. If
--- the first result is nil, this result is the reason: `"void"`, `"unknown"` or `"order_id"`. `"order_id"` means that
--- `code` is the ID of an order whose tickets must be identified by their own codes.
function Tx:ticket(code) end

--- Gives all tickets of a booked order new codes, and voids the old ones.
---@param order Order The order.
---@return Order order The same order.
function Tx:reissue(order) end

--- Creates a signed key for the link `/orders/ID#KEY`. Any browser that opens the link can act in the shop as the guest
--- whose ID is `customer`. The key does not expire, so send it only to that guest.
---@param customer string The guest's customer ID.
---@return string|nil key The key, or nil if the customer is not a guest.
function Tx:guest_key(customer) end

--- Derives a value from `text` and the secret key that protects the cluster's ticket codes. Use the value as a
--- signature or a secret seed. Every node derives the same value from the same text. Each plugin gets its own values.
---@param text string Start it with a name for its purpose, so that two uses never share a value.
---@return string bytes 32 bytes.
function Tx:derive(text) end

--- Withdraws seats or standing places from sale.
---@param seats SeatLike[] The seats to block.
---@param reason? string The reason, which is stored with each numbered seat.
function Tx:block(seats, reason) end

--- Puts blocked seats back on sale.
---@param seats SeatLike[] The seats to unblock.
function Tx:unblock(seats) end

--- Finds the best adjacent free seats, or else seats at one table, that every rule allows and that have a price. The
--- method does not reserve the seats.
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
--- For a seat, the method returns up to 16 free blocks of adjacent seats in the same category, nearest first.
---
--- For an area, the method returns other areas of the event that have room for `count` more people. Areas of the same
--- category come first, ordered by how close they are to the given area in the chart's list of areas. The search
--- examines at most a few hundred areas.
---@param seat Seat|Area The starting point.
---@param count integer The number of seats or standing tickets needed.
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

--- Builds a seating chart without storing it.
---@param plan { rows: table[], areas: table[] } As for `tx:chart_put`.
---@param with_plan? boolean Whether to return the second result.
---@return string encoded The chart's bytes, which `tx:chart_put` accepts in place of a plan.
---@return table|nil plan What `tx:chart_plan` would return for the chart.
function Tx:chart_encode(plan, with_plan) end

--- Returns the full contents of a seating chart.
---@param id string The chart's ID.
---@return { rows: table[], areas: table[] }|nil plan The rows and areas, or nil if the chart does not exist.
function Tx:chart_plan(id) end

--- Removes a seating chart that no event uses.
---@param id string The chart's ID.
function Tx:chart_remove(id) end

--- Switches an event to another seating chart. Occupied seats are matched by alias, then by section, row and number,
--- and then by label. If an occupied seat has no match in the new chart, it is listed in `lost` and nothing changes.
--- After the switch, look up the event's seat, row, area and `Place` objects again. Using an object from before the
--- switch raises an error, unless the new chart has the same label or name at the same position. Changing `chart` with
--- `tx:event_set` invalidates these objects too.
---@param event Event The event.
---@param chart string The ID of the new chart.
---@param places? table<string, string> New labels of seats and names of areas by the old ones, which take precedence.
---@return { kept: integer, moved: table[], renamed: table[], lost: table[], recategorized: table[] }|nil changes `kept`
--- counts the occupied seats that keep their label, row and section. The lists contain the affected seats, each as
--- `{ seat, to, order, customer }`.
function Tx:event_rechart(event, chart, places) end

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

--- Removes an event. The call fails if the event has held or booked orders.
---@param event Event The event.
function Tx:event_remove(event) end

--- Restores an order that was cancelled because its event was removed or called off. The order's unpaid refunds are
--- cancelled. The `take` and `booked` hooks run, but cannot reject the change.
---@param order Order The order. If it has not ended, only its payments change.
---@param event Event|true|nil The event, added again if it was removed. With nil, only the payments change.
--- `true` restores an order that has only items.
---@param kept integer By how much the cancellation raised the fees that the venue keeps.
---@param options? { at?: integer, held_until?: integer, unpaid?: boolean, add_places?: function, pay_again?: function }
--- `at` is the time of the cancellation. Refunds from before it stay owed. `held_until` is the expiry time of an order
--- that was a hold. With `unpaid`, a remaining balance does not count as paid outside Usher. `add_places` adds tickets
--- to the order, without a payment or refund of its own. `pay_again` repeats the payments that were refunded at once.
--- It receives the ledger entries of these refunds, whose `amount` lacks what has been undone.
--- A further option, `undone`, lists earlier cancellations as `{ event, at, kept }`. This one has refunded their fees,
--- and they have been undone since, so those fees are not kept again. The cancellation's ledger entries come
--- after the number `after`, and up to `last`. These two options tell other refunds of the same millisecond apart.
function Tx:reinstate(order, event, kept, options) end

--- A job that `tx:hold_jobs` has held.
---@class HeldJob
---@field queue string The job's queue.
---@field id string The job's ID.
---@field entry? integer The ledger entry of an owed refund, if that entry's `refund` hook added the job.

--- Calls a function, and delays the jobs that it and its hooks add. The `key` of such a job matches only those of jobs
--- that are held until the same time. This method is intended for the built-in commands.
---@param until_ms integer No job is due before this time.
---@param f function The function to call.
---@param ... any Its arguments.
---@return HeldJob[] jobs The jobs that were added, including any that `tx:attempt` has undone.
function Tx:hold_jobs(until_ms, f, ...) end

--- Stores the identities of a booking's tickets in its field `tickets`. This method is intended for the built-in
--- commands.
---@param order Order The order.
function Tx:pin_tickets(order) end

--- If `seats` names a ticket, makes these tickets the order's last, which are those that `tx:move` changes.
---@param order Order The order.
---@param seats SeatLike[] The tickets.
function Tx:put_last(order, seats) end

--- Calls a function that records a payment. If the order lost tickets in a cancellation that can still be undone, the
--- resulting refunds and mails wait with those of the cancellation. Only plugins that declare `pay` have this method.
--- Use it in a command, not in a hook.
---@param order_id string The order's ID.
---@param f fun() The function to call.
function Tx:await_undo(order_id, f) end

--- Records that the venue keeps the money for a ticket that a plugin is about to cancel, for example to resell it. The
--- ticket's vouchers stay used. Calling off the ticket's event refunds the deposit and frees them, and calling off
--- another event of the order does not. Usher also refunds it if the plugin is removed, or is disabled once the event
--- has started. Only plugins that declare `waive` have the three methods for deposits.
---@param order Order The order, which still has the ticket.
---@param name string Identifies the deposit among those of the order, in at most 64 bytes.
---@param event Event The ticket's event.
---@param amount integer The refund if the event is called off.
function Tx:deposit(order, name, event, amount) end

--- Returns the state of a deposit.
---@param order_id string The order's ID.
---@param name string The deposit's name.
---@return "kept"|"refunded"|"suspended"|nil status It is `"suspended"` while `restore-event` can bring the event back,
--- and nil if there is no such deposit.
function Tx:deposit_status(order_id, name) end

--- Deletes a deposit, and frees its vouchers. No money moves.
---@param order_id string The order's ID.
---@param name string The deposit's name.
---@param heir? Order The order without codes in which the ticket comes back. It takes over the codes and their uses,
--- and gets the notice `restored`, which a plugin can reject.
function Tx:end_deposit(order_id, name, heir) end

--- Deletes an order that has ended.
---@param order Order The order.
function Tx:order_drop(order) end

--- Deletes orders with their ledger entries, without hooks. Use `usher retire` instead, which keeps their totals.
---@param ids string[] The orders' IDs. Orders between which money has moved must be given together.
function Tx:retire(ids) end

--- Declares a time correct, and sets the cluster's time back if it is later. Use the command `cluster-time` instead.
---@param ms integer The time, in ms since 1970.
function Tx:set_time(ms) end

--- Returns what a ledger entry adds to a report.
---@param entry integer The entry's number.
---@param report string `takings`, `sales`, `tax` or `owed`.
---@return table[] rows Each has the fields by which the report can be grouped, and its sums.
function Tx:report_rows(entry, report) end

--- Anonymizes a customer: replaces the customer's ID in all orders and deletes the metadata of those orders.
---@param customer string The customer's ID.
---@param replacement? string The ID to use instead. The default is a random ID.
---@return string replacement The ID that was used.
---@return integer orders The number of orders that were changed.
function Tx:forget(customer, replacement) end

--- Deletes the metadata, contact details, answers and ticket data of one order in any status.
---@param id string The order's ID.
---@param customer string The order's customer from now on, which may be its current one.
function Tx:forget_order(id, customer) end

--- Calls the `forget` hooks, so that the policy and the plugins can anonymize the customer in their own data.
---@param customer string The customer's ID.
---@param replacement string The ID to use instead.
---@return boolean found Whether any hook found data about the customer.
function Tx:forget_kept(customer, replacement) end

--- Returns the deployment record of a policy version.
---@param version integer The policy version.
---@return PolicyRecord|nil record The record, or nil if there is no such version.
function Tx:policy_record(version) end

--- Returns why a policy version cannot be loaded.
---@param version integer The policy version.
---@return string|nil problem Such as "is no longer stored", or nil if it loads.
function Tx:policy_load_error(version) end

--- Reads all orders for the upgrade check, which takes too long for any other request.
---@return { open_orders: table<integer, integer>, has_joint_orders: boolean } usage The number of held and booked
--- orders by policy version, and whether an order from before the upgrade has several events.
function Tx:policy_usage() end

--- Returns the source files of a policy version.
---@param version integer The policy version.
---@return table<string, string>|nil files The text of each file by name, or nil if the version is not stored.
function Tx:policy_files(version) end

--- Returns the source files of the default policy: `policy.lua`, and the Lua modules that define the built-in commands.
---@return table<string, string> files The text of each file by name.
function Tx:policy_default() end

--- Returns the `complete` function of a transaction command's argument or option. `tx:completion` fails with `NOPERM`
--- if the user may not run the command.
---@param command string The command's name.
---@param argument string The name of the argument or option.
---@return nil|fun(tx: Tx, prefix: string): string[] complete The function, or nil if there is none.
function Tx:completion(command, argument) end

--- Returns the commands that guests can run through a form in the shop. The command `guest-forms` builds the forms from
--- this list.
---@return table[] commands For each command, its `guest` declaration, and its `definition` as `commands` lists it.
function Tx:guest_forms() end

--- Rejects the request if a dry run of another command is rejected, with that rejection. The calling command starts
--- again after the dry run, so it calls this early, and only once.
---@param ... string The words of the command line.
function Tx:need_possible(...) end

--- Returns the command with this name, if the policy defines it or it is wrapped.
---@param name string The command's name.
---@return function? run Its function `run`.
---@return table<string, true>? takes The names of its arguments and options.
function Tx:replacement(name) end

--- Parses a command line, or rejects the request.
---@param ... string The words of the command line.
---@return table req What the command's function `run` would get.
function Tx:parse(...) end

--- Calls a function of a built-in module with `tx` and the given strings, and returns the strings that it returns. The
--- function must not use the state, because a long call runs on a worker thread, with an empty store. The calling
--- command then starts again.
---@param module string The module's name, as for `require`.
---@param name string The function's name.
---@param ... string The arguments after `tx`.
---@return string ... The results.
function Tx:compute(module, name, ...) end

--- Returns false at first. If the request or its hooks then exceed the budget or the limit of jobs, the command starts
--- again, and this returns true. A command can so stay atomic at every size that fits, and work in steps beyond.
---@return boolean is_too_large Whether the first try has failed.
function Tx:is_too_large() end

--- Calls `f` and undoes its changes. The call counts neither for the instructions nor for the limit of jobs.
---@param f function The work to measure.
---@return number share How much it took of the scarcer of the two, from 0 to 1. It is 0 if `f` has failed.
function Tx:cost_of(f) end

--- Calls `f`, and returns what its ledger entries mean for the till.
---@param f function The work.
---@return string settlement The JSON of a Settlement, or "" if no money is involved.
function Tx:settlement_of(f) end

--- Lists the different values that events have in an attribute, including events that the user may not see.
---@param name string The attribute.
---@param limit integer The maximum number of values, at least 1.
---@return string[] values As JSON, and unsorted.
function Tx:attribute_values(name, limit) end

--- Reads a page of the feed. It is rejected in a command that writes.
---@param cursor string|nil The `cursor` of the previous page.
---@param limit integer The maximum number of changes, from 1 to 1,000.
---@return table page The response of `feed`.
function Tx:feed(cursor, limit) end

--- Looks up keys in the index that src/store/indexes.h describes.
---@param prefix string What the keys begin with.
---@param subject string For example, a waiting customer.
---@return string[] keys Unsorted, and possibly with a few others that have the prefix.
function Tx:keys_about(prefix, subject) end

--- Returns a chart as an argument for `tx:compute`.
---@param id string The chart's ID.
---@return string? encoded Nil if there is no such chart.
function Tx:chart_encoded(id) end

--- Returns who has each seat, as an argument for `tx:compute`.
---@param event Event The event.
---@return string packed For each seat, "<c1s2" of `string.pack`: "o" and the order's ID, "b" and the reason of a block,
--- or "f" and nothing.
function Tx:occupants(event) end

--- Like `tx:event_rechart`, for seats that `tx:compute` has found. It rejects the loss of an occupied seat.
---@param event Event The event.
---@param chart string The ID of the new chart.
---@param places table<string, string> New names of areas by the old ones.
---@param numbers string For each old seat, "<I4" of `string.pack`: the position of its new seat in the chart, from 1,
--- or 0 to match it as usual.
function Tx:event_reseat(event, chart, places, numbers) end

--- Like `tx:set`, for a value that `tx:compute` has encoded.
---@param key string The key.
---@param text string The value as JSON.
function Tx:set_json(key, text) end

--- Adds to the budget of a change that cannot be divided. The time limit stays.
---@param instructions integer In proportion to the size of the change.
function Tx:allow(instructions) end

--- Compiles the files and deploys them as the next policy version. The call fails with `CONFLICT` if an event uses a
--- ruleset that the new policy does not define.
---@param files table<string, string> The text of each file by name.
---@param author? string The name to record as the author.
---@param restored? integer For a rollback, the version that the files come from.
---@param inspect? fun(policy: table) Receives the loaded policy before it is stored.
---@return integer version The new version.
function Tx:policy_put(files, author, restored, inspect) end

--- Builds the response of the `seats` command.
---@param event Event The event.
---@param full? boolean Whether to describe every seat, as `seats --full` does.
---@param own? string A JSON list of seat labels, which becomes the field `own` of the response.
---@return any response A value for the command to return.
function Tx:seats_view(event, full, own) end
