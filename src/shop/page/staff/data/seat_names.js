/* Fetches the section, row and number of seats for views that do not load the seating chart. */
import { seatName } from "../../shared/seat_names.js";
import { runCommand } from "./ask.js";

const LABELS_PER_REQUEST = 1000;

/** Fetches the full names of the given seats, such as "Stalls, Row A, seat 13". Returns a function that converts a
 * seat's label to its full name. That function returns any other label, such as a standing area's, with spaces for
 * its underscores.
 * @param {string} event @param {{ seat: string }[]} places @returns {Promise<(label: string) => string>} */
export async function fetchSeatNames(event, places) {
    const labels = [...new Set(places.map((place) => place.seat))], names = new Map();
    for (let i = 0; i < labels.length; i += LABELS_PER_REQUEST) {
        const list = await runCommand("usher:seat-names", { event, labels: labels.slice(i, i + LABELS_PER_REQUEST) });
        for (const parts of list) names.set(parts.seat, seatName(parts));
    }
    return (label) => names.get(label) ?? label.replaceAll("_", " ");
}
