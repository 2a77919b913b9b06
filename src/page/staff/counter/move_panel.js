/* The panels for moving an order's seats and for swapping a seat with another order. A dry run shows the price difference, or the
 * rule that forbids the change, before staff confirm it. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { runCommand, dryRun } from "../data/ask.js";
import { nameOf, plural } from "../data/words.js";
import { runAction, errorBox } from "../parts/problem.js";

/** @typedef {import("./counter.js").Desk} Desk */
/** @typedef {import("./counter.js").Task} Task */
/** @typedef {import("../data/ask.js").Order} Order */

/** Returns a sentence that describes how an order's price changes.
 * @param {Order} before @param {Order} after */
function priceChange(before, after) {
    const increase = after.price - before.price;
    if (increase === 0) return "The price stays the same.";
    return increase > 0 ? `The price increases by ${money(increase, after.currency)}.`
        : `The price decreases by ${money(-increase, after.currency)}.`;
}

/** Builds the panel for a move or a swap. Once all seats are chosen (`ready`), it sends the command as a dry run and enables the
 * button if that succeeds.
 * @param {Desk} desk @param {{ title: string, instruction: string, verb: string, ready: boolean, order: Order,
 *   seats: string[], command: string, request: () => Record<string, any>, announcement: string }} options */
function exchange(desk, options) {
    const quote = h("div", { "aria-live": "polite" }), errorSlot = h("div");
    const button = h("button", { class: "primary large", id: "do", disabled: true }, options.verb);
    const orderOf = (/** @type {any} */ response) => response.orders ? response.orders[0] : response;
    if (options.ready) {
        dryRun(options.command, options.request()).then((response) => {
            fill(quote, h("p", null, priceChange(options.order, orderOf(response))));
            button.disabled = false;
        }, (error) => fill(quote, errorBox(error)));
    }
    button.onclick = () => runAction(button, errorSlot, async () => {
        const order = orderOf(await runCommand(options.command, options.request()));
        const { event } = desk.event;
        desk.set({ kind: "order", order, seats: order.seats.filter((/** @type {any} */ place) => place.event === event
            && !place.count)
            .map((/** @type {any} */ place) => place.seat) });
        desk.announce(options.announcement);
    });
    return h("div", { class: "stack" }, h("h2", null, options.title), h("p", null, options.instruction), quote, errorSlot, button,
        h("button", { id: "back", onclick: () => desk.set({ kind: "order", order: options.order, seats: options.seats }) },
            "Back"));
}

/** @param {Desk} desk @param {Extract<Task, { kind: "move" }>} task */
export function movePanel(desk, task) {
    const { order, seats, to } = task, missing = seats.length - to.length;
    return exchange(desk, { title: `Move ${plural(seats.length, "seat")}`, command: "move", verb: "Move", order, seats,
        ready: missing === 0,
        instruction: missing > 0 ? `Choose ${plural(missing, "available seat")} for ${seats.join(", ")}.`
            : `${seats.join(", ")} → ${to.join(", ")}`,
        request: () => ({ order: order.order, seats: seats.flatMap((seat, i) => [seat, to[i]]) }),
            announcement: `Moved to ${to.join(", ")}` });
}

/** @param {Desk} desk @param {Extract<Task, { kind: "swap" }>} task */
export function swapPanel(desk, task) {
    const { order, seats, other, to } = task;
    return exchange(desk, { title: `Swap ${seats[0]}`, command: "swap", verb: "Swap", order, seats, ready: other !== null,
        instruction: other ? `${seats[0]} (${nameOf(order)}) ↔ ${to[0]} (${nameOf(other)})` : "Click the seat to swap with.",
        request: () => ({ order: order.order, seat: seats[0], other: other?.order, other_seat: to[0] }),
            announcement: `Swapped with ${to[0]}` });
}
