/* The check-in view. Staff start check-in for an event on a device. After that, opening a ticket's link on that device leads here
 * and admits the guests. The result is shown as text, an icon and a color, large enough to read at arm's length. */
import { randomKey, Problem } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { runCommand, fetchAll, orderAt } from "../data/ask.js";
import { hasTicketCodes } from "../data/code.js";
import { isTicket, isTicketCode, isToday, nameOf, placeName, placeNames, shortTime, startOf, ticketOf, titleOf,
    localizeTimes } from "../data/words.js";
import { loadCheckInSession, saveCheckInSession } from "../login.js";
import { staffUrl, navigate, poll } from "../parts/go.js";
import { totals } from "../parts/event_bar.js";
import { runAction, hintOf, errorBox } from "../parts/problem.js";

/** @typedef {import("../login.js").CheckInSession} CheckInSession */
/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../data/ask.js").Event} Event */
/** An order's check-in status, as returned by `scan`, `admit` and `admissions`.
 * @typedef {{ order: string, event: string, customer: string, places: number, admitted: number,
 *   balance?: number, currency?: string, ticket?: { seat: string, type?: string },
 *   seats: { seat: string, type?: string, count?: number, admitted: number, admitted_at?: number, door?: string }[] }} Party */

const COUNT_EVERY_MS = 10000;
const SIGNS = { go: "✓", due: "!", stop: "✕" };

/** Returns the URL that checks in a whole order without its tickets. @param {string} order */
const overrideUrl = (order) => `${staffUrl("door", order)}?override`;

/** Returns the large result panel, and announces its heading to screen readers.
 * @param {keyof typeof SIGNS} className @param {string} word @param {...import("../../shared/dom.js").Child} more */
function resultPanel(className, word, ...more) {
    announce(word, "assertive");
    return h("section", { class: `verdict ${className}`, "aria-label": word },
        h("p", { class: "sign", "aria-hidden": "true" }, SIGNS[className]),
        h("h1", null, word), ...more);
}

/** Returns the result panel for people who were checked in. If their order is not fully paid, the panel asks for the money first.
 * @param {Party} party @param {number} count @param {Order|null} order @param {...import("../../shared/dom.js").Child} more */
function successPanel(party, count, order, ...more) {
    const name = order && h("p", { class: "who" }, h("bdi", null, nameOf(order)));
    if (!party.balance) return resultPanel("go", `Admit ${count}`, name, ...more);
    return resultPanel("due", `Collect ${money(party.balance, party.currency ?? null)}`,
        h("p", null, `The order is not fully paid. Admit ${count} after the payment.`), name, ...more,
        h("p", null, h("a", { class: "button", href: staffUrl("orders", party.order) }, "View order")));
}

/** Returns the result panel for one scanned ticket, with a button that undoes the scan.
 * @param {string} code @param {Party} party @param {Order|null} order */
function scannedPanel(code, party, order) {
    const errorSlot = h("div"), undo = h("button", null, "Undo check-in");
    undo.onclick = () => runAction(undo, errorSlot, async () => {
        await runCommand("usher:scan", { code, undo: true });
        navigate(staffUrl("door"));
    });
    return successPanel(party, 1, order,
        party.ticket && h("p", { class: "who" }, h("strong", null, placeName(party.ticket))),
        party.places > 1 && h("p", null, `${party.admitted} of ${party.places} in this order have arrived.`),
        h("p", null, undo), errorSlot);
}

/** Returns the result panel for the check-in of a whole order. Each seat is a button that undoes or repeats its check-in.
 * @param {CheckInSession} session @param {Party} party @param {Order|null} order */
function admittedPanel(session, party, order) {
    const errorSlot = h("div"), seats = h("ul", { class: "seats" });
    /** @param {Party} now */
    function draw(now) {
        fill(seats, now.seats.map((seat) => {
            const inside = seat.admitted > 0, word = seat.count ? `${seat.seat}*${seat.count}` : seat.seat,
                name = placeName(seat), state = inside ? "admitted" : "not admitted";
            const button = h("button", { "aria-pressed": String(inside), "aria-label": `${name}: ${state}` },
                h("strong", null, name), h("small", null, state));
            button.onclick = () => runAction(button, errorSlot, async () => draw(await runCommand("admit",
                { order: now.order, event: session.event,
                seats: [seat.type ? `${word}=${seat.type}` : word], door: session.door || undefined, undo: inside })));
            return h("li", null, button);
        }));
    }
    draw(party);
    return successPanel(party, party.admitted, order, seats, errorSlot, party.places > 1
            && h("p", { class: "small" }, "If someone has not arrived, tap their seat to undo the check-in."));
}

/** Returns the result panel that explains why a check-in failed.
 * @param {unknown} error @param {Order|null} order @param {Event|undefined} other The event that the ticket is for. */
