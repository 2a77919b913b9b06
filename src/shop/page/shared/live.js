/* Streams the seat changes of an event. Browsers allow only six connections per host across all tabs, so the stream is closed
 * while the page is hidden. Updates carry their position in the server's log (the log index), and a reopened stream
 * resumes after the last position received.
 *
 * A stream can fail without an error: a proxy may buffer it, or the server may hang. The server therefore sends
 * heartbeats on an idle stream, and the page reopens a stream that stays silent. While no stream is working, the page
 * polls the seats.
 *
 * The stream has the compact format, which encodes the states of the seats and names their chart. */
import { Problem, request, setUnreachable } from "./api.js";
import { publicPath } from "./paths.js";

/** A change in availability. With `seat`, that seat has the new `status`. With `area` and `free`, the standing area
 * now has that many tickets available.
 * @typedef {{ seat?: string, area?: string, status: string, free?: number }} Change */

const OPEN_MS = 4000; // The timeout for opening the stream. The server sends the response headers within 3 s.
// The stream is reopened after this long without a message, which means two missed heartbeats.
const SILENCE_MS = 13000;
const POLL_MS = 15000; // The timeout of one request that polls for the state of the seats.
// The minimum delay before reconnecting. Random jitter makes it up to three times as long, so that browsers do not all reconnect
// at once.
const PAUSE_MS = 1000;

/** Reports the seat changes of an event to the callbacks in `on` until close() is called.
 * `on.changed` receives a list of changes. `on.removed` is called if the event no longer exists, and `on.recharted` if
 * it has another chart. Nothing is reported after those two.
 * @param {string} path The event's path, such as "/shop/events/1".
 * @param {number} after The position in the server's log up to which the page already shows the changes.
 * @param {{ changed?(changes: Change[], index: number): void, removed?(): void, recharted(): void }} on
 * @param {import("./seat_states.js").SeatDecoder} decoder Decodes the compact encoding of the seat states, and must
 * hold the states that the page already shows.
 * @returns {{ close(): void }} */
export function follow(path, after, on, decoder) {
    /** @type {EventSource|undefined} */
    let source;
    /** @type {AbortController|undefined} */
    let poll;
    /** @type {ReturnType<typeof setTimeout>|undefined} */
    let timer;
    let index = after; // The position in the server's log of the latest update received.
    let delivered = false; // Whether the current stream has delivered a message.

    /** Schedules `step` to run after `ms`, and cancels the step that was scheduled before.
     * @param {number} ms @param {() => void} step */
    function schedule(ms, step) {
        clearTimeout(timer);
        timer = setTimeout(step, ms);
    }
    /** Passes an update to the matching callback. @param {any} data A stream message, or the response to a poll. */
    function apply(data) {
        if (data.counts && !decoder.accepts(data)) {
            close();
            on.recharted();
            return;
        }
        if (data.index) index = data.index;
        if (data.removed) {
            close();
            on.removed?.();
        } else if (data.counts) on.changed?.(decoder.apply(data), index);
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
        source = new EventSource(publicPath(`${path}/map/stream?after=${index}&heartbeat=true`));
        source.onopen = () => schedule(SILENCE_MS, recover);
        source.onmessage = receive;
        source.addEventListener("heartbeat", receive);
        source.onerror = recover; // EventSource does not reconnect automatically after an HTTP error such as 503.
        schedule(OPEN_MS, recover);
    }
    /** Schedules a reconnection after the stream has failed. If the stream never delivered a message, first fetches
     * the state of all seats, because the page may have missed changes. */
    async function recover() {
        const mayBeOutdated = !delivered;
        stop();
        poll = new AbortController();
        const { signal } = poll;
        if (mayBeOutdated) {
            // If the request below takes longer than POLL_MS, open() aborts the request and reopens the stream.
            schedule(POLL_MS, open);
            // NOTFOUND means that the event was removed. Any other error yields an update that apply() ignores.
            const data = await request("GET", `${path}/map?min_index=${index}`, undefined, { signal })
                .catch((error) => ({ removed: error instanceof Problem && error.code === "NOTFOUND" }));
            if (!signal.aborted) apply(data);
        }
        if (!signal.aborted) schedule(PAUSE_MS * (1 + 2 * Math.random()), open);
    }
    /** Ends the current stream, poll and timer. Unlike close(), it lets the stream reopen when the page is shown. */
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
