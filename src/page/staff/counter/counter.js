/* The box office view of one event. Staff sell, hold and block available seats here, and manage existing orders. The seat map is
 * on one side, and a panel with the actions for the selected seats is on the other. */
import { request } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { follow } from "../../shared/live.js";
import { createSeatMap } from "../../shared/seat_map.js";
import { runCommand, fetchEvent, orderAt } from "../data/ask.js";
import { fetchLayout } from "../data/layout.js";
import { titleOf } from "../data/words.js";
import { countsLine, eventHeader } from "../parts/event_bar.js";
import { staffUrl, poll } from "../parts/go.js";
import { movePanel, swapPanel } from "./move_panel.js";
import { orderPanel, seatsOf } from "./order_panel.js";
import { errorBox } from "../parts/problem.js";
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
 *   announce(text: string): void, categoryOf(label: string): string }} Desk */

const STATE_LABELS = /** @type {Record<string, string>} */ ({ free: "available", held: "held", booked: "sold",
    blocked: "blocked" });

/** Returns a seat's accessible name and tooltip, such as "C4, Stalls, sold". @param {MapSeat} seat */
function describe(seat) {
    const marks = [seat.accessible && "wheelchair space", seat.companion && "companion seat",
        seat.restricted && "restricted view"];
    const section = seat.row.section.replaceAll("_", " "), category = seat.category.replaceAll("_", " ");
    return [seat.label, section !== "main" && section, category !== "default"
        && category.toLowerCase() !== section.toLowerCase() && category,
        ...marks, STATE_LABELS[seat.state] ?? seat.state].filter(Boolean).join(", ");
}

/** Returns a copy of a list with an item added, or removed if it was already there.
 * @param {string[]} list @param {string} one */
const toggle = (list, one) => list.includes(one) ? list.filter((other) => other !== one) : [...list, one];

/** Returns the task that results from clicking a seat, or null if the seat's order must be fetched first.
 * @param {Task} task @param {MapSeat} seat @returns {Task|null} */
