/* Formats names, seats and times for the box office. */
import { seatName, seatsName } from "../../shared/seat_names.js";
import { locale } from "../../shared/text.js";
import { formatTime, startOf } from "../../shared/time.js";
import { whereOf } from "../../shared/where.js";
import { useWords } from "../parts/assets.js";
import { tableSeat } from "./table_seats.js";

export { startOf };

/** @typedef {import("./ask.js").Order} Order */
/** @typedef {import("./ask.js").Event} Event */
/** @typedef {import("../../shared/time.js").Moment} Moment */

const t = useWords();

/** Returns the locale for dates and numbers. If the language is English and no region is given, it returns British
 * English, which has a 24-hour clock. */
export const staffLocale = () => locale() === "en" ? "en-GB" : locale();

/** Capitalizes the first letter of a text. @param {string} text */
export const capitalize = (text) => text.charAt(0).toLocaleUpperCase() + text.slice(1);

/** Formats a number for the user's locale, such as "1,200". @param {number} value */
export const formatNumber = (value) => value.toLocaleString(staffLocale());

const DEVICE_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;
let zone = DEVICE_ZONE;

/** Sets the venue's time zone. If none is given, the zone of this device is used. @param {string|undefined} timeZone */
export function setZone(timeZone) { zone = timeZone ?? DEVICE_ZONE; }

/** Returns the name of the time zone in which the box office shows times. */
export const venueZone = () => zone;

/** Converts a local time at the venue to an event's `start` and `zone` attributes. The server converts the time to UTC.
 * @param {string} text "2031-05-01T19:30", the value of a datetime-local input */
export const localStart = (text) => ({ start: zone === "UTC" ? `${text}Z` : `${text} ${zone}`, zone });

/** Returns an event's `title` or `name` attribute, or a label with its ID if it has neither. @param {Event} event */
export function titleOf(event) {
    const { title, name } = event.attributes ?? {};
    return String(title ?? name ?? t("event-name", { event: event.event }));
}

/** Formats a moment in the venue's time zone. @param {Moment|number} when @param {Intl.DateTimeFormatOptions} options */
export const format = (when, options) => formatTime(when, staffLocale(), options, zone);

/** Formats a time of day, such as "19:30" or "7:30 PM", with non-breaking spaces. @param {Moment|number} when */
export const timeOfDay = (when) => format(when, { hour: "numeric", minute: "2-digit" }).replace(/\s/g, "\u00a0");

/** Formats a date, such as "Thu 24 Dec". @param {Moment|number} when */
export const day = (when) => format(when, { weekday: "short", day: "numeric", month: "short" });

/** Formats a day such as "2027-01-15", which has no time zone. @param {string} date */
export const calendarDay = (date) => new Date(date).toLocaleDateString(staffLocale(), { dateStyle: "medium", timeZone: "UTC" });

/** Checks whether two moments are on the same date, in the time zone of `when`.
 * @param {Moment|number} when @param {number} other */
function isSameDay(when, other) {
    // format() uses a date's `offset` property as its time zone. Copy that property from `when` to `other`, so that
    // both are formatted in the same zone.
    const otherInZone = Object.assign(new Date(other), { offset: typeof when === "number" ? undefined : when.offset });
    return format(when, { dateStyle: "medium" }) === format(otherInZone, { dateStyle: "medium" });
}

/** Formats a date and time, such as "Thu 24 Dec, 19:30". The year is included unless it is the current one.
 * Returns "" for null.
 * @param {Moment|number|null} when */
export function dateAndTime(when) {
    if (when === null) return "";
    const year = format(when, { year: "numeric" });
    const isThisYear = year === format(Date.now(), { year: "numeric" });
    return `${day(when)}${isThisYear ? "" : ` ${year}`}, ${timeOfDay(when)}`;
}

/** Returns an event's start, and its hall and place if it has any. @param {Event} event */
export const whenAndWhere = (event) => [dateAndTime(startOf(event)), whereOf(event)].filter(Boolean).join(" · ");

/** Formats a date and time, but omits the date if it is today. @param {Moment|number} when */
export const shortTime = (when) => isSameDay(when, Date.now()) ? timeOfDay(when) : dateAndTime(when);

/** Checks whether an event takes place today. Until 5 a.m., yesterday's events also count as today's.
 * @param {Event} event @param {number} [now] */
export function isToday(event, now = Date.now()) {
    const start = startOf(event);
    return start !== null && (isSameDay(start, now) || isSameDay(start, now - 5 * 3600000));
}

/** Returns an error message with its UTC timestamps converted to the venue's local time. @param {string} text */
export function localizeTimes(text) {
    return text.replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/g, (stamp) => shortTime(Date.parse(stamp)));
}

/** Returns the name of a seat category. The seats that have none share one name with the shop. @param {string} category */
export const categoryName = (category) => category === "default" ? t("category-default")
    : capitalize(category.replaceAll("_", " "));

/** Returns "Main house" for the chart "main-house". @param {string} chart */
export const chartName = (chart) => capitalize(chart.replace(/[-_]/g, " "));

/** Returns "Upper Circle J6" for "Upper_Circle-J6", and "FLOOR × 3" for "FLOOR*3". @param {string} label */
const shortLabel = (label) => String(label).replace(/^(\S{3,})-(?=\p{L}+\d+$)/u, "$1 ").replaceAll("_", " ").replace("*", " × ");

