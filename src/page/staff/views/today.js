/* The box office's start page. It shows today's events with their sales, followed by upcoming and past events. */
import { readAll } from "../../shared/api.js";
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { fetchAll } from "../data/ask.js";
import { timeOfDay, day, dateAndTime, isToday, startOf, titleOf } from "../data/words.js";
import { countsLine, occupancyBar, totals } from "../parts/event_bar.js";
import { staffUrl, poll } from "../parts/go.js";

/** @typedef {import("../data/ask.js").Event} Event */

const POLL_MS = 2000, POLLS_PER_REVENUE_UPDATE = 8, REVENUE_SEATS_MAX = 3000;

/** Returns the formatted revenue from an event's bookings, without open balances. Returns null if it is zero, or if there
 * are too many bookings to fetch.
 * @param {Event} event */
async function revenueOf(event) {
    if (totals(event).sold > REVENUE_SEATS_MAX) return null;
    const orders = await fetchAll("orders", { event: event.event, status: "booked" });
    let sum = 0;
    for (const order of orders) {
        const others = order.seats.some((/** @type {any} */ place) => place.event !== event.event);
        const price = others ? order.lines.filter((/** @type {any} */ line) => line.event === event.event)
            .reduce((/** @type {number} */ part, /** @type {any} */ line) => part + line.total, 0) : order.price;
        sum += order.balance > 0 ? Math.round(price * (1 - order.balance / order.price)) : price;
    }
    return sum > 0 ? money(sum, event.currency) : null;
}

/** Creates the list item for an event. Today's events use the large layout.
 * @param {Event} event @param {boolean} large */
function card(event, large) {
    const bar = occupancyBar(event), counts = countsLine(event), start = startOf(event);
    const revenue = h("span", { class: "takings" });
    const when = h("span", { class: "when" }, start && !large && h("span", { class: "day" }, day(start)),
        start ? timeOfDay(start) : "no date");
    const name = h("a", { class: "name", href: staffUrl("events", event.event) }, h("bdi", null, titleOf(event)));
    const note = h("span", { class: "state" });
    /** @param {Event} now */
    function update(now) {
        bar.update(now);
        counts.update(now);
        note.textContent = now.status !== "open" ? "closed" : totals(now).free === 0 ? "sold out" : "";
    }
    update(event);
    return { update, revenue, element: h("li", { class: large ? "show large" : "show" }, when,
        h("span", { class: "what" }, name, note, revenue), bar.element, counts.element) };
}

/** Splits events into today's, upcoming and past events. @param {Event[]} events */
function groupByDate(events) {
    const now = Date.now();
    const at = (/** @type {Event} */ event) => startOf(event)?.getTime() ?? Infinity;
    const sorted = [...events].sort((a, b) => at(a) - at(b));
    const today = sorted.filter((event) => isToday(event, now));
    const others = sorted.filter((event) => !today.includes(event));
    return { today, next: others.filter((event) => at(event) > now), past: others.filter((event) => at(event) <= now).reverse() };
}

export async function open() {
    /** @type {Map<string, ReturnType<typeof card>>} */
    const cards = new Map();
    const body = h("div", { class: "stack wide-gap" });
    let drawnEvents = "", polls = 0;

    /** @param {string} title @param {Event[]} events @param {boolean} [large] */
    function part(title, events, large = false) {
        if (events.length === 0) return null;
        const list = h("ul", { class: large ? "shows today" : "shows" }, events.map((event) => {
            const item = card(event, large);
            cards.set(event.event, item);
            return item.element;
        }));
        return h("section", null, h("h2", null, title), list);
    }
    /** @param {Event[]} events */
    function draw(events) {
        const { today, next, past } = groupByDate(events);
        cards.clear();
        const nothing = h("div", { class: "card empty" }, h("p", null, "There are no events today."),
            events.length === 0 && h("p", null, h("a", { class: "button primary", href: staffUrl("new") },
                "Create your first event")));
        const before = past.length > 0 && h("details", { open: today.length + next.length === 0 },
            h("summary", null, `Past events (${past.length})`),
            part("", past));
        fill(body, h("h1", null, day(Date.now())), today.length > 0 ? part("Today", today, true) : nothing,
            part("Upcoming", next), before);
        for (const heading of body.querySelectorAll("h2:empty")) heading.remove();
    }
    async function refresh() {
        /** @type {Event[]} */
        const events = await readAll("/v1/events");
        const now = events.map((event) => `${event.event} ${dateAndTime(startOf(event))} ${titleOf(event)}`).join("\n")
            + day(Date.now());
        if (now !== drawnEvents) draw(events);
        drawnEvents = now;
        for (const event of events) cards.get(event.event)?.update(event);
        if (polls++ % POLLS_PER_REVENUE_UPDATE === 0) {
            for (const event of events.filter((one) => isToday(one))) {
                revenueOf(event).then((sum) => {
                    const place = cards.get(event.event)?.revenue;
                    if (place) place.textContent = sum ?? "";
                }, () => {});
            }
        }
    }
    await refresh();
    return { title: "Events", element: body, close: poll(POLL_MS, refresh) };
}
