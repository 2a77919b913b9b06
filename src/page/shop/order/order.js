/* The page of one order. It shows the checkout while the order is held, and the ticket once it is booked. Anyone with the URL can
 * view the order. Changing it requires the buyer's cookie, or the guest key from the buyer's private link. */
import { request } from "../../shared/api.js";
import { fill, h } from "../../shared/dom.js";
import { translate } from "../../shared/text.js";
import { publicPath } from "../../shared/paths.js";
import { browserStore } from "../../shared/storage.js";
import { rememberOrder, adoptGuestKey } from "./own_link.js";
import { titleOf } from "../what.js";
import { isHeld } from "../event/basket.js";
import { PAY_QUERY, paymentUrl, showCheckout } from "./checkout.js";
import { showTicket } from "./ticket.js";

/** @param {HTMLElement} main @param {import("../main.js").Settings} settings @param {string} id */
export async function showOrder(main, settings, id) {
    const checkInSession = JSON.parse(browserStore.getItem("usher-door") ?? "null");
    // On a staff phone in check-in mode, opening a ticket's link checks the ticket in.
    if (checkInSession?.until > Date.now()) return location.replace(publicPath(`/staff/door/${encodeURIComponent(id)}`));
    const paying = location.search === PAY_QUERY && location.hash !== "";
    await adoptGuestKey();
    const show = async (message = "") => {
        /** @type {import("../what.js").Order} */
        const order = await request("GET", `/shop/orders/${encodeURIComponent(id)}`);
        const event = await request("GET", `/shop/events/${encodeURIComponent(order.seats[0]?.event ?? "")}`)
            .catch(() => ({ event: order.seats[0]?.event, attributes: {}, counts: {} }));
        if (order.mine) await rememberOrder(order.order);
        document.title = [translate("order"), titleOf(event), settings.name].filter(Boolean).join(" · ");
        if (order.status === "booked") await showTicket(main, order, event);
        else if (paying && isHeld(order) && settings.checkout) location.replace(paymentUrl(settings.checkout, order));
        else if (isHeld(order) && order.mine) showCheckout(main, settings, order, event, show, message);
        else {
            const status = isHeld(order) ? "held" : order.status === "held" ? "expired" : order.status;
            fill(main, h("section", { class: "middle stack" }, h("h1", null, translate(`order-${status}`)),
                h("p", { class: "soft" }, translate(`order-${status}-text`)),
                h("a", { class: "button primary", href: publicPath(`/events/${encodeURIComponent(event.event)}`) },
                    translate("to-event", { event: titleOf(event) }))));
        }
    };
    await show();
}
