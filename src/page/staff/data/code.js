/* Gets the tickets of an order and their QR codes from the node. */
import { publicPath } from "../../shared/paths.js";
import { tabStore } from "../../shared/storage.js";
import { can } from "./access.js";
import { runCommand } from "./ask.js";

// A node may serve QR codes through the API or through the shop. The prefix that works is remembered.
let prefixes = ["/v1", "/shop"];
const DATA_URL_PREFIX = "data:image/svg+xml;charset=utf-8,";

/** Returns an order's QR code as a data: URL, or null if the node does not provide one. The image is fetched here because an
 * <img> element cannot send the Authorization header.
 * @param {string} order @returns {Promise<string|null>} */
export async function fetchQrCode(order) {
    const login = tabStore.getItem("usher-staff");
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

/** Returns whether the cluster's feature level supports a separate code for each ticket. Until an upgrade reaches that
 * level, the order's ID serves as its ticket, and payments and contact details cannot be recorded. For users who may
 * not read the cluster's status, this assumes that no upgrade is in progress. */
export async function hasTicketCodes() {
    hasCodes ||= !can("status") || (await runCommand("status")).feature_level >= LEVEL_WITH_TICKETS;
    return hasCodes;
}
