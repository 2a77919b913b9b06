/* Describes an order's seats by section, row and number. Orders contain only seat labels, so these details are
 * fetched separately. */
import { request } from "../../shared/api.js";
import { seatName, seatsName } from "../../shared/seat_names.js";
import { areaName } from "../what.js";

/** @typedef {import("../what.js").OrderSeat} OrderSeat */

const LABELS_PER_REQUEST = 50; // This keeps the URL short enough for proxies.

/** The section, row and number of each seat that has been fetched. The key is "EVENT:SEAT_LABEL".
 * @type {Map<string, import("../../shared/seat_names.js").Parts>} */
const names = new Map();

/** @param {OrderSeat} place */
const keyOf = ({ event, seat }) => `${event}:${seat}`;

/** Fetches and caches the section, row and number of some seats. If that fails, the page shows their labels instead.
 * @param {OrderSeat[]} places */
export async function loadSeatNames(places) {
    // Skip the seats that are already cached, and standing areas, which are the entries with a `count`.
    const unknown = places.filter((place) => !place.count && !names.has(keyOf(place)));
    await Promise.all([...new Set(unknown.map((place) => place.event))].map(async (event) => {
        const labelParams = unknown.filter((place) => place.event === event).map((place) => ["labels", place.seat]);
        while (labelParams.length > 0) {
            const query = new URLSearchParams([["event", event], ...labelParams.splice(0, LABELS_PER_REQUEST)]);
            const found = await request("GET", `/shop/usher:seat-names?${query}`).catch(() => []);
            for (const parts of found) names.set(keyOf({ event, seat: parts.seat }), parts);
        }
    }));
}

/** Returns the name of a ticket's seat or standing area, such as "Stalls, Row C, seat 4" or "FLOOR".
 * @param {OrderSeat} place */
export function placeOf(place) {
    const parts = names.get(keyOf(place));
    return parts ? seatName(parts) : areaName(place.seat);
}

/** Returns one text for each row or area of an order, such as "Stalls, Row C, seats 4, 5" or "2 × FLOOR".
 * @param {{ seats: OrderSeat[] }} order */
export function seatLines(order) {
    /** @type {Map<string, OrderSeat[]>} */
    const rows = new Map();
    for (const place of order.seats) {
        const parts = names.get(keyOf(place));
        // Group the seats by row. A standing area, or a seat whose row is unknown, forms a group of its own.
        const key = JSON.stringify(parts ? [place.event, parts.section, parts.row, parts.table] : keyOf(place));
        rows.set(key, [...rows.get(key) ?? [], place]);
    }
    return [...rows.values()].map((places) => {
        const [first] = places, parts = names.get(keyOf(first));
        // `parts` holds the seat's section, row and number. Without these, show the label of the seat or area.
        if (first.count) return `${places.reduce((sum, place) => sum + (place.count ?? 0), 0)} × ${areaName(first.seat)}`;
        if (!parts) return areaName(first.seat);
        return seatsName(places.map((place) => names.get(keyOf(place)) ?? parts));
    });
}

/** Formats an order's seats and standing areas as one line.
 * @param {{ seats: OrderSeat[] }} order */
export const seatsOf = (order) => seatLines(order).join("; ");
