/* Fetches the section, row and number of seats for views that do not load the seating chart. */
import { seatName } from "../../shared/seat_names.js";
import { runCommand } from "./ask.js";
import { isNoted, noteSeats } from "./table_seats.js";

const LABELS_PER_REQUEST = 1000;

/** Fetches the full names of the given seats, such as "Stalls, Row A, seat 13". Returns a function that converts a
 * seat's label to its full name. That function returns any other label, such as a standing area's, with spaces for
 * its underscores.
 * @param {string} event @param {{ seat: string }[]} places @returns {Promise<(label: string) => string>} */
export async function fetchSeatNames(event, places) {
    const labels = [...new Set(places.map((place) => place.seat))], names = new Map();
    for (let i = 0; i < labels.length; i += LABELS_PER_REQUEST) {
        const list = await runCommand("usher:seat-names", { event, labels: labels.slice(i, i + LABELS_PER_REQUEST) });
        for (const parts of list) names.set(parts.seat, parts);
    }
    noteSeats(event, labels.map((label) => [label, names.get(label)]));
    return (label) => names.has(label) ? seatName(names.get(label)) : label.replaceAll("_", " ");
}

/** Finds out which of these seats are at tables, for `placeNames`. If that fails, they keep their labels.
 * @param {{ seat?: string, event?: string, count?: number }[]} places @param {string} [event] That of places without one. */
export async function findTables(places, event = "") {
    /** @type {Map<string, { seat: string }[]>} */
    const unknown = new Map();
    for (const { seat, count, event: at = event } of places) {
        if (!seat || count || isNoted(at, seat)) continue;
        if (!unknown.has(at)) unknown.set(at, []);
        unknown.get(at)?.push({ seat });
    }
    await Promise.allSettled([...unknown].map(([at, seats]) => fetchSeatNames(at, seats)));
}
