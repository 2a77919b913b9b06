/* English messages of the customer search and the page of a customer. */
export default {
    "find": "Find a customer or an order",
    "search-help": "Search all events by name, email address, phone number, seat, code, customer ID or order ID.",
    "found": { one: "{count} order found.", other: "{count} orders found." },
    "none-found": "No orders found.",
    "customer": "Customer",
    "event": "Event",
    "seats": "Seats",
    "status": "Status",
    "price": "Price",
    "event-removed": "Removed event",
    "due": "{amount} due",
    "owed": "{amount} to refund",
    "orders": { one: "{count} order", other: "{count} orders" },
    "too-many": "There are more orders than this page can list. Several people may share this customer ID, so it cannot be "
        + "erased here.",
    "resend": "Resend tickets",
    "resent": "The mail is on its way.",
    "forget": "Erase personal data",
    "forget-question": "Erase {name}?",
    "forget-text": {
        one: "The name, contact details and answers are erased from {count} order. Its seats and payments remain. This cannot "
            + "be undone.",
        other: "The name, contact details and answers are erased from {count} orders. Their seats and payments remain. This "
            + "cannot be undone.",
    },
    "forget-live": {
        one: "{count} order still has seats. You will no longer be able to find it by name, or to contact the customer.",
        other: "{count} orders still have seats. You will no longer be able to find them by name, or to contact the customer.",
    },
    "forget-confirm": "Erase",
    "erased": "The customer's personal data was erased.",
    "no-seats": "Items only",
};
