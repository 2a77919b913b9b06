/* Loads an event's layout in the compact form, and expands it for the seat map. */
import { request } from "../../shared/api.js";

/** @typedef {import("../../shared/map/house.js").LayoutSeat} LayoutSeat */
/** Describes `count` consecutive seats that differ only in position and number. The number increases by `step`.
 * @typedef {Omit<LayoutSeat, "x"|"y"> & { count?: number, step?: number }} Run */

/** Expands a row from its compact form, runs of consecutively numbered seats, into a list of seats.
 * @param {Run[]} runs
 * @param {number[]} [moves] For each seat, the distances in x and y from the previous seat, in hundredths of the
 * typical distance between seats. */
function seatsOf(runs, moves = []) {
    /** @type {LayoutSeat[]} */
    const seats = [];
    let x = 0, y = 0;
    for (const { seat, count = 1, step = 0, ...features } of runs) {
        // Split the label of the run's first seat, such as "A12", into "A" and "12".
        const [, prefix, number] = /^(.*?)([1-9]\d*)$/.exec(seat) ?? [];
        for (let i = 0; i < count; i++) {
            x += moves[2 * seats.length] ?? 0;
            y += moves[2 * seats.length + 1] ?? 0;
            seats.push({ seat: i > 0 ? prefix + (Number(number) + i * step) : seat, x: x / 100, y: y / 100, ...features });
        }
    }
    return seats;
}

/** Fetches an event's layout. A node of version 0.2.0 ignores `compact`, and sends rows that already have their seats.
 * @param {string} path The event's path, such as "/shop/events/1".
 * @returns {Promise<import("../../shared/map/house.js").Layout>} */
export async function fetchLayout(path) {
    const layout = await request("GET", `${path}/layout?compact=true`);
    for (const row of layout.rows) row.seats ??= seatsOf(row.runs, row.moves);
    return layout;
}
