/* The panel for one order: the customer, the price and the available actions. Staff can limit an action to some of the order's
 * seats by selecting them on the map. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { ask, askEvent } from "../data/ask.js";
import { countOf, mailOf, nameOf, placeName, placesOf, plural, soon, STATUS, titleOf } from "../data/words.js";
import { addressOf } from "../parts/go.js";
import { carryOut, confirmed } from "../parts/problem.js";
import { priceLines } from "./sale_panel.js";

/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("./counter.js").Desk} Desk */
/** @typedef {import("./counter.js").Task} Task */

/** @param {Order} order */
export function orderHead(order) {
    const mail = mailOf(order), until = order.status === "held" && order.expires_at ? ` until ${soon(order.expires_at)}` : "";
    return h("div", { class: "order-head" }, h("p", { class: `badge ${order.status}` },
        (STATUS[order.status] ?? order.status) + until),
        h("h2", null, h("bdi", null, nameOf(order))),
        h("p", { class: "small soft" }, mail && h("bdi", null, mail, h("br")), "Order ",
            h("a", { href: addressOf("orders", order.order), class: "id" }, order.order)));
}

/** Fetches the check-in status of an order for one event. @param {Order} order @param {string} event */
async function admissionOf(order, event) {
    const [one] = await ask("admissions", { event, order: order.order });
    return one;
}

/** Returns an order's check-in status, with a button that admits the remaining guests or undoes the check-in.
 * @param {Order} order @param {string} event @param {() => void} changed */
function admission(order, event, changed) {
    const place = h("div", { class: "stack admission" }), fault = h("div");
    async function draw() {
        const { places, admitted, seats } = await admissionOf(order, event);
        const since = seats.map((/** @type {any} */ seat) => seat.admitted_at ?? 0).reduce((/** @type {number} */ a,
            /** @type {number} */ b) => Math.max(a, b), 0);
        const left = seats.filter((/** @type {any} */ seat) => seat.admitted < (seat.count ?? 1))
            .map((/** @type {any} */ seat) => (seat.count ? `${seat.seat}*${seat.count - seat.admitted}`
                : seat.seat) + (seat.type ? `=${seat.type}` : ""));
        const button = h("button", { id: "admit" }, admitted < places ? `Admit ${places - admitted}` : "Undo check-in");
        button.onclick = () => carryOut(button, fault, async () => {
            await ask("admit", admitted < places ? { order: order.order, event, seats: left }
                : { order: order.order, event, undo: true });
            await draw();
            changed();
        });
        fill(place, h("p", null, admitted === 0 ? "Not checked in yet."
            : `${admitted} of ${places} checked in at ${soon(since)}.`),
            button, fault);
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
    if (before.status !== "booked") return 0;
    if (after.status === "booked") return before.price - after.price;
    return before.lines.reduce((sum, line) => sum - (line.refundable === false && !line.included ? line.total : 0), before.price);
}

/** Returns a note that lists the other events in an order. It shows their IDs until the titles have loaded.
 * @param {string[]} ids */
function alsoFor(ids) {
    const titles = h("bdi", null, ids.join(", "));
    void Promise.all(ids.map(askEvent)).then((events) => { titles.textContent = events.map(titleOf).join(", "); }, () => {});
    return h("p", { class: "note" }, "This order also has tickets for ", titles, ".");
}

/** @param {Desk} desk @param {Extract<Task, { kind: "order" }>} task */
export function orderPanel(desk, task) {
    const { order, seats } = task, { event } = desk.event;
    const fault = h("div"), live = order.status === "held" || order.status === "booked";
    const here = placesOf(order, event), all = seats.length === here.length || seats.length === 0;
    const chosen = all ? plural(countOf(here), "seat") : plural(seats.length, "seat");

    /** Shows the updated order and announces the result. `todo` is an instruction for staff, such as a refund to pay.
     * @param {Order} now @param {string} text @param {string} [todo] */
    async function show(now, text, todo) {
        desk.set({ kind: "order", order: now, seats: seatsOf(now, event), todo });
        desk.say(todo ? `${text}. ${todo}` : text);
        await desk.refresh();
    }
    /** @param {string} id @param {string} name @param {() => Promise<void>} work @param {string} [look] */
    const button = (id, name, work, look) => {
        const made = h("button", { id, class: look }, name);
        made.onclick = () => carryOut(made, fault, work);
        return made;
    };
    const held = order.status === "held" && [
        button("confirm", "Confirm payment", async () => show(await ask("confirm",
            { order: order.order, price: order.price }), "Sold"), "primary large"),
        button("extend", "Extend hold", async () => show(await ask("extend", { order: order.order }), "Hold extended"))];
    const ways = live && h("div", { class: "line pair" },
        seats.length > 0 && button("move", `Move ${chosen}`, async () => desk.set({ kind: "move", order, seats, to: [] })),
        seats.length === 1 && button("swap", "Swap with …", async () => desk.set({ kind: "swap", order, seats,
            other: null, to: [] })),
        button("cancel", `Cancel ${chosen}`, async () => {
            const verb = `Cancel ${chosen}`;
            const text = h("p", null,
                `${nameOf(order)}: ${all ? here.map(placeName).join(", ") : seats.join(", ")}. `
                + "The seats will go back on sale immediately.");
            if (!await confirmed(`${verb}?`, verb, { danger: true, text, dismiss: "Keep order" })) return;
            const command = order.status === "held" ? "release" : "cancel";
            const after = await ask(command, { order: order.order, seats: all && here.length === order.seats.length ? undefined
                : all ? here.map((place) => place.count ? `${place.seat}*${place.count}` : place.seat) : seats });
            const refund = refundOf(order, after);
            await show(after, `${chosen} cancelled`, refund > 0 ? `Refund ${money(refund, order.currency)}.` : undefined);
        }, "danger"),
        order.status === "booked" && h("a", { class: "button",
            href: `${addressOf("tickets")}?order=${encodeURIComponent(order.order)}` },
            "Print tickets"));
    const elsewhere = [...new Set(order.seats.map((place) => place.event))].filter((one) => one !== event);
    return h("div", { class: "stack" }, h("div", { class: "apart" }, orderHead(order), h("button", { class: "quiet", id: "clear",
        onclick: () => desk.set({ kind: "start" }) }, "Done")),
    task.todo && h("p", { class: "note" }, h("strong", null, task.todo)),
    h("p", { class: "places" }, here.map((place) => h("span", { class: seats.includes(place.seat) ? "place on"
        : "place" }, placeName(place)))),
    here.length > 1 && live && h("p", { class: "small soft" }, "To change only some seats, select them on the map."),
    elsewhere.length > 0 && alsoFor(elsewhere),
    order.price > 0 && live && h("div", null, priceLines(order.lines, order.currency),
        h("p", { class: "sum" }, money(order.price, order.currency))),
    fault, held, ways, order.status === "booked" && admission(order, event, () => {}));
}
