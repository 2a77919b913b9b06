/* Messages that both the shop and the box office use. */
export default {
    "map": "Seat map",
    "row": "Row {row}",
    "seat-in-row": { one: "Row {row}, seat {seat}", other: "Row {row}, seats {seat}" },
    "table": "Table {table}",
    "seat-at-table": { one: "{table}, seat {seat}", other: "{table}, seats {seat}" },
    "stage": "Stage",
    // The screen of a cinema.
    "screen": "Screen",
    "zoom-in": "Zoom in",
    "zoom-out": "Zoom out",
    "zoom-all": "Show all seats",
    "line-adjustment": "Adjustment",
    "line-cancellation-fee": "Cancellation fee",
    "line-change-fee": "Change fee",
    "line-non-refundable-difference": "Non-refundable difference",
    "line-free-ticket": "Free ticket",
    "line-retained": "Kept on cancellation",
    "line-booking-fee": "Booking fee",
    "line-vat": "VAT",
    // A banner on every page of a staging copy.
    "staging-copy": "This is a copy for testing. Its tickets are not valid.",
};
