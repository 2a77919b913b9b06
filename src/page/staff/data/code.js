/* Fetches the QR code for an order's ticket from the node. */
import { publicPath } from "../../shared/paths.js";
import { tabStore } from "../../shared/storage.js";

// A node may serve QR codes through the API or through the shop. The prefix that works is remembered.
let roots = ["/v1", "/shop"];
const PICTURE = "data:image/svg+xml;charset=utf-8,";

/** Returns an order's QR code as a data: URL, or null if the node does not provide one. The image is fetched here because an
 * <img> element cannot send the Authorization header.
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
