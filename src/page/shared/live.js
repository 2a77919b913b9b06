/* Streams the seat changes of an event. Browsers allow only six connections per host across all tabs, so the stream is closed
 * while the page is hidden. It later resumes after the last log index received.
 *
 * A stream can fail without an error: a proxy may buffer it, or its node may hang. The node therefore sends heartbeats
 * on an idle stream, and the page reopens a stream that stays silent. While no stream is working, the page polls the
 * seats.
 *
 * There are two streams. The page prefers the one that sends all seat states in a compact encoding. If it cannot decode
 * that, it switches to the stream that lists each change by seat label, which nodes of every version offer. */
import { Problem, request, setUnreachable } from "./api.js";
import { publicPath } from "./paths.js";
import { requestMap } from "./seat_states.js";

/** A change in availability, in one of three forms. With `seat`, that seat has the new `status`. With `area` and
 * `count`, that many standing places changed from the status `was` to `status`. With `area` and `free`, the standing
 * area now has that many free places.
 * @typedef {{ seat?: string, area?: string, status: string, count?: number, was?: string, free?: number }} Change */

const OPEN_MS = 4000; // The timeout for opening the stream. A node sends the response headers within 3 s.
// The stream is reopened after this long without a message, which means two missed heartbeats.
const SILENCE_MS = 13000;
const POLL_MS = 15000; // The timeout for polling the seats.
// The minimum delay before reconnecting. Random jitter makes it up to three times as long, so that browsers do not all reconnect
// at once.
const PAUSE_MS = 1000;

/** Reports the seat changes of an event to the callbacks in `on` until close() is called.
 * @param {string} path The event's path, such as "/shop/events/1".
 * @param {number} after The log index of the state that the page already shows.
 * @param {{ changed(changes: Change[], index: number): void, replaced(seats: any): void, removed?(): void }} on
 * @param {import("./seat_states.js").SeatDecoder} [decoder] The decoder of the state that the page already shows.
 * @returns {{ close(): void }} */
export function follow(path, after, on, decoder) {
    /** @type {EventSource|undefined} */
    let source;
    /** @type {AbortController|undefined} */
    let poll;
    /** @type {ReturnType<typeof setTimeout>|undefined} */
    let timer;
    let index = after; // The log index of the latest state received.
    let delivered = false; // Whether the current stream has delivered a message.

    /** Schedules `step` to run after `ms`, and cancels the step that was scheduled before.
     * @param {number} ms @param {() => void} step */
    function schedule(ms, step) {
        clearTimeout(timer);
        timer = setTimeout(step, ms);
    }
    /** Passes an update to the matching callback. @param {any} data A stream message, or the result of pollSeats(). */
    function apply(data) {
        // A compact map has `counts` but no `taken` list. If it cannot be decoded, stop using compact maps.
        if (decoder && data.counts && !data.taken && !decoder.accepts(data)) {
            decoder = undefined;
            delivered = false; // This makes recover() load the seats by label.
            recover();
            return;
        }
        if (data.index) index = data.index;
        if (data.removed) {
            close();
            on.removed?.();
        } else if (data.changes) on.changed(data.changes, index);
        else if (data.taken) { // The state of all seats, by label.
            decoder = undefined;
            on.replaced(data);
        } else if (data.counts && decoder) on.changed(decoder.apply(data), index);
    }
    /** Requests the compact seat map if possible, and otherwise the response of `seats`. @param {AbortSignal} signal */
    async function pollSeats(signal) {
        const map = decoder && await requestMap(`${path}/map?min_index=${index}`, signal);
        return map ?? request("GET", `${path}/seats?min_index=${index}`, undefined, { signal });
    }
    /** Applies a message from the event stream, and restarts the timer that detects a silent connection.
     * @param {MessageEvent<string>} message */
    function receive(message) {
        if (!delivered) setUnreachable(false);
        delivered = true;
        schedule(SILENCE_MS, recover);
        apply(JSON.parse(message.data));
    }
    /** Opens the event stream, unless the page is hidden. */
    function open() {
        stop();
        if (document.hidden) return;
        source = new EventSource(publicPath(`${path}${decoder ? "/map" : ""}/stream?after=${index}&heartbeat=true`));
        source.onopen = () => schedule(SILENCE_MS, recover);
        source.onmessage = receive;
        source.addEventListener("heartbeat", receive);
        source.onerror = recover; // EventSource itself would not reconnect after a status such as 503.
        schedule(OPEN_MS, recover);
    }
    /** Schedules a reconnection after a failure. If the stream delivered nothing, it first polls the seats. */
    async function recover() {
        const stale = !delivered;
        stop();
        poll = new AbortController();
        const { signal } = poll;
        if (stale) {
            schedule(POLL_MS, open); // This is the poll's timeout: open() aborts it.
            const data = await pollSeats(signal)
                .catch((error) => ({ removed: error instanceof Problem && error.code === "NOTFOUND" }));
            if (!signal.aborted) apply(data);
        }
        if (!signal.aborted) schedule(PAUSE_MS * (1 + 2 * Math.random()), open);
    }
    function stop() {
        clearTimeout(timer);
        source?.close();
        poll?.abort();
        delivered = false;
    }
    function close() {
        stop();
        document.removeEventListener("visibilitychange", open);
    }
    document.addEventListener("visibilitychange", open);
    open();
    return { close };
}
