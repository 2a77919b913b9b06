/* The box office view of one event. Staff sell, reserve and block available seats here, and manage existing orders. The seat map
 * is on one side, and a panel with the actions for the selected seats is on the other. */
import { announce, fill, h } from "../../shared/dom.js";
import { follow } from "../../shared/live.js";
import { createSeatMap } from "../../shared/seat_map.js";
import { loadSeats } from "../../shared/seat_states.js";
import { seatName } from "../../shared/seat_names.js";
import { runCommand, fetchEvent, orderAt } from "../data/ask.js";
import { fetchLayout } from "../data/layout.js";
import { noteMap } from "../data/table_seats.js";
import { shortSeats, titleOf } from "../data/words.js";
import { useStyles, useWords } from "../parts/assets.js";
import { countsLine, eventHeader } from "../parts/event_bar.js";
import { staffUrl, poll, reopen } from "../parts/go.js";
import { errorBox } from "../parts/problem.js";
import { settlementText } from "../parts/settlement.js";
import { pluginSlot } from "../plugins/registry.js";
import { addPanel } from "./add_panel.js";
import { addPlace, isEmpty, loadGoods, loadPrices, saleOf, seatArguments } from "./basket.js";
import { blockedPanel, housePanel } from "./blocked_panel.js";
import { detailsPanel } from "./details_panel.js";
import { keyRow, ticketList } from "./keys.js";
import { categoriesByPrice, legend } from "./legend.js";
import { datesPanel, movePanel, seatsWanted, swapPanel } from "./move_panel.js";
import { chosenPlaces, itemOrderView, orderPanel, seatsOf } from "./order_panel.js";
import { loadQuestions } from "./questions.js";
import { newDraft, salePanel } from "./sale_panel.js";
import { startPanel } from "./start_panel.js";
import { ticketsOf } from "./ticket_picker.js";
import words from "../words/counter.js";

/** @typedef {import("../data/ask.js").Event} Event */
/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../data/ask.js").Place} Place */
/** @typedef {import("../../shared/seat_map.js").MapSeat} MapSeat */
/** The state of the side panel. `kind` says what staff are doing:
 * - "start": nothing is selected.
 * - "sale": filling a basket. `places` has the number of standing tickets of each area and type. `unblock` is set if the
 *   selection includes blocked seats.
 * - "blocked": selling or unblocking blocked seats, or blocked places of `area`.
 * - "house": setting the tickets of `sale` aside for the venue's own guests.
 * - "order" and "details": viewing an order, and editing its contact details or deadline.
 * - "add": adding tickets to an order. One whose `type` is undefined gets the usual type.
 * - "dates": choosing another date for an order's tickets.
 * - "move": moving tickets to the seats in `to`. `from` is set if the tickets come from another event. With
 *   `freeReason`, the tickets keep their price. Standing tickets stay in their area, unless `area` is set: all tickets then
 *   move to that area, or to seats if it is "".
 * - "swap": swapping the seat or standing ticket `place` with a seat of the order `other`.
 *
 * `override` is a manager's reason for skipping the rules.
 * @typedef {{ kind: "start", note?: import("../../shared/dom.js").Child }
 *   | { kind: "sale", seats: string[], places: Map<string, number>, goods?: import("./basket.js").GoodsLine[],
 *       unblock?: true, override?: string }
 *   | { kind: "blocked", seats: string[], area?: string }
 *   | { kind: "house", seats: string[], sale: { kind: "sale", seats: string[], places: Map<string, number> } }
 *   | { kind: "order", order: Order, seats: string[], standing?: Record<string, number>, tickets?: Ticket[], todo?: string }
 *   | { kind: "add", order: Order, added: { seat: string, count?: number, type?: string|null }[], isFree?: boolean }
 *   | { kind: "details", order: Order }
 *   | { kind: "dates", order: Order, seats: string[], standing?: Record<string, number>, tickets?: Ticket[], places: Place[] }
 *   | { kind: "move", order: Order, places: Place[], to: string[], area?: string, from?: Event, override?: string,
 *       freeReason?: string }
 *   | { kind: "swap", order: Order, seats: string[], place: Order["seats"][number], other: Order|null,
 *       to: string[] }} Task */
