/* The check-in view. Staff start check-in for an event on a device. After that, opening a ticket's link on that device leads here
 * and admits the guests. The result is shown as text, an icon and a color, large enough to read at arm's length. */
import { randomKey, Problem } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { runCommand, fetchAll, orderAt } from "../data/ask.js";
import { isTicket, isToday, nameOf, placeName, placeNames, shortTime, startOf, ticketOf, titleOf,
    localizeTimes } from "../data/words.js";
import { loadCheckInSession, saveCheckInSession } from "../login.js";
import { staffUrl, navigate, poll } from "../parts/go.js";
import { totals } from "../parts/event_bar.js";
import { runAction, hintOf, errorBox } from "../parts/problem.js";

/** @typedef {import("../login.js").CheckInSession} CheckInSession */
/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../data/ask.js").Event} Event */
/** An order's check-in status, as returned by `admit` and `admissions`.
 * @typedef {{ order: string, event: string, customer: string, places: number, admitted: number,
 *   seats: { seat: string, type?: string, count?: number, admitted: number, admitted_at?: number, door?: string }[] }} Party */

const COUNT_EVERY_MS = 10000;

/** Returns the large result panel, and announces its heading to screen readers.
 * @param {"go"|"stop"} className @param {string} word @param {...import("../../shared/dom.js").Child} more */
function resultPanel(className, word, ...more) {
    announce(word, "assertive");
    return h("section", { class: `verdict ${className}`, "aria-label": word },
        h("p", { class: "sign", "aria-hidden": "true" }, className === "go" ? "✓" : "✕"),
        h("h1", null, word), ...more);
}

/** Returns the result panel for a successful check-in. Each seat is a button that undoes or repeats its check-in.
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
    return resultPanel("go", `Admit ${party.admitted}`,
        order && h("p", { class: "who" }, h("bdi", null, nameOf(order))),
        seats, errorSlot, party.places > 1
            && h("p", { class: "small" }, "If someone has not arrived, tap their seat to undo the check-in."));
}

/** Returns the result panel that explains why a check-in failed.
 * @param {unknown} error @param {Order|null} order @param {Map<string, Event>} events */
function rejectionPanel(error, order, events) {
    if (!(error instanceof Problem)) return resultPanel("stop", "Check-in failed", errorBox(error));
    const detail = localizeTimes(error.detail);
    if (order === null && error.code === "NOTFOUND") return resultPanel("stop", "Ticket not found",
        h("p", null, "This code does not match any order."));
    if (error.code === "NOTFOUND" && order) {
        const other = events.get(order.seats[0]?.event), start = other && startOf(other);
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

/** Checks in an order and returns the result panel.
 * @param {string} id @param {CheckInSession} session @param {Map<string, Event>} events */
async function checkIn(id, session, events) {
    const values = { order: id, event: session.event, door: session.door || undefined };
    const [party, order] = await Promise.all([
        runCommand("admit", values, { key: visitKey() }).catch((error) => error),
        runCommand("order", { order: id }).catch(() => null),
    ]);
    return party instanceof Error ? rejectionPanel(party, order, events) : admittedPanel(session, party, order);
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

/** Returns the form that finds a ticket by order ID, seat or name. Handheld scanners also type into its field.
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
        if (isTicket(text)) {
            navigate(staffUrl("door", ticketOf(text)));
            return;
        }
        const exact = await runCommand("order", { order: text.toUpperCase() }).catch(() => null)
            ?? await orderAt(session.event, text.toUpperCase()).catch(() => null);
        if (exact) {
            navigate(staffUrl("door", exact.order));
            return;
        }
        document.querySelector(".verdict")?.remove(); // The result on screen belongs to the previous guest.
        orders ??= await fetchAll("orders", { event: session.event, status: "booked" });
        const found = orders.filter((order) => nameOf(order).toLocaleLowerCase().includes(text.toLocaleLowerCase())).slice(0, 20);
        fill(errorSlot, found.length === 0 ? h("p", { class: "note bad", role: "alert" }, `No tickets found for “${text}”.`)
            : h("ul", { class: "matches" }, found.map((order) => h("li", null,
                h("a", { href: staffUrl("door", order.order) },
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
export async function open({ params: [id] }) {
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
        result = await checkIn(id, session, new Map(events.map((one) => [one.event, one])));
        if (result.classList.contains("stop")) result.append(await admitRemainingButton(id, session) ?? "");
        void count.refresh().catch(() => {});
    }
    return { title: id ? "Ticket" : "Door", close: poll(COUNT_EVERY_MS, count.refresh),
        element: h("div", { class: "door stack" }, head, result, lookupForm(session), end) };
}
