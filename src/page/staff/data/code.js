/* Gets the tickets of an order and their QR codes from the node. */
import { publicPath } from "../../shared/paths.js";
import { tabStore } from "../../shared/storage.js";
import { can } from "./access.js";
import { runCommand } from "./ask.js";

// The URL prefixes to try for QR codes: the API's and the shop's. Once a prefix has worked, only that one is kept.
let prefixes = ["/v1", "/shop"];
const DATA_URL_PREFIX = "data:image/svg+xml;charset=utf-8,";

/** Returns an order's QR code as a data: URL, or null if the node does not provide one. The image is fetched here because an
 * <img> element cannot send the Authorization header.
 * @param {string} order @returns {Promise<string|null>} */
export async function fetchQrCode(order) {
    const login = tabStore.getItem("usher-staff");
    // "omit" stops the browser from opening its own login dialog.
    /** @type {RequestInit} */
    const init = login ? { credentials: "omit", headers: { Authorization: login } } : {};
    // The node may serve QR codes under /v1 or under /shop. Try both, and remember the prefix that works.
    for (const prefix of prefixes) {
        const path = publicPath(`${prefix}/orders/${encodeURIComponent(order)}/ticket.svg`);
        const response = await fetch(path, init).catch(() => null);
        if (response?.ok) {
            prefixes = [prefix];
            return DATA_URL_PREFIX + encodeURIComponent(await response.text());
        }
    }
    return null;
}

const LEVEL_WITH_TICKETS = 3;
let hasCodes = false;

/** Returns whether the cluster issues a separate code for each ticket. It does so once it has been upgraded to the
 * feature level LEVEL_WITH_TICKETS. Before that, the order's ID serves as the ticket, and payments and contact details
 * cannot be recorded.
 *
 * If the user may not read the cluster's status, the result is true. A true result is cached. */
export async function hasTicketCodes() {
    hasCodes ||= !can("status") || (await runCommand("status")).feature_level >= LEVEL_WITH_TICKETS;
    return hasCodes;
}
