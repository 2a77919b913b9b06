/* Requests the page's first data while the shop's script is still downloading. The node puts this script into the HTML,
 * and request() in shared/api.js uses the responses. The page also works if the script does not run.
 *
 * The paths must be exactly those that the page requests. */

const { root, event: linkedEvent } = document.currentScript?.dataset ?? {};

/** @type {import("../shared/api.js").Preloaded} */
const preloaded = new Map();
Object.assign(window, { usherPreloaded: preloaded });

/** Starts a GET request. Resolves to undefined if there is no response. @param {string} path */
function preload(path) {
    const result = fetch(root + path, { headers: { Accept: "application/json" } })
        .then(async (response) => ({ response, arrived: Date.now(), text: await response.text() })).catch(() => undefined);
    preloaded.set(path, result);
    return result;
}

/** Requests an event, and then the rest of its page's data. A visitor in a waiting room needs none of the rest.
 * @param {string} id */
function preloadEvent(id) {
    const path = `/shop/events/${encodeURIComponent(id)}`, query = new URLSearchParams({ event: id });
    preload(path).then((event) => {
        if (!event?.response.ok || JSON.parse(event.text).waiting_room) return;
        [`${path}/map`, `${path}/layout?compact=true`, `/shop/usher:programme?${query}`, "/shop/orders",
            `/shop/usher:guest-forms?${query}`].forEach(preload);
    }).catch(() => { /* The page reports a malformed response. */ });
}

preload("/shop/usher:shop-features");
if (linkedEvent) preloadEvent(decodeURIComponent(linkedEvent));
