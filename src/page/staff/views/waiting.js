/* An event's waiting list, in queue order. The node automatically offers seats to these customers as they become available. */
import { fill, h } from "../../shared/dom.js";
import { runCommand, fetchAll, fetchEvent } from "../data/ask.js";
import { plural, shortTime, titleOf } from "../data/words.js";
import { eventHeaderWithCounts, totals } from "../parts/event_bar.js";
import { staffUrl, poll } from "../parts/go.js";
import { runAction, confirmDialog } from "../parts/problem.js";
import { tableRow, dataTable } from "../parts/table.js";

/** @type {import("../parts/table.js").Column[]} */
const COLUMNS = [["Customer"], ["Position", "number wide"], ["Seats"], ["Joined"], ["", "number"]];

/** @param {import("../staff.js").Context} context */
export async function open({ params: [id] }) {
    const event = await fetchEvent(id), body = h("tbody"), errorSlot = h("div"),
        count = h("p", { class: "soft", role: "status" });
    const table = dataTable(COLUMNS, body);

    /** @param {any} wait */
    function rowOf(wait) {
        const button = h("button", { class: "danger quiet", "aria-label": `Remove ${wait.customer}` }, "Remove");
        button.onclick = () => runAction(button, errorSlot, async () => {
            if (!await confirmDialog(`Remove ${wait.customer} from the waiting list?`, "Remove", { danger: true })) return;
            await runCommand("unwait", { event: id, customer: wait.customer });
            await refresh();
        });
        return tableRow(COLUMNS, [h("bdi", null, wait.customer), wait.place,
            plural(wait.count, "seat") + (wait.category ? `, ${wait.category}` : ""),
            shortTime(wait.since), button]);
    }
    async function refresh() {
        const list = await fetchAll("waits", { event: id }, 1000);
        const wanted = plural(list.reduce((sum, one) => sum + one.count, 0), "seat");
        count.textContent = list.length === 0
            ? "The waiting list is empty. Customers who join here or in the shop are offered seats as they become available."
            : `${plural(list.length, "customer")} ${list.length === 1 ? "is" : "are"} waiting for ${wanted}.`;
        table.hidden = list.length === 0;
        fill(body, list.map(rowOf));
    }
    const customer = h("input", { id: "customer", required: true, autocomplete: "off", pattern: "[^\\s:*=\\/,]+",
        title: "A customer ID without spaces" });
    const seats = h("input", { id: "count", type: "number", min: 1, value: "2" });
    const add = h("button", { class: "primary" }, "Add to waiting list");
    const form = h("form", { class: "card line fields", onsubmit(/** @type {Event} */ submitted) {
        submitted.preventDefault();
        void runAction(add, errorSlot, async () => {
            const response = await runCommand("wait",
                { event: id, customer: customer.value, count: Math.trunc(Number(seats.value)) });
            fill(errorSlot, response.order && h("p", { class: "note", role: "status" },
                `Seats are now held for ${customer.value}: `,
                h("a", { href: `${staffUrl("events", id)}?order=${encodeURIComponent(response.order)}` },
                    response.seats.map((/** @type {any} */ place) => place.seat).join(", ")), "."));
            customer.value = "";
            await refresh();
        });
    } }, h("label", null, "Customer", customer), h("label", null, "Number of seats", seats), add);
    await refresh();
    return { wide: true, title: `${titleOf(event)}: waiting list`, close: poll(5000, refresh),
        element: h("div", { class: "stack" }, eventHeaderWithCounts(event, "waiting"),
        totals(event).free > 0 && h("p", { class: "note" },
            `${plural(totals(event).free, "seat")} ${totals(event).free === 1 ? "is" : "are"} available.`),
        errorSlot, count, table, form) };
}
