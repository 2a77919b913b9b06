/* The start page's list of recently removed events, each with a button that restores the event and its bookings. */
import { fill, h } from "../../shared/dom.js";
import { fetchAll, runCommand } from "../data/ask.js";
import { dateAndTime, startOf } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { staffUrl } from "../parts/go.js";
import { confirmDialog, runAction } from "../parts/problem.js";

/** A removed event that can still be restored.
 * @typedef {{ event: string, title?: string, start?: string, restorable_until: number }} RemovedEvent */
/** The result of restoring an event. `orders` is the number of restored bookings. `failed` lists the bookings that
 * could not be restored, and `unpaid` lists the IDs of the bookings that have a balance due.
 * @typedef {{ orders: number, failed: { order: string, message: string }[], unpaid: string[] }} Outcome */

const t = useWords("events");

/** Restores a removed event. For a large event, the command must be repeated until it reports `restored`. Each result
 * is added to `outcome` at once, so that the caller still has the earlier results if a later command fails.
 * @param {string} id @param {Outcome} outcome */
async function restore(id, outcome) {
    let part;
    do {
        part = await runCommand("usher:restore-event", { id });
        outcome.orders += part.orders ?? 0;
        outcome.failed.push(...part.failed ?? []);
        outcome.unpaid.push(...part.unpaid ?? []);
    } while (!part.restored);
}

/** Returns a note with the number of restored bookings. The note links to each booking that could not be restored or
 * has a balance due.
 * @param {string} name The event's display name. @param {Outcome} outcome */
function report(name, { orders, failed, unpaid }) {
    const link = (/** @type {string} */ order) => h("a", { href: staffUrl("orders", order) }, order);
    return h("div", { class: "note stack" }, h("p", null, t("restored", { name, count: orders })),
        failed.length > 0 && [h("p", null, t("restore-failed")),
            h("ul", null, failed.map(({ order, message }) => h("li", null, link(order), ": ", message)))],
        unpaid.length > 0 && [h("p", null, t("restore-unpaid")), h("p", { class: "line" }, unpaid.map(link))]);
}

/** Returns an event's title, followed by its start if it has one. @param {RemovedEvent} removed */
function nameOf({ event, title, start }) {
    const when = startOf({ attributes: { start } });
    // A start that cannot be parsed is shown as it was written.
    return [title ?? event, when ? dateAndTime(when) : start].filter(Boolean).join(", ");
}

/** Creates the section of removed events. It is hidden unless it lists an event or shows the result of a restore. */
export function removedEvents() {
    const list = h("div", { class: "stack" }), result = h("div", { role: "status" }), errorSlot = h("div");
    const element = h("section", { class: "stack", hidden: true }, h("h2", null, t("removed")), result, errorSlot, list);
    /** Returns the row for one removed event, with its Restore button. @param {RemovedEvent} removed */
    function item(removed) {
        const name = nameOf(removed), button = h("button", { "aria-label": `${t("restore")}: ${name}` }, t("restore"));
        button.onclick = () => runAction(button, errorSlot, async () => {
            if (!await confirmDialog(t("restore-question", { name }), t("restore"), { text: t("restore-text") })) return;
            /** @type {Outcome} */
            const outcome = { orders: 0, failed: [], unpaid: [] };
            try {
                await restore(removed.event, outcome);
                fill(result, report(name, outcome));
            } catch (error) {
                // Report the part that was done before the error, if any.
                if (outcome.orders + outcome.failed.length > 0) fill(result, report(name, outcome));
                throw error;
            }
            await load();
        });
        return h("div", { class: "apart" }, h("p", null, h("bdi", null, name), " ",
            h("span", { class: "soft" }, t("restorable-until", { time: dateAndTime(removed.restorable_until) }))), button);
    }
    async function load() {
        const events = await fetchAll("usher:removed-events");
        fill(list, events.map(item));
        element.hidden = events.length === 0 && !result.hasChildNodes();
    }
    void runAction(null, errorSlot, load);
    return element;
}
