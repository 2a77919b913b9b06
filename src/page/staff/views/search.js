/* The order search. It finds orders by name, email address, customer ID, seat or order ID. */
import { Problem } from "../../shared/api.js";
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { runCommand, fetchAll } from "../data/ask.js";
import { day, isToday, emailOf, nameOf, placeNames, startOf, STATUS, ticketOf, titleOf } from "../data/words.js";
import { staffUrl } from "../parts/go.js";
import { errorBox } from "../parts/problem.js";
import { tableRow, dataTable } from "../parts/table.js";

/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../data/ask.js").Event} Event */

const EVENTS_MAX = 12, SHOWN_MAX = 100;
const ID = /^[^\s:*=/,-][^\s:*=/,]{0,127}$/;

/** Resolves to `fallback` if a lookup fails because the ID is unknown or malformed.
 * @template T @param {Promise<T>} lookup @param {T} fallback */
const orDefault = (lookup, fallback) => lookup.catch((problem) => {
    if (problem instanceof Problem && ["NOTFOUND", "BADARG"].includes(problem.code)) return fallback;
    throw problem;
});

/** Returns the events whose orders are searched: today's events first, and then those closest in time.
 * @param {Event[]} events */
function nearestEvents(events) {
    const now = Date.now(), distance = (/** @type {Event} */ event) => Math.abs((startOf(event)?.getTime() ?? now) - now);
    return [...events].sort((a, b) => Number(isToday(b)) - Number(isToday(a)) || distance(a) - distance(b)).slice(0, EVENTS_MAX);
}

/** Returns the orders that match a search text. IDs are looked up directly, while names, email addresses and seats are matched
 * only in the nearest events.
 * @param {string} text @param {Event[]} events @returns {Promise<Order[]>} */
async function search(text, events) {
    const wanted = text.toLocaleLowerCase(), id = ID.test(text), ticket = ticketOf(text);
    const [byId, byCustomer, ...lists] = await Promise.all([
        ID.test(ticket) ? orDefault(runCommand("order", { order: ticket }).then((order) => [order]), []) : [],
        id ? orDefault(fetchAll("orders", { customer: text }, 1000), []) : [],
        ...nearestEvents(events).map((event) => fetchAll("orders", { event: event.event, status: "live" })),
    ]);
    const matches = (/** @type {Order} */ order) => [nameOf(order), emailOf(order),
        order.customer].some((one) => one.toLocaleLowerCase().includes(wanted))
        || order.seats.some((place) => place.seat.toLocaleLowerCase() === wanted);
    /** @type {Map<string, Order>} */
    const found = new Map();
    for (const order of [...byId, ...byCustomer, ...lists.flat().filter(matches)]) found.set(order.order, order);
    return [...found.values()];
}

/** @type {import("../parts/table.js").Column[]} */
const COLUMNS = [["Name"], ["Event"], ["Seats"], ["Status", "wide"], ["Price", "number wide"], ["Order", "id wide"]];

/** @param {Order} order @param {Map<string, Event>} events */
function rowOf(order, events) {
    const event = events.get(order.seats[0]?.event), start = event && startOf(event), mail = emailOf(order);
    return tableRow(COLUMNS, [[h("a", { href: staffUrl("orders", order.order) }, h("bdi", null, nameOf(order))),
        mail && h("small", { class: "below" }, h("bdi", null, mail))],
    [event ? h("bdi", null, titleOf(event)) : order.seats[0]?.event, start && h("small", { class: "below" }, day(start))],
    placeNames(order.seats), STATUS[order.status] ?? order.status, order.price > 0 ? money(order.price, order.currency)
        : "", order.order]);
}

/** @param {import("../staff.js").Context} context */
export async function open({ query }) {
    /** @type {Event[]} */
    const events = await fetchAll("events");
    const byId = new Map(events.map((event) => [event.event, event]));
    const field = h("input", { type: "search", id: "search", name: "q", value: query.get("q") ?? "", autofocus: true,
        autocomplete: "off",
        "aria-describedby": "search-help" });
    const results = h("div", { "aria-live": "polite" });
    async function find() {
        const text = field.value.trim();
        history.replaceState(null, "", text ? `${staffUrl("orders")}?q=${encodeURIComponent(text)}` : staffUrl("orders"));
        if (!text) return;
        try {
            const orders = await search(text, events);
            fill(results, orders.length === 0 ? h("p", { class: "card empty" },
                "No orders found. Searches by name or seat cover only the events closest to today.")
                : dataTable(COLUMNS, h("tbody", null, orders.slice(0, SHOWN_MAX).map((order) => rowOf(order, byId)))),
            orders.length > SHOWN_MAX && h("p", { class: "soft" }, `Showing ${SHOWN_MAX} of ${orders.length} matching orders.`));
        } catch (error) {
            fill(results, errorBox(error));
        }
    }
    const form = h("form", { role: "search", class: "stack", onsubmit(/** @type {SubmitEvent} */ event) {
        event.preventDefault();
        void find();
    } }, h("label", { for: "search" }, "Find an order"), h("div", { class: "line search" }, field,
        h("button", { class: "primary" }, "Search")),
    h("p", { class: "small soft", id: "search-help" }, "Search by name, email address, customer ID, seat or order ID."));
    if (field.value) await find();
    setTimeout(() => field.focus());
    return { title: "Orders", element: h("div", { class: "stack wide-gap" }, h("h1", null, "Orders"), form, results) };
}
