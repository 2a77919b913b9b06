/* Words for events and places, from what the theatre has written into its events, charts and prices. */
import { serverTime } from "../shared/api.js";
import { money, moneyInWords } from "../shared/money.js";
import { locale, say } from "../shared/text.js";
import { formatTime, startOf } from "../shared/time.js";

/** An event as the command `event` answers, with its prices.
 * @typedef {{ event: string, status: string, attributes: Record<string, any>, currency: string|null,
 *   starts_at?: number, utc_offset_ms?: number,
 *   counts: Record<string, number>, area_counts?: { free: number }, categories?: string[],
 *   areas?: { area: string, category: string, capacity: number, free: number }[], prices?: Prices }} ShopEvent */
/** @typedef {{ currency: string|null, prices: { category: string, type: string|null, price: number }[],
 *   charges?: { text: string, per: "ticket"|"order", price: number }[] }} Prices */
/** @typedef {{ event: string, seat: string, type?: string, count?: number }} OrderSeat */
/** @typedef {{ event?: string, category?: string, type?: string, count?: number, price?: number, total: number, text?: string,
 *   included?: number }} Line */
/** @typedef {{ order: string, status: string, customer?: string|null, expires_at: number|null, seats: OrderSeat[], lines: Line[],
 *   price: number, currency: string|null, metadata?: Record<string, any>|null, mine?: boolean, already?: boolean }} Order */

/** @type {string|undefined} */
let zone;

/** Times of events that name no zone of their own are those of the theatre. @param {string|null} [one] */
export function setZone(one) { zone = one ?? undefined; }

/** @param {{ event: string, attributes?: Record<string, any> }} event */
export const titleOf = (event) => String(event.attributes?.title ?? say("event-name", { event: event.event }));

/** When it begins, in the zone of the event or of the theatre: "Friday, 8 January 2027 at 19:30", or as `how` says.
 * @param {ShopEvent} event @param {Intl.DateTimeFormatOptions} [how] */
export function timeOf(event, how = { weekday: "long", day: "numeric", month: "long", year: "numeric", hour: "numeric",
    minute: "2-digit" }) {
    const start = startOf(event), { time, start: written, zone: own } = event.attributes ?? {};
    if (!start) return String(time ?? (typeof written === "string" ? written : ""));
    return formatTime(start, locale(), how, event.starts_at === undefined ? own ?? zone : zone);
}

const LASTS_MS = 3 * 3600 * 1000; // unless the event says its `duration` in minutes

/** Has it ended? @param {ShopEvent} event */
export function isOver(event) {
    const start = startOf(event), minutes = Number(event.attributes?.duration);
    return start !== null && start.getTime() + (minutes > 0 ? minutes * 60000 : LASTS_MS) < serverTime();
}

/** Places of an event that nobody has. @param {ShopEvent} event */
export const freeOf = (event) => (event.counts.free ?? 0) + (event.area_counts?.free ?? 0);

/** A category as people read it. @param {string} category */
export function categoryName(category) {
    return category === "default" ? say("category-default") : category.charAt(0).toLocaleUpperCase() + category.slice(1);
}

/** A ticket type as people read it; null: the usual one. @param {string|null|undefined} type */
export function typeName(type) {
    const known = say(`type-${type ?? "usual"}`);
    return known === `type-${type}` ? categoryName(String(type)) : known;
}

/** What one ticket costs, or undefined where the theatre has no price for it.
 * @param {Prices|undefined} prices @param {string} category @param {string|null} [type] */
export function priceOf(prices, category, type = null) {
    const same = prices?.prices.filter((one) => one.category === category) ?? [];
    return same.find((one) => one.type === type)?.price ?? (type === null ? same[0]?.price : undefined);
}

/** The ticket types of a category, the usual one (null) first. @param {Prices|undefined} prices @param {string} category */
export function typesOf(prices, category) {
    return prices?.prices.filter((one) => one.category === category).map((one) => one.type) ?? [];
}

/** Where a seat is: "Row C, seat 4" or "Table 2, seat 3".
 * @param {import("../shared/map/house.js").Seat} seat */
export function placeName(seat) {
    return say(seat.table ? "seat-at-table" : "seat-in-row", { row: seat.row.name, seat: seat.number, table: seat.table ?? "" });
}

/** The seat's whole name, for the ear: "Row C, seat 4, stalls, 35 euros, free".
 * @param {import("../shared/seat_map.js").MapSeat} seat @param {Prices|undefined} prices @param {boolean} [spoken] */
export function describeSeat(seat, prices, spoken = true) {
    const price = priceOf(prices, seat.category);
    const write = spoken ? moneyInWords : money;
    const free = seat.mine || seat.state === "free";
    return [placeName(seat), seat.row.section !== "main" && seat.row.section,
        free && price !== undefined && write(price, prices?.currency),
        seat.accessible && say("accessible"), seat.companion && say("companion"), seat.restricted && say("restricted"),
        say(seat.selected ? "yours" : free ? "free" : "taken")].filter(Boolean).join(", ");
}
