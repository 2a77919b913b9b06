/* Loads events page by page in the order of their start times, for the lists and menus in which staff choose an event. */
import { h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { startOfToday } from "../data/clock.js";
import { useWords } from "./assets.js";
import { runAction } from "./problem.js";

/** @typedef {import("../data/ask.js").Event} Event */

const t = useWords();

const SEARCH_DELAY_MS = 250;
const EVENTS_PER_REQUEST_MAX = 1000;
const STARTED_MAX = 10;

/** Returns the time at which a list of today's events begins. On a busy day, that is shortly before the next event, which
 * would otherwise be many pages down. @returns {Promise<number>} */
export async function startOfList() {
    const { events } = await runCommand("usher:agenda", { from: Date.now(), backwards: true, limit: STARTED_MAX });
    return Math.max(startOfToday(), events[STARTED_MAX - 1]?.starts_at ?? 0);
}

/** Creates the controls for a paginated list of events. The result has these fields:
 * - `load` fetches all events to show, starting from the first page, and passes them to the callback `draw`.
 * - `refresh` does so too, unless the list comes from a search that needs several requests.
 * - `more` holds the button that shows `limit` more events.
 * - `search` holds the input that filters the events by title.
 * @param {{ limit: number, searchLabel?: string, filter: (title: string) => Record<string, any>,
 *   draw: (events: Event[], title: string) => void }} options `filter` returns the options for the `agenda` command. */
export function eventPages({ limit, searchLabel, filter, draw }) {
    const errorSlot = h("div"), button = h("button", { type: "button", hidden: true }, t("show-more"));
    const field = h("input", { type: "search", autocomplete: "off" });
    let wanted = limit; // The number of events to show. Each click on the button adds `limit`.
    let generation = 0; // Counts the calls of load(). A call stops when it sees that a newer call has started.
    /** @type {ReturnType<typeof setTimeout>|undefined} */
    let timer;
    let isLongSearch = false;

    async function load() {
        const ownGeneration = ++generation, title = field.value.trim(), events = [];
        let after;
        do {
            isLongSearch = Boolean(title && after);
            /** @type {{ events: Event[], after?: string }} */
            const page = await runCommand("usher:agenda", { ...filter(title), after,
                limit: Math.min(wanted - events.length, EVENTS_PER_REQUEST_MAX) });
            if (ownGeneration !== generation) return;
            events.push(...page.events);
            after = page.after;
        } while (after && events.length < wanted);
        button.hidden = !after;
        draw(events, title);
    }
    button.onclick = () => {
        wanted += limit;
        void runAction(null, errorSlot, load);
    };
    field.oninput = () => {
        wanted = limit;
        clearTimeout(timer);
        timer = setTimeout(() => runAction(null, errorSlot, load), SEARCH_DELAY_MS);
    };
    // Enter must not submit the form that contains the search field.
    field.onkeydown = (event) => { if (event.key === "Enter") event.preventDefault(); };
    return { load, async refresh() { if (!isLongSearch) await load(); }, more: h("div", { class: "more" }, errorSlot, button),
        search: h("label", { class: "event-search" }, searchLabel, field) };
}
