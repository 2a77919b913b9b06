/* Loads and decodes the compact seat map, a short encoding of the status of an event's seats. It identifies seats by
 * their position in the seating chart, and the decoder converts these positions to the seat labels that the pages use.
 * The result is either a list of changes, or an object like the response of the command `seats`.
 *
 * The page falls back to `seats` if the server is too old to provide the compact map. */
import { request } from "./api.js";

/** @typedef {import("./map/house.js").Layout} Layout */
/** The number of available tickets in a standing area. @typedef {{ area: string, free: number }} AreaState */
/** The response of `seats`. `taken` has the status of each unavailable seat, by label. `index` is the position in
 * the cluster's log at which this state was read.
 * @typedef {{ taken: Record<string, string>, counts: { free: number }, areas?: AreaState[], index: number }} Seats */
/** A message of the compact seat map. A message with `bits` or `runs` holds the status of all seats. A message with
 * `changed` holds only the changes since the previous message. All three fields are base64. `seats` is the number of
 * seats in the chart.
 * @typedef {{ chart?: string, seats?: number, counts: { free: number }, bits?: string, runs?: string, changed?: string,
 *   areas?: AreaState[], index: number }} MapMessage */

const STATUSES = ["free", "held", "booked", "blocked"];
// The status code for seats that have not changed since the previous message. Codes 0 to 3 are indexes in STATUSES.
const SAME = 4;

/** Calls `visit` with the position and the status code of each seat that a message includes. Seats that the message
 * marks as unchanged are skipped.
 * @param {MapMessage} message @param {number} count The number of seats.
 * @param {(position: number, code: number) => void} visit */
function eachSeat({ bits, runs, changed }, count, visit) {
    const bytes = atob(bits ?? runs ?? changed ?? "");
    if (bits !== undefined) {
        // Each byte holds four seats with two bits each, starting at the lowest bits.
        for (let i = 0; i < count; i++) visit(i, (bytes.charCodeAt(i >> 2) >> (2 * (i & 3))) & 3);
        return;
    }
    // The bytes hold variable-length integers (varints), with seven bits per byte and the lowest bits first. Each
    // varint describes consecutive seats with the same status. Its lowest three bits are the status code, and its other
    // bits are the number of seats.
    for (let i = 0, position = 0, varint = 0, shift = 0; i < bytes.length; i++) {
        const byte = bytes.charCodeAt(i);
        varint |= (byte & 127) << shift;
        shift += 7;
        if (byte > 127) continue; // The varint continues in the next byte.
        const code = varint & 7, end = position + (varint >> 3);
        while (code !== SAME && position < end) visit(position++, code);
        position = end;
        varint = shift = 0;
    }
}

/** Decodes the messages of an event's compact seat map. It remembers each seat's status, so that it can report what a
 * message changes. */
export class SeatDecoder {
    #chart;
    #labels;
    #codes;

    /** @param {string|undefined} chart The ID of the chart that `layout` shows. @param {Layout} layout */
    constructor(chart, layout) {
        this.#chart = chart;
        this.#labels = layout.rows.flatMap((row) => row.seats.map((seat) => seat.seat));
        this.#codes = new Uint8Array(this.#labels.length);
    }

    /** Returns whether the message can be decoded. A message with only changes always can. A message with all seats
     * must be for the chart that the page shows.
     * @param {MapMessage} message */
    accepts({ chart, seats, changed }) {
        return changed !== undefined || (chart === this.#chart && seats === this.#labels.length);
    }

    /** Applies a message. Returns one change for each seat whose status has changed, followed by one for each
     * standing area in the message.
     * @param {MapMessage} message @returns {import("./live.js").Change[]} */
    apply(message) {
        /** @type {import("./live.js").Change[]} */
        const changes = [];
        eachSeat(message, this.#labels.length, (position, code) => {
            if (this.#codes[position] !== code) changes.push({ seat: this.#labels[position], status: STATUSES[code] });
            this.#codes[position] = code;
        });
        return changes.concat((message.areas ?? []).map(({ area, free }) => ({ area, free, status: "free" })));
    }
}

/** Loads the status of an event's seats. To receive live updates afterwards, pass the result's `decoder` to follow() in
 * live.js.
 * @param {string} path The event's path, such as "/shop/events/1".
 * @param {string|undefined} chart The ID of the event's chart.
 * @param {Layout|Promise<Layout>} layout
 * @returns {Promise<Seats & { decoder: SeatDecoder }>} */
export async function loadSeats(path, chart, layout) {
    const [map, loadedLayout] = await Promise.all([request("GET", `${path}/map`), layout]);
    const decoder = new SeatDecoder(chart, loadedLayout);
    // The chart has just changed. The stream will begin with all seats, and so report that.
    if (!decoder.accepts(map)) return { taken: {}, counts: map.counts, index: 0, decoder };
    const taken = Object.fromEntries(decoder.apply(map).flatMap(({ seat, status }) => seat ? [[seat, status]] : []));
    return { taken, counts: map.counts, areas: map.areas, index: map.index, decoder };
}
