/* Names, seats and times, as people at a counter say them. */
import { formatTime, startOf } from "../../shared/time.js";

export { startOf };

/** @typedef {import("./ask.js").Order} Order */
/** @typedef {import("./ask.js").Event} Event */
/** @typedef {import("../../shared/time.js").Moment} Moment */

// The page speaks English; the order of day and month, and the clock, are the reader's where they read English.
const locale = navigator.languages.find((one) => one.startsWith("en-")) ?? "en-GB";

const DEVICE_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;
let zone = DEVICE_ZONE;

/** Sets the venue's time zone. Without one, the zone of this device is used. @param {string|undefined} timeZone */
export function setZone(timeZone) { zone = timeZone ?? DEVICE_ZONE; }

/** Returns the attributes of an event that starts at a local time of the venue. The server converts the time.
 * @param {string} text "2031-05-01T19:30", the value of a datetime-local input */
export const localStart = (text) => ({ start: zone === "UTC" ? `${text}Z` : `${text} ${zone}`, zone });

/** @param {Event} event */
export function titleOf(event) {
    const { title, name } = event.attributes ?? {};
    return String(title ?? name ?? `Event ${event.event}`);
}

/** @param {Moment|number} when @param {Intl.DateTimeFormatOptions} options */
const format = (when, options) => formatTime(when, locale, options, zone);

/** "19:30" @param {Moment|number} when */
export const clock = (when) => format(when, { hour: "numeric", minute: "2-digit" }).replace(/\s/g, "\u00a0");

/** "Thu 24 Dec" @param {Moment|number} when */
export const day = (when) => format(when, { weekday: "short", day: "numeric", month: "short" });

/** Checks whether two moments are on the same date, in the time zone of the first.
 * @param {Moment|number} when @param {number} other */
function isSameDay(when, other) {
    const there = Object.assign(new Date(other), { offset: typeof when === "number" ? undefined : when.offset });
    return format(when, { dateStyle: "medium" }) === format(there, { dateStyle: "medium" });
}

/** "Thu 24 Dec, 19:30", with the year if it is not the current one. @param {Moment|number|null} when */
export function dayAndClock(when) {
    if (when === null) return "";
    const year = format(when, { year: "numeric" });
    return `${day(when)}${year === format(Date.now(), { year: "numeric" }) ? "" : ` ${year}`}, ${clock(when)}`;
}

/** Like dayAndClock, but shows only the time for a moment today. @param {Moment|number} when */
export const soon = (when) => isSameDay(when, Date.now()) ? clock(when) : dayAndClock(when);

/** Checks whether an event is on today. Yesterday's events count until five in the morning.
 * @param {Event} event @param {number} [now] */
export function isToday(event, now = Date.now()) {
    const start = startOf(event);
    return start !== null && (isSameDay(start, now) || isSameDay(start, now - 5 * 3600000));
}

/** Refusals tell times in UTC; here they are read on the theatre's clock. @param {string} text */
export function withClock(text) {
    return text.replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/g, (stamp) => soon(Date.parse(stamp)));
}

/** How the customers of the counter are called: each is one of their own, or limits per customer would count them all as one. */
export const COUNTER = "counter-";

/** Who it is, as well as we know: a name, an e-mail address, the customer's id.
 * @param {{ customer: string, metadata?: any }} order */
export function nameOf(order) {
    const { name, email } = order.metadata ?? {};
    const said = name || email;
    return String(said || (order.customer.startsWith(COUNTER) ? "Counter sale" : order.customer));
}

/** @param {{ metadata?: any }} order */
export const mailOf = (order) => String(order.metadata?.email ?? "");

/** "C4", "FLOOR × 3" @param {{ seat: string, count?: number, type?: string }} place */
export function placeName(place) {
    return place.seat + (place.count ? ` × ${place.count}` : "") + (place.type ? ` (${place.type})` : "");
}

/** "C4–C9, D1, FLOOR × 3": neighbours by number are told as one.
 * @param {{ seat: string, count?: number, type?: string }[]} places */
export function placeNames(places) {
    /** @type {{ first: string, last: string, head: string, number: number, size: number, type?: string }[]} */
    const runs = [];
    for (const place of places) {
        const [, head, number] = /^(.*?)(\d+)$/.exec(place.seat) ?? [], run = runs.at(-1);
        const next = !place.count && run !== undefined && run.size > 0 && head === run.head
            && Number(number) === run.number + 1 && place.type === run.type;
        if (next) Object.assign(run, { last: place.seat, number: run.number + 1, size: run.size + 1 });
        else runs.push({ first: placeName(place), last: place.seat, head, number: Number(number),
            size: place.count ? 0 : 1, type: place.type });
    }
    return runs.map(({ first, last, size, type }) => size < 2 ? first : size === 2
        ? `${first}, ${last}${type ? ` (${type})` : ""}`
        : `${first.replace(` (${type})`, "")}\u2060–\u2060${last}${type ? ` (${type})` : ""}`).join(", ");
}

/** An order's places at an event, or all of them. @param {Order} order @param {string} [event] */
export const placesOf = (order, event) => event ? order.seats.filter((place) => place.event === event) : order.seats;

/** @param {{ count?: number }[]} places */
export const countOf = (places) => places.reduce((sum, place) => sum + (place.count ?? 1), 0);

/** "1 seat", "3 seats" @param {number} n @param {string} one @param {string} [many] */
export const plural = (n, one, many = `${one}s`) => `${n} ${n === 1 ? one : many}`;

export const STATUS = /** @type {Record<string, string>} */ ({ held: "held, unpaid", booked: "sold", released: "released",
    cancelled: "cancelled", expired: "expired" });

// A ticket's code is the order's address. A scanner may type for another keyboard, where "/" is "-".
// The last match counts, because the host name or the sub-path may contain "orders" too.
const TICKET = /^.*\borders[^\p{L}\p{N}]([0-9a-z]+)/iu;

/** @param {string} text */
export const isTicket = (text) => TICKET.test(text);

/** The order's id in what a scanner typed, or a person. @param {string} text */
export const ticketOf = (text) => (TICKET.exec(text)?.[1] ?? text.trim()).toUpperCase();