/** What the view knows about its event.
 * @typedef {{ event: Event, prices: any, questions: import("./questions.js").Questions|null,
 *   goods: import("./basket.js").Goods, venue: string, hasSeats: boolean }} Facts */
/** The interface through which the panels read and update the view. `showOrder` opens an order in the side panel.
 * Its argument `text` is a message for screen readers, and `todo` tells staff what to do next, such as paying a refund.
 * @typedef {Facts & { hasWheelchairSpaces: boolean,
 *   draft: import("./sale_panel.js").Draft, set(task: Task): void, task(): Task, refresh(): Promise<void>,
 *   reloadOffers(): Promise<void>,
 *   showOrder(order: Order, text?: string, todo?: string): Promise<void>, announce(text: string): void,
 *   categoryOf(label: string): string, nameOf(label: string): string }} Desk */
/** The part of a Desk that does not need an event. @typedef {Pick<Desk, "prices"|"showOrder">} OrderDesk */

const t = useWords(words);
useStyles("counter");

/** The unfinished sale of each event, which waits while staff are in other views.
 * @type {Map<string, { sale: import("./basket.js").Sale, draft: Desk["draft"], chart: Event["chart"] }>} */
const baskets = new Map();

/** Returns a seat's accessible name and tooltip, such as "C4, Stalls, sold". @param {MapSeat} seat */
function describe(seat) {
    const marks = [seat.accessible && t("accessible"), seat.companion && t("companion"), seat.restricted && t("restricted")];
    const section = seat.row.section.replaceAll("_", " "), category = seat.category.replaceAll("_", " ");
    // Leave out the placeholder names "default" (for a category) and "main" (for a section). Also leave out a category
    // that has the same name as the section.
    const showsCategory = category !== "default" && category.toLowerCase() !== section.toLowerCase();
    const status = t(`count-${seat.state === "booked" ? "sold" : seat.state}`);
    return [shortSeats(seat.label), !seat.table && section !== "main" && section, showsCategory && category, ...marks, status]
        .filter(Boolean).join(", ");
}

/** Returns a copy of a list in which an item is toggled: added if it was missing, and removed if it was present.
 * @param {string[]} list @param {string} one */
const toggle = (list, one) => list.includes(one) ? list.filter((other) => other !== one) : [...list, one];

/** Returns the side panel's next state after a click on a seat. `task` is the current state. Returns null if the seat
 * belongs to an order that the caller must fetch first.
 * @param {Task} task @param {string} event The ID of the event on the map. @param {MapSeat} seat @returns {Task|null} */
function taskAfterClick(task, event, seat) {
    const { label, state } = seat;
    if (task.kind === "move" && state === "free") {
        const to = toggle(task.to, label), next = task.area || seatsWanted(task) === 0 ? { ...task, area: "" } : task;
        // If too many target seats are now selected, deselect the one that was chosen first.
        return { ...next, to: to.slice(Math.max(0, to.length - seatsWanted(next))) };
    }
    if (task.kind === "add") {
        const others = task.added.filter((one) => one.seat !== label);
        return { ...task, added: others.length < task.added.length ? others : [...others, { seat: label }] };
    }
    if (state === "free") {
        // Add the seat to the sale or remove it. Start a new sale if necessary.
        const sale = saleOf(task);
        return { ...sale, seats: toggle(sale.seats, label) };
    }
    if (state === "blocked") {
        const seats = toggle(task.kind === "blocked" ? task.seats : [], label);
        return seats.length > 0 ? { kind: "blocked", seats } : { kind: "start" };
    }
    if (task.kind === "order" && task.order.seats.some((place) => place.seat === label && place.event === event)) {
        const seats = toggle(task.seats, label);
        // At least one of the order's seats stays selected, unless it has standing tickets to select instead.
        return { ...task, seats: seats.length > 0 || task.order.seats.some((place) => place.count) ? seats : [label] };
    }
    return null;
}

