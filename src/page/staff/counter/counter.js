/* The box office view of one event. Staff sell, hold and block available seats here, and manage existing orders. The seat map is
 * on one side, and a panel with the actions for the selected seats is on the other. */
import { request } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { follow } from "../../shared/live.js";
import { createSeatMap } from "../../shared/seat_map.js";
import { ask, askEvent, orderAt } from "../data/ask.js";
import { askLayout } from "../data/layout.js";
import { titleOf } from "../data/words.js";
import { countsLine, eventHead } from "../parts/event_bar.js";
import { addressOf, repeat } from "../parts/go.js";
import { movePanel, swapPanel } from "./move_panel.js";
import { orderPanel, seatsOf } from "./order_panel.js";
import { problemBox } from "../parts/problem.js";
import { blockedPanel, salePanel, startPanel } from "./sale_panel.js";

/** @typedef {import("../data/ask.js").Event} Event */
/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../../shared/seat_map.js").MapSeat} MapSeat */
/** The task that the side panel shows. `places` maps each standing area to the number of places selected in it.
 * @typedef {{ kind: "start" } | { kind: "sale", seats: string[], places: Map<string, number> }
 *   | { kind: "blocked", seats: string[] } | { kind: "order", order: Order, seats: string[], todo?: string }
 *   | { kind: "move", order: Order, seats: string[], to: string[] }
 *   | { kind: "swap", order: Order, seats: string[], other: Order|null, to: string[] }} Task */
/** The interface through which the panels read and update the view.
 * @typedef {{ event: Event, prices: any, set(task: Task): void, task(): Task, refresh(): Promise<void>,
 *   say(text: string): void, categoryOf(label: string): string }} Desk */

const STATES = /** @type {Record<string, string>} */ ({ free: "available", held: "held", booked: "sold", blocked: "blocked" });

/** Returns a seat's accessible name and tooltip, such as "C4, Stalls, sold". @param {MapSeat} seat */
function describe(seat) {
    const marks = [seat.accessible && "wheelchair space", seat.companion && "companion seat",
        seat.restricted && "restricted view"];
    const section = seat.row.section.replaceAll("_", " "), category = seat.category.replaceAll("_", " ");
    return [seat.label, section !== "main" && section, category !== "default"
        && category.toLowerCase() !== section.toLowerCase() && category,
        ...marks, STATES[seat.state] ?? seat.state].filter(Boolean).join(", ");
}

/** Returns a copy of a list with an item added, or removed if it was already there.
 * @param {string[]} list @param {string} one */
const toggle = (list, one) => list.includes(one) ? list.filter((other) => other !== one) : [...list, one];

/** Returns the task that results from clicking a seat, or null if the seat's order must be fetched first.
 * @param {Task} task @param {MapSeat} seat @returns {Task|null} */
function picked(task, seat) {
    const { label, state } = seat;
    if (task.kind === "move" && state === "free") {
        const to = toggle(task.to, label);
        return { ...task, to: to.slice(-task.seats.length) };
    }
    if (state === "free") {
        const before = task.kind === "sale" ? task : { kind: /** @type {"sale"} */ ("sale"), seats: [], places: new Map() };
        const seats = toggle(before.seats, label);
        return seats.length + before.places.size > 0 ? { ...before, seats } : { kind: "start" };
    }
    if (state === "blocked") {
        const seats = toggle(task.kind === "blocked" ? task.seats : [], label);
        return seats.length > 0 ? { kind: "blocked", seats } : { kind: "start" };
    }
    if (task.kind === "order" && task.order.seats.some((place) => place.seat === label && place.event)) {
        const seats = toggle(task.seats, label);
        return { ...task, seats: seats.length > 0 ? seats : [label] };
    }
    return null;
}

/** Returns the side panel for a task. @param {Desk} desk @param {Task} task */
function panelOf(desk, task) {
    switch (task.kind) {
        case "sale": return salePanel(desk, task);
        case "blocked": return blockedPanel(desk, task);
        case "order": return orderPanel(desk, task);
        case "move": return movePanel(desk, task);
        case "swap": return swapPanel(desk, task);
        default: return startPanel(desk);
    }
}

/** Returns the labels of the seats that the map highlights for a task. @param {Task} task */
function marked(task) {
    if (task.kind === "move" || task.kind === "swap") return [...task.seats, ...task.to];
    return task.kind === "start" ? [] : task.seats;
}

/** Opens the order whose ID is in the URL, next to the seat map of its event.
 * @param {import("../staff.js").Context} context */
