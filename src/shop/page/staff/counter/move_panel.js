/* The panels that change an order's seats: a move, an exchange to another date, and a swap with another order. A dry run shows
 * the price difference, or the rule that forbids the change, before staff confirm it. */
import { fill, h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { nameOf } from "../data/contacts.js";
import { countOf, dateAndTime, placeNames, shortSeats, startOf, titleOf } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { totals } from "../parts/event_bar.js";
import { eventPages } from "../parts/event_pages.js";
import { navigate, staffUrl } from "../parts/go.js";
import { runAction, errorBox } from "../parts/problem.js";
import { changeQuote } from "./change_quote.js";
import { placeArgument } from "./fields.js";
import { overrideButton, overrideNote, ticketLabel } from "./quote.js";
import words from "../words/counter.js";

/** @typedef {import("./counter.js").Desk} Desk */
/** @typedef {import("./counter.js").Task} Task */
/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../data/ask.js").Event} Event */

const t = useWords(words);

const LATE_EXCHANGE_MS = 3 * 3600000; // Tickets can be exchanged for a performance that started at most this long ago.

/** Builds the panel for a change of seats. `request` is null until all seats are chosen. The panel sends the request as
 * a dry run, and enables the confirm button if the dry run succeeds.
 *
 * `lines` is the content below the title. `verb` is the label of the confirm button. `done` is the message that is
 * announced after the change. `back` handles the Back button. If `override` is given, a manager can override a rule
 * that rejects the change, and `override` receives the manager's reason.
 * @param {Desk} desk @param {{ title: string, lines: import("../../shared/dom.js").Child[], verb: string, order: Order,
 *   command: string, request: Record<string, any>|null, done: string, back: () => void,
 *   override?: (reason: string) => void }} options */
export function changePanel(desk, { order, command, request, override, ...options }) {
    const errorSlot = h("div", { class: "foot-error" });
    const button = h("button", { class: "primary large", id: "do", disabled: true }, options.verb);
    /** @type {import("./change_quote.js").Quote|null} */
    let shown = null;
    const quote = request && changeQuote(command, request, { takesMethod: ["move", "usher:add-seats"].includes(command),
        ready(quoted) {
            shown = quoted;
            button.disabled = !quoted;
        },
        failed: (error) => fill(errorSlot, errorBox(error, override && overrideButton(error, override))) });
    button.onclick = () => runAction(button, errorSlot, async () => {
        if (!shown) return;
        const response = await shown.run({ ...request, price: shown.method && shown.price });
        const after = response.orders?.[0] ?? response; // `swap` returns both orders, and `order` comes first.
        // An exchange to another date is started by query parameters in the URL. Replace them with the order's ID, so
        // that reloading the page shows the order and does not start the exchange again.
        if (location.search) history.replaceState(null, "", `${location.pathname}?order=${encodeURIComponent(order.order)}`);
        await desk.showOrder(after, options.done);
    });
    const header = h("div", { class: "apart" }, h("h2", null, options.title),
        h("button", { class: "quiet", id: "back", onclick: options.back }, t("back")));
    const footer = h("div", { class: "foot stack" }, errorSlot, quote, button);
    return h("div", { class: "stack" }, header, options.lines, footer);
}

/** @typedef {Extract<Task, { kind: "move" }>} MoveTask */

/** Returns how many seats staff must choose on the map. Entries with a `count` are standing tickets. @param {MoveTask} task */
export const seatsWanted = ({ places, area }) => area ? 0 : countOf(places.filter((place) => !place.count || area === ""));

/** Returns the argument `seats` of `move`: each old place, followed by its new one. The chosen seats are used in order.
 * @param {string} event @param {MoveTask} task */
function movePairs(event, { places, to, area }) {
    const seats = [...to];
    return places.flatMap((place) => place.count && area === "" ? Array(place.count).fill({ ...place, count: 1 }) : [place])
        .flatMap((place) => [placeArgument(place.event, place), placeArgument(event,
            area ? { type: place.type, seat: area, count: place.count ?? 1 }
                : place.count && area === undefined ? { ...place, code: undefined } : { seat: seats.shift() ?? "" })]);
}

/** Returns the menu that chooses between seats and the event's standing areas, or false if there is no choice.
 * @param {Desk} desk @param {MoveTask} task */
function destinationMenu(desk, task) {
    const areas = (desk.event.areas ?? []).map(({ area }) => area), hasStanding = task.places.some((place) => place.count);
    const choices = [...task.from && hasStanding ? [undefined] : [], ...desk.hasSeats ? [""] : [], ...areas];
    const chosen = task.area ?? (hasStanding ? undefined : "");
    const select = h("select", { id: "move-to",
        onchange: () => desk.set({ ...task, area: choices[select.selectedIndex], to: [] }) },
        choices.map((area) => h("option", { selected: area === chosen },
            area ? shortSeats(area) : t(area === "" ? "move-to-seats" : "move-to-same"))));
    return choices.length > 1 && h("label", null, t("move-to"), select);
}

/** Returns the panel that moves an order's tickets to other seats of the event on the screen. `task.places` lists the
 * tickets to move, and `task.to` lists the new seats chosen so far. If `task.from` is set, the move is an exchange: the
 * tickets come from the event `task.from`.
 * @param {Desk} desk @param {MoveTask} task */
export function movePanel(desk, task) {
    const { order, places, to, from } = task, { event } = desk.event;
    const seatsToChoose = seatsWanted(task) - to.length;
    const request = seatsToChoose > 0 ? null : { order: order.order, override: task.override, reason: task.freeReason,
        seats: movePairs(event, task) };
    const source = [from && dateAndTime(startOf(from)), placeNames(places.map((place) =>
        ({ ...place, type: place.type && ticketLabel({ type: place.type }, desk.prices) })))].filter(Boolean).join(", ");
    const buyerName = h("strong", null, h("bdi", null, nameOf(order)));
    const summary = h("p", null, buyerName, h("span", { class: "below soft" }, t("moving-from", { seats: source })));
    const chosenSeats = to.map((label) => h("span", { class: "place on" }, desk.nameOf(label)));
    const chooseMore = seatsToChoose > 0 && h("p", null, t("choose-more", { count: seatsToChoose }));
    return changePanel(desk, { order, command: task.freeReason ? "usher:move-free" : "move", request, done: t("moved"),
        verb: t(from ? "exchange-verb" : "move-verb"),
        title: t(from ? "exchange-seats" : "move-seats", { count: countOf(places) }),
        lines: [summary, destinationMenu(desk, task), h("p", { class: "places" }, chosenSeats), chooseMore,
            overrideNote(task.override)],
        // `task.override` is a manager's reason for overriding a rule. Offer an override unless one was already given.
        override: task.override ? undefined : (reason) => desk.set({ ...task, override: reason }),
        back: () => from ? navigate(`${staffUrl("events", from.event)}?order=${encodeURIComponent(order.order)}`)
            : desk.showOrder(order) });
}

/** Returns the panel that swaps a ticket of one order with a seat of another order. The ticket `task.place` of
 * `task.order` is swapped with the seat `task.to[0]` of `task.other`. `task.other` is null until staff pick the
 * second seat.
 * @param {Desk} desk @param {Extract<Task, { kind: "swap" }>} task */
export function swapPanel(desk, task) {
    const { order, place, other, to } = task, { event } = desk.event;
    const seat = shortSeats(place.seat);
    const summary = other ? `${seat} (${nameOf(order)}) ↔ ${shortSeats(to[0])} (${nameOf(other)})` : t("swap-help");
    return changePanel(desk, { title: t("swap-seat", { seat }), command: "swap", verb: t("swap-verb"), order,
        lines: [h("p", null, summary)],
        request: other && { order: order.order, seat: placeArgument(event, place), other: other.order,
            other_seat: `${event}:${to[0]}` },
        done: t("moved"), back: () => desk.showOrder(order) });
}

/** Returns the panel that lists the dates to which tickets can be exchanged. Each date is a link to the box office view
 * of that date's event. `places` lists the tickets to exchange. `seats` has the labels of the selected seats, which the
 * links pass on. If any of the tickets has been checked in, the panel shows a note instead of the dates.
 * @param {Desk} desk @param {Extract<Task, { kind: "dates" }>} task */
export function datesPanel(desk, { order, seats, standing, tickets, places }) {
    const { event, currency } = desk.event, list = h("ul", { class: "dates" }), body = h("div", { class: "stack" });
    const query = new URLSearchParams({ exchange: order.order, from: event, seats: seats.join(","),
        ...standing && { standing: JSON.stringify(standing) },
        ...tickets && { tickets: tickets.map(({ position }) => position).join(",") } }); // A proxy would log codes.
    /** Returns the list item for one date. @param {Event} other */
    const item = (other) => h("li", null, h("a", { href: `${staffUrl("events", other.event)}?${query}` },
        h("strong", null, dateAndTime(startOf(other)) || titleOf(other)),
        h("small", null, t("available", { count: totals(other).free })),
        titleOf(other) !== titleOf(desk.event) && h("bdi", { class: "small" }, titleOf(other))));
    let isOnlyDate = false; // A match or a concert has no other date, so all titles are offered.
    const pages = eventPages({ limit: 12, searchLabel: t("exchange-search"),
        // Search by title. Without a search text, `like` selects the dates of this event's production.
        filter: (title) => ({ from: Date.now() - LATE_EXCHANGE_MS, ...title ? { title } : !isOnlyDate && { like: event } }),
        draw(events, title) {
            // Offer the other events that are open for sale and do not use a different currency.
            const offered = events.filter((one) => one.event !== event && one.status === "open"
                && (one.currency ?? currency) === currency);
            isOnlyDate ||= !title && offered.length === 0;
            fill(list, offered.length > 0 ? offered.map(item) : h("li", { class: "soft" }, t("exchange-none")));
        } });
    async function load() {
        const [status] = await runCommand("admissions", { event, order: order.order });
        // Tickets that have been used for admission cannot be exchanged.
        const isCheckedIn = tickets?.some((one) => one.admitted) || status.seats.some((/** @type {any} */ one) =>
            one.admitted > 0 && places.some(({ seat, code }) => seat === one.seat && !code));
        if (!isCheckedIn) await pages.load();
        if (isOnlyDate) await pages.load();
        fill(body, isCheckedIn ? h("p", { class: "note", role: "alert" }, t("exchange-used"))
            : [list, pages.more, pages.search]);
    }
    load().catch((error) => fill(body, errorBox(error)));
    const heading = h("h2", null, t("exchange-seats", { count: countOf(places) }));
    const backButton = h("button", { class: "quiet", id: "back", onclick: () => desk.showOrder(order) }, t("back"));
    const header = h("div", { class: "apart" }, heading, backButton);
    return h("div", { class: "stack" }, header, h("p", { class: "soft" }, t("exchange-help")), body);
}