/** Returns the side panel for what the user is doing, such as selling seats or viewing an order.
 * @param {Desk} desk @param {Task} task */
function panelOf(desk, task) {
    switch (task.kind) {
        case "sale": return salePanel(desk, task);
        case "blocked": return blockedPanel(desk, task);
        case "house": return housePanel(desk, task);
        case "details": return detailsPanel(desk, task);
        case "dates": return datesPanel(desk, task);
        case "order": return orderPanel(desk, task);
        case "add": return addPanel(desk, task);
        case "move": return movePanel(desk, task);
        case "swap": return swapPanel(desk, task);
        default: return startPanel(desk, task);
    }
}

/** Returns the plugins' views for the start of a sale, or for the selected seats. @param {Desk} desk @param {Task} task */
function counterSlot(desk, task) {
    if (task.kind !== "start" && task.kind !== "sale") return null;
    const { event, currency } = desk.event, { customer } = desk.draft;
    const seats = task.kind === "sale" ? seatArguments(task, desk.draft.types) : undefined;
    if (task.kind === "sale" && task.goods?.length) return null; // Their forms would sell the seats without the goods.
    if (seats?.length === 0) return null;
    return pluginSlot(seats ? "sale" : "counter", { event, customer, seats }, { heading: "h3", currency,
        async changed(response, text) {
            if (typeof response?.order !== "string") return false;
            desk.draft = newDraft();
            await desk.showOrder(await runCommand("order", { order: response.order }), text, settlementText(response.settlement));
            return true;
        } });
}

/** Returns the labels of the seats that the map highlights for the current task, such as a sale or a move.
 * @param {Task} task @param {string} event */
function highlightedSeats(task, event) {
    switch (task.kind) {
        case "start": return [];
        case "add": return task.added.filter((one) => !one.count).map((one) => one.seat);
        case "details": return seatsOf(task.order, event);
        // Highlight the new seats. Also highlight the seats to be moved, unless they are at another event, in which
        // case `task.from` is set.
        case "move": return [...task.from ? [] : task.places.map((place) => place.seat), ...task.to];
        case "swap": return [...task.seats, ...task.to];
        default: return task.seats;
    }
}

/** Opens the order whose ID is in the URL, next to the seat map of its event.
 * @param {import("../staff.js").Context} context */
export async function openOrder(context) {
    const found = /** @type {Order} */ (await runCommand("order", { order: context.params[0] }));
    if (found.seats.length === 0) return itemOrderView(found, context.venue);
    const { order, seats: [{ event }] } = found;
    history.replaceState(null, "", `${staffUrl("events", event)}?order=${encodeURIComponent(order)}`);
    return open({ ...context, params: [event], query: new URLSearchParams({ order }) });
}

/** @typedef {import("./ticket_picker.js").Ticket} Ticket */
/** @typedef {ReturnType<typeof createSeatMap>} SeatMap */

/** Scrolls the side panel to its top. On narrow screens, where the panel is below the map, it also scrolls the page
 * to the panel.
 * @param {HTMLElement} panel */
function revealPanel(panel) {
    panel.scrollTop = 0;
    if (!matchMedia("(min-width: 901px)").matches) panel.scrollIntoView({ block: "start" });
}

/** Creates the controller of an event's box office view. It holds the current task, such as a sale or a move, and
 * updates the seat map, the side panel and the seat counts to match.
 * @param {Facts} facts @param {SeatMap} map @param {HTMLElement} panel @param {() => void} showFacts Draws the counts
 * and the offers.
 * @returns {Desk} */