/** @typedef {{ seat: string, event?: string, count?: number, type?: string }} Place */

/** Returns one text for each table and ticket type among `places`, and then one for the other places.
 * @param {Place[]} places @param {(others: Place[]) => string} nameOthers */
function withTables(places, nameOthers) {
    /** @type {Map<string, { seats: import("../../shared/seat_names.js").Parts[], type?: string }>} */
    const tables = new Map(), others = [];
    for (const place of places) {
        const parts = tableSeat(place.seat, place.event);
        if (!parts) {
            others.push(place);
            continue;
        }
        const key = JSON.stringify([place.event, parts.section, parts.row, parts.table, place.type]);
        tables.set(key, { seats: [...tables.get(key)?.seats ?? [], parts], type: place.type });
    }
    const names = [...tables.values()].map(({ seats, type }) => placeLabel({ seat: seatsName(seats), type }));
    return [...names, nameOthers(others)].filter(Boolean).join("; ");
}

/** Names seats where there is no room for the full names of those in rows. @param {...string} labels */
export const shortSeats = (...labels) =>
    withTables(labels.map((seat) => ({ seat })), (others) => others.map(({ seat }) => shortLabel(seat)).join(", "));

/** Formats a seat or some standing tickets, such as "C4" or "FLOOR × 3".
 * @param {{ seat: string, count?: number, type?: string }} place */
export function placeLabel(place) {
    return place.seat + (place.count ? ` × ${place.count}` : "") + (place.type ? ` (${place.type})` : "");
}

/** Like placeLabel, but for people instead of files. @param {Place} place */
export function placeName(place) {
    const parts = tableSeat(place.seat, place.event);
    return placeLabel({ ...place, seat: parts ? seatName(parts) : shortLabel(place.seat) });
}

/** Formats a list of seats and standing tickets, such as "Table 2, seats 3, 4; C4–C9, D1". @param {Place[]} places */
export const placeNames = (places) => withTables(places, rangeNames);

/** Formats seats in rows and standing tickets, such as "C4–C9, D1, FLOOR × 3". Three or more consecutive seats of the
 * same ticket type are merged into a range.
 * @param {Place[]} places */
function rangeNames(places) {
    // Group the seats into runs of consecutive seats. For C4 to C9, `first` is "C4", `last` is "C9", `prefix` is "C",
    // `number` is 9 and `size` is 6. Standing tickets form a run of size 0, which is never extended.
    /** @type {{ first: string, last: string, prefix: string, number: number, size: number, type?: string }[]} */
    const runs = [];
    for (const place of places) {
        const [, prefix, number] = /^(.*?)(\d+)$/.exec(place.seat) ?? []; // Splits "C4" into "C" and "4".
        const run = runs.at(-1);
        const continuesRun = !place.count && run !== undefined && run.size > 0 && prefix === run.prefix
            && Number(number) === run.number + 1 && place.type === run.type;
        if (continuesRun) Object.assign(run, { last: place.seat, number: run.number + 1, size: run.size + 1 });
        else runs.push({ first: placeName(place), last: place.seat, prefix, number: Number(number),
            size: place.count ? 0 : 1, type: place.type });
    }
    return runs.map(({ first, last, size, type }) => {
        if (size < 2) return first; // A single seat, or standing tickets.
        const lastName = type ? `${shortLabel(last)} (${type})` : shortLabel(last);
        if (size === 2) return `${first}, ${lastName}`;
        // Show the ticket type only once, as in "C4–C9 (child)". U+2060 prevents a line break at the dash.
        return `${first.replace(` (${type})`, "")}\u2060–\u2060${lastName}`;
    }).join(", ");
}

/** Returns an order's seats and standing tickets. If `event` is given, only those for that event are returned.
 * @param {Order} order @param {string} [event] */
export const placesOf = (order, event) => event ? order.seats.filter((place) => place.event === event) : order.seats;

/** Counts the tickets in a list of seats and standing areas. An entry for a standing area has `count` tickets.
 * @param {{ count?: number }[]} places */
export const countOf = (places) => places.reduce((sum, place) => sum + (place.count ?? 1), 0);

/** Returns the translated name of an order's status. @param {string} status */
export const statusName = (status) => t(`status-${status}`);

// Matches /t/CODE or /orders/ID in a scanned URL, and captures the code or ID. CODE must have 20 characters and end the
// URL. Any separator is accepted in place of the slash, because a scanner that is set to another keyboard layout may
// type "-" for "/". The leading `.*` selects the last match, because the start of the URL may also contain "orders".
const TICKET = /^.*\b(?:orders|t(?=.[0-9a-z]{20}$))[^\p{L}\p{N}]([0-9a-z]+)/iu;

/** Returns whether scanned or typed text has the form of a ticket's URL. @param {string} text */
export const isTicket = (text) => TICKET.test(text);

/** Returns whether the text has the form of a ticket code, as opposed to an order ID. @param {string} text */
export const isTicketCode = (text) => /^[0-9a-z]{20}$/i.test(text.replace(/[- ]/g, ""));

/** Extracts the ticket's code or the order ID from a scanned ticket URL or from typed text. @param {string} text */
export const ticketOf = (text) => (TICKET.exec(text)?.[1] ?? text.trim()).toUpperCase();
