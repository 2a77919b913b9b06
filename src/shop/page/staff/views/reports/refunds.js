/* The list of orders to which the venue still owes a refund, for example after a cancelled performance. */
import { h } from "../../../shared/dom.js";
import { money } from "../../../shared/money.js";
import { fetchEvents, runCommand } from "../../data/ask.js";
import { contactOf, nameOf } from "../../data/contacts.js";
import { dateAndTime, startOf, titleOf } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { staffUrl } from "../../parts/go.js";
import { tableRow } from "../../parts/table.js";
import { emptyReport, pagedTable, readPage } from "./report.js";
import { methodName } from "./till.js";
import words from "../../words/reports.js";

/** A refund that is owed. `entry` is the order's newest ledger entry. `order` is missing if the order has been deleted,
 * and `events` lacks those that have been deleted.
 * @typedef {{ entry: { order: string, refund_owed: number, currency?: string }, order?: import("../../data/ask.js").Order,
 *   events: import("../../data/ask.js").Event[], parts: Part[] }} Refund */
/** What is owed from one of the order's payments. @typedef {{ open: number, method?: string, automatic?: boolean }} Part */

const t = useWords(words);

/** Returns the IDs of the events whose cancelled tickets an order is still owed money for.
 * @param {{ kind: string, recorded_at: number, refund_owed: number, lines?: { event: string, count: number }[] }[]} ledger */
function lostEvents(ledger) {
    const lost = new Set();
    ledger.forEach((entry, i) => {
        if (entry.refund_owed === 0) lost.clear();
        if (entry.kind !== "refund_owed") return;
        const lines = ledger.slice(0, i).filter((one) => one.recorded_at === entry.recorded_at).flatMap((one) => one.lines ?? []);
        for (const line of lines) if (line.count < 0) lost.add(line.event);
    });
    return [...lost];
}

/** Resolves to the events that a refund is for, or else to the order's first event.
 * @param {{ order: string, event?: string }} entry @returns {Promise<string[]>} */
async function causesOf({ order, event }) {
    const lost = lostEvents(await runCommand("usher:ledger", { order }).catch(() => []));
    return lost.length > 0 || !event ? lost : [event];
}

/** Reads one page of the refunds that are owed.
 * @param {string} [cursor] @returns {Promise<{ rows: Refund[], after?: string }>} */
async function readRefunds(cursor) {
    const { rows: entries, after } = await readPage("usher:ledger", { owed: true }, cursor);
    /** @type {Promise<import("../../data/ask.js").Order[]>} */
    const loadingOrders = runCommand("usher:lookup-orders", { orders: entries.map((entry) => entry.order) });
    // The list does without the parts of an order that has been deleted.
    const loadingParts = entries.map(({ order }) => runCommand("usher:ledger", { order, owed: true }).catch(() => []));
    const [orders, causes, parts] = await Promise.all([loadingOrders, Promise.all(entries.map(causesOf)),
        Promise.all(loadingParts)]);
    const events = await fetchEvents(causes.flat());
    const rows = entries.map((entry, i) => ({ entry, order: orders.find((one) => one.order === entry.order),
        events: causes[i].flatMap((id) => events.get(id) ?? []), parts: parts[i] }));
    return { after, rows };
}

/** Returns the report of the orders that are still owed a refund. */
export async function openRefunds() {
    const page = await readRefunds();
    if (page.rows.length === 0 && !page.after) return emptyReport(t("no-refunds"));
    /** @type {import("../../parts/table.js").Column[]} */
    const columns = [[t("customer")], [t("by-event"), "wide"], [t("owed"), "number"], [t("paid-back-how")]];
    /** @param {string} text */
    const detail = (text) => text !== "" && h("small", { class: "below" }, h("bdi", null, text));
    /** Returns the table row for an order that is owed a refund. @param {Refund} refund */
    const render = ({ entry, order, events, parts }) => tableRow(columns, [
        // The customer's name and contact details, or only the order's ID if the order was not loaded.
        order ? [h("a", { href: staffUrl("orders", order.order) }, h("bdi", null, nameOf(order))),
            detail(contactOf(order).phone), detail(contactOf(order).email)] : entry.order,
        events.map((event) => h("div", null, h("bdi", null, titleOf(event)), detail(dateAndTime(startOf(event))))),
        money(entry.refund_owed, entry.currency),
        parts.map(({ open, method = "", automatic }) => h("div", null, h(automatic ? "span" : "strong", null,
            t(automatic ? "back-automatically" : "back-by-you",
                { amount: money(open, entry.currency), method: methodName(method) }))))]);
    return pagedTable("refunds", columns, page, readRefunds, render);
}