export async function openOrder(context) {
    const { order, seats: [{ event }] } = /** @type {Order} */ (await ask("order", { order: context.params[0] }));
    history.replaceState(null, "", `${addressOf("events", event)}?order=${encodeURIComponent(order)}`);
    return open({ ...context, params: [event], query: new URLSearchParams({ order }) });
}

/** @param {import("../staff.js").Context} context */
export async function open({ params: [id], query }) {
    const event = await askEvent(id);
    const [layout, seats, prices] = await Promise.all([askLayout(event.chart),
        request("GET", `/v1/events/${encodeURIComponent(id)}/seats`), ask("prices", { event: id }).catch(() => null)]);
    const counts = countsLine(event);
    const panel = h("section", { class: "panel", tabindex: -1, "aria-label": "Selection" });
    /** @type {Task} */
    let task = { kind: "start" };

    const map = createSeatMap({ layout, taken: seats.taken, describe, name: `Seat map for ${titleOf(event)}`,
        canSelect: () => true, onSelect: choose,
        onArea: ({ area }) => {
            const before = task.kind === "sale" ? task : { kind: /** @type {"sale"} */ ("sale"), seats: [], places: new Map() };
            desk.set({ ...before, places: new Map(before.places).set(area, (before.places.get(area) ?? 0) + 1) });
        } });

    async function refresh() {
        Object.assign(event, await askEvent(id));
        counts.update(event);
        for (const area of event.areas ?? []) map.noteArea(area.area, `${Math.max(area.free, 0)} of ${area.capacity} available`);
    }
    /** @type {Desk} */
    const desk = {
        event, prices, refresh, task: () => task, say: announce,
        categoryOf: (label) => map.seats.get(label)?.category ?? "default",
        set(next) {
            const inside = panel.contains(document.activeElement), same = next.kind === task.kind && document.activeElement?.id;
            task = next;
            map.select(marked(task));
            fill(panel, panelOf(desk, task));
            // The button that had the focus may be gone: the next Tab then leads to what came in its place.
            if (inside) ((same && document.getElementById(same)) || panel).focus({ preventScroll: true });
        },
    };
    /** @param {KeyboardEvent} pressed */
    function leave(pressed) {
        if (pressed.key !== "Escape" || task.kind === "start" || document.querySelector("dialog")) return;
        pressed.preventDefault();
        desk.set({ kind: "start" });
    }
    /** @param {MapSeat} seat */
    async function choose(seat) {
        if (task.kind === "move" && seat.state !== "free") {
            announce(`${seat.label} is not available`);
            return;
        }
        const next = picked(task, seat);
        if (next) {
            desk.set(next);
            return;
        }
        try {
            const order = await orderAt(id, seat.label);
            if (!order) return;
            if (task.kind === "swap") desk.set({ ...task, other: order, to: [seat.label] });
            else desk.set({ kind: "order", order, seats: seatsOf(order, id) });
            if (!matchMedia("(min-width: 901px)").matches) panel.scrollIntoView({ behavior: "smooth",
                block: "start" }); // it is below the map
        } catch (error) {
            fill(panel, problemBox(error));
        }
    }

    const stream = follow(`/v1/events/${encodeURIComponent(id)}`, seats.index, {
        changed(changes) {
            const states = changes.filter((change) => change.seat);
            map.update(Object.fromEntries(states.map((change) => [change.seat, change.status])));
            const lost = task.kind === "sale" ? task.seats.filter((label) => states.some((one) => one.seat === label
                && one.status !== "free")) : [];
            if (lost.length > 0 && task.kind === "sale" && !panel.querySelector("[data-busy]")) {
                const left = task.seats.filter((label) => !lost.includes(label));
                desk.set(left.length + task.places.size > 0 ? { ...task, seats: left } : { kind: "start" });
                panel.prepend(h("p", { class: "note", role: "status" }, `No longer available: ${lost.join(", ")}.`));
            }
        },
        replaced(now) { map.replace(now.taken); },
        removed() { fill(panel, h("p", { class: "note bad" }, "This event was removed.")); },
    });
    desk.set(task);
    await refresh();
    const wanted = query.get("order");
    if (wanted) {
        const order = await ask("order", { order: wanted });
        desk.set({ kind: "order", order, seats: seatsOf(order, id) });
        map.show(seatsOf(order, id));
    }
    const stop = repeat(2000, refresh);
    return { title: titleOf(event), wide: true, element: h("div", { class: "desk", onkeydown: leave },
        eventHead(event, ""), counts.element,
        h("div", { class: "map-place" }, map.element), panel), close() {
        stop();
        stream.close();
        map.destroy();
    } };
}
