/* The notes on an event's page about the buyer's holds that are not in the basket. Such a hold either has a payment
 * in progress, or is for another date of the same production. */
import { request } from "../../shared/api.js";
import { h } from "../../shared/dom.js";
import { translate } from "../../shared/text.js";
import { loadSeatNames, seatsOf } from "../order/seats.js";
import { isBeingPaid, orderPath } from "../payment/attempts.js";
import { fetchPerformance } from "../sale.js";
import { shareBasket } from "../tabs.js";
import { timeOf } from "../what.js";

/** @typedef {import("../what.js").Order} Order */

/** Returns a note that links to an order whose payment is in progress. @param {Order} order */
export async function pendingNote(order) {
    await loadSeatNames(order.seats);
    return h("p", { class: "note" }, translate("pending-seats", { seats: seatsOf(order) }), " ",
        h("a", { href: orderPath(order.order) }, translate("pending-show")));
}

/** Returns a note saying that the buyer holds seats for another performance of `production`, with buttons to move or
 * release the hold. Returns null if the hold is for another production, covers several events, or is being paid for.
 * @param {Order} order @param {string} production
 * @param {(places: import("./basket.js").Place[]) => Promise<boolean>} holdHere Holds the same places on this page's date, and
 *   resolves to whether that succeeded. The old seats are released only then. */
export async function otherDateNote(order, production, holdHere) {
    const { event } = order.seats[0], date = await fetchPerformance(event);
    if (date?.production !== production || order.seats.some((place) => place.event !== event) || await isBeingPaid(order)) {
        return null;
    }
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
        h("p", null, translate("other-date-held", { seats: seatsOf(order), date: timeOf(date) })),
        h("div", { class: "line" }, h("button", { type: "button", onclick: move }, translate("other-date-move")),
            h("button", { type: "button", class: "quiet", onclick: release }, translate("other-date-release"))));
    return note;
}
