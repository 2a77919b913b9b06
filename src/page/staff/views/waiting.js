/* An event's waiting list, in queue order. The node automatically offers seats to these customers as they become available. */
import { fill, h } from "../../shared/dom.js";
import { ask, askAll, askEvent } from "../data/ask.js";
import { plural, soon, titleOf } from "../data/words.js";
import { eventTop, totals } from "../parts/event_bar.js";
import { addressOf, repeat } from "../parts/go.js";
import { carryOut, confirmed } from "../parts/problem.js";
import { line, sheet } from "../parts/table.js";

/** @type {import("../parts/table.js").Column[]} */
const COLUMNS = [["Customer"], ["Position", "number wide"], ["Seats"], ["Joined"], ["", "number"]];

/** @param {import("../staff.js").Context} context */
export async function open({ params: [id] }) {
    const event = await askEvent(id), body = h("tbody"), fault = h("div"), count = h("p", { class: "soft", role: "status" });
    const table = sheet(COLUMNS, body);

    /** @param {any} wait */
    function lineOf(wait) {
        const button = h("button", { class: "danger quiet", "aria-label": `Remove ${wait.customer}` }, "Remove");
        button.onclick = () => carryOut(button, fault, async () => {
            if (!await confirmed(`Remove ${wait.customer} from the waiting list?`, "Remove", { danger: true })) return;
            await ask("unwait", { event: id, customer: wait.customer });
            await refresh();
        });
        return line(COLUMNS, [h("bdi", null, wait.customer), wait.place,
            plural(wait.count, "seat") + (wait.category ? `, ${wait.category}` : ""),
            soon(wait.since), button]);
    }
    async function refresh() {
        const list = await askAll("waits", { event: id }, 1000);
        const wanted = plural(list.reduce((sum, one) => sum + one.count, 0), "seat");
        count.textContent = list.length === 0
            ? "The waiting list is empty. Customers who join here or in the shop are offered seats as they become available."
            : `${plural(list.length, "customer")} ${list.length === 1 ? "is" : "are"} waiting for ${wanted}.`;
        table.hidden = list.length === 0;
        fill(body, list.map(lineOf));
    }
    const customer = h("input", { id: "customer", required: true, autocomplete: "off", pattern: "[^\\s:*=\\/,]+",
        title: "A customer ID without spaces" });
    const seats = h("input", { id: "count", type: "number", min: 1, value: "2" });
    const add = h("button", { class: "primary" }, "Add to waiting list");
    const form = h("form", { class: "card line fields", onsubmit(/** @type {Event} */ submitted) {
        submitted.preventDefault();
        void carryOut(add, fault, async () => {
            const answer = await ask("wait", { event: id, customer: customer.value, count: Math.trunc(Number(seats.value)) });
            fill(fault, answer.order && h("p", { class: "note", role: "status" }, `Seats are now held for ${customer.value}: `,
                h("a", { href: `${addressOf("events", id)}?order=${encodeURIComponent(answer.order)}` },
                    answer.seats.map((/** @type {any} */ place) => place.seat).join(", ")), "."));
            customer.value = "";
            await refresh();
        });
    } }, h("label", null, "Customer", customer), h("label", null, "Number of seats", seats), add);
    await refresh();
    return { wide: true, title: `${titleOf(event)}: waiting list`, close: repeat(5000, refresh),
        element: h("div", { class: "stack" }, eventTop(event, "waiting"),
        totals(event).free > 0 && h("p", { class: "note" },
            `${plural(totals(event).free, "seat")} ${totals(event).free === 1 ? "is" : "are"} available.`),
        fault, count, table, form) };
}
