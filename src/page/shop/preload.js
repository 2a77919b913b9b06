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

/** Makes the browser load its locale data and the page's font while it waits for the network. Their first use would
 * otherwise delay the first view. */
function warmUp() {
    const { language } = navigator;
    new Intl.DateTimeFormat(language, { dateStyle: "full", timeStyle: "short", timeZone: "UTC" }).format();
    new Intl.NumberFormat(language, { style: "currency", currency: "EUR", currencyDisplay: "name" }).format(1);
    new Intl.DisplayNames(language, { type: "language" }).of("en");
    const context = document.createElement("canvas").getContext("2d");
    if (!context) return;
    for (const weight of [400, 650]) {
        context.font = `${weight} 16px Inter, system-ui`;
        context.measureText("Seat 1");
    }
}

setTimeout(() => {
    try {
        warmUp();
    } catch { /* Some systems report a language that is not a valid locale. */ }
});
preload("/shop/usher:shop-features");
if (linkedEvent) preloadEvent(decodeURIComponent(linkedEvent));