function rejectionPanel(error, order, other) {
    if (!(error instanceof Problem)) return resultPanel("stop", "Check-in failed", errorBox(error));
    const detail = localizeTimes(error.detail);
    if (error.code === "DENIED" && order === null) return resultPanel("stop", "Void ticket",
        h("p", null, "This ticket was cancelled, given to someone else or replaced by a new one."));
    if (error.code === "DENIED" && order) return resultPanel("stop", "Not a ticket",
        h("p", null, "This is an order number. Ask for the tickets, or check that this person is the customer:"),
        h("p", { class: "who" }, h("bdi", null, nameOf(order))),
        h("p", null, h("a", { class: "button", href: overrideUrl(order.order) }, "Admit without tickets")));
    if (order === null && error.code === "NOTFOUND") return resultPanel("stop", "Ticket not found",
        h("p", null, "This code does not match any ticket."));
    if (error.code === "NOTFOUND" && order) {
        const start = other && startOf(other);
        return resultPanel("stop", "Wrong event", h("p", { class: "who" }, other ? titleOf(other) : order.seats[0]?.event),
            start && h("p", null, shortTime(start)));
    }
    if (order?.status === "held") {
        return resultPanel("stop", "Not paid", h("p", null, "These seats are on hold and have not been paid for."),
            h("p", null, h("a", { class: "button", href: staffUrl("orders", order.order) }, "View order")));
    }
    if (order && order.status !== "booked") return resultPanel("stop", "Invalid ticket", h("p", null, `Order ${order.status}.`));
    const hint = hintOf(error);
    if (error.code === "CONFLICT") return resultPanel("stop", "Already checked in", h("p", { class: "who" }, detail),
        hint && h("p", null, hint));
    return resultPanel("stop", "Check-in failed", h("p", null, detail), hint && h("p", { class: "small" }, hint));
}

/** Returns an idempotency key that is tied to the current history entry. Reloading the page then repeats the same request instead
 * of checking the ticket in a second time. */
function visitKey() {
    const key = history.state?.admit ?? randomKey();
    history.replaceState({ admit: key }, "");
    return key;
}

/** Checks in the ticket with this code and returns the result panel.
 * @param {string} code @param {CheckInSession} session @param {Map<string, Event>} events */
async function checkInTicket(code, session, events) {
    const party = await runCommand("usher:scan", { code, event: session.event, door: session.door || undefined },
        { key: visitKey() }).catch((error) => error);
    const ticket = party instanceof Error ? await runCommand("usher:ticket", { code }).catch(() => null) : party;
    const order = ticket && await runCommand("order", { order: ticket.order }).catch(() => null);
    return party instanceof Error ? rejectionPanel(party, order, events.get(ticket?.event)) : scannedPanel(code, party, order);
}

/** Checks in a whole order and returns the result panel. Without `override`, the node decides whether the ID counts as a ticket.
 * @param {string} id @param {boolean} override @param {CheckInSession} session @param {Map<string, Event>} events */
async function checkInOrder(id, override, session, events) {
    const values = { event: session.event, door: session.door || undefined }, options = { key: visitKey() };
    const admitted = override || !await hasTicketCodes() ? runCommand("admit", { order: id, ...values }, options)
        : runCommand("usher:scan", { code: id, ...values }, options);
    const [party, order] = await Promise.all([admitted.catch((error) => error),
        runCommand("order", { order: id }).catch(() => null)]);
    if (!(party instanceof Error)) return admittedPanel(session, party, order);
    const panel = rejectionPanel(party, order, events.get(order?.seats[0]?.event));
    panel.append(await admitRemainingButton(id, session) ?? "");
    return panel;
}

/** Returns a button that admits the remaining guests of an order, or null unless the order is partly checked in.
 * @param {string} id @param {CheckInSession} session */
async function admitRemainingButton(id, session) {
    const [party] = /** @type {Party[]} */ (await runCommand("admissions", { event: session.event, order: id }).catch(() => []));
    const remaining = party?.seats.filter((seat) => seat.admitted < (seat.count ?? 1)) ?? [];
    if (!party || party.admitted === 0 || remaining.length === 0) return null;
    const place = h("div", { class: "stack" }), errorSlot = h("div");
    const button = h("button", { class: "large" }, `Admit ${remaining.map((seat) => seat.seat).join(", ")}`);
    button.onclick = () => runAction(button, errorSlot, async () => {
        const seats = remaining.map((seat) => (seat.count ? `${seat.seat}*${seat.count - seat.admitted}`
            : seat.seat) + (seat.type ? `=${seat.type}` : ""));
        const now = await runCommand("admit", { order: id, event: session.event, seats, door: session.door || undefined });
        place.closest(".verdict")?.replaceWith(admittedPanel(session, now, null));
    });
    fill(place, button, errorSlot);
    return place;
}

/** Returns the form that finds a ticket by its code, or an order by ID, seat or name. Handheld scanners also type into its field.
 * @param {CheckInSession} session */
