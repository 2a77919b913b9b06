/* The buyer's private link: an order's URL with the guest key in the fragment. The key identifies the same guest in another
 * browser or on another node. The key is fetched in advance, so that the link is still available if this node goes
 * down. */
import { request } from "../../shared/api.js";
import { publicPath } from "../../shared/paths.js";

let orderPath = "", key = "", isQueued = false;

/** Fetches the guest key unless it is already known. It stays "" if the request fails. */
async function fetchKey() { key ||= await request("GET", "/shop/key").then((response) => response.key, () => ""); }

/** Sets the order that the buyer's private link opens on another device. The first call also fetches the key that
 * identifies the buyer in that link.
 * @param {string|null} id The order's ID, or null if the buyer no longer has an order. */
export async function rememberOrder(id) {
    orderPath = id ? publicPath(`/orders/${encodeURIComponent(id)}`) : "";
    if (id) await fetchKey();
}

/** Makes the buyer's private link carry the guest key even if there is no order. A visitor in a waiting room can then
 * keep their position in another browser. */
export async function rememberGuest() {
    isQueued = true;
    await fetchKey();
}

/** Returns the link with which the buyer can continue in another browser, or on the node at `origin`. It points to the
 * buyer's order if there is one and the guest key is known, and otherwise to the current page.
 * @param {string} origin */
export function privateLink(origin) {
    // The link carries the secret guest key only if the buyer has an order or is in a waiting room.
    if (key && (orderPath || isQueued)) return `${origin}${orderPath || location.pathname}#${key}`;
    return origin + location.pathname + location.hash;
}

/** If the URL's fragment holds a guest key, which identifies a buyer, makes this browser act as that buyer. The key
 * is then removed from the address bar. Resolves to whether there was a key. */
export async function adoptGuestKey() {
    // There is no key if the URL's fragment is empty or is the ID of an element.
    if (location.hash.length < 2 || document.getElementById(location.hash.slice(1))) return false;
    await request("POST", "/shop/key", { key: location.hash.slice(1) });
    history.replaceState(null, "", location.pathname);
    return true;
}
