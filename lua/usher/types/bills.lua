---@meta
--- LuaCATS annotations for the bills of orders.
--- Editors read them, and docs/reference/lua-api.md is generated from them.

--- A tax on one line of a bill.
---@class BillTax
---@field name string The text of the charge, such as `"VAT"`.
---@field percent? number The rate. A fixed tax has none.
---@field included boolean Whether the advertised price included the tax.
---@field base integer The amount that is taxed.
---@field amount integer The tax.

--- One line of an order's bill. In a credit, the count and all amounts have the opposite sign.
---@class BillLine
---@field kind "ticket"|"item"|"fee"|"discount" What the line is for.
---@field text? string The name of an item, fee or discount. `"adjustment"` is the change made by `tx:amend`, and
--- `"retained"` is an amount that the venue kept of cancelled tickets.
---@field event? string The ID of the event under which the line is reported.
---@field seat? string The seat or standing area of the line's ticket.
---@field category? string The category of that seat.
---@field type? string The type of that ticket.
---@field item? string The ID of the line's item.
---@field source string `"price-list"`, `"policy"`, `"code"`, `"plugin:NAME"` or `"staff:NAME"`.
---@field count integer The number of tickets or items. It is 0 if only their amount has changed.
---@field net integer The amount without taxes.
---@field gross integer The amount with taxes.
---@field taxes BillTax[] The taxes, whose amounts add up to `gross - net`.
---@field refundable boolean Whether a cancellation by the customer refunds the line.
---@field credit? boolean The line takes back all or part of an earlier one.
---@field kept? boolean The venue kept this amount when tickets or items were cancelled.
---@field liability? boolean The amount is no revenue, because it is owed to the buyer until it is spent.
---@field unmarked? boolean The line is an added percentage whose charge does not say whether it is a tax.
---@field entry? integer The ledger entry that added the line. The lines of a hold have none.
---@field at? integer The time of that entry.
---@field opening? boolean The line restates a sale from before feature level 4.

--- A fee, discount or tax in `Terms`. Its other fields are internal.
---@class TermsCharge
---@field text string The name on the bill.
---@field source string As in a `BillLine`, but it is empty for the policy.

--- The terms on which tickets were sold. The value can be stored with `tx:set`.
---@class Terms
<<<<<<< Updated upstream
---@field tickets { price: integer, shares: integer[] }[] Each ticket's price, and its shares of the charges.
---@field charges table[] The fees, discounts and taxes, in an internal form.
---@field total integer What the tickets cost with their charges. It is ignored when the terms are used.
=======
---@field tickets { price: integer, shares: integer[] }[] Each ticket's price, and its shares of the charges. A share is
--- two numbers: a position in `charges`, and an amount.
---@field charges TermsCharge[] The fees, discounts and taxes.
>>>>>>> Stashed changes
---@field rest integer What a whole order costs beyond its tickets and their charges.
---@field recompute? boolean Set this after you change a `price`, so that the charges follow it.

--- The argument of `tx:add_line`.
---@class NewLine: Closed
---@field text string The name on the bill, up to 60 bytes.
---@field amount integer A fee, or a discount if it is negative. It includes the taxes of the tickets.
---@field seats? SeatLike[] The tickets that share the amount. The default is all.
---@field refundable? boolean False if the venue keeps a fee when its ticket is cancelled.
---@field source? string Who adds the line. The default is `"policy"`. In a plugin, it is always `"plugin:NAME"`.
---@field replace? boolean Whether the line replaces the earlier ones with this text and source, instead of adding to
--- them. `amount` may then be 0.
