/* The Events view. It shows today's events with their sales, followed by upcoming and past events. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { whereOf } from "../../shared/where.js";
import { can } from "../data/access.js";
import { fetchTotals } from "../data/ask.js";
import { timeOfDay, day, format, isToday, startOf, titleOf } from "../data/words.js";
import { useStyles, useWords } from "../parts/assets.js";
import { countsLine, occupancyBar, totals } from "../parts/event_bar.js";
import { eventPages, startOfList } from "../parts/event_pages.js";
import { staffUrl, poll } from "../parts/go.js";
import { runAction } from "../parts/problem.js";
import { disputes } from "./disputes.js";
import { removedEvents } from "./removed_events.js";
import words from "../words/events.js";
import { navLabel } from "../routes.js";

/** @typedef {import("../data/ask.js").Event} Event */

const t = useWords(words);
useStyles("counter");

const POLL_MS = 2000, EVENTS_PER_PAGE = 30;

/** Returns a status label such as "sold out" for an event, or "" if the event is on sale as usual.
 * @param {Event} event */
function stateOf(event) {
    const { cancelled, production_draft: draft, online_sale: online } = event.attributes;
    if (cancelled) return t("state-cancelled");
    if (draft) return t("state-draft");
    if (event.status !== "open") return t("state-closed");
    if (totals(event).free === 0) return t("state-sold-out");
    return online === "closed" ? t("state-counter-only") : "";
}

/** Formats an event's day. The year is included unless it is the current year. @param {Date} start */
function dayOf(start) {
    const year = format(start, { year: "numeric" });
    return year === format(Date.now(), { year: "numeric" }) ? day(start) : `${day(start)} ${year}`;
}

/** Creates the list item for an event. Today's events use the large layout, which includes the total amount paid.
 * @param {Event} event @param {boolean} large */
function card(event, large) {
    const bar = occupancyBar(event), counts = countsLine(event), start = startOf(event);
    const revenue = h("span", { class: "takings" }), note = h("span", { class: "state" });
    const when = h("span", { class: "when" }, start && !large && h("span", { class: "day" }, dayOf(start)),
        start ? timeOfDay(start) : t("no-date"));
    const name = h("a", { class: "name", href: staffUrl("events", event.event) }, h("bdi", null, titleOf(event)));
    let lastSold = 0;
    /** Updates an event's card from the event's current state. A large card also reloads the revenue when the number of sold
     * seats changes.
     * @param {Event} latest */
    function update(latest) {
        bar.update(latest);
        counts.update(latest);
        note.textContent = stateOf(latest);
        if (!large || totals(latest).sold === lastSold) return;
        lastSold = totals(latest).sold;
        fetchTotals(latest.event).then(({ paid }) => {
            revenue.textContent = paid > 0 ? money(paid, latest.currency) : "";
        }, () => {}); // If the request fails, the card keeps showing the previous revenue.
    }
    return { update, element: h("li", { class: large ? "show large" : "show" }, when,
        h("span", { class: "what" }, name, whereOf(event) && h("span", { class: "soft" }, whereOf(event)), note, revenue),
        bar.element, counts.element) };
}

/** Creates a list of events. Its `show` function reuses the elements of events that are already listed, so that the
 * keyboard focus is not lost.
 * @param {boolean} large Whether to use the large cards that are meant for today's events. */
export function eventList(large) {
    const element = h("ul", { class: large ? "shows today" : "shows" });
    /** @type {Map<string, ReturnType<typeof card>>} */
    let cards = new Map();
    /** Shows a card for each event, and reuses the cards that exist already. @param {Event[]} events */
    function show(events) {
        const before = cards, focused = element.contains(document.activeElement) ? document.activeElement : null;
        cards = new Map(events.map((event) => {
            // A card is reused only while the event's start and title stay the same.
            const key = JSON.stringify([event.event, event.starts_at, titleOf(event)]);
            const item = before.get(key) ?? card(event, large);
            item.update(event);
            return [key, item];
        }));
        element.hidden = events.length === 0;
        // Leave the DOM alone if it already has the same cards in the same order.
        if ([...cards.keys()].join() === [...before.keys()].join()) return;
        fill(element, [...cards.values()].map((item) => item.element));
        if (focused instanceof HTMLElement) focused.focus({ preventScroll: true });
    }
    return { element, show };
}

/** Creates the collapsed list of past events, which is loaded when it is opened.
 * @param {() => string} searchText Returns the text that the events' titles are searched for.
 * @param {() => number} from Returns the time at which the other lists begin. */
function pastEvents(searchText, from) {
    const list = eventList(/* large= */ false);
    const none = h("p", { class: "soft", hidden: true }, t("none-past")); // Shown if the list is empty.
    const errorSlot = h("div");
    const pages = eventPages({ limit: EVENTS_PER_PAGE,
        filter: () => ({ from: from(), backwards: true, title: searchText() || undefined }),
        draw(events) {
            list.show(events);
            none.hidden = events.length > 0;
        } });
    const load = () => { if (element.open) void runAction(null, errorSlot, pages.load); };
    const element = h("details", { ontoggle: load }, h("summary", null, t("past")),
        h("section", { class: "stack" }, list.element, none, errorSlot, pages.more));
    return { element, load };
}

/** Opens the view, which lists today's, upcoming and past events and refreshes periodically. */
export async function open() {
    const today = eventList(true), upcoming = eventList(false), empty = h("div", { class: "card empty" });
    const todaySection = h("section", null, h("h2", null, t("today")), today.element);
    const upcomingSection = h("section", null, h("h2", null, t("upcoming")), upcoming.element);
    let lastSearchText = "", from = await startOfList();
    const past = pastEvents(() => lastSearchText, () => from);
    const pages = eventPages({ limit: EVENTS_PER_PAGE, searchLabel: t("find-event"),
        filter: (searchText) => ({ from, title: searchText || undefined }),
        draw(events, searchText) {
            today.show(events.filter((event) => isToday(event)));
            upcoming.show(events.filter((event) => !isToday(event)));
            todaySection.hidden = today.element.hidden;
            upcomingSection.hidden = upcoming.element.hidden;
            empty.hidden = events.length > 0;
            // On the first call, and when the search text changes, update the "no events" message and the past events.
            const isFirstCall = !empty.hasChildNodes();
            if (searchText !== lastSearchText || isFirstCall) {
                lastSearchText = searchText;
                const message = h("p", null, t(searchText ? "none-found" : "none-upcoming"));
                const addLink = !searchText && can("add-event")
                    && h("a", { class: "button primary", href: staffUrl("productions") }, t("add-production"));
                fill(empty, message, addLink && h("p", null, addLink));
                past.load();
            }
        } });
    await pages.load();
    const title = navLabel("/staff/events");
    const stopPolling = poll(POLL_MS, async () => {
        from = await startOfList();
        await pages.refresh();
    });
    const header = h("header", { class: "page-head" }, h("h1", null, day(Date.now())), pages.search);
    const element = h("div", { class: "stack wide-gap events" }, header, can("payments") && disputes(),
        empty, todaySection, upcomingSection, pages.more, past.element, can("removed-events") && removedEvents());
    return { title, close: stopPolling, element };
}
