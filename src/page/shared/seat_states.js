/* Loads and decodes the compact seat map, which identifies seats by their position in the chart. The pages identify
 * seats by label, so the decoder converts each message, either to a list of changes or to the form in which the `seats`
 * command responds. If the node is too old for the compact map, or the event no longer has the chart that the page
 * shows, the page uses `seats` instead. */
import { Problem, request } from "./api.js";

/** @typedef {import("./map/house.js").Layout} Layout */
/** The number of free places in a standing area. @typedef {{ area: string, free: number }} AreaState */
/** The response of `seats`. `taken` has the status of each unavailable seat, by label. `index` is a log index.
 * @typedef {{ taken: Record<string, string>, counts: { free: number }, areas?: AreaState[], index: number }} Seats */
/** A message of the compact seat map. A message with `bits` or `runs` holds the status of all seats. A message with
 * `changed` holds only the changes since the previous message.
 * @typedef {{ chart?: string, seats?: number, counts: { free: number }, bits?: string, runs?: string, changed?: string,
 *   areas?: AreaState[], index: number }} MapMessage */

const STATUSES = ["free", "held", "booked", "blocked"];
const SAME = 4; // The status code that marks consecutive seats as unchanged. Codes 0 to 3 are indexes in STATUSES.

/** Calls `visit` with the position and the status code of each seat that a message includes.
 * @param {MapMessage} message @param {number} count The number of seats.
 * @param {(position: number, code: number) => void} visit */
function eachSeat({ bits, runs, changed }, count, visit) {
    const bytes = atob(bits ?? runs ?? changed ?? "");
    if (bits !== undefined) {
        // Each byte holds four seats with two bits each, starting at the lowest bits.
        for (let i = 0; i < count; i++) visit(i, (bytes.charCodeAt(i >> 2) >> (2 * (i & 3))) & 3);
        return;
    }
    // The bytes are varints, one for each run of seats with the same status. The lowest three bits of a varint are the
    // status code, and the other bits are the number of seats.
    for (let i = 0, position = 0, run = 0, shift = 0; i < bytes.length; i++) {
        const byte = bytes.charCodeAt(i);
        run |= (byte & 127) << shift;
        shift += 7;
        if (byte > 127) continue; // The varint continues in the next byte.
        const code = run & 7, end = position + (run >> 3);
        while (code !== SAME && position < end) visit(position++, code);
        position = end;
        run = shift = 0;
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

    /** Applies a message. Returns the seats whose status has changed, followed by the areas that the message lists.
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

/** Requests an event's compact seat map. Resolves to null if the node does not have that route or that event.
 * @param {string} url @param {AbortSignal} [signal] @returns {Promise<MapMessage|null>} */
export function requestMap(url, signal) {
    return request("GET", url, undefined, { signal }).catch((error) => {
        if (error instanceof Problem && error.json.status === 404) return null;
        throw error;
    });
}

/** Loads the status of an event's seats. Pass the result's `decoder` to follow().
 * @param {string} path The event's path, such as "/shop/events/1".
 * @param {string|undefined} chart The ID of the event's chart.
 * @param {Layout|Promise<Layout>} layout
 * @returns {Promise<Seats & { decoder?: SeatDecoder }>} */
export async function loadSeats(path, chart, layout) {
    const [map, shown] = await Promise.all([requestMap(`${path}/map`), layout]);
    const decoder = new SeatDecoder(chart, shown);
    if (!map || !decoder.accepts(map)) return request("GET", `${path}/seats`);
    const taken = Object.fromEntries(decoder.apply(map).flatMap(({ seat, status }) => seat ? [[seat, status]] : []));
    return { taken, counts: map.counts, areas: map.areas, index: map.index, decoder };
}
