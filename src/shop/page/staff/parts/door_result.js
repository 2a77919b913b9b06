/* Checks in a ticket or an order at the door, and builds the result. The result is shown as text, an icon and a color,
 * large enough to read at arm's length. */
import { randomKey, Problem } from "../../shared/api.js";
import { h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { actionButton, placeArgument } from "../counter/fields.js";
import { can } from "../data/access.js";
import { dryRun, fetchEvents, runCommand } from "../data/ask.js";
import { fetchSeatNames } from "../data/seat_names.js";
import { nameOf } from "../data/contacts.js";
import { placeName, placeNames, placesOf, shortTime, startOf, statusName, titleOf } from "../data/words.js";
import { device } from "../door/browser_device.js";
import { isOutage, keyOf } from "../door/device.js";
import { failurePanel, gatePanel, offlinePanel, reentryLine, resultPanel, undonePanel, usedLine } from "../door/panels.js";
import { countWith, newcomerControls, partyControls, partyPanel, replacePanel } from "../door/party.js";
import { useWords } from "./assets.js";
import { staffUrl, navigate } from "./go.js";
import { describeError } from "./problem.js";
import words from "../words/door.js";

/** `offline` is true if the device also works without a network. A door for several showings names the `destination`.
 * @typedef {{ event: string, door: string, offline?: boolean, destination?: string }} CheckInSession */
/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../../shared/dom.js").Child} Child */
/** An order's check-in status, as returned by `scan`, `admit` and `admissions`.
 * @typedef {{ order: string, event: string, customer: string, places: number, admitted: number,
 *   balance?: number, currency?: string, reentry?: true, ticket?: { seat: string, type?: string, old_seat?: string },
 *   seats: { seat: string, type?: string, count?: number, admitted: number, admitted_at?: number, door?: string }[] }} Party */

const t = useWords(words);

const DETAILS_PATIENCE_MS = 2500;

/** Returns the URL that checks in a whole order whose guests cannot show their tickets. @param {string} order */
export const withoutTicketsUrl = (order) => `${staffUrl("door", order)}?override`;

/** Runs `scan` or `admit` at this door.
 * @param {CheckInSession} session @param {"usher:scan"|"admit"} command @param {object} values @param {string} [key] */
function runAtDoor(session, command, values, key) {
    if (session.offline) return device.run(command === "admit" ? "usher:admit" : command, values, key);
    return runCommand(command, { ...values, event: session.event, door: session.door || undefined }, { key });
}

/** Resolves to null if details fail, because the result of the check-in must be shown anyway. A device that works offline
 * does not wait long for them.
 * @template T @param {CheckInSession} session @param {Promise<T>} details @returns {Promise<T|null>} */
const ifSoon = (session, details) => Promise.race([details.catch(() => null),
    new Promise((resolve) => { if (session.offline) setTimeout(resolve, DETAILS_PATIENCE_MS, null); })]);

/** Returns a paragraph with the name of an order's customer, or nothing if only a guest's random ID is known.
 * @param {Order|null} order */
const customerLine = (order) => order && !/^guest-[0-9a-f]+$/.test(nameOf(order))
    && h("p", { class: "who" }, h("bdi", null, nameOf(order)));

/** Returns where the guest goes, the customer's name, and the order's extras for this event or for no particular one.
 * @param {CheckInSession} session @param {Order|null} order */
const orderLines = ({ event, destination }, order) => [
    destination && h("p", { class: "who" }, h("strong", null, h("bdi", null, destination))), customerLine(order),
    ...(order?.items ?? [])
        .filter((item) => !item.gift_card && (item.event ?? event) === event)
        .map((item) => h("p", { class: "who" }, `${item.count} × `, h("bdi", null, item.text)))];

/** Resolves to a function that converts seat labels to full names. If the names cannot be fetched, that function
 * returns the labels unchanged.
 * @param {CheckInSession} session @param {Party} party @param {{ seat: string }[]} places */
const seatNames = async (session, party, places) => await ifSoon(session, fetchSeatNames(party.event, places)) ?? String;

/** Returns the panel that tells door staff to collect an order's unpaid balance. Its buttons record the payment, and
 * then replace the panel with the result of the callback `next`. If the user cannot record payments, the panel says to
 * send the customer to the box office instead. `text` is shown below the heading, and `details` at the bottom.
 * @param {{ order: string, balance?: number, currency?: string|null }} due @param {string} text
 * @param {() => HTMLElement|Promise<HTMLElement>} next @param {Child[]} details @returns {HTMLElement} */
function collectPanel({ order, balance = 0, currency }, text, next, details) {
    const errorSlot = h("div");
    /** Returns a button that records that the balance was paid by `method`, such as "cash". @param {string} method */
    const button = (method) => actionButton({ class: "large" }, t(`paid-${method}`), errorSlot, async () => {
        replacePanel(panel, await runCommand("usher:collect", { order, amount: balance, method }).then(() => next(), (error) => {
            if (error.reason !== "amount_changed") throw error;
            return collectPanel({ order, balance: error.json.values.due, currency }, describeError(error).text, next, details);
        }));
    });
    const panel = resultPanel("due", t("collect", { amount: money(balance, currency) }), h("p", null, text),
        can("collect") ? h("div", { class: "line collect" }, button("cash"), button("card")) : h("p", null, t("to-counter")),
        errorSlot, details);
    return panel;
}

/** Returns the result panel that tells staff to admit `count` people. If their order is not fully paid, the panel first
 * tells staff to collect the amount due.
 * @param {{ order: string, balance?: number, currency?: string }} party @param {number} count @param {Child[]} details */
function successPanel(party, count, details) {
    const admitPanel = () => resultPanel("go", t("admit", { count }), details);
    return party.balance ? collectPanel(party, t("admit-after-payment", { count }), admitPanel, details) : admitPanel();
}

/** Returns the result panel for one scanned ticket, with a button that undoes the scan.
 * @param {CheckInSession} session @param {string} code @param {Party} party @param {Order|null} order */
async function scannedPanel(session, code, party, order) {
    const errorSlot = h("div"), { ticket } = party;
    const fullNameOf = await seatNames(session, party, ticket ? [ticket] : []);
    const seatLine = ticket
        && h("p", { class: "who" }, h("strong", null, placeName({ ...ticket, seat: fullNameOf(ticket.seat) })));
    const movedLine = ticket?.old_seat && h("p", { class: "who" }, t("seat-changed", { seat: ticket.old_seat }));
    // For an order with several tickets, show how many of its guests have arrived.
    const arrivalsLine = party.places > 1
        && h("p", null, t("arrived", { admitted: party.admitted, places: party.places }));
    const undoButton = actionButton({}, t("undo"), errorSlot, async () => {
        await runAtDoor(session, "usher:scan", { code, undo: true });
        navigate(staffUrl("door"));
    });
    // Undoing a re-entry would also undo the first entry.
    const details = [...orderLines(session, order), seatLine, movedLine, arrivalsLine,
        party.reentry ? reentryLine() : h("p", null, undoButton),
        party.reentry && newcomerControls(party, await handlingOf(session, party, order)), errorSlot];
    return successPanel(party, 1, details); // The ticket admits one person.
}

/** Returns how the controls of a party change and show its check-in.
 * @param {CheckInSession} session @param {Party} party @param {Order|null} order
 * @returns {Promise<import("../door/party.js").Handling>} */
async function handlingOf(session, party, order) {
    /** The request that may have been applied although it has failed. The same tap repeats it.
     * @type {import("../door/device.js").Tap|undefined} */
    let tap;
    return { seatName: await seatNames(session, party, party.seats),
        async change(place, by) {
            const values = { order: party.order, undo: by < 0,
                seats: [placeArgument(session.event, { ...place, count: place.count && Math.abs(by) })] };
            if (!tap || JSON.stringify(tap.values) !== JSON.stringify(values)) tap = { values, key: randomKey() };
            try {
                const arrivals = await (session.offline ? countWith(device, await keyOf(party.order), place, by, tap)
                    : runAtDoor(session, "admit", values, tap.key));
                tap = undefined;
                return arrivals;
            } catch (error) {
                const isAnswered = session.offline ? device.online : !isOutage(error);
                if (isAnswered) tap = undefined; // The node would repeat its rejection.
                throw error;
            }
        },
        panel(count, { balance, currency }, controls) {
            const details = [...orderLines(session, order), controls];
            return count === 0 ? undonePanel(details) : successPanel({ order: party.order, balance, currency }, count,
                [...details, party.places > 1 && h("p", { class: "small" }, t("party-help"))]);
        } };
}

/** Returns the panel that tells door staff that a ticket is for another event. @param {string} id That event's ID. */
async function wrongEventPanel(id) {
    const other = (await fetchEvents([id]).catch(() => null))?.get(id), start = other && startOf(other);
    return resultPanel("stop", t("wrong-event"), h("p", { class: "who" }, h("bdi", null, other ? titleOf(other) : id)),
        start && h("p", null, shortTime(start)));
}

/** Returns the result panel that explains why a check-in failed.
 * @param {unknown} error @param {Order|null} order @param {string} [ticketEvent] The event that the ticket is for. */
function rejectionPanel(error, order, ticketEvent = order?.seats[0]?.event ?? "") {
    if (!(error instanceof Problem)) return failurePanel(error);
    if (error.reason === "wrong_gate") return gatePanel(error.json.values.gate);
    if (error.reason === "pass_without_booking" || error.reason === "card_without_ticket") {
        return resultPanel("stop", t("refused"), h("p", null, describeError(error).text));
    }
    const { code } = error;
    if (error.rule) return resultPanel("stop", t("refused"), h("p", { class: "who" }, h("bdi", null, error.detail)),
        error.advice() && h("p", null, h("bdi", null, error.advice())), customerLine(order));
    // The scanned ticket belongs to no order, so it is not valid.
    if (code === "DENIED" && !order) return resultPanel("stop", t("void"), h("p", null, t("void-text")));
    // If the order exists, NOTFOUND means that it has no seats at this event.
    if (code === "NOTFOUND") return order ? wrongEventPanel(ticketEvent)
        : resultPanel("stop", t("not-found"), h("p", null, t("not-found-text")));
    if (order?.status === "held") return resultPanel("stop", t("not-booked"), h("p", null, t("not-booked-text")),
        can("confirm") && h("p", null, h("a", { class: "button", href: staffUrl("orders", order.order) }, t("view-order"))));
    if (order && order.status !== "booked") return resultPanel("stop", t("invalid"),
        h("p", null, t("invalid-text", { status: statusName(order.status) })));
    // The order is booked, but its ID was scanned instead of a ticket's code.
    if (code === "DENIED" && order) return resultPanel("stop", t("not-a-ticket"), h("p", null, t("not-a-ticket-text")),
        customerLine(order),
        h("p", null, h("a", { class: "button", href: withoutTicketsUrl(order.order) }, t("admit-without-tickets"))));
    if (error.reason !== "already_admitted") {
        const { text, hint } = describeError(error);
        return resultPanel("stop", t("failed"), h("p", { class: "who" }, text), hint && h("p", null, hint));
    }
    const { seat, values: { at, door, reentry } } = error.json;
    return resultPanel("stop", t("already"), customerLine(order), usedLine({ seat, at, door }),
        reentry && h("p", null, h("bdi", null, reentry)));
}

/** Returns the idempotency key for a check-in, and stores it in the browser's current history entry. After a reload,
 * the page sends the same key again. The server then repeats its first response instead of treating the request as a
 * second check-in. */
function visitKey() {
    const key = history.state?.admit ?? randomKey();
    history.replaceState({ ...history.state, admit: key }, "");
    return key;
}

/** Undoes a check-in that has found a balance, so that the tickets are still valid after the payment, wherever it is made.
 * Resolves to the panel that asks for the payment. Resolves to null if the check-in stands, as a re-entry does.
 * @param {CheckInSession} session @param {Party} party @param {Order|null} order
 * @param {"usher:scan"|"admit"} command @param {object} values Those of the check-in.
 * @param {() => Promise<HTMLElement>} checkIn Checks the guests in after the payment. */
async function unpaidPanel(session, party, order, command, values, checkIn) {
    if (!party.balance || party.reentry) return null;
    const isUndone = await runAtDoor(session, command, { ...values, undo: true }, `${visitKey()}u`).then(() => true, () => false);
    if (!isUndone) return null;
    history.replaceState({ ...history.state, admit: undefined }, ""); // The next check-in is a new request.
    const count = party.ticket ? 1 : party.places;
    return collectPanel(party, t("admit-after-payment", { count }), checkIn, orderLines(session, order));
}

/** Checks in the ticket with this code and returns the result panel.
 * @param {string} code @param {CheckInSession} session @returns {Promise<HTMLElement>} */
export async function checkInTicket(code, session) {
    const partyOrError = await (session.offline
        ? device.scan(code, visitKey()).then(({ response, verdict }) => verdict ? offlinePanel(verdict, device) : response)
        : runAtDoor(session, "usher:scan", { code }, visitKey())).catch((error) => error);
    if (partyOrError instanceof HTMLElement) return partyOrError;
    const failed = partyOrError instanceof Error;
    // The panel shows the ticket's order. A successful scan returns the order's ID. After a failed scan, look up the
    // ticket to get that ID.
    const ticket = failed ? await ifSoon(session, runCommand("usher:ticket", { code, event: session.event })) : partyOrError;
    const order = ticket && await ifSoon(session, runCommand("order", { order: ticket.order }));
    if (failed) return rejectionPanel(partyOrError, order, ticket?.event);
    return await unpaidPanel(session, partyOrError, order, "usher:scan", { code }, () => checkInTicket(code, session))
        ?? scannedPanel(session, code, partyOrError, order);
}

/** Returns the controls for an order of which some have entered, and a button that admits all the others.
 * @param {CheckInSession} session @param {Party} party @param {Order|null} order */
async function laterArrivals(session, party, order) {
    const handling = await handlingOf(session, party, order), errorSlot = h("div");
    const missing = party.seats.filter((place) => place.admitted < (place.count ?? 1))
        .map((place) => ({ ...place, count: place.count && place.count - place.admitted }));
    const button = actionButton({ class: "large" }, t("admit-seats", { seats: placeNames(missing) }), errorSlot, async () => {
        const seats = missing.map((place) => placeArgument(session.event, place));
        const whole = await runAtDoor(session, "admit", { order: party.order, seats });
        replacePanel(button.closest(".verdict") ?? button, partyPanel(whole, party.admitted, handling));
    });
    return [partyControls(party, party.admitted, handling), ...missing.length > 0 ? [button, errorSlot] : []];
}

/** Lets one guest of a party in again, and returns the result panel.
 * @param {CheckInSession} session @param {string} id @param {Order|null} order
 * @param {number} count How many have come back together, with this one. @param {string} [key]
 * @returns {Promise<HTMLElement>} */
async function reenter(session, id, order, count, key) {
    /** @type {Party} */
    const party = await runAtDoor(session, "admit", { order: id, reenter: true }, key);
    return successPanel(party, count, [...orderLines(session, order), reentryLine(),
        count < party.admitted && reentryButton(session, id, order, count + 1),
        ...await laterArrivals(session, party, order)]);
}

/** @param {CheckInSession} session @param {string} id @param {Order|null} order @param {number} count As for reenter(). */
function reentryButton(session, id, order, count) {
    const errorSlot = h("div");
    const button = actionButton({ class: "large" }, t(count > 1 ? "another-back" : "one-back"), errorSlot, async () => {
        replacePanel(button.closest(".verdict") ?? button, await reenter(session, id, order, count));
    });
    return h("div", null, button, errorSlot);
}

/** Returns the panel for a party of which some are missing. Staff say whether those have come, or someone is back.
 * @param {CheckInSession} session @param {Party} party @param {Order|null} order */
async function partlyPanel(session, party, order) {
    const mayReenter = await dryRun("admit", { order: party.order, event: session.event, reenter: true })
        .then(() => true, (error) => error.reason !== "already_admitted" && error.code !== "BADARG");
    return resultPanel("partly", t("partly", { admitted: party.admitted, places: party.places }), orderLines(session, order),
        await laterArrivals(session, party, order), mayReenter && reentryButton(session, party.order, order, 1));
}

/** Checks in a whole order and returns the result panel. If the order is an unpaid reservation, the panel first asks
 * staff to collect the payment.
 * @param {string} id @param {CheckInSession} session
 * @param {boolean} withoutTickets If true, the order is admitted without scanning any ticket. If false, the order's ID
 *   is sent as if it were a scanned ticket code, and the server can reject that scan.
 * @returns {Promise<HTMLElement>} */
export async function checkInOrder(id, session, withoutTickets) {
    /** @type {Order|null} */
    const order = await runCommand("order", { order: id }).catch(() => null);
    // Reject a reservation that has no seats at the event for which staff are checking tickets.
    if (order?.status === "held" && placesOf(order, session.event).length === 0) {
        return wrongEventPanel(order.seats[0]?.event ?? "");
    }
    // For an unpaid reservation, ask staff to collect the balance before the check-in.
    if (order?.status === "held" && order.balance) {
        return collectPanel(order, t("reserved"), () => {
            // Change the URL, so that the check-in still needs no ticket codes if the page is reloaded.
            history.replaceState(null, "", withoutTicketsUrl(id));
            return checkInOrder(id, session, true);
        }, [customerLine(order)]);
    }
    if (order?.status === "booked" && order.seats.length === 0 && order.items?.some((item) => item.event === session.event)) {
        return resultPanel("stop", t("not-a-ticket"), h("p", null, t("only-extras")), ...orderLines(session, order));
    }
    const command = withoutTickets ? "admit" : "usher:scan", values = withoutTickets ? { order: id } : { code: id };
    const partyOrError = await runAtDoor(session, command, values, visitKey()).catch((error) => error);
    if (!(partyOrError instanceof Error)) {
        return await unpaidPanel(session, partyOrError, order, command, values, () => checkInOrder(id, session, withoutTickets))
            ?? partyPanel(partyOrError, 0, await handlingOf(session, partyOrError, order));
    }
    const [party] = /** @type {Party[]} */ (await runCommand("admissions", { event: session.event, order: id }).catch(() => []));
    let refusal = partyOrError;
    if (party && refusal instanceof Problem && refusal.reason === "already_admitted") {
        if (party.admitted < party.places) return partlyPanel(session, party, order);
        const result = await reenter(session, id, order, 1, `${visitKey()}r`).catch((error) => error);
        if (result instanceof HTMLElement) return result;
        if (result.code !== "BADARG") refusal = result; // A policy's own `admit` may lack the option.
    }
    const panel = await rejectionPanel(refusal, order);
    if (party?.admitted) panel.append(...await laterArrivals(session, party, order));
    return panel;
}
