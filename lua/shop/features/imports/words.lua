--- What the reports of imports say.
local text = require("base.labels").catalog("imports", {
    bookings = "Bookings",
    tickets = "Tickets",
    gift_cards = "Gift cards",
    order_total = "Total of the order",
    zone = "Time zone",
    others_field = "Rows of unknown events",
    missing_field = "Earlier entries that this file lacks",
    in_file = "{unit} in the file",
    in_usher = "{unit} imported so far",
    added = "New entries",
    changed = "Changed",
    moved = "Moved to another date",
    elsewhere = "Also valid on another date",
    elsewhere_field = "The same ticket on another date",
    elsewhere_note = "This barcode was imported for event {event}, which the file lacks. If the ticket has moved, set "
        .. "elsewhere=remove. If it is valid on both dates, set elsewhere=keep.",
    becomes = "{before}. The file has: {after}",
    other_source = "it belongs to the source “{source}”",
    barcode_count = "The row has {count} barcodes, but the number of its tickets is {tickets}.",
    removed = "Removed",
    same = "Unchanged",
    kept = "Kept as they are in Usher",
    rejected = "Rejected",
    left_out = "Ended, unpaid or empty",
    missing = "Imported before, and not in this file",
    kept_line = "Kept as it is: {reason}",
    rejected_line = "Not imported: {reason}",
    difference = "{kind}: order {order}",
    pair = "{first}: {second}",
    of_order = "order {order}: {reason}",
    used = { "{message}", may_use = "" },
    at_door = { "{message}", may_use = "" },
    called_off = { "{message}", may_use = "" },
    TAKEN = "{message}",
    missing_note = "Entries of earlier imports that this file lacks: {missing}. They stay valid. With missing=remove, "
        .. "they all stop being valid. Choose that only for a newer export of the list that had them all.",
    twice = "Line {line} has the same entry.",
    other_person = "Line {line} has “{id}” too, with another name or address. Give each person their own number. "
        .. "If the column is not the number, ignore it.",
    buyers_field = "Orders with several names",
    other_buyer = "Line {line} has this order number with another buyer. If the rows are one order, set buyers=first. "
        .. "If the column is not the order number, ignore it.",
    other_event = "The row says “{text}”, which is not event {event}. Let the file name the events, ignore the "
        .. "column, or leave out such rows with others=skip.",
    seat_twice = "Line {line} has the seat {seat} too.",
    barcode_twice = "Line {line} has this barcode too.",
    no_event = "Say which event the file is for: set event=ID.",
    unknown_event = "No event, or more than one, matches “{text}”. Say which it means, or leave such rows out "
        .. "with others=skip.",
    same_start = "“{text}” matches no single event, but {event} starts at that time. Say which event it means. If "
        .. "Usher lacks this show, set others=skip-all.",
    skipped_event = "Rows of “{text}” that are left out: {count}.",
    unknown_place = "No seat or area of event {event}, or more than one, is called “{text}”.",
    no_place = "The row names no seat or area of event {event}. Choose the column that has them.",
    bad_amount = { "{message}", may_use = "{currency} {text}" },
    bad_time = "{date}: {message}",
    quantity = "The quantity {quantity} does not match the seats.",
    no_price = "The row has no price. Choose its column, or for free tickets set price=0.",
    negative = "The amount is negative. Mark a refund by its status.",
    partly_ended = "Only the order’s total is known, and a part of the order is cancelled. Choose a column with "
        .. "each price.",
    other_currency = "The currency {currency} is not that of the event.",
    no_currency = "Say which currency the amounts have, as in currency=EUR.",
    no_balance = "The card has no balance.",
    future = "The sale is dated in the future. Is that the date of the event?",
    bad_email = "The email address is invalid, and is left out.",
    without_currency = "The event has no currency, so its prices are whole numbers without one.",
    no_barcodes = "Tickets without a barcode: {count}. The door needs a name or a seat for them.",
    guessable_barcodes = "Barcodes that are easy to guess: {count}. Someone could print another buyer’s ticket, so "
        .. "check names if a ticket is already used, or reissue these tickets.",
    guessable_cards = "Codes that are easy to guess: {count}. These cards work only at the counter, which can "
        .. "exchange them.",
    owed = "Still owed",
    owing_field = "What is still owed",
    owing = "The row has {owed} outstanding. Set owing=per-row if that is a part of its price, owing=per-order if it "
        .. "is for the whole order, owing=on-top if the price is only what was paid, or owing=skip to leave out such "
        .. "rows.",
    large_debt = "The order owes more than its tickets cost.",
    other_debt = "The order owes different amounts, or is for several events. Give each row its own share.",
    scan_field = "What a scanner reads, if more than the barcode, as in */t/{barcode}?*",
    bad_form = "Write the scan with {barcode} in it once. A * at either end, beside other text, stands for any "
        .. "text, and {8} for eight characters.",
    pin_cards = "Cards with a PIN: {count}. Usher has no PINs, so they work only at the counter, which can "
        .. "exchange them.",
    valid = "{unit} that are valid",
})

return { text = text }
