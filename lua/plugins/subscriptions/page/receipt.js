/* Shows the advertised price on a subscription's receipt, and names the fees in it that are not refunded. */
import { subscriptionOf } from "./order.js";

/** @param {any} kit */
export default async function (kit) {
    // Most orders have one date, and need no request.
    if (new Set(kit.order.seats.map((/** @type {any} */ place) => place.event)).size < 2) return;
    const { advertised, fees_note: feesNote } = await subscriptionOf(kit);
    if (advertised) kit.priceAs(advertised);
    if (feesNote) kit.element.append(kit.h("p", { class: "soft" }, kit.say(feesNote)));
}
