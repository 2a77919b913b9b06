/* The panels for moving an order's seats and for swapping a seat with another order. A dry run shows the price difference, or the
 * rule that forbids the change, before staff confirm it. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { ask, tryOut } from "../data/ask.js";
import { nameOf, plural } from "../data/words.js";
import { carryOut, problemBox } from "../parts/problem.js";

/** @typedef {import("./counter.js").Desk} Desk */
/** @typedef {import("./counter.js").Task} Task */
/** @typedef {import("../data/ask.js").Order} Order */

/** Returns a sentence that describes how an order's price changes.
 * @param {Order} before @param {Order} after */
function difference(before, after) {
    const more = after.price - before.price;
    if (more === 0) return "The price stays the same.";
    return more > 0 ? `The price increases by ${money(more, after.currency)}.`
        : `The price decreases by ${money(-more, after.currency)}.`;
}

/** Builds the panel for a move or a swap. Once all seats are chosen (`ready`), it sends the command as a dry run and enables the
 * button if that succeeds.
 * @param {Desk} desk @param {{ title: string, advice: string, verb: string, ready: boolean, order: Order,
 *   seats: string[], command: string, request: () => Record<string, any>, told: string }} what */
function exchange(desk, what) {
    const quote = h("div", { "aria-live": "polite" }), fault = h("div");
    const button = h("button", { class: "primary large", id: "do", disabled: true }, what.verb);
    const orderOf = (/** @type {any} */ answer) => answer.orders ? answer.orders[0] : answer;
    if (what.ready) {
        tryOut(what.command, what.request()).then((answer) => {
            fill(quote, h("p", null, difference(what.order, orderOf(answer))));
            button.disabled = false;
        }, (error) => fill(quote, problemBox(error)));
    }
    button.onclick = () => carryOut(button, fault, async () => {
        const order = orderOf(await ask(what.command, what.request()));
        const { event } = desk.event;
        desk.set({ kind: "order", order, seats: order.seats.filter((/** @type {any} */ place) => place.event === event
            && !place.count)
            .map((/** @type {any} */ place) => place.seat) });
        desk.say(what.told);
    });
    return h("div", { class: "stack" }, h("h2", null, what.title), h("p", null, what.advice), quote, fault, button,
        h("button", { id: "back", onclick: () => desk.set({ kind: "order", order: what.order, seats: what.seats }) },
            "Back"));
}

/** @param {Desk} desk @param {Extract<Task, { kind: "move" }>} task */
export function movePanel(desk, task) {
    const { order, seats, to } = task, missing = seats.length - to.length;
    return exchange(desk, { title: `Move ${plural(seats.length, "seat")}`, command: "move", verb: "Move", order, seats,
        ready: missing === 0,
        advice: missing > 0 ? `Choose ${plural(missing, "available seat")} for ${seats.join(", ")}.`
            : `${seats.join(", ")} → ${to.join(", ")}`,
        request: () => ({ order: order.order, seats: seats.flatMap((seat, i) => [seat, to[i]]) }),
            told: `Moved to ${to.join(", ")}` });
}

/** @param {Desk} desk @param {Extract<Task, { kind: "swap" }>} task */
export function swapPanel(desk, task) {
    const { order, seats, other, to } = task;
    return exchange(desk, { title: `Swap ${seats[0]}`, command: "swap", verb: "Swap", order, seats, ready: other !== null,
        advice: other ? `${seats[0]} (${nameOf(order)}) ↔ ${to[0]} (${nameOf(other)})` : "Click the seat to swap with.",
        request: () => ({ order: order.order, seat: seats[0], other: other?.order, other_seat: to[0] }),
            told: `Swapped with ${to[0]}` });
}
