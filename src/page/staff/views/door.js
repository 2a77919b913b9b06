/* The check-in view. Staff start check-in for an event on a device. After that, opening a ticket's link on that device leads here
 * and admits the guests. The result is shown as text, an icon and a color, large enough to read at arm's length. */
import { newKey, Problem } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { ask, askAll, orderAt } from "../data/ask.js";
import { isTicket, isToday, nameOf, placeName, placeNames, soon, startOf, ticketOf, titleOf, withClock } from "../data/words.js";
import { readDuty, writeDuty } from "../login.js";
import { addressOf, go, repeat } from "../parts/go.js";
import { totals } from "../parts/event_bar.js";
import { carryOut, hintOf, problemBox } from "../parts/problem.js";

/** @typedef {import("../login.js").Duty} Duty */
/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../data/ask.js").Event} Event */
/** An order's check-in status, as returned by `admit` and `admissions`.
 * @typedef {{ order: string, event: string, customer: string, places: number, admitted: number,
 *   seats: { seat: string, type?: string, count?: number, admitted: number, admitted_at?: number, door?: string }[] }} Party */

const COUNT_EVERY_MS = 10000;

/** Returns the large result panel, and announces its heading to screen readers.
 * @param {"go"|"stop"} look @param {string} word @param {...import("../../shared/dom.js").Child} more */
function verdict(look, word, ...more) {
    announce(word, "assertive");
    return h("section", { class: `verdict ${look}`, "aria-label": word },
        h("p", { class: "sign", "aria-hidden": "true" }, look === "go" ? "✓" : "✕"),
        h("h1", null, word), ...more);
}

/** Returns the result panel for a successful check-in. Each seat is a button that undoes or repeats its check-in.
 * @param {Duty} duty @param {Party} party @param {Order|null} order */
function welcome(duty, party, order) {
    const fault = h("div"), seats = h("ul", { class: "seats" });
    /** @param {Party} now */
    function draw(now) {
        fill(seats, now.seats.map((seat) => {
            const inside = seat.admitted > 0, word = seat.count ? `${seat.seat}*${seat.count}` : seat.seat,
                name = placeName(seat), state = inside ? "admitted" : "not admitted";
            const button = h("button", { "aria-pressed": String(inside), "aria-label": `${name}: ${state}` },
                h("strong", null, name), h("small", null, state));
            button.onclick = () => carryOut(button, fault, async () => draw(await ask("admit",
                { order: now.order, event: duty.event,
                seats: [seat.type ? `${word}=${seat.type}` : word], door: duty.door || undefined, undo: inside })));
            return h("li", null, button);
        }));
    }
    draw(party);
    return verdict("go", `Admit ${party.admitted}`,
        order && h("p", { class: "who" }, h("bdi", null, nameOf(order))),
        seats, fault, party.places > 1
            && h("p", { class: "small" }, "If someone has not arrived, tap their seat to undo the check-in."));
}

/** Returns the result panel that explains why a check-in failed.
 * @param {unknown} error @param {Order|null} order @param {Map<string, Event>} events */
function refusal(error, order, events) {
    if (!(error instanceof Problem)) return verdict("stop", "Check-in failed", problemBox(error));
    const detail = withClock(error.detail);
    if (order === null && error.code === "NOTFOUND") return verdict("stop", "Ticket not found",
        h("p", null, "This code does not match any order."));
    if (error.code === "NOTFOUND" && order) {
        const other = events.get(order.seats[0]?.event), start = other && startOf(other);
        return verdict("stop", "Wrong event", h("p", { class: "who" }, other ? titleOf(other) : order.seats[0]?.event),
            start && h("p", null, soon(start)));
    }
    if (order?.status === "held") {
        return verdict("stop", "Not paid", h("p", null, "These seats are on hold and have not been paid for."),
            h("p", null, h("a", { class: "button", href: addressOf("orders", order.order) }, "View order")));
    }
    if (order && order.status !== "booked") return verdict("stop", "Invalid ticket", h("p", null, `Order ${order.status}.`));
    const hint = hintOf(error);
    if (error.code === "CONFLICT") return verdict("stop", "Already checked in", h("p", { class: "who" }, detail),
        hint && h("p", null, hint));
    return verdict("stop", "Check-in failed", h("p", null, detail), hint && h("p", { class: "small" }, hint));
}

/** Returns an idempotency key that is tied to the current history entry. Reloading the page then repeats the same request instead
 * of checking the ticket in a second time. */
function visitKey() {
    const key = history.state?.admit ?? newKey();
    history.replaceState({ admit: key }, "");
    return key;
}

/** Checks in an order and returns the result panel.
 * @param {string} id @param {Duty} duty @param {Map<string, Event>} events */
async function letIn(id, duty, events) {
    const values = { order: id, event: duty.event, door: duty.door || undefined };
    const [party, order] = await Promise.all([
        ask("admit", values, { key: visitKey() }).catch((error) => error),
        ask("order", { order: id }).catch(() => null),
    ]);
    return party instanceof Error ? refusal(party, order, events) : welcome(duty, party, order);
}

/** Returns a button that admits the remaining guests of an order, or null unless the order is partly checked in.
 * @param {string} id @param {Duty} duty */
async function others(id, duty) {
    const [party] = /** @type {Party[]} */ (await ask("admissions", { event: duty.event, order: id }).catch(() => []));
    const left = party?.seats.filter((seat) => seat.admitted < (seat.count ?? 1)) ?? [];
    if (!party || party.admitted === 0 || left.length === 0) return null;
    const place = h("div", { class: "stack" }), fault = h("div");
    const button = h("button", { class: "large" }, `Admit ${left.map((seat) => seat.seat).join(", ")}`);
    button.onclick = () => carryOut(button, fault, async () => {
        const seats = left.map((seat) => (seat.count ? `${seat.seat}*${seat.count - seat.admitted}`
            : seat.seat) + (seat.type ? `=${seat.type}` : ""));
        const now = await ask("admit", { order: id, event: duty.event, seats, door: duty.door || undefined });
        place.closest(".verdict")?.replaceWith(welcome(duty, now, null));
    });
    fill(place, button, fault);
    return place;
}