function createDesk(facts, map, panel, showFacts) {
    const { event } = facts, { chart } = event;
    noteMap(event.event, map.seats.values());
    /** @type {Task} */
    let task = { kind: "start" };
    /** @type {Desk} */
    const desk = {
        ...facts, draft: newDraft(), task: () => task, announce,
        hasWheelchairSpaces: [...map.seats.values()].some((seat) => seat.accessible),
        categoryOf: (label) => map.seats.get(label)?.category ?? "default",
        nameOf(label) {
            const seat = map.seats.get(label);
            return seat ? seatName({ ...seat, section: seat.row.section, row: seat.row.name }) : shortSeats(label);
        },
        async showOrder(order, text, todo) {
            desk.set({ kind: "order", order, seats: seatsOf(order, event.event), todo });
            revealPanel(panel);
            // `text` describes a change that was just made to the order, and `todo` tells staff what to do next. Only
            // after such a change do the seat counts need a refresh.
            if (!text) return;
            announce(todo ? `${text} ${todo}` : text);
            await desk.refresh();
        },
        async refresh() {
            Object.assign(event, await fetchEvent(event.event));
            showFacts();
        },
        async reloadOffers() {
            const [prices, goods] = await Promise.all([loadPrices(event.event), loadGoods(event.event)]);
            desk.prices = prices ?? desk.prices;
            desk.goods = { ...goods, builder: goods.builder ?? desk.goods.builder };
            showFacts();
        },
        set(next) {
            // Focus on document.body also counts as focus in the panel. A panel button is disabled while its action
            // runs, and the browser then moves the focus to the body.
            const hadFocus = panel.contains(document.activeElement) || document.activeElement === document.body;
            // The focus can return to the same control only if the same kind of panel is shown again.
            const focusedId = next.kind === task.kind && document.activeElement?.id;
            if (task.kind === "sale") baskets.delete(event.event);
            task = next.kind === "sale" && isEmpty(next) ? { kind: "start" } : next;
            if (task.kind === "sale") baskets.set(event.event, { sale: task, draft: desk.draft, chart });
            map.select(highlightedSeats(task, event.event));
            fill(panel, panelOf(desk, task), counterSlot(desk, task));
            // The focused element was just replaced. Focus the new element that has the same ID, or the panel if there
            // is none.
            if (hadFocus) ((focusedId && document.getElementById(focusedId)) || panel).focus({ preventScroll: true });
        },
    };
    return desk;
}

/** Handles a click on a seat. It changes the selection, or opens the order that the seat belongs to. During a move, an
 * unavailable seat is rejected. During a swap, a seat of another order becomes the seat to swap with.
 * @param {Desk} desk @param {HTMLElement} panel @param {MapSeat} seat */
async function selectSeat(desk, panel, seat) {
    if (["move", "add"].includes(desk.task().kind) && seat.state !== "free") {
        announce(t("not-available", { seats: seat.label }));
        return;
    }
    const next = taskAfterClick(desk.task(), desk.event.event, seat);
    if (next) {
        desk.set(next);
        return;
    }
    try {
        const order = await orderAt(desk.event.event, seat.label), task = desk.task();
        if (!order) return;
        if (task.kind === "swap") desk.set({ ...task, other: order, to: [seat.label] });
        else await desk.showOrder(order);
    } catch (error) {
        fill(panel, errorBox(error));
        revealPanel(panel);
    }
}

/** Adds the available seats between the sale's last seat and `to`, and returns whether there is such a block. Wheelchair
 * spaces and companion seats are added only at its corners.
 * @param {Desk} desk @param {SeatMap} map @param {MapSeat} to */
function selectBlock(desk, map, to) {
    const task = desk.task(), from = task.kind === "sale" && map.seats.get(task.seats.at(-1) ?? "");
    if (task.kind !== "sale" || !from || from.row.section !== to.row.section) return false;
    /** @param {(seat: import("../../shared/map/house.js").Seat) => number} measure */
    const between = (measure) => (/** @type {typeof from} */ seat) =>
        Math.abs(2 * measure(seat) - measure(from) - measure(to)) <= Math.abs(measure(from) - measure(to)) + 1;
    // Rows may be curved or turned, so columns are counted from the middle of each row.
    const block = [...map.seats.values()].filter((seat) => seat.row.section === to.row.section)
        .filter(between((seat) => seat.row.index))
        .filter(between(({ row, label }) => row.seats.findIndex((one) => one.label === label) - row.seats.length / 2))
        .filter((seat) => map.isFree(seat) && (seat.label === to.label || !seat.accessible && !seat.companion));
    const seats = [...new Set([...task.seats, ...block.map((seat) => seat.label)])];
    desk.set({ ...task, seats });
    announce(t("seats", { count: seats.length }));
    return true;
}

