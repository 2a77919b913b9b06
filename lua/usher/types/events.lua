---@meta
--- LuaCATS annotations for events, seats and standing areas.
--- Editors read them, and docs/reference/lua-api.md is generated from them.

--- How many of an event's numbered seats are free, held, booked and blocked.
---@class Counts
---@field free integer Seats that are available.
---@field held integer Seats in holds.
---@field booked integer Seats in bookings.
---@field blocked integer Seats that an operator has withdrawn from sale.

--- An event for which tickets are sold, such as a performance or one leg of a train journey.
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

--- Finds a seat label that differs from `label` by a single typo, for a "did you mean" hint.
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

--- Picks one representative place for each category, for example to look up its price. The representative is the
--- category's first free seat. If no seat is free, the representative is the category's first seat. If a category
--- has no seats, the representative is one of its standing areas.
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
---@field blocked integer The number of blocked places.
---@field free integer The number of free places. It is negative if the area is overbooked.
---@field overbook boolean Whether a rule of the event may let the area exceed its capacity.
---@field event Event The event that the area belongs to.
