/* The order search. The node searches all orders of all events. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { runCommand, fetchAll } from "../data/ask.js";
import { day, nameOf, placeNames, startOf, STATUS, ticketOf, titleOf } from "../data/words.js";
import { staffUrl } from "../parts/go.js";
import { errorBox } from "../parts/problem.js";
import { tableRow, dataTable } from "../parts/table.js";

/** @typedef {import("../data/ask.js").Event} Event */
/** One match of the command `search`.
 * @typedef {{ order: string, status: string, customer: string, name?: string, email?: string,
 *   seats: import("../data/ask.js").Place[], price: number, currency?: string }} Match */

const SHOWN_MAX = 100;

/** Returns the newest orders that match a text, and whether there are more. The text may be a scanned ticket URL.
 * @param {string} text @returns {Promise<{ orders: Match[], more: boolean }>} */
async function search(text) {
    const wanted = /^https?:\/\//i.test(text) ? ticketOf(text) : text;
    /** @type {(Match & { more?: true })[]} */
    const rows = await runCommand("usher:search", { text: [wanted], limit: SHOWN_MAX });
    return { orders: rows.filter((row) => !row.more), more: rows.some((row) => row.more) };
}

/** @type {import("../parts/table.js").Column[]} */
const COLUMNS = [["Name"], ["Event"], ["Seats"], ["Status", "wide"], ["Price", "number wide"], ["Order", "id wide"]];

/** @param {Match} order @param {Map<string, Event>} events */
function rowOf(order, events) {
    const event = events.get(order.seats[0]?.event), start = event && startOf(event), mail = order.email;
    const name = nameOf({ customer: order.customer, metadata: { name: order.name, email: mail } });
    return tableRow(COLUMNS, [[h("a", { href: staffUrl("orders", order.order) }, h("bdi", null, name)),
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
    const field = h("input", { type: "search", id: "search", name: "q", value: history.state?.search ?? query.get("q") ?? "",
        autofocus: true, autocomplete: "off", "aria-describedby": "search-help" });
    const results = h("div", { "aria-live": "polite" });
    async function find() {
        const text = field.value.trim();
        // The text stays out of the URL, which a proxy would log when the page is reloaded.
        history.replaceState({ search: text }, "", staffUrl("orders"));
        if (!text) return;
        try {
            const { orders, more } = await search(text);
            fill(results, orders.length === 0 ? h("p", { class: "card empty" }, "No orders found.")
                : dataTable(COLUMNS, h("tbody", null, orders.map((order) => rowOf(order, byId)))),
            more && h("p", { class: "soft" }, `Showing the newest ${SHOWN_MAX} orders. Add a word to narrow the search.`));
        } catch (error) {
            fill(results, errorBox(error));
        }
    }
    const form = h("form", { role: "search", class: "stack", onsubmit(/** @type {SubmitEvent} */ event) {
        event.preventDefault();
        void find();
    } }, h("label", { for: "search" }, "Find an order"), h("div", { class: "line search" }, field,
        h("button", { class: "primary" }, "Search")),
    h("p", { class: "small soft", id: "search-help" },
        "Search all events by name, email address, phone number, seat, code, customer ID or order ID."));
    if (field.value) await find();
    setTimeout(() => field.focus());
    return { title: "Orders", element: h("div", { class: "stack wide-gap" }, h("h1", null, "Orders"), form, results) };
}
