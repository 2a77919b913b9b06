/* The buyer's private link, which is an order's URL with the guest key in its fragment. The guest key is a secret
 * that identifies a buyer. With the link, the buyer can continue in another browser or on another server of the
 * cluster. The key is fetched in advance, so that the link can still be built if the current server goes down. */
import { request } from "../../shared/api.js";
import { publicPath } from "../../shared/paths.js";

let orderPath = "", key = "", isQueued = false;

/** Fetches the secret that identifies the buyer into `key`, unless it is already known. If the request fails, `key`
 * stays "". */
async function fetchKey() { key ||= await request("GET", "/shop/key").then((response) => response.key, () => ""); }

/** Makes the buyer's private link point to an order. The buyer uses that link to open the order on another device. If
 * `id` is not null, this also fetches the key that identifies the buyer in the link, unless it is already known.
 * @param {string|null} id The order's ID, or null if the buyer no longer has an order. */
export async function rememberOrder(id) {
    orderPath = id ? publicPath(`/orders/${encodeURIComponent(id)}`) : "";
    if (id) await fetchKey();
}

/** Makes privateLink() include the visitor's secret key even if the visitor has no order. A visitor in a waiting room
 * can then open that link in another browser and keep their position in the queue. */
export async function rememberGuest() {
    isQueued = true;
    await fetchKey();
}

/** Returns a link with which the buyer can continue in another browser or on another server. If the buyer has an
 * order and a guest key, the link points to the order. Otherwise it points to the current page. `origin` is the origin
 * of the server to link to.
 * @param {string} origin */
export function privateLink(origin) {
    // The link carries the secret guest key only if the buyer has an order or is in a waiting room.
    if (key && (orderPath || isQueued)) return `${origin}${orderPath || location.pathname}#${key}`;
    return origin + location.pathname + location.hash;
}

/** If the URL's fragment holds a guest key, which identifies a buyer, makes this browser act as that buyer. The key
 * is then removed from the address bar. Resolves to whether there was a key. */
export async function adoptGuestKey() {
    // A URL fragment that is empty or that names an element of the page is not a buyer's key.
    if (location.hash.length < 2 || document.getElementById(location.hash.slice(1))) return false;
    await request("POST", "/shop/key", { key: location.hash.slice(1) });
    history.replaceState(null, "", location.pathname);
    return true;
}
