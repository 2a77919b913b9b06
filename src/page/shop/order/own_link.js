/* The buyer's own link: the address of an order, and behind # the key that makes another browser, or this one at
 * another node, the same guest. It is fetched early, for a node that has died cannot be asked. */
import { request } from "../../shared/api.js";
import { publicPath } from "../../shared/paths.js";

let orderPath = "", key = "";

/** The buyer has this order; null: none any more. @param {string|null} id */
export async function rememberOrder(id) {
    orderPath = id ? publicPath(`/orders/${encodeURIComponent(id)}`) : "";
    if (id && !key) key = await request("GET", "/shop/key").then((answer) => answer.key, () => "");
}

/** Where the buyer goes on at a node: at their order, else at this view. @param {string} origin */
export const ownLink = (origin) => origin + (orderPath && key ? `${orderPath}#${key}` : location.pathname + location.hash);

/** Such a link was opened: this browser is the same guest from now on. */
export async function takeKey() {
    if (location.hash.length < 2 || document.getElementById(location.hash.slice(1))) return; // a place on the page
    await request("POST", "/shop/key", { key: location.hash.slice(1) });
    history.replaceState(null, "", location.pathname);
}
