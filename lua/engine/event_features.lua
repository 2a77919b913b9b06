--- Calls what the features add to the life of an event. Their files are loaded when they are first needed.
local feature_files = require "base.feature_files"

--- What a feature's file `event.lua` returns. A function that rejects the request undoes the whole change.
---@class EventFeature: EventChangeHooks, ProductionLookup, EventRemovalHooks, OrderRemovalHooks
---@field order? number Lower numbers come first, and features without one last.

--- Adding, showing and changing an event.
---@class EventChangeHooks
---@field added? fun(tx: Tx, event: Event) Follows `add-event`.
---@field describe? fun(tx: Tx, event: Event, response: table) Adds to the response of `event`.
--- `set-event` calls it with the ruleset and currency before it changes anything, and later with valid attributes.
---@field check_change? fun(tx: Tx, event: Event, change: { ruleset?: string, currency?: string, attributes?: string })
---@field changed? fun(tx: Tx, event: Event) The command `set-event` calls it, and `tx:event_set` does not.
---@field rescheduled? fun(tx: Tx, event: Event, previous: integer?, req: table) `set-event` has changed the start.
--- Adds to the `notes` of `add-event` and `set-event`.
---@field warn? fun(tx: Tx, event: Event, notes: string[])
---@field chart_removed? fun(tx: Tx, chart: string)
---@field check_opening? fun(tx: Tx, event: Event)

---@class ProductionLookup
--- Returns the ID and the dates of the event's production, if it has one.
---@field production_dates? fun(tx: Tx, event: Event): string?, Event[]?
---@field production_id? fun(tx: Tx, event_id: string): string? The event may have been removed.
---@field production? fun(tx: Tx, id: string): { title: string }?

--- Cancelling, removing and restoring an event. A function that returns false needs another transaction.
---@class EventRemovalHooks
--- Returns a page of the live orders that belong to the event without a seat there, and the cursor of the next.
---@field seatless_orders? fun(tx: Tx, event: Event, after?: string): Order[], string?
---@field all_seatless_orders? fun(tx: Tx, event: Event): Order[]
---@field suspend? fun(tx: Tx, removal: Removal) Keeps what `drop_queues` deletes, while the event can be restored.
---@field resume? fun(tx: Tx, removal: Removal)
---@field drop_queues? fun(tx: Tx, event: Event): boolean The event is being cancelled or removed.
---@field drop_records? fun(tx: Tx, event: Event): boolean The event is being removed.
---@field removing? fun(tx: Tx, event: Event): function? The result is called when the event has gone.
---@field recreated? fun(tx: Tx, event: Event) `restore-event` has added it again, still without its orders.

--- What happens to each order meanwhile. A feature notes in `part` what it needs for the undo. The function that one
--- of these returns is called after the step.
---@class OrderRemovalHooks
---@field cancelling_order? fun(tx: Tx, order: Order, part: RemovalPart, cancelling: OrderCancelling): function?
--- Directly precedes the cancellation, so that its jobs are held too.
---@field end_payments? fun(tx: Tx, order: Order, part: RemovalPart, removal?: Removal)
---@field refunding_deposit? fun(tx: Tx, order: Order, part: RemovalPart): function?
---@field restoring_order? fun(tx: Tx, order: Order, part: RemovalPart): function? Encloses all of the steps below.
--- Encloses tx:reinstate. For a deposit, the result is not called.
---@field reinstating? fun(tx: Tx, order: Order, part: RemovalPart, event?: Event): function?
--- Returns a function that calls `move`, which gives the order its seats back.
---@field wrap_move? fun(order: Order, part: RemovalPart, move: function): function
--- Pays `amount` again if the refund `entry` went to the feature's own means of payment.
---@field pay_again? fun(tx: Tx, order: Order, part: RemovalPart, entry: table, amount: integer)
---@field reopen_payments? fun(tx: Tx, order: Order, part: RemovalPart)
---@field accept_late_payments? fun(tx: Tx, order: Order, part: RemovalPart, removal: Removal) Its jobs are not dropped.

---@class OrderCancelling
---@field removal? Removal The event's record, if its cancellation can be undone.
---@field is_undoable boolean It is also true if a customer cancels a whole booking, which has no `removal`.
---@field loses_all_tickets boolean

return feature_files.caller "event"
