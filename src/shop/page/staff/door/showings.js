/* A door for all showings that are admitting now, as in a cinema's foyer. It finds each guest's showing, and then checks
 * in as a door for that event does. */
import { fill, h } from "../../shared/dom.js";
import { whereOf } from "../../shared/where.js";
import { actionButton } from "../counter/fields.js";
import { dryRun, runCommand } from "../data/ask.js";
import { dateAndTime, isTicketCode, isToday, placesOf, shortTime, startOf, titleOf } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { checkInOrder, checkInTicket } from "../parts/door_result.js";
import { isOutage } from "./device.js";
import { failurePanel, resultPanel } from "./panels.js";
import { replacePanel } from "./party.js";
import words from "../words/door.js";

/** @typedef {import("../data/ask.js").Event} Event */
/** @typedef {import("../parts/door_result.js").CheckInSession} CheckInSession */
/** How a door finds the event of a guest. `events` resolves to the IDs of those that it serves.
 * @typedef {{ events: () => Promise<string[]>, ticket: (code: string) => Promise<HTMLElement>,
 *   order: (id: string, withoutTickets: boolean) => Promise<HTMLElement>, nameOf: (event: string) => string }} Entrance */
/** Where a guest is checked in. If they have entered there before, `others` has the showings that staff may choose instead.
 * @typedef {{ showing?: Event, others?: Event[] }} Choice */

const t = useWords(words);

/** Stands in a session for the event. No ID has this character. */
export const ALL_SHOWINGS = "*";

const OPENS_BEFORE_MS = 3600000, DURATION_MINUTES_DEFAULT = 180, SHOWINGS_MAX = 100, FRESH_MS = 9000;

/** @param {Event} event */
function isAdmitting({ starts_at: start, attributes: { duration, cancelled, production_draft: isDraft } }) {
    const minutes = Number(duration) > 0 ? Number(duration) : DURATION_MINUTES_DEFAULT, since = Date.now() - (start ?? 0);
    return !cancelled && !isDraft && since >= -OPENS_BEFORE_MS && since < minutes * 60000;
}

/** Returns a warning if an event is on another day, because a season card would be used up for it. @param {Event} [event] */
export const otherDayNote = (event) => event?.starts_at && !isToday(event) && !isAdmitting(event)
    ? h("p", { class: "note bad" }, h("strong", null, t("other-day", { when: dateAndTime(startOf(event)) }))) : false;

/** @param {Event} event */
const showingName = (event) => [whereOf(event), titleOf(event), shortTime(startOf(event) ?? 0)].filter(Boolean).join(" · ");

/** @param {CheckInSession} session @returns {Entrance} */
export const oneEvent = (session) => ({ events: () => Promise.resolve([session.event]), nameOf: () => "",
    ticket: (code) => checkInTicket(code, session), order: (id, withoutTickets) => checkInOrder(id, session, withoutTickets) });

/** Chooses the showing that the guest has entered already, so that a card that is handed back admits nobody else. Otherwise it
 * chooses the first at which a check-in would succeed, or else the first for which the guest has a ticket.
 * @param {Event[]} showings @param {string} command @param {object} values @returns {Promise<Choice>} */
async function choose(showings, command, values) {
    if (showings.length < 2) return { showing: showings[0] };
    /** @type {{ showing: Event, party?: import("../parts/door_result.js").Party, error?: any }[]} */
    const trials = await Promise.all(showings.map((showing) => dryRun(command, { ...values, event: showing.event })
        .then((party) => ({ showing, party }), (error) => {
            if (isOutage(error)) throw error; // The guest may have entered this showing.
            return { showing, error };
        })));
    const [usedUp] = trials.filter(({ error }) => error?.reason === "already_admitted")
        .sort((a, b) => b.error.json.values.at - a.error.json.values.at);
    // The response to a scan counts that scan too.
    const entered = usedUp ?? trials.find(({ party }) => party?.reentry)
        ?? trials.find(({ party }) => party?.ticket && party.admitted > 1);
    const open = trials.filter((trial) => trial.party && trial !== entered).map(({ showing }) => showing);
    if (entered) return { showing: entered.showing, others: open };
    return { showing: open[0] ?? trials.find(({ error }) => error.code !== "NOTFOUND")?.showing ?? showings[0] };
}

/** @param {CheckInSession} session @returns {Entrance & { element: HTMLElement, refresh: () => Promise<unknown> }} */
export function allShowings(session) {
    const element = h("ul", { class: "soft", "aria-label": t("all-showings") }), door = session.door || undefined;
    /** The nearest start is first. @type {Event[]} */
    let showings = [];
    let loadedAt = 0;
    async function current() {
        const now = Date.now(), distance = (/** @type {Event} */ one) => Math.abs((one.starts_at ?? 0) - now);
        if (now - loadedAt < FRESH_MS) return showings;
        const { events } = await runCommand("usher:agenda",
            { from: now + OPENS_BEFORE_MS, backwards: true, limit: SHOWINGS_MAX });
        [showings, loadedAt] = [events.filter(isAdmitting).reverse(), now];
        fill(element, (showings.length > 0 ? showings.map(showingName) : [t("no-showings")])
            .map((name) => h("li", null, h("bdi", null, name))));
        return showings.sort((a, b) => distance(a) - distance(b));
    }
    /** A reload repeats the check-in, and must not use a card for its next showing.
     * @param {() => Choice|Promise<Choice>} find @param {(at: CheckInSession) => Promise<HTMLElement>} checkIn
     * @returns {Promise<HTMLElement>} */
    async function atShowing(find, checkIn) {
        await current();
        /** @type {Choice} */
        const { showing = showings[0], others = [] } = history.state?.showing ? history.state : await find();
        if (!showing) return resultPanel("stop", t("refused"), h("p", null, t("no-showings")));
        history.replaceState({ ...history.state, showing, others }, "");
        const panel = await checkIn({ ...session, event: showing.event, destination: showingName(showing) });
        const errorSlot = h("div");
        const buttons = others.map((other) => h("p", null,
            actionButton({}, t("admit-to", { showing: showingName(other) }), errorSlot, async () => {
                history.replaceState(null, ""); // This is another check-in, with its own idempotency key.
                replacePanel(panel, await atShowing(() => ({ showing: other }), checkIn));
            })));
        if (others.length > 0) panel.append(h("p", null, t("entered", { showing: showingName(showing) })), ...buttons, errorSlot);
        return panel;
    }
    return { element, refresh: () => current().catch(() => {}), events: async () => (await current()).map(({ event }) => event),
        nameOf: (id) => showings.filter(({ event }) => event === id).map(showingName).join(),
        ticket: (code) => atShowing(async () => {
            // Usher's own code is for one event. A card or an old barcode may be for several.
            const ticket = isTicketCode(code) && await runCommand("usher:ticket", { code }).catch(() => null);
            const showing = showings.find(({ event }) => event === ticket?.event);
            return showing ? { showing } : choose(showings, "usher:scan", { code, door });
        }, (at) => checkInTicket(code, at)).catch(failurePanel),
        order: (id, withoutTickets) => atShowing(async () => {
            const order = await runCommand("order", { order: id }).catch(() => null);
            return choose(showings.filter(({ event }) => order && placesOf(order, event).length > 0),
                "admit", { order: id, door });
        }, (at) => checkInOrder(id, at, withoutTickets)).catch(failurePanel) };
}
