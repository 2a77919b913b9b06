/* Printable tickets for one order or for a whole event. The QR code holds the order's URL, as on the buyer's own ticket. */
import { h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { staffUrl } from "../parts/go.js";
import { runCommand, fetchAll, fetchEvent } from "../data/ask.js";
import { fetchQrCode } from "../data/code.js";
import { dateAndTime, nameOf, placeNames, placesOf, startOf, titleOf } from "../data/words.js";

/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../data/ask.js").Event} Event */

const CODES_AT_ONCE = 6;

/** @param {Order} order @param {Event} event @param {string} venue @param {string|null} code */
function ticket(order, event, venue, code) {
    const places = placesOf(order, event.event);
    return h("article", { class: "ticket" }, h("div", null, h("p", { class: "small" }, venue),
        h("h2", null, h("bdi", null, titleOf(event))),
        h("p", { class: "when" }, dateAndTime(startOf(event))),
        h("p", { class: "seats" }, placeNames(places)),
        h("p", { class: "small" }, h("bdi", null, nameOf(order)), order.price > 0 && ` · ${money(order.price, order.currency)}`)),
    h("figure", null, code ? h("img", { src: code, alt: "Ticket QR code", width: 120, height: 120 }) : null,
        h("figcaption", { class: "id" }, order.order)));
}

/** @param {import("../staff.js").Context} context */
export async function open({ query, venue }) {
    const one = query.get("order"), all = query.get("event");
    /** @type {Order[]} */
    const orders = one ? [await runCommand("order", { order: one })]
        : await fetchAll("orders", { event: all ?? "", status: "booked" });
    const ids = all ? [all] : [...new Set(orders.flatMap((order) => order.seats.map((place) => place.event)))];
    const events = await Promise.all(ids.map(fetchEvent));
    const sheets = [];
    for (let i = 0; i < orders.length; i += CODES_AT_ONCE) {
        const some = orders.slice(i, i + CODES_AT_ONCE), codes = await Promise.all(some.map((order) => fetchQrCode(order.order)));
        for (const [k, order] of some.entries()) {
            for (const event of events) {
                if (placesOf(order, event.event).length > 0) sheets.push(ticket(order, event, venue, codes[k]));
            }
        }
    }
    const back = all ? staffUrl("events", all, "list") : staffUrl("orders", one ?? "");
    return { title: "Tickets", element: h("div", { class: "stack" }, h("div", { class: "apart no-print" },
        h("h1", null, "Tickets"),
        h("div", { class: "line" }, h("a", { class: "button", href: back }, "Back"),
            h("button", { class: "primary", onclick: () => window.print() }, "Print"))),
    sheets.length > 0 ? h("div", { class: "tickets" }, sheets)
        : h("p", { class: "card empty" }, "No tickets have been sold yet.")) };
}
