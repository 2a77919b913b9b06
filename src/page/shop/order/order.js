/* The page of one order. It shows the checkout while the order is held, and the ticket once it is booked. Anyone with the URL can
 * view the order. Changing it requires the buyer's cookie, or the guest key from the buyer's private link. */
import { request } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { translate } from "../../shared/text.js";
import { publicPath } from "../../shared/paths.js";
import { createForm, fetchForms } from "../forms.js";
import { rememberOrder, adoptGuestKey } from "./own_link.js";
import { titleOf } from "../what.js";
import { isHeld } from "../event/basket.js";
import { PAY_QUERY, paymentUrl, showCheckout } from "./checkout.js";
import { fetchQuestions } from "./questions.js";
import { redirectToDoor, showTicket } from "./ticket.js";

/** Returns the forms of the guest commands for the buyer's order. A command may change the order, so each success reloads it.
 * @param {import("../main.js").Settings} settings @param {import("../what.js").Order} order
 * @param {() => Promise<void>} reload */
async function orderForms(settings, order, reload) {
    const done = async (/** @type {string} */ text) => {
        await reload();
        const note = h("p", { class: "note form-result no-print", tabindex: -1 }, text);
        document.querySelector("main > *")?.prepend(note);
        note.focus();
        announce(text);
    };
    const definitions = order.mine ? await fetchForms(order.seats[0]?.event ?? "", order.order) : [];
    return definitions.map((one) => h("div", { class: "card no-print" },
        createForm(one, { venue: settings.name, currency: order.currency, done })));
}

/** @param {HTMLElement} main @param {import("../main.js").Settings} settings @param {string} id */
export async function showOrder(main, settings, id) {
    if (redirectToDoor(id)) return;
    const paying = location.search === PAY_QUERY && location.hash !== "";
    await adoptGuestKey();
    const show = async (message = "") => {
        /** @type {import("../what.js").Order} */
        const order = await request("GET", `/shop/orders/${encodeURIComponent(id)}`);
        const event = await request("GET", `/shop/events/${encodeURIComponent(order.seats[0]?.event ?? "")}`)
            .catch(() => ({ event: order.seats[0]?.event, attributes: {}, counts: {} }));
        if (order.mine) await rememberOrder(order.order);
        document.title = [translate("order"), titleOf(event), settings.name].filter(Boolean).join(" · ");
        if (order.status === "booked") await showTicket(main, settings, order, event, await orderForms(settings, order, show));
        else if (paying && isHeld(order) && settings.checkout) location.replace(paymentUrl(settings.checkout, order));
        else if (isHeld(order) && order.mine) {
            const [questions, forms] = await Promise.all([fetchQuestions(order), orderForms(settings, order, show)]);
            await showCheckout(main, settings, order, event, { questions, forms, reload: show, message });
        } else {
            const status = isHeld(order) ? "held" : order.status === "held" ? "expired" : order.status;
            fill(main, h("section", { class: "middle stack" }, h("h1", null, translate(`order-${status}`)),
                h("p", { class: "soft" }, translate(`order-${status}-text`)),
                h("a", { class: "button primary", href: publicPath(`/events/${encodeURIComponent(event.event)}`) },
                    translate("to-event", { event: titleOf(event) }))));
        }
    };
    await show();
}
