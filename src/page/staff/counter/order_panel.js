/* The panel for one order: the customer, the price and the available actions. Staff can limit an action to some of the order's
 * seats by selecting them on the map. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { runCommand, fetchEvent } from "../data/ask.js";
import { countOf, emailOf, nameOf, placeName, placesOf, plural, shortTime, STATUS, titleOf } from "../data/words.js";
import { answerList } from "../parts/answers.js";
import { staffUrl } from "../parts/go.js";
import { runAction, confirmDialog } from "../parts/problem.js";
import { paymentPanel } from "./payment_panel.js";
import { priceLines } from "./sale_panel.js";

/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("./counter.js").Desk} Desk */
/** @typedef {import("./counter.js").Task} Task */

/** @param {Order} order */
export function orderHeader(order) {
    const mail = emailOf(order), until = order.status === "held" && order.expires_at
        ? ` until ${shortTime(order.expires_at)}` : "";
    return h("div", { class: "order-head" }, h("p", { class: `badge ${order.status}` },
        (STATUS[order.status] ?? order.status) + until),
        h("h2", null, h("bdi", null, nameOf(order))),
        h("p", { class: "small soft" }, mail && h("bdi", null, mail, h("br")), "Order ",
            h("a", { href: staffUrl("orders", order.order), class: "id" }, order.order)));
}

/** Fetches the check-in status of an order for one event. @param {Order} order @param {string} event */
async function admissionOf(order, event) {
    const [one] = await runCommand("admissions", { event, order: order.order });
    return one;
}

/** Returns an order's check-in status, with a button that admits the remaining guests or undoes the check-in.
 * @param {Order} order @param {string} event @param {() => void} changed */
function admission(order, event, changed) {
    const place = h("div", { class: "stack admission" }), errorSlot = h("div");
    async function draw() {
        const { places, admitted, seats } = await admissionOf(order, event);
        const since = seats.map((/** @type {any} */ seat) => seat.admitted_at ?? 0).reduce((/** @type {number} */ a,
            /** @type {number} */ b) => Math.max(a, b), 0);
        const remaining = seats.filter((/** @type {any} */ seat) => seat.admitted < (seat.count ?? 1))
            .map((/** @type {any} */ seat) => (seat.count ? `${seat.seat}*${seat.count - seat.admitted}`
                : seat.seat) + (seat.type ? `=${seat.type}` : ""));
        const button = h("button", { id: "admit" }, admitted < places ? `Admit ${places - admitted}` : "Undo check-in");
        button.onclick = () => runAction(button, errorSlot, async () => {
            await runCommand("admit", admitted < places ? { order: order.order, event, seats: remaining }
                : { order: order.order, event, undo: true });
            await draw();
            changed();
        });
        fill(place, h("p", null, admitted === 0 ? "Not checked in yet."
            : `${admitted} of ${places} checked in at ${shortTime(since)}.`),
            button, errorSlot);
    }
    void draw().catch(() => {});
    return place;
}

/** Returns the labels of an order's numbered seats at an event. An order that is no longer held or booked has none.
 * @param {Order} order @param {string} event */
export function seatsOf(order, event) {
    const live = order.status === "held" || order.status === "booked";
    return live ? placesOf(order, event).filter((place) => !place.count).map((place) => place.seat) : [];
}

/** Returns the amount to refund after a full or partial cancellation. Non-refundable charges are excluded.
 * @param {Order} before @param {Order} after */
function refundOf(before, after) {
    const total = (/** @type {Order} */ order) => (order.refunds ?? []).reduce((sum, refund) => sum + refund.price, 0);
    return total(after) - total(before);
}

/** Returns a note that lists the other events in an order. It shows their IDs until the titles have loaded.
 * @param {string[]} ids */
function otherEventsNote(ids) {
    const titles = h("bdi", null, ids.join(", "));
    void Promise.all(ids.map(fetchEvent)).then((events) => { titles.textContent = events.map(titleOf).join(", "); }, () => {});
    return h("p", { class: "note" }, "This order also has tickets for ", titles, ".");
}