function taskAfterClick(task, seat) {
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
function highlightedSeats(task) {
    if (task.kind === "move" || task.kind === "swap") return [...task.seats, ...task.to];
    return task.kind === "start" ? [] : task.seats;
}

/** Opens the order whose ID is in the URL, next to the seat map of its event.
 * @param {import("../staff.js").Context} context */
export async function openOrder(context) {
    const { order, seats: [{ event }] } = /** @type {Order} */ (await runCommand("order", { order: context.params[0] }));
    history.replaceState(null, "", `${staffUrl("events", event)}?order=${encodeURIComponent(order)}`);
    return open({ ...context, params: [event], query: new URLSearchParams({ order }) });
}

/** @typedef {ReturnType<typeof createSeatMap>} SeatMap */

/** Creates the object that holds the current task and keeps the map, the panel and the counts in step with it.
 * @param {Event} event @param {any} prices @param {SeatMap} map @param {HTMLElement} panel
 * @param {ReturnType<typeof countsLine>} counts @returns {Desk} */
function createDesk(event, prices, map, panel, counts) {
    /** @type {Task} */
    let task = { kind: "start" };
    /** @type {Desk} */
    const desk = {
        event, prices, task: () => task, announce: announce,
        categoryOf: (label) => map.seats.get(label)?.category ?? "default",
        async refresh() {
            Object.assign(event, await fetchEvent(event.event));
            counts.update(event);
            for (const area of event.areas ?? []) {
                map.setAreaCaption(area.area, `${Math.max(area.free, 0)} of ${area.capacity} available`);
            }
        },
        set(next) {
            const hadFocus = panel.contains(document.activeElement);
            const focusedId = next.kind === task.kind && document.activeElement?.id;
            task = next;
            map.select(highlightedSeats(task));
            fill(panel, panelOf(desk, task));
            // The focused element was just replaced. If it has no successor, focus the panel so that Tab continues there.
            if (hadFocus) ((focusedId && document.getElementById(focusedId)) || panel).focus({ preventScroll: true });
        },
    };
    return desk;
}

/** Handles a click on a seat. It changes the selection, or opens the order that the seat belongs to.
 * @param {Desk} desk @param {HTMLElement} panel @param {MapSeat} seat */
async function selectSeat(desk, panel, seat) {
    if (desk.task().kind === "move" && seat.state !== "free") {
        announce(`${seat.label} is not available`);
        return;
    }
    const next = taskAfterClick(desk.task(), seat);
    if (next) {
        desk.set(next);
        return;
    }
    try {
        const order = await orderAt(desk.event.event, seat.label), task = desk.task();
        if (!order) return;
        if (task.kind === "swap") desk.set({ ...task, other: order, to: [seat.label] });
        else desk.set({ kind: "order", order, seats: seatsOf(order, desk.event.event) });
        // On narrow screens, the panel is below the map.
        if (!matchMedia("(min-width: 901px)").matches) panel.scrollIntoView({ behavior: "smooth", block: "start" });
    } catch (error) {
        fill(panel, errorBox(error));
    }
}

/** Adds one place in a standing area to the current sale, or starts a sale with it. @param {Desk} desk @param {string} area */
function addStandingPlace(desk, area) {
    const task = desk.task();
    const sale = task.kind === "sale" ? task : { kind: /** @type {"sale"} */ ("sale"), seats: [], places: new Map() };
    desk.set({ ...sale, places: new Map(sale.places).set(area, (sale.places.get(area) ?? 0) + 1) });
}

/** Removes seats that were taken elsewhere from the current sale, and says so in the panel.
 * @param {Desk} desk @param {HTMLElement} panel @param {import("../../shared/live.js").Change[]} changes */
function dropTakenSeats(desk, panel, changes) {
    const task = desk.task();
    if (task.kind !== "sale" || panel.querySelector("[data-busy]")) return;
    const lost = task.seats.filter((label) => changes.some((change) => change.seat === label && change.status !== "free"));
    if (lost.length === 0) return;
    const seats = task.seats.filter((label) => !lost.includes(label));
    desk.set(seats.length + task.places.size > 0 ? { ...task, seats } : { kind: "start" });
    panel.prepend(h("p", { class: "note", role: "status" }, `No longer available: ${lost.join(", ")}.`));
}

/** Abandons the current task when Escape is pressed, unless a dialog is open. @param {Desk} desk @param {KeyboardEvent} event */
function resetOnEscape(desk, event) {
    if (event.key !== "Escape" || desk.task().kind === "start" || document.querySelector("dialog")) return;
    event.preventDefault();
    desk.set({ kind: "start" });
}

/** Opens the view of an event. If the query has `order`, that order is shown in the panel.
 * @param {import("../staff.js").Context} context */
export async function open({ params: [id], query }) {
    const event = await fetchEvent(id), path = `/v1/events/${encodeURIComponent(id)}`;
    const [layout, seats, prices] = await Promise.all([fetchLayout(event.chart), request("GET", `${path}/seats`),
        runCommand("prices", { event: id }).catch(() => null)]);
    const counts = countsLine(event);
    const panel = h("section", { class: "panel", tabindex: -1, "aria-label": "Selection" });
    const map = createSeatMap({ layout, taken: seats.taken, describe, name: `Seat map for ${titleOf(event)}`,
        canSelect: () => true, onSelect: (seat) => { selectSeat(desk, panel, seat); },
        onArea: ({ area }) => { addStandingPlace(desk, area); } });
    const desk = createDesk(event, prices, map, panel, counts);
    const stream = follow(path, seats.index, {
        changed(changes) {
            map.update(Object.fromEntries(changes.filter((one) => one.seat).map((one) => [one.seat, one.status])));
            dropTakenSeats(desk, panel, changes);
        },
        replaced(all) { map.replace(all.taken); },
        removed() { fill(panel, h("p", { class: "note bad" }, "This event was removed.")); },
    });

    desk.set({ kind: "start" });
    await desk.refresh();
    const orderId = query.get("order");
    if (orderId) {
        const order = await runCommand("order", { order: orderId });
        desk.set({ kind: "order", order, seats: seatsOf(order, id) });
        map.show(seatsOf(order, id));
    }
    const stopPolling = poll(2000, desk.refresh);
    return {
        title: titleOf(event), wide: true,
        element: h("div", { class: "desk", onkeydown: (/** @type {KeyboardEvent} */ key) => resetOnEscape(desk, key) },
            eventHeader(event, ""), counts.element, h("div", { class: "map-place" }, map.element), panel),
        close() {
            stopPolling();
            stream.close();
            map.destroy();
        },
    };
}
