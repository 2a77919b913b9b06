/* An event's waiting list, in queue order. The server automatically offers seats to these customers when seats become
 * available. */
import { fill, h } from "../../shared/dom.js";
import { typeName } from "../counter/basket_lines.js";
import { actionButton, focusFault, phoneFault, textField } from "../counter/fields.js";
import { can } from "../data/access.js";
import { runCommand, fetchAll, fetchEvent } from "../data/ask.js";
import { contactOf, nameOf, newCustomer } from "../data/contacts.js";
import { findTables } from "../data/seat_names.js";
import { placeNames, shortTime, titleOf } from "../data/words.js";
import { useStyles, useWords } from "../parts/assets.js";
import { eventHeaderWithCounts } from "../parts/event_bar.js";
import { staffUrl, poll } from "../parts/go.js";
import { runAction, confirmDialog } from "../parts/problem.js";
import { tableRow, dataTable } from "../parts/table.js";
import words from "../words/events.js";

/** @typedef {import("../data/ask.js").Order} Order */

const t = useWords(words);
useStyles("counter");

const POLL_MS = 5000, WAITS_MAX = 1000, HOLDS_MAX = 100, ADDRESSES_PAGE = 100;

/** Returns the form that adds a customer to an event's waiting list.
 * @param {string} event @param {() => Promise<void>} onAdded Called after a customer has been added. */
function joinForm(event, onAdded) {
    const name = textField("customer", t("name"), { maxlength: 200 }, (text) => text ? "" : t("wait-name-fault"));
    const phone = textField("phone", t("phone"), { type: "tel", maxlength: 40 }, phoneFault);
    const count = textField("count", t("seat-count"), { type: "number", min: 1, value: "2" },
        (text) => /^[1-9]\d*$/.test(text) ? "" : t("count-fault"));
    const add = h("button", { class: "primary" }, t("wait-add")), errorSlot = h("div");
    const form = h("form", { class: "card stack", novalidate: true, onsubmit(/** @type {Event} */ submitted) {
        submitted.preventDefault();
        for (const field of [name, phone, count]) field.validate();
        if (focusFault(form)) return;
        void runAction(add, errorSlot, async () => {
            await runCommand("usher:wait", { event, count: Number(count.input.value),
                customer: newCustomer(), name: name.input.value.trim(), phone: phone.input.value.trim() || undefined });
            name.input.value = phone.input.value = "";
            name.input.focus();
            await onAdded();
        });
    } }, h("div", { class: "form-grid" }, name.element, phone.element, count.element), errorSlot,
    h("div", { class: "actions" }, add));
    return form;
}

/** Returns a note that seats are held for a customer from the waiting list, with the phone number so that staff can
 * call.
 * @param {Order} order @param {string} event */
function offerNote(order, event) {
    const orderUrl = `${staffUrl("events", event)}?order=${encodeURIComponent(order.order)}`;
    const offerText = t("wait-offer", { seats: placeNames(order.seats), time: shortTime(order.expires_at ?? 0) });
    return h("p", { class: "note" }, h("a", { href: orderUrl }, h("bdi", null, nameOf(order))), " ",
        contactOf(order).phone, h("span", { class: "below" }, offerText));
}

/** Returns an event's waiting list, with the addresses that guests of the shop have left. @param {string} event */
async function fetchWaits(event) {
    const list = await fetchAll("waits", { event }, WAITS_MAX);
    const unnamed = can("mail-waiters") ? list.filter((wait) => !wait.contact) : [];
    for (let at = 0; at < unnamed.length; at += ADDRESSES_PAGE) {
        const page = unnamed.slice(at, at + ADDRESSES_PAGE);
        /** @type {{ customer: string, email: string }[]} */
        const found = await runCommand("mail-waiters", { event, customers: page.map(({ customer }) => customer) });
        for (const wait of page) wait.email = found.find(({ customer }) => customer === wait.customer)?.email;
    }
    return list;
}

/** Opens the waiting list of an event. @param {import("../staff.js").Context} context */
export async function open({ params: [id] }) {
    /** @type {import("../parts/table.js").Column[]} */
    const columns = [[t("name")], [t("position"), "number wide"], [t("seats")], [t("joined"), "wide"], ["", "number"]];
    const [event, { prices }] = await Promise.all([fetchEvent(id), runCommand("usher:prices", { event: id })]);
    const body = h("tbody"), errorSlot = h("div"), offers = h("div", { class: "stack" });
    const summary = h("p", { class: "soft", role: "status" }), table = dataTable(columns, body);
    let shown = ""; // The data that is currently on the screen, as JSON.

    /** Returns the table row for one waiting customer, with a button that removes them from the list. @param {any} wait */
    function rowOf(wait) {
        const name = nameOf(wait);
        const types = Object.entries(wait.tickets ?? {}).map(([type, count]) =>
            `${count} × ${typeName(prices.find((/** @type {{ type: string|null }} */ one) => one.type === type) ?? { type })}`);
        const remove = actionButton({ class: "danger quiet", "aria-label": `${t("remove")} ${name}` }, t("remove"), errorSlot,
            async () => {
                if (!await confirmDialog(t("wait-remove", { name }), t("remove"), { danger: true })) return;
                await runCommand("unwait", { event: id, customer: wait.customer });
                await refresh();
            });
        return tableRow(columns, [[h("bdi", null, name), h("small", { class: "below" }, contactOf(wait).phone)], wait.place,
            [[wait.count, wait.category].filter(Boolean).join(", "), h("small", { class: "below" }, types.join(", "))],
            shortTime(wait.since), remove]);
    }
    async function refresh() {
        const [list, holds] = await Promise.all([fetchWaits(id),
            runCommand("orders", { event: id, status: "held", limit: HOLDS_MAX })]);
        // When the server holds seats for a customer from the waiting list, it sets `waited_since` on the order.
        const offered = holds.filter((/** @type {Order} */ order) => order.metadata?.waited_since);
        await findTables(offered.flatMap((/** @type {Order} */ order) => order.seats));
        if (shown === JSON.stringify([list, offered])) return; // Drawing the rows again would lose the focus.
        shown = JSON.stringify([list, offered]);
        summary.textContent = list.length === 0 ? t("wait-empty") : t("wait-summary", { count: list.length,
            seats: list.reduce((sum, one) => sum + one.count, 0) });
        table.hidden = list.length === 0;
        fill(body, list.map(rowOf));
        fill(offers, offered.map((/** @type {Order} */ order) => offerNote(order, id)));
    }
    await refresh();
    return { wide: true, title: `${titleOf(event)}: ${t("tab-waiting")}`, close: poll(POLL_MS, refresh),
        element: h("div", { class: "stack" }, eventHeaderWithCounts(event, "waiting"), offers, joinForm(id, refresh), errorSlot,
            summary, table) };
}
