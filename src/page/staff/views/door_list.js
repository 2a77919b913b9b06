/* The list of an event's orders. Staff can search it, print it as a door list, or download it as CSV. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { fetchAll, fetchEvent } from "../data/ask.js";
import { csv, decimal, download } from "../data/csv.js";
import { timeOfDay, countOf, dateAndTime, emailOf, nameOf, placeName, placeNames, placesOf, plural, startOf, STATUS,
    titleOf } from "../data/words.js";
import { eventHeaderWithCounts } from "../parts/event_bar.js";
import { staffUrl } from "../parts/go.js";
import { tableRow, dataTable } from "../parts/table.js";

/** @typedef {import("../data/ask.js").Order} Order */
/** One row of the list. `since` is the time of the latest check-in, or 0 if there is none.
 * @typedef {{ order: Order, name: string, seats: string, labels: string[], places: number, admitted: number,
 *   since: number }} Entry */

const SHOWN_MAX = 500; // The most rows shown on screen. Searching and printing cover the whole list.

const collator = new Intl.Collator(undefined, { numeric: true, sensitivity: "base" });
/** @type {Record<string, (a: Entry, b: Entry) => number>} */
const COMPARATORS = { name: (a, b) => collator.compare(a.name, b.name), seat: (a, b) => collator.compare(a.seats, b.seats) };

/** Fetches an event's held and booked orders with their check-in status.
 * @param {string} event @returns {Promise<Entry[]>} */
async function entriesOf(event) {
    const [orders, admissions] = await Promise.all([fetchAll("orders", { event, status: "live" }),
        fetchAll("admissions", { event })]);
    const inside = new Map(admissions.map((one) => [one.order, one]));
    return orders.map((/** @type {Order} */ order) => {
        const here = placesOf(order, event), one = inside.get(order.order);
        return { order, name: nameOf(order), seats: placeNames(here),
            labels: here.map((place) => place.seat.toLocaleLowerCase()),
            places: countOf(here), admitted: one?.admitted ?? 0,
            since: Math.max(0, ...(one?.seats ?? []).map((/** @type {any} */ seat) => seat.admitted_at ?? 0)) };
    });
}

/** @type {import("../parts/table.js").Column[]} */
const COLUMNS = [["", "tick"], ["Name"], ["Seats"], ["Tickets", "number wide"], ["Checked in"],
    ["Price", "number wide no-print"], ["Order", "id wide"]];

/** @param {Entry} entry @param {string} event */
function rowOf({ order, name, seats, places, admitted, since }, event) {
    const inside = admitted === 0 ? "" : `${admitted === places ? "" : `${admitted} of ${places} at `}${timeOfDay(since)}`;
    return tableRow(COLUMNS, ["", h("a", { href: `${staffUrl("events", event)}?order=${encodeURIComponent(order.order)}` },
        h("bdi", null, name)),
        seats, places, order.status === "held" ? "held, not paid" : inside,
            order.price > 0 ? money(order.price, order.currency) : "", order.order], order.status);
}

/** Downloads the list as a CSV file. @param {Entry[]} entries @param {string} title @param {string} event */
function save(entries, title, event) {
    download(`${title.replace(/[^\p{L}\p{N}]+/gu, "-") || "orders"}.csv`, csv([
        ["name", "email", "customer", "seats", "places", "status", "admitted", "price", "currency", "order", "price_decimal"],
        ...entries.map(({ order, name, places, admitted }) => [name, emailOf(order), order.customer,
            placesOf(order, event).map(placeName).join(" "), places,
            STATUS[order.status] ?? order.status, admitted, order.price, order.currency, order.order,
            decimal(order.price, order.currency)])]));
}

/** @param {import("../staff.js").Context} context */
export async function open({ params: [id] }) {
    const [event, entries] = await Promise.all([fetchEvent(id), entriesOf(id)]);
    const title = titleOf(event), body = h("tbody"), count = h("p", { role: "status", class: "soft" });
    const filter = h("input", { type: "search", id: "filter", placeholder: "Name, seat or order",
        "aria-label": "Filter orders", oninput: draw });
    const sort = h("select", { "aria-label": "Sort order", onchange: draw }, h("option", { value: "name" }, "Sort by name"),
        h("option", { value: "seat" }, "Sort by seat"));
    let all = false;

    function draw() {
        const wanted = filter.value.trim().toLocaleLowerCase();
        const found = entries.filter(({ order, name, labels }) => !wanted
            || [name, emailOf(order), order.customer, order.order].join("\n")
            .toLocaleLowerCase().includes(wanted) || labels.includes(wanted)).sort(COMPARATORS[sort.value]);
        const places = found.reduce((sum, entry) => sum + entry.places, 0),
            admitted = found.reduce((sum, entry) => sum + entry.admitted, 0);
        count.textContent = `${plural(found.length, "order")}, ${plural(places, "ticket")}, ${admitted} checked in`
            + (found.length > SHOWN_MAX && !all ? `; the first ${SHOWN_MAX} are shown` : "");
        fill(body, (all ? found : found.slice(0, SHOWN_MAX)).map((entry) => rowOf(entry, id)));
    }
    const showAllRows = () => {
        all = true;
        draw();
    };
    window.addEventListener("beforeprint", showAllRows);
    draw();
    const table = dataTable(COLUMNS, body, h("caption", { class: "print-only" }, title, ", ",
        dateAndTime(startOf(event))));
    table.classList.add("list");
    return { wide: true, title: `${title}: orders`, element: h("div", { class: "stack" }, eventHeaderWithCounts(event, "list"),
        h("div", { class: "line no-print tools" }, filter, sort, h("span", { class: "space" }),
            h("button", { onclick: () => window.print() }, "Print list"),
            h("a", { class: "button", href: `${staffUrl("tickets")}?event=${encodeURIComponent(id)}` }, "Print tickets"),
            h("button", { onclick: () => save(entries, title, id) }, "Download CSV")), count, table),
    close: () => window.removeEventListener("beforeprint", showAllRows) };
}
