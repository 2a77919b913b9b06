/* The notes on an event's page about the buyer's temporary reservations (holds) that are not in the basket. Such a
 * hold has a payment in progress, lasts long, covers several dates, or is for another date of the same production. */
import { request } from "../../shared/api.js";
import { h } from "../../shared/dom.js";
import { translate } from "../../shared/text.js";
import { formatDeadline } from "../countdown.js";
import { partAt } from "../order/dates.js";
import { loadSeatNames, seatsOf } from "../order/seats.js";
import { isBeingPaid, orderPath } from "../payment/attempts.js";
import { fetchPerformance } from "../sale.js";
import { shareBasket } from "../tabs.js";
import { timeOf } from "../what.js";

/** @typedef {import("../what.js").Order} Order */

/** @param {Order} order @param {string} event @param {string} textKey @param {string} linkKey */
async function linkNote(order, event, textKey, linkKey) {
    const part = partAt(order, event), date = formatDeadline(order.expires_at ?? 0);
    await loadSeatNames(part.seats);
    return h("p", { class: "note" }, translate(textKey, { seats: seatsOf(part), date }),
        " ", h("a", { href: orderPath(order.order) }, translate(linkKey)));
}

/** Returns a note that links to a hold that the seat map does not change. @param {Order} order @param {string} event */
export const keptNote = (order, event) => linkNote(order, event, "kept-seats", "your-order");

/** Returns a note that links to an order whose payment is in progress. @param {Order} order @param {string} event */
export const pendingNote = (order, event) => linkNote(order, event, "pending-seats", "pending-show");

/** Returns a note saying that the buyer has reserved seats for another performance of `production`. One button moves
 * the reservation to this page's performance, and another releases it. Returns null if `order` is for a different
 * production, or is being paid for.
 * @param {Order} order @param {string} production
 * @param {(places: import("./basket.js").Place[]) => Promise<boolean>} holdHere Reserves the same seats for this
 *   page's performance, and resolves to true on success. The old seats are released only after a success. */
export async function otherDateNote(order, production, holdHere) {
    if (order.items) return null; // Moving the seats would release the items.
    const { event } = order.seats[0], otherPerformance = await fetchPerformance(event);
    if (otherPerformance?.production !== production || await isBeingPaid(order)) return null;
    async function release() {
        await request("POST", "/shop/release", { order: order.order }).catch(() => { /* The hold expires in any case. */ });
        shareBasket({ event, order: null });
        note.remove();
    }
    async function move() {
        if (await holdHere(order.seats.map(({ seat, type, count }) => ({ seat, type, count })))) await release();
    }
    await loadSeatNames(order.seats);
    const note = h("div", { class: "note stack other-date" },
        h("p", null, translate("other-date-held", { seats: seatsOf(order), date: timeOf(otherPerformance) })),
        h("div", { class: "line" }, h("button", { type: "button", onclick: move }, translate("other-date-move")),
            h("button", { type: "button", class: "quiet", onclick: release }, translate("other-date-release"))));
    return note;
}
