/* The buyer's private link: an order's URL with the guest key in the fragment. The key identifies the same guest in another
 * browser or on another node. It is fetched in advance, because it cannot be fetched once the node is down. */
import { request } from "../../shared/api.js";
import { publicPath } from "../../shared/paths.js";

let orderPath = "", key = "";

/** Sets the order that the private link points to, and fetches the guest key if necessary.
 * @param {string|null} id The order's ID, or null if the buyer no longer has an order. */
export async function rememberOrder(id) {
    orderPath = id ? publicPath(`/orders/${encodeURIComponent(id)}`) : "";
    if (id && !key) key = await request("GET", "/shop/key").then((response) => response.key, () => "");
}

/** Returns the link that continues the buyer's session at `origin`. It points to their order, or else to the current page.
 * @param {string} origin */
export const privateLink = (origin) => origin + (orderPath && key ? `${orderPath}#${key}` : location.pathname + location.hash);

/** If the page was opened through a private link, adopts its guest key and removes the key from the address bar. */
export async function adoptGuestKey() {
    // The fragment is empty or an ordinary anchor.
    if (location.hash.length < 2 || document.getElementById(location.hash.slice(1))) return;
    await request("POST", "/shop/key", { key: location.hash.slice(1) });
    history.replaceState(null, "", location.pathname);
}
