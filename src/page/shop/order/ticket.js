/* The ticket that the buyer shows at the door, on paper or on a phone. Its QR code identifies the order but does not contain the
 * guest key, so a photo of the ticket cannot be used to change the order. */
import { announce, fill, h } from "../../shared/dom.js";
import { translate } from "../../shared/text.js";
import { publicPath } from "../../shared/paths.js";
import { receipt } from "../receipt.js";
import { timeOf, titleOf } from "../what.js";
import { privateLink } from "./own_link.js";

/** Formats an order's seats as one line, such as "C4, C5, 2 × FLOOR".
 * @param {import("../what.js").Order} order */
export const seatsOf = (order) => order.seats.map((place) => place.count ? `${place.count} × ${place.seat}`
    : place.seat).join(", ");

/** Returns a card that shows the buyer's private link and a button to copy it. */
function linkBox() {
    const field = h("input", { readonly: true, "aria-label": translate("your-link"), value: privateLink(location.origin) });
    field.addEventListener("focus", () => field.select());
    const copy = h("button", { type: "button", onclick: async () => {
        try {
            await navigator.clipboard.writeText(field.value);
        } catch { // The Clipboard API requires HTTPS, so select the link for manual copying.
            return field.focus();
        }
        copy.textContent = translate("copied");
        announce(translate("copied"));
    } }, translate("copy"));
    return h("section", { class: "card stack no-print" }, h("h2", null, translate("other-device")),
        h("p", { class: "soft" }, translate("link-text")),
        h("div", { class: "copy" }, field, copy));
}

/** @param {HTMLElement} main @param {import("../what.js").Order} order @param {import("../what.js").ShopEvent} event
 * @param {HTMLElement[]} forms The forms of the venue's guest commands for this order. */
export async function showTicket(main, order, event, forms) {
    const holder = order.metadata?.name;
    const code = h("img", { class: "code", src: publicPath(`/shop/orders/${encodeURIComponent(order.order)}/ticket.svg`),
        width: 200, height: 200, alt: translate("code-alt", { order: order.order }) });
    fill(main, h("div", { class: "ticket-view stack" },
        order.mine && h("p", { class: "done" }, translate("done")),
        h("article", { class: "ticket" },
            h("div", { class: "ticket-main" }, h("h1", { tabindex: -1 }, titleOf(event)),
                h("dl", null,
                    h("div", { class: "wide" }, h("dt", null, translate("when")), h("dd", null, timeOf(event) || "–")),
                    event.attributes.place && h("div", null, h("dt", null, translate("place")),
                        h("dd", null, event.attributes.place)),
                    h("div", { class: "wide" }, h("dt", null, translate("seats")),
                        h("dd", { class: "ticket-seats" }, seatsOf(order))),
                    holder && h("div", null, h("dt", null, translate("contact-name")), h("dd", null, holder)))),
            h("div", { class: "ticket-code" }, code, h("p", { class: "order-id" }, order.order))),
        order.mine && h("div", { class: "line no-print" }, h("button", { type: "button", class: "primary",
            onclick: () => print() }, translate("print")),
            h("a", { class: "button", href: publicPath("/") }, translate("all-events"))),
        order.mine && h("div", { class: "below" }, linkBox(), h("section", { class: "card stack" },
            h("h2", null, translate("paid-for")), receipt(order))), forms));
}