/** Shows a sale without the seats in `lost`, and a note that names them.
 * @param {Desk} desk @param {HTMLElement} panel @param {import("./basket.js").Sale} sale @param {string[]} lost */
function dropSeats(desk, panel, sale, lost) {
    desk.set({ ...sale, seats: sale.seats.filter((label) => !lost.includes(label)) });
    if (lost.length === 0) return;
    panel.prepend(h("p", { class: "note", role: "status" }, t("no-longer-available", { seats: shortSeats(...lost) })));
}

/** If someone else has taken seats that are selected in the current sale, deselects them and shows a note in the panel.
 * @param {Desk} desk @param {HTMLElement} panel @param {import("../../shared/live.js").Change[]} changes */
function dropTakenSeats(desk, panel, changes) {
    const task = desk.task();
    // Ignore changes while the sale is being sent (`data-busy`), because this very sale may have taken the seats.
    if (task.kind !== "sale" || panel.querySelector("[data-busy]")) return;
    const lost = task.seats.filter((label) => changes.some((change) => change.seat === label && change.status !== "free"));
    if (lost.length > 0) dropSeats(desk, panel, task, lost);
}

/** Continues the event's unfinished sale, if it has one, without the seats that have been taken since.
 * @param {Desk} desk @param {HTMLElement} panel @param {SeatMap} map */
function resumeSale(desk, panel, map) {
    const kept = baskets.get(desk.event.event);
    if (!kept || desk.task().kind !== "start") return;
    baskets.delete(desk.event.event);
    if (kept.chart !== desk.event.chart) {
        history.replaceState({ chart: kept.chart }, ""); // The view then asks for new seats.
        return;
    }
    const lost = kept.sale.seats.filter((label) => {
        const seat = map.seats.get(label);
        return !seat || !map.isFree(seat) && !kept.sale.unblock;
    });
    desk.draft = kept.draft;
    dropSeats(desk, panel, kept.sale, lost);
    if (desk.task().kind === "start") desk.draft = newDraft();
}

/** Abandons the current task when Escape is pressed, unless a dialog is open. @param {Desk} desk @param {KeyboardEvent} event */
function resetOnEscape(desk, event) {
    if (event.key !== "Escape" || desk.task().kind === "start" || document.querySelector("dialog")) return;
    event.preventDefault();
    desk.draft = newDraft();
    desk.set({ kind: "start" });
}

/** Starts exchanging an order's tickets for tickets to this event. `query` names the order, its current event and
 * the seats to exchange. If no ticket matches, the function only shows the order. Otherwise it preselects
 * the same seats at this event, provided that they are all available.
 * @param {Desk} desk @param {URLSearchParams} query @param {(label: string) => boolean} isFree */
async function startExchange(desk, query, isFree) {
    const [order, from] = await Promise.all([runCommand("order", { order: query.get("exchange") }),
        fetchEvent(query.get("from") ?? "")]);
    const positions = query.get("tickets")?.split(",").map(Number);
    const tickets = positions && (await ticketsOf(order)).filter(({ position }) => positions.includes(position));
    const places = chosenPlaces(order, from.event, query.get("seats")?.split(",").filter(Boolean) ?? [],
        JSON.parse(query.get("standing") ?? "{}"), tickets);
    // Leave out standing areas, which are the entries with a `count`.
    const sameLabels = places.filter((place) => !place.count).map((place) => place.seat);
    if (places.length === 0) await desk.showOrder(order);
    else desk.set({ kind: "move", order, places, from, to: sameLabels.every(isFree) ? sameLabels : [],
        area: sameLabels.length > 0 && !desk.hasSeats ? desk.event.areas?.[0]?.area : undefined });
}

/** Opens the view of an event. The URL parameter `order` names an order to show in the panel. The parameter `exchange`
 * names an order whose tickets staff want to exchange for tickets to this event.
 * @param {import("../staff.js").Context} context */