/** @param {Desk} desk @param {Extract<Task, { kind: "order" }>} task */
export function orderPanel(desk, task) {
    const { order, seats } = task, { event } = desk.event;
    const errorSlot = h("div"), live = order.status === "held" || order.status === "booked";
    const eventPlaces = placesOf(order, event), all = seats.length === eventPlaces.length || seats.length === 0;
    const chosen = all ? plural(countOf(eventPlaces), "seat") : plural(seats.length, "seat");

    /** Shows the updated order and announces the result. `todo` is an instruction for staff, such as a refund to pay.
     * @param {Order} now @param {string} text @param {string} [todo] */
    async function show(now, text, todo) {
        desk.set({ kind: "order", order: now, seats: seatsOf(now, event), todo });
        desk.announce(todo ? `${text}. ${todo}` : text);
        await desk.refresh();
    }
    /** @param {string} id @param {string} name @param {() => Promise<void>} work @param {string} [className] */
    const button = (id, name, work, className) => {
        const element = h("button", { id, class: className }, name);
        element.onclick = () => runAction(element, errorSlot, work);
        return element;
    };
    const held = order.status === "held" && [
        button("confirm", "Confirm payment", async () => show(await runCommand("confirm",
            { order: order.order, price: order.price }), "Sold"), "primary large"),
        button("extend", "Extend hold", async () => show(await runCommand("extend", { order: order.order }), "Hold extended"))];
    const actions = live && h("div", { class: "line pair" },
        seats.length > 0 && button("move", `Move ${chosen}`, async () => desk.set({ kind: "move", order, seats, to: [] })),
        seats.length === 1 && button("swap", "Swap with …", async () => desk.set({ kind: "swap", order, seats,
            other: null, to: [] })),
        button("cancel", `Cancel ${chosen}`, async () => {
            const verb = `Cancel ${chosen}`;
            const text = h("p", null,
                `${nameOf(order)}: ${all ? eventPlaces.map(placeName).join(", ") : seats.join(", ")}. `
                + "The seats will go back on sale immediately.");
            if (!await confirmDialog(`${verb}?`, verb, { danger: true, text, dismiss: "Keep order" })) return;
            const command = order.status === "held" ? "release" : "cancel";
            const after = await runCommand(command,
                { order: order.order, seats: all && eventPlaces.length === order.seats.length ? undefined
                : all ? eventPlaces.map((place) => place.count ? `${place.seat}*${place.count}` : place.seat) : seats });
            const refund = refundOf(order, after);
            await show(after, `${chosen} cancelled`, refund > 0 ? `Refund ${money(refund, order.currency)}.` : undefined);
        }, "danger"),
        order.status === "booked" && h("a", { class: "button",
            href: `${staffUrl("tickets")}?order=${encodeURIComponent(order.order)}` },
            "Print tickets"));
    const otherEvents = [...new Set(order.seats.map((place) => place.event))].filter((one) => one !== event);
    return h("div", { class: "stack" }, h("div", { class: "apart" }, orderHeader(order),
        h("button", { class: "quiet", id: "clear",
        onclick: () => desk.set({ kind: "start" }) }, "Done")),
    task.todo && h("p", { class: "note" }, h("strong", null, task.todo)),
    h("p", { class: "places" }, eventPlaces.map((place) => h("span", { class: seats.includes(place.seat) ? "place on"
        : "place" }, placeName(place)))),
    eventPlaces.length > 1 && live && h("p", { class: "small soft" }, "To change only some seats, select them on the map."),
    otherEvents.length > 0 && otherEventsNote(otherEvents),
    order.price > 0 && live && h("div", null, priceLines(order.lines, order.currency),
        h("p", { class: "sum" }, money(order.price, order.currency))),
    paymentPanel(order, show), errorSlot, held, actions, order.status === "booked" && admission(order, event, () => {}),
    answerList(order, event));
}
