/* Two views: the search over all orders, dates and what plugins have, and the page that shows one customer with all of that
 * customer's orders. */
import { announce, fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { actionButton } from "../counter/fields.js";
import { can } from "../data/access.js";
import { runCommand, fetchEvents } from "../data/ask.js";
import { nameOf } from "../data/contacts.js";
import { findTables } from "../data/seat_names.js";
import { dateAndTime, placeNames, startOf, statusName, ticketOf, titleOf } from "../data/words.js";
import { useStyles, useWords } from "../parts/assets.js";
import { navigate, staffUrl } from "../parts/go.js";
import { confirmDialog, runAction } from "../parts/problem.js";
import { scannedText } from "../parts/scanned_text.js";
import { tableRow, dataTable } from "../parts/table.js";
import { loadSlot, pluginSlot } from "../plugins/registry.js";
import { foundCode } from "./found_code.js";
import { foundDates } from "./found_dates.js";
import words from "../words/customers.js";
import { navLabel } from "../routes.js";

/** @typedef {import("../data/ask.js").Event} Event */
/** @typedef {import("../parts/table.js").Column} Column */
/** An order in the response of the `search` or `customer` command.
 * @typedef {{ order: string, status: string, customer: string, name?: string, email?: string, phone?: string,
 *   seats: import("../data/ask.js").Place[], price: number, currency?: string, balance?: number, refund_owed?: number }} Row */
/** A person's contact details, customer IDs and orders. `more` is set if the list of orders is incomplete.
 * @typedef {{ name?: string, email?: string, phone?: string, customers: string[], orders: Row[],
 *   more?: true }} Person */

const t = useWords(words);
useStyles("counter");

const ORDERS_PER_PAGE = 50;

/** @param {Row} order */
const isLive = (order) => order.status === "held" || order.status === "booked";

/** Returns the columns that describe an order, both in the search results and on a customer's page.
 * @returns {Column[]} */
const orderColumns = () => [[t("event")], [t("seats"), "wide"], [t("status")], [t("price"), "number wide"]];

/** Returns the table cells for an order: its event, seats, status and price.
 * @param {Row} order @param {Map<string, Event>} events */
function orderCells(order, events) {
    const event = events.get(order.seats[0]?.event), due = isLive(order) ? order.balance ?? 0 : 0;
    // Returns a line that shows an amount with the message `key`, or false if the amount is not positive.
    const amountLine = (/** @type {string} */ key, /** @type {number} */ value) =>
        value > 0 && h("small", { class: "below" }, t(key, { amount: money(value, order.currency) }));
    const title = event ? titleOf(event) : order.seats.length === 0 && t("no-seats");
    const eventCell = [
        title ? h("a", { href: staffUrl("orders", order.order) }, h("bdi", null, title)) : t("event-removed"),
        event && h("small", { class: "below" }, dateAndTime(startOf(event)))];
    const seatsCell = [placeNames(order.seats.filter((place) => place.seat)),
        h("small", { class: "below id" }, order.order)];
    const statusCell = [h("span", { class: `badge ${order.status}` }, statusName(order.status)),
        amountLine("due", due), amountLine("owed", order.refund_owed ?? 0)];
    return [eventCell, seatsCell, statusCell, order.price > 0 ? money(order.price, order.currency) : ""];
}

/** Fetches what `orderCells` needs, and returns the events that the orders refer to. @param {Row[]} orders */
async function eventsOf(orders) {
    const [events] = await Promise.all([fetchEvents(orders.map((order) => order.seats[0]?.event)),
        findTables(orders.flatMap((order) => order.seats))]);
    return events;
}

/** Searches for a text, which may be a scanned ticket URL, and returns the results with a button for the next page.
 * @param {string} text */
async function searchResults(text) {
    /** @type {Column[]} */
    const columns = [[t("customer")], ...orderColumns()];
    const searchText = /^https?:\/\//i.test(text) ? ticketOf(text) : text;
    const body = h("tbody"), errorSlot = h("div");
    const more = actionButton({}, t("show-more"), errorSlot, addPage);
    /** @type {string|undefined} */
    let after;
    async function addPage() {
        const page = await runCommand("usher:search", { text: [searchText], limit: ORDERS_PER_PAGE, after });
        // If there is another page, this page ends with an extra row that has `more` set and is not an order.
        /** @type {Row[]} */
        const orders = page.filter((/** @type {any} */ row) => !row.more), events = await eventsOf(orders);
        body.append(...orders.map((order) => {
            const customerCell = [
                h("a", { href: staffUrl("customers", order.order) }, h("bdi", null, nameOf(order))),
                h("small", { class: "below" }, h("bdi", null, order.email ?? order.phone))];
            return tableRow(columns, [customerCell, ...orderCells(order, events)]);
        }));
        after = orders.at(-1)?.order;
        more.hidden = page.length === orders.length;
    }
    const ofPlugins = h("div", { class: "stack plugin-slot" });
    const [dates, code] = await Promise.all([foundDates(text, t("found-dates")), foundCode(text), addPage(),
        loadSlot(ofPlugins, "search", { text })]);
    const hasOthers = dates !== null || code !== null || ofPlugins.querySelector(":scope > :not([hidden])") !== null;
    announce(t("found", { count: body.rows.length + Number(code !== null) + (dates?.querySelectorAll("li").length ?? 0)
        + ofPlugins.querySelectorAll("tbody tr").length }));
    if (body.rows.length === 0 && !hasOthers) return h("p", { class: "card empty" }, t("none-found"));
    return h("div", { class: "stack wide-gap" }, code, dates, ofPlugins, body.rows.length > 0 && h("section", null,
        h("h2", null, t("found-orders")), dataTable(columns, body), errorSlot, h("div", { class: "more" }, more)));
}

/** Opens the view that searches for customers and orders. The initial search text comes from the browser's history
 * entry, or else from the URL parameter `q`.
 * @param {URLSearchParams} query */
async function openSearch(query) {
    const isGeneral = location.pathname === staffUrl("search"), path = staffUrl(isGeneral ? "search" : "customers");
    const field = h("input", { type: "search", id: "search", name: "q", value: history.state?.search ?? query.get("q") ?? "",
        autofocus: true, autocomplete: "off", "aria-describedby": "search-help" });
    const results = h("div", { id: "results" }), errorSlot = h("div"), scanned = scannedText(field);
    let latestSearch = 0; // Searches are numbered, so that a slow response cannot replace the results of a newer one.
    const find = () => runAction(null, errorSlot, async () => {
        const text = scanned.take(), thisSearch = ++latestSearch;
        // Keep the search text out of the URL, because a proxy would log it when the page is reloaded.
        history.replaceState({ search: text }, "", path);
        fill(results);
        const found = text ? await searchResults(text) : null;
        if (thisSearch === latestSearch) fill(results, found);
    });
    function onsubmit(/** @type {SubmitEvent} */ event) {
        event.preventDefault();
        void find();
    }
    const form = h("form", { role: "search", class: "card stack customer-search", onsubmit },
        h("label", { for: "search" }, t("find")),
        h("div", { class: "line search" }, field, h("button", { class: "primary" }, t("search"))),
        h("p", { class: "small soft", id: "search-help" }, t("search-help")));
    // Show a confirmation if the user has just erased a customer's data.
    const erased = history.state?.erased && h("p", { class: "note", role: "status" }, t("erased"));
    if (field.value) await find();
    setTimeout(() => field.focus()); // Wait until the caller has added the view to the page.
    const title = isGeneral ? t("search") : navLabel("/staff/customers");
    return { title, element: h("div", { class: "stack customers" }, h("h1", null, title),
        erased, form, errorSlot, results) };
}

/** Returns whether the listed orders have different buyers, as those of an agency do. @param {Person} person */
const isShared = (person) => new Set(person.orders.map((order) => order.name?.toLowerCase()).filter(Boolean)).size > 1;

/** Asks for confirmation, and then erases a person's personal data.
 * @param {Person} person @param {string} name */
async function forget(person, name) {
    const activeOrders = person.orders.filter(isLive).length; // The orders that are held or booked.
    const text = person.more ? h("p", null, t("forget-many"))
        : h("div", { class: "stack" }, h("p", null, t("forget-text", { count: person.orders.length })),
            activeOrders > 0 && h("p", null, t("forget-live", { count: activeOrders })));
    if (!await confirmDialog(t("forget-question", { name }), t("forget-confirm"), { danger: true, text })) return;
    // Staff cannot see whose the unlisted orders are. Erasing by address spares other buyers with the same customer ID.
    if (person.more && person.email) await runCommand("forget", { email: person.email });
    else await forgetCustomers(person);
    navigate(staffUrl("customers"), { erased: true });
}

/** Erases a person by email address and by customer ID. @param {Person} person */
async function forgetCustomers(person) {
    // Returns an error handler that ignores errors with this code, and rethrows all others.
    const ignore = (/** @type {string} */ code) => (/** @type {any} */ error) => { if (error.code !== code) throw error; };
    // Erase by email address as well, because erasing by customer ID misses queued emails and plugin data. BADARG is
    // ignored because an order may hold an invalid address.
    if (person.email) await runCommand("forget", { email: person.email }).catch(ignore("BADARG"));
    // Erase the first customer ID last. If a request fails, this page needs the first ID to find the remaining IDs.
    for (const customer of [...person.customers].reverse()) {
        await runCommand("forget", { customer }).catch(ignore("NOTFOUND"));
    }
}

/** Returns a button that mails an order's tickets again, together with the element that shows the outcome. Returns null
 * if the order is not booked or has no email address.
 * @param {Row} order */
function resendButton(order) {
    if (order.status !== "booked" || !order.email) return null;
    const result = h("div", { role: "status" });
    return [actionButton({ "aria-label": `${t("resend")}: ${order.order}` }, t("resend"), result, async () => {
        await runCommand("mail-tickets", { order: order.order });
        fill(result, h("small", null, t("resent")));
    }), result];
}

/** Opens the page of the person who made an order. @param {string} id The order's ID. */
async function openPerson(id) {
    /** @type {Person} */
    const person = await runCommand("usher:customer", { order: id }), events = await eventsOf(person.orders);
    const name = nameOf({ ...person, customer: person.customers[0] }), errorSlot = h("div");
    const canResend = can("mail-tickets"); // If true, the table has an extra column for the resend buttons.
    /** @type {Column[]} */
    const columns = [...orderColumns(), ...canResend ? [/** @type {Column} */ (["", "number"])] : []];
    const start = (/** @type {Row} */ order) => events.get(order.seats[0]?.event)?.starts_at ?? 0;
    const rows = [...person.orders].sort((a, b) => start(b) - start(a))
        .map((order) => tableRow(columns, [...orderCells(order, events), ...canResend ? [resendButton(order)] : []]));
    const isOnePerson = !person.more || Boolean(person.email || person.name && !isShared(person));
    // An ID "forgotten-..." means that the data is already erased.
    const erasable = can("forget") && isOnePerson && !person.customers[0].startsWith("forgotten-");
    // If the person has no name, the heading already shows the email address.
    const contactLine = [person.name && person.email, person.phone].filter(Boolean).join(" · ");
    const backLink = h("p", null, h("a", { href: staffUrl("customers") }, navLabel("/staff/customers")));
    const heading = h("div", null, h("h1", null, h("bdi", null, name)), h("p", null, h("bdi", null, contactLine)));
    const eraseButton = erasable
        && actionButton({ class: "danger" }, t("forget"), errorSlot, () => forget(person, name));
    const customer = person.orders.find((order) => order.order === id)?.customer ?? person.customers[0];
    const details = h("div", { class: "stack customers" },
        backLink,
        h("header", { class: "page-head" }, heading, eraseButton),
        errorSlot,
        h("h2", null, t("orders", { count: person.orders.length })),
        person.more && h("p", { class: "note" }, t(isOnePerson ? "more-orders" : "too-many")),
        dataTable(columns, h("tbody", null, rows)));
    return { title: t("customer"), element: h("div", { class: "stack wide-gap" }, details,
        pluginSlot("customer", { order: id, customer, customers: person.customers })) };
}

/** If the URL contains an order ID, opens the page of that order's buyer. Otherwise opens the search page.
 * @param {import("../staff.js").Context} context */
export const open = ({ params: [id], query }) => id ? openPerson(id) : openSearch(query);
