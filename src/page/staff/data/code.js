/* The QR code of an order's address, drawn by the node. */
import { publicPath } from "../../shared/paths.js";
import { tabStore } from "../../shared/storage.js";

// Guests have codes at one place, staff at the other; a node may have either.
let roots = ["/v1", "/shop"];
const PICTURE = "data:image/svg+xml;charset=utf-8,";

/** As an address for an image; null where the node gives none. Asked for with what the login says, which an image
 * cannot do by itself.
 * @param {string} order @returns {Promise<string|null>} */
export async function askCode(order) {
    const login = tabStore.getItem("usher-staff");
    /** @type {RequestInit} */
    const init = login ? { credentials: "omit", headers: { Authorization: login } } : {};
    for (const root of roots) {
        const path = publicPath(`${root}/orders/${encodeURIComponent(order)}/ticket.svg`);
        const answer = await fetch(path, init).catch(() => null);
        if (answer?.ok) {
            roots = [root];
            return PICTURE + encodeURIComponent(await answer.text());
        }
    }
    return null;
}
