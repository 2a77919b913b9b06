/* Remembers which seats are at tables. Staff know a seat in a row by its label, such as "C4". One at a table goes by its
 * full name, because a label such as "2-4" does not say what it means. */

/** @typedef {import("../../shared/seat_names.js").Parts} Parts */

/** The seats that have been looked up, by event and label. A seat that is not at a table has no parts.
 * @type {Map<string, Map<string, Parts|undefined>>} */
const byEvent = new Map();
/** Those of the event that was noted last, which is the one on the screen. @type {Map<string, Parts|undefined>} */
let shown = new Map();

/** @param {string} event @param {Iterable<[string, Parts|undefined]>} seats Labels with their parts. */
export function noteSeats(event, seats) {
    shown = byEvent.get(event) ?? new Map();
    byEvent.set(event, shown);
    for (const [label, parts] of seats) shown.set(label, parts?.table ? parts : undefined);
}

/** @param {string} event @param {Iterable<import("../../shared/map/house.js").Seat>} seats The seats of its map. */
export const noteMap = (event, seats) => noteSeats(event, [...seats].map(({ label, row, number, table }) =>
    [label, { section: row.section, row: row.name, number, table }]));

/** @param {string} event @param {string} label */
export const isNoted = (event, label) => byEvent.get(event)?.has(label) ?? false;

/** Returns the parts of a seat's name if it is known to be at a table. @param {string} label @param {string} [event] */
export const tableSeat = (label, event = "") => (byEvent.get(event) ?? shown).get(label);
