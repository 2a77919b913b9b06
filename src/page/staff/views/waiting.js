/* Who waits for seats of an event, first in line first. Seats that come free go to them by themselves. */
import { fill, h } from "../../shared/dom.js";
import { ask, askAll, askEvent } from "../data/ask.js";
import { plural, soon, titleOf } from "../data/words.js";
import { eventTop, totals } from "../parts/event_bar.js";
import { addressOf, repeat } from "../parts/go.js";
import { carryOut, confirmed } from "../parts/problem.js";
import { line, sheet } from "../parts/table.js";

/** @type {import("../parts/table.js").Column[]} */
const COLUMNS = [["Customer"], ["Place", "number wide"], ["Seats"], ["Since"], ["", "number"]];

/** @param {import("../staff.js").Context} context */
export async function open({ params: [id] }) {
    const event = await askEvent(id), body = h("tbody"), fault = h("div"), count = h("p", { class: "soft", role: "status" });
    const table = sheet(COLUMNS, body);

    /** @param {any} wait */
    function lineOf(wait) {
        const button = h("button", { class: "danger quiet", "aria-label": `Take off ${wait.customer}` }, "Take off");
        button.onclick = () => carryOut(button, fault, async () => {
            if (!await confirmed(`Take ${wait.customer} off the waiting list?`, "Take off", { danger: true })) return;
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
            ? "Nobody waits. Who joins here, or in the shop, is offered the next seats that come free."
            : `${plural(list.length, "customer")} ${list.length === 1 ? "waits" : "wait"} for ${wanted}.`;
        table.hidden = list.length === 0;
        fill(body, list.map(lineOf));
    }
    const customer = h("input", { id: "customer", required: true, autocomplete: "off", pattern: "[^\\s:*=\\/,]+",
        title: "a word without blanks" });
    const seats = h("input", { id: "count", type: "number", min: 1, value: "2" });
    const add = h("button", { class: "primary" }, "Add to the list");
    const form = h("form", { class: "card line fields", onsubmit(/** @type {Event} */ submitted) {
        submitted.preventDefault();
        void carryOut(add, fault, async () => {
            const answer = await ask("wait", { event: id, customer: customer.value, count: Math.trunc(Number(seats.value)) });
            fill(fault, answer.order && h("p", { class: "note", role: "status" }, `There are seats: ${customer.value} holds `,
                h("a", { href: `${addressOf("events", id)}?order=${encodeURIComponent(answer.order)}` },
                    answer.seats.map((/** @type {any} */ place) => place.seat).join(", ")), "."));
            customer.value = "";
            await refresh();
        });
    } }, h("label", null, "Customer", customer), h("label", null, "How many seats", seats), add);
    await refresh();
    return { wide: true, title: `${titleOf(event)}: waiting list`, close: repeat(5000, refresh),
        element: h("div", { class: "stack" }, eventTop(event, "waiting"),
        totals(event).free > 0 && h("p", { class: "note" },
            `${plural(totals(event).free, "seat")} ${totals(event).free === 1 ? "is" : "are"} free.`),
        fault, count, table, form) };
}