export async function open({ params: [id], query, venue }) {
    const event = await fetchEvent(id), path = `/v1/events/${encodeURIComponent(id)}`;
    const layoutPromise = fetchLayout(event.chart);
    const [layout, seats, prices, questions, goods] = await Promise.all([layoutPromise,
        loadSeats(path, event.chart, layoutPromise),
        loadPrices(id), loadQuestions(id), loadGoods(id)]);
    const counts = countsLine(event), categories = categoriesByPrice(layout, prices);
    const panel = h("section", { class: "panel", tabindex: -1, "aria-label": t("selection") });
    // The map's callbacks run only on user input, so they can refer to `desk`, which is created next.
    const map = createSeatMap({ layout, taken: seats.taken, categories, describe, name: t("map-of", { title: titleOf(event) }),
        canSelect: () => true,
        onSelect: (seat, shift) => { if (!shift || !selectBlock(desk, map, seat)) selectSeat(desk, panel, seat); },
        onArea: ({ area }) => { addPlace(desk, area); } });
    const hasSeats = layout.rows.length > 0;
    const desk = createDesk({ event, prices, questions, goods, venue, hasSeats }, map, panel, () => {
        counts.update(event);
        for (const { area, free, capacity } of event.areas ?? []) {
            (list ?? map).setAreaCaption(area, t("area-free", { free: Math.max(free, 0), capacity }));
        }
        list?.redraw();
        keys.redraw();
    });
    const list = hasSeats ? null : ticketList(desk), keys = keyRow(desk);
    const { chart } = event;
    let isReopening = false; // The stream and the poll can both notice the chart, and a second view would lose the note.
    /** Opens the view again once the event has another chart, but not in the middle of a payment or a dialog. */
    async function followChart() {
        await desk.refresh();
        if (event.chart === chart || isReopening || !panel.isConnected) return;
        if (document.querySelector("[data-busy], dialog[open]")) return;
        isReopening = true;
        const task = desk.task();
        stopPolling();
        reopen(staffUrl("events", id) + ("order" in task ? `?order=${encodeURIComponent(task.order.order)}` : ""), { chart });
    }
    // Keep the map up to date with the server's stream of seat changes.
    const stream = follow(path, seats.index, {
        changed(changes) {
            map.update(Object.fromEntries(changes.filter((one) => one.seat).map((one) => [one.seat, one.status])));
            dropTakenSeats(desk, panel, changes);
        },
        removed() { fill(panel, h("p", { class: "note bad" }, t("event-removed"))); },
        recharted() { followChart().catch(() => {}); }, // Polling tries again.
    }, seats.decoder);

    desk.set({ kind: "start" });
    await desk.refresh();
    try {
        if (query.has("exchange")) await startExchange(desk, query, (label) => map.seats.has(label) && !seats.taken[label]);
        else if (query.has("order")) await desk.showOrder(await runCommand("order", { order: query.get("order") }));
        else resumeSale(desk, panel, map);
    } catch (error) {
        desk.set({ kind: "start", note: errorBox(error) });
    }
    if (hasSeats && desk.task().kind !== "start") map.show(highlightedSeats(desk.task(), id));
    if ((history.state?.chart ?? chart) !== chart) {
        panel.prepend(h("p", { class: "note", role: "alert" }, t("new-plan")));
        history.replaceState(null, "");
    }
    const stopPolling = poll(2000, followChart);
    document.addEventListener("keydown", keys.shortcut);
    return {
        title: titleOf(event), wide: true,
        element: h("div", { class: "desk",
            onkeydown: (/** @type {KeyboardEvent} */ keyEvent) => resetOnEscape(desk, keyEvent) },
            eventHeader(event, ""), counts.element,
            h("div", { class: "map-place" }, hasSeats && legend(categories, prices), (list ?? map).element, keys.element), panel),
        close() {
            stopPolling();
            document.removeEventListener("keydown", keys.shortcut);
            stream.close();
            map.destroy();
        },
    };
}
