/* Tells the buyer's other tabs when a held order changes, so that all of them show the same basket. */
import { ROOT } from "../shared/paths.js";

/** `order` is null if the buyer no longer has a hold at the event.
 * @typedef {{ event: string, order: import("./what.js").Order|null }} BasketChange */

/** Returns the channel between the tabs, or null if the browser denies it, as some do in an embedded shop. */
function openChannel() {
    try {
        return new BroadcastChannel(`usher-basket${ROOT}`);
    } catch {
        return null;
    }
}
const channel = openChannel();

/** Sends an order's new state to the other tabs. @param {BasketChange} change */
export function shareBasket(change) { channel?.postMessage(change); }

/** Registers a callback for the changes that other tabs make. @param {(change: BasketChange) => void} listener */
export function onBasketChange(listener) { channel?.addEventListener("message", ({ data }) => listener(data)); }
