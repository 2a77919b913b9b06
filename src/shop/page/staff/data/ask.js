/* Runs the node's commands through the HTTP API (docs/connect/http.md). */
import { Problem, request, readPages } from "../../shared/api.js";
import { localized } from "../../shared/text.js";

/** The options of request() in shared/api.js.
 * @typedef {{ key?: string, signal?: AbortSignal, retry?: boolean }} Options */
/** A seat of an order, or `count` tickets for a standing area. With a `code`, it is exactly that ticket.
 * @typedef {{ event: string, seat: string, type?: string, count?: number, code?: string }} Place */
/** A line of an order's bill, such as a group of tickets or a fee.
 * @typedef {{ event?: string, category?: string, type?: string, count: number, price: number, total: number,
 *   text?: string, item?: string, refundable?: boolean, included?: number }} Line */
/** What a change means for the money of one or more orders.
 * @typedef {{ collect: number, hand_back: number, automatic: { method: string, amount: number }[],
 *   covered: { method: string, amount: number }[], elsewhere: number, sold: number, due: number, currency?: string,
 *   fees?: { text: string, amount: number }[], order?: string, orders?: Settlement[] }} Settlement */
/** The response of the `order` command. Amounts are in minor units.
 * @typedef {{ order: string, status: string, customer: string, expires_at: number|null, seats: Place[], lines: Line[],
 *   price: number, currency: string|null, metadata: any, index?: number, booked_at?: number|null,
 *   paid?: number, balance?: number, refund_owed?: number, refunds?: { price: number }[], settlement?: Settlement,
 *   items?: { item: string, text: string, event?: string, count: number, price: number, gift_card?: boolean }[],
 *   answers?: Record<string, any>, ticket_answers?: (Record<string, any>|null)[] }} Order */
/** The number of seats or standing tickets in each status.
 * @typedef {{ free: number, held: number, booked: number, blocked?: number }} Counts */
/** The response of the `event` command.
 * @typedef {{ event: string, status: string, attributes: Record<string, any>, counts: Counts, area_counts?: Counts,
 *   chart: string, currency: string|null, ruleset: string|null, categories?: string[],
 *   starts_at?: number, utc_offset_ms?: number, waiting_room?: boolean,
 *   areas?: { area: string, category: string, capacity: number, held: number, booked: number, free: number,
 *     blocked?: number }[] }} Event */

/** Runs a command with named arguments and returns its response.
 * @param {string} command @param {Record<string, any>} [values] @param {Options} [options]
 * @returns {Promise<any>} */
export function runCommand(command, values = {}, options) {
    return request("POST", `/v1/${command}`, values, options);
}

/** Runs a command as a dry run. It returns or throws what the real command would, but changes nothing.
 * @param {string} command @param {Record<string, any>} values @param {Options} [options]
 * @returns {Promise<any>} */
export function dryRun(command, values, options) {
    return runCommand(command, { ...values, dry_run: true }, options);
}

/** Runs a command with the options `check`, such as the amounts that staff have seen. A policy's own version of
 * the command may lack them, and then runs without them.
 * @param {string} command @param {Record<string, any>} values @param {Record<string, any>} check
 * @param {Options} [options] @returns {Promise<any>} */
export function runChecked(command, values, check, options) {
    return runCommand(command, { ...values, ...check }, options).catch((error) => {
        if (error.code === "BADARG") return runCommand(command, values);
        throw error.rule === "as_quoted" ? new Problem({ code: error.code, reason: "amount_changed" }) : error;
    });
}

/** Runs a command, unless it would move other amounts than its dry run `quote`.
 * @param {string} command @param {Record<string, any>} values @param {{ settlement?: Settlement, preview?: any }} quote
 * @param {Options} [options] */
export const runAsQuoted = (command, values, { settlement, preview }, options) =>
    runChecked(command, values, { as_quoted: { settlement, preview: preview && localized(preview) } }, options);

/** Runs a command that returns a paginated list, and returns the items of all pages.
 * @param {string} command @param {Record<string, any>} [values] @param {number} [maxItems]
 * @returns {Promise<any[]>} */
export function fetchAll(command, values = {}, maxItems) {
    return readPages((after) => runCommand(command, after ? { ...values, after } : values), maxItems);
}

/** @param {string} id @returns {Promise<Event>} */
export const fetchEvent = (id) => runCommand("event", { event: id });

/** Fetches several events in one request, without their categories and areas. Events that no longer exist are left out.
 * @param {(string|null|undefined)[]} ids @returns {Promise<Map<string, Event>>} */
export async function fetchEvents(ids) {
    const wanted = [...new Set(ids)].filter(Boolean);
    /** @type {Event[]} */
    const events = wanted.length > 0 ? (await runCommand("usher:agenda", { events: wanted })).events : [];
    return new Map(events.map((event) => [event.event, event]));
}

/** Returns an event's totals: the number of bookings, of tickets and of admitted guests, and the amount paid in minor
 * units.
 * @param {string} event */
export async function fetchTotals(event) {
    const sums = { bookings: 0, tickets: 0, admitted: 0, paid: 0 };
    let after;
    do {
        /** @type {typeof sums & { after?: string }} */
        const part = await runCommand("usher:event-totals", { event, after });
        for (const key of /** @type {(keyof typeof sums)[]} */ (Object.keys(sums))) sums[key] += part[key];
        after = part.after;
    } while (after);
    return sums;
}

/** Returns the order that holds or has booked a seat, or null if there is none. It simulates `cancel-seat` with a
 * dry run, because the response of that command names the order.
 * @param {string} event @param {string} seat @returns {Promise<Order|null>} */
export async function orderAt(event, seat) {
    const found = await dryRun("cancel-seat", { event, seat }).catch((problem) => {
        if (problem.code === "CONFLICT") return null; // The seat belongs to no order.
        throw problem;
    });
    return found && runCommand("order", { order: found.order });
}