/** Returns the form that finds a ticket by order ID, seat or name. Handheld scanners also type into its field.
 * @param {Duty} duty */
function byHand(duty) {
    const field = h("input", { type: "search", id: "ticket", autocomplete: "off", autocapitalize: "characters",
        enterkeyhint: "go" });
    const fault = h("div"), button = h("button", { class: "primary" }, "Check in");
    /** @type {Order[]|null} */
    let orders = null;
    const find = () => carryOut(button, fault, async () => {
        const text = field.value.trim();
        if (!text) return;
        if (isTicket(text)) {
            go(addressOf("door", ticketOf(text)));
            return;
        }
        const exact = await ask("order", { order: text.toUpperCase() }).catch(() => null)
            ?? await orderAt(duty.event, text.toUpperCase()).catch(() => null);
        if (exact) {
            go(addressOf("door", exact.order));
            return;
        }
        document.querySelector(".verdict")?.remove(); // The result on screen belongs to the previous guest.
        orders ??= await askAll("orders", { event: duty.event, status: "booked" });
        const found = orders.filter((order) => nameOf(order).toLocaleLowerCase().includes(text.toLocaleLowerCase())).slice(0, 20);
        fill(fault, found.length === 0 ? h("p", { class: "note bad", role: "alert" }, `No tickets found for “${text}”.`)
            : h("ul", { class: "matches" }, found.map((order) => h("li", null,
                h("a", { href: addressOf("door", order.order) },
                h("strong", null, h("bdi", null, nameOf(order))), h("span", null, placeNames(order.seats)))))));
    });
    // Focus the field for the next scan, except on touch devices, where the keyboard would cover the result.
    if (matchMedia("(hover: hover)").matches) setTimeout(() => field.focus({ preventScroll: true }));
    return h("form", { class: "stack by-hand", onsubmit(/** @type {SubmitEvent} */ event) {
        event.preventDefault();
        void find();
    } }, h("label", { for: "ticket" }, "Ticket, seat or name"), h("div", { class: "line search" }, field, button), fault);
}

/** Creates the counter that shows how many of the sold tickets have been checked in.
 * @param {Duty} duty @param {Event} event */
function counter(duty, event) {
    const inside = h("strong", null, "–"), sold = h("span", null, "");
    async function refresh() {
        const list = await askAll("admissions", { event: duty.event });
        inside.textContent = String(list.reduce((sum, one) => sum + one.admitted, 0));
        sold.textContent = ` of ${totals(await ask("event", { event: duty.event })).sold} checked in`;
    }
    sold.textContent = ` of ${totals(event).sold} checked in`;
    void refresh().catch(() => {});
    return { element: h("p", { class: "inside", role: "status" }, inside, sold), refresh };
}

/** Returns the form that starts check-in for an event and a door. @param {Event[]} events */
function begin(events) {
    const near = [...events].filter((event) => event.status === "open" || isToday(event))
        .sort((a, b) => Number(isToday(b)) - Number(isToday(a))
            || (startOf(a)?.getTime() ?? Infinity) - (startOf(b)?.getTime() ?? Infinity));
    const event = h("select", { id: "event", required: true }, near.map((one) => h("option", { value: one.event },
        `${startOf(one) ? `${soon(startOf(one) ?? 0)}  ` : ""}${titleOf(one)}`)));
    const door = h("input", { id: "door-name", maxlength: 30, placeholder: "e.g. North", autocomplete: "off" });
    return h("form", { class: "card stack duty", onsubmit(/** @type {SubmitEvent} */ submitted) {
        submitted.preventDefault();
        writeDuty({ event: event.value, door: door.value.trim() });
        go(addressOf("door"));
    } }, h("h1", null, "Door"), h("p", { class: "soft" }, "Use this device to check in tickets. Scan each ticket with a scanner, "
        + "or with the phone's camera and open the link. Each ticket is admitted only once."),
    h("label", null, "Event", event), h("label", null, "Door name", h("small", null, " (optional)"), door),
    h("button", { class: "primary large" }, "Start check-in"), h("p", { class: "small soft" },
        "This device stays logged in until 5 a.m. or until you stop check-in."));
}

/** @param {import("../staff.js").Context} context */
export async function open({ params: [id] }) {
    const duty = readDuty();
    /** @type {Event[]} */
    const events = await askAll("events");
    const event = duty && events.find((one) => one.event === duty.event);
    if (!duty || !event) return { title: "Door", element: h("div", null,
        id && h("p", { class: "note" }, "Check-in has not been started on this device."), begin(events)) };

    const count = counter(duty, event);
    const head = h("header", { class: "door-head" }, h("div", null, h("strong", null, h("bdi", null, titleOf(event))),
        duty.door && h("span", { class: "soft" }, ` ${duty.door}`)),
        count.element);
    const end = h("button", { class: "quiet", onclick() {
        writeDuty(null);
        go(addressOf("door"));
    } }, "Stop check-in");
    let result = null;
    if (id) {
        result = await letIn(id, duty, new Map(events.map((one) => [one.event, one])));
        if (result.classList.contains("stop")) result.append(await others(id, duty) ?? "");
        void count.refresh().catch(() => {});
    }
    return { title: id ? "Ticket" : "Door", close: repeat(COUNT_EVERY_MS, count.refresh),
        element: h("div", { class: "door stack" }, head, result, byHand(duty), end) };
}