function lookupForm(session) {
    const field = h("input", { type: "search", id: "ticket", autocomplete: "off", autocapitalize: "characters",
        enterkeyhint: "go" });
    const errorSlot = h("div"), button = h("button", { class: "primary" }, "Check in");
    /** @type {Order[]|null} */
    let orders = null;
    const find = () => runAction(button, errorSlot, async () => {
        const text = field.value.trim();
        if (!text) return;
        if (isTicket(text) || (isTicketCode(text) && /\d|^\S+$/.test(text))) { // A name can also have 20 letters.
            navigate(staffUrl("door", ticketOf(text)));
            return;
        }
        const byId = await runCommand("order", { order: text.toUpperCase() }).catch(() => null);
        const exact = byId ?? await orderAt(session.event, text.toUpperCase()).catch(() => null);
        if (exact) {
            navigate(byId ? staffUrl("door", exact.order) : overrideUrl(exact.order));
            return;
        }
        document.querySelector(".verdict")?.remove(); // The result on screen belongs to the previous guest.
        orders ??= await fetchAll("orders", { event: session.event, status: "booked" });
        const found = orders.filter((order) => nameOf(order).toLocaleLowerCase().includes(text.toLocaleLowerCase())).slice(0, 20);
        fill(errorSlot, found.length === 0 ? h("p", { class: "note bad", role: "alert" }, `No tickets found for “${text}”.`)
            : h("ul", { class: "matches" }, found.map((order) => h("li", null,
                h("a", { href: overrideUrl(order.order) },
                h("strong", null, h("bdi", null, nameOf(order))), h("span", null, placeNames(order.seats)))))));
    });
    // Focus the field for the next scan, except on touch devices, where the keyboard would cover the result.
    if (matchMedia("(hover: hover)").matches) setTimeout(() => field.focus({ preventScroll: true }));
    return h("form", { class: "stack by-hand", onsubmit(/** @type {SubmitEvent} */ event) {
        event.preventDefault();
        void find();
    } }, h("label", { for: "ticket" }, "Ticket, seat or name"), h("div", { class: "line search" }, field, button), errorSlot);
}

/** Creates the counter that shows how many of the sold tickets have been checked in.
 * @param {CheckInSession} session @param {Event} event */
function checkInCounter(session, event) {
    const inside = h("strong", null, "–"), sold = h("span", null, "");
    async function refresh() {
        const list = await fetchAll("admissions", { event: session.event });
        inside.textContent = String(list.reduce((sum, one) => sum + one.admitted, 0));
        sold.textContent = ` of ${totals(await runCommand("event", { event: session.event })).sold} checked in`;
    }
    sold.textContent = ` of ${totals(event).sold} checked in`;
    void refresh().catch(() => {});
    return { element: h("p", { class: "inside", role: "status" }, inside, sold), refresh };
}

/** Returns the form that starts check-in for an event and a door. @param {Event[]} events */
function startForm(events) {
    const candidates = [...events].filter((event) => event.status === "open" || isToday(event))
        .sort((a, b) => Number(isToday(b)) - Number(isToday(a))
            || (startOf(a)?.getTime() ?? Infinity) - (startOf(b)?.getTime() ?? Infinity));
    const event = h("select", { id: "event", required: true }, candidates.map((one) => h("option", { value: one.event },
        `${startOf(one) ? `${shortTime(startOf(one) ?? 0)}  ` : ""}${titleOf(one)}`)));
    const door = h("input", { id: "door-name", maxlength: 30, placeholder: "e.g. North", autocomplete: "off" });
    return h("form", { class: "card stack duty", onsubmit(/** @type {SubmitEvent} */ submitted) {
        submitted.preventDefault();
        saveCheckInSession({ event: event.value, door: door.value.trim() });
        navigate(staffUrl("door"));
    } }, h("h1", null, "Door"), h("p", { class: "soft" }, "Use this device to check in tickets. Scan each ticket with a scanner, "
        + "or with the phone's camera and open the link. Each ticket is admitted only once."),
    h("label", null, "Event", event), h("label", null, "Door name", h("small", null, " (optional)"), door),
    h("button", { class: "primary large" }, "Start check-in"), h("p", { class: "small soft" },
        "This device stays logged in until 5 a.m. or until you stop check-in."));
}

/** @param {import("../staff.js").Context} context */
export async function open({ params: [id], query }) {
    const session = loadCheckInSession();
    /** @type {Event[]} */
    const events = await fetchAll("events");
    const event = session && events.find((one) => one.event === session.event);
    if (!session || !event) return { title: "Door", element: h("div", null,
        id && h("p", { class: "note" }, "Check-in has not been started on this device."), startForm(events)) };

    const count = checkInCounter(session, event);
    const head = h("header", { class: "door-head" }, h("div", null, h("strong", null, h("bdi", null, titleOf(event))),
        session.door && h("span", { class: "soft" }, ` ${session.door}`)),
        count.element);
    const end = h("button", { class: "quiet", onclick() {
        saveCheckInSession(null);
        navigate(staffUrl("door"));
    } }, "Stop check-in");
    let result = null;
    if (id) {
        const byId = new Map(events.map((one) => [one.event, one]));
        result = await (isTicketCode(id) ? checkInTicket(id, session, byId)
            : checkInOrder(id, query.has("override"), session, byId));
        void count.refresh().catch(() => {});
    }
    return { title: id ? "Ticket" : "Door", close: poll(COUNT_EVERY_MS, count.refresh),
        element: h("div", { class: "door stack" }, head, result, lookupForm(session), end) };
}
