/* The texts for choosing single tickets of an order. */
export default {
    en: {
        "scan": "Scan the ticket that comes back, or type its code",
        "select": "Select",
        "list": "Choose standing tickets by their codes",
        "used": "checked in",
        "selected": "Selected: {ticket}",
        "not-here": "This order has no valid ticket with this code for this date.",
        "void": "These tickets will no longer admit:",
    },
};
