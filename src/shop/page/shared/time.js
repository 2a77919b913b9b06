/* Formats times. An event's start time and its UTC offset are computed by the server, because browsers differ in the
 * date formats that they parse, and their time zone data may be out of date. */

/** A point in time. If the server supplied `offset` (an offset from UTC in ms), the time is displayed with that offset.
 * @typedef {Date & { offset?: number }} Moment */
/** The fields of an event from which its start time is computed.
 * @typedef {{ attributes?: Record<string, any>, starts_at?: number, utc_offset_ms?: number }} TimedEvent */

// Matches the ISO 8601 times that every browser can parse. The page parses a `start` attribute itself where it has no
// `starts_at`, as for a removed event.
const STANDARD_FORM = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d{3})?)?(Z|[+-]\d\d:\d\d)$/;

/** Returns when an event starts, or null if it has no valid start. @param {TimedEvent} event @returns {Moment|null} */
export function startOf(event) {
    const start = event.starts_at ?? event.attributes?.start;
    // Other text formats count as invalid, because browsers would parse them differently.
    const isParsable = typeof start === "number" || STANDARD_FORM.test(start);
    const when = new Date(isParsable ? start : NaN);
    return Number.isNaN(when.getTime()) ? null : Object.assign(when, { offset: event.utc_offset_ms });
}

/** @type {Map<string, Intl.DateTimeFormat>} */
const formats = new Map();

/** Returns a cached date format for a locale and a time zone. If the browser does not know the zone, the format uses
 * the device's time zone.
 * @param {string} locale @param {Intl.DateTimeFormatOptions} options @param {string|undefined} timeZone */
export function dateFormat(locale, options, timeZone) {
    const key = JSON.stringify([locale, options, timeZone]);
    let format = formats.get(key);
    if (!format) {
        try {
            format = new Intl.DateTimeFormat(locale, { ...options, timeZone });
        } catch { // This browser does not know the zone.
            format = new Intl.DateTimeFormat(locale, options);
        }
        formats.set(key, format);
    }
    return format;
}

/** Formats a point in time. If the argument `when` includes a UTC offset, that offset is used. Otherwise the time is
 * shown in `zone`, which defaults to this device's time zone.
 * @param {Moment|number} when @param {string} locale @param {Intl.DateTimeFormatOptions} options @param {string} [zone] */
export function formatTime(when, locale, options, zone) {
    const offset = typeof when === "number" ? undefined : when.offset;
    // To apply an offset, add it to the time and format the result as UTC.
    return dateFormat(locale, options, offset === undefined ? zone : "UTC").format(Number(when) + (offset ?? 0));
}
