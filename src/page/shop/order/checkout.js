/* The checkout page: the buyer's contact details, the price including fees, and the button that completes the order. */
import { Problem, request } from "../../shared/api.js";
import { fill, h, mark } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { language, say } from "../../shared/text.js";
import { publicPath } from "../../shared/paths.js";
import { tabStore } from "../../shared/storage.js";
import { textOf } from "../event/notice.js";
import { createCountdown } from "../countdown.js";
import { embedded, tellSite } from "../frame.js";
import { receipt } from "../receipt.js";
import { seatsOf } from "./ticket.js";
import { timeOf, titleOf } from "../what.js";

/** @typedef {import("../what.js").Order} Order */

const KEPT = "usher-contact"; // The sessionStorage key for the partly filled form.

/** Creates a required contact field with a label and a place for its error message.
 * @param {string} name @param {Record<string, any>} attributes */
function field(name, attributes) {
    const fault = h("span", { class: "fault", id: `${name}-fault`, hidden: true });
    const input = h("input", { name, required: true, "aria-describedby": `${name}-fault`, ...attributes });
    return { input, fault, element: h("label", null, say(`contact-${name}`), input, fault) };
}

/** If an order's URL has this query string and a guest key, the page redirects straight to the payment page. */
export const PAY_QUERY = "?pay";

/** @param {Order} order */
const orderUrl = (order) => location.origin + publicPath(`/orders/${encodeURIComponent(order.order)}`);

/** Returns the URL at which the buyer pays for an order.
 * @param {string} checkout The URL of the venue's payment page. @param {Order} order */
export function paymentUrl(checkout, order) {
    const url = new URL(checkout);
    url.searchParams.set("order", order.order);
    url.searchParams.set("back", orderUrl(order));
    return url.href;
}

/** Sends the whole window to the payment page. A frame's cookie is not valid outside the frame, so an embedded shop first
 * passes the guest's key to its own page in the top window. The payment site never sees the key.
 * @param {string} checkout @param {Order} order */
async function goToPayment(checkout, order) {
    const key = embedded && (await request("GET", "/shop/key")).key;
    open(key ? `${orderUrl(order)}${PAY_QUERY}#${key}` : paymentUrl(checkout, order), "_top");
}

/** @param {HTMLElement} main @param {import("../main.js").Settings} settings @param {Order} order
 * @param {import("../what.js").ShopEvent} event
 * @param {(news?: string) => Promise<void>} again shows the order as it is now @param {string} [news] why it is shown again */
export function showCheckout(main, settings, order, event, again, news) {
    const before = JSON.parse(tabStore.getItem(KEPT) ?? "{}");
    const name = field("name", { autocomplete: "name", maxlength: 200, value: before.name ?? "" });
    const email = field("email", { type: "email", autocomplete: "email", maxlength: 254, value: before.email ?? "" });
    const consent = h("input", { type: "checkbox", name: "consent", required: true, "aria-describedby": "consent-fault" });
    const consentFault = h("span", { class: "fault", id: "consent-fault", hidden: true });
    const fault = h("p", { class: "note bad", role: "alert", hidden: !news }, news);
    const outside = Boolean(settings.checkout);
    const button = h("button", { class: "primary next" },
        say(outside && order.price > 0 ? "pay" : order.price > 0 ? "book-at-door" : "book",
            { price: money(order.price, order.currency) }));
    let busy = false;

    /** @param {HTMLInputElement} input @param {HTMLElement} where @param {string} text */
    function check(input, where, text) {
        const wrong = !input.checkValidity() || (input.type === "text" && !input.value.trim());
        mark(input, "aria-invalid", wrong ? "true" : null);
        where.textContent = wrong ? text : "";
        where.hidden = !wrong;
        return wrong ? input : null;
    }
    /** @param {SubmitEvent} submit */
    async function send(submit) {
        submit.preventDefault();
        const wrong = [check(name.input, name.fault, say("name-fault")), check(email.input, email.fault, say("email-fault")),
            check(consent, consentFault, say("consent-fault"))].find(Boolean);
        if (wrong) return wrong.focus();
        const contact = { name: name.input.value.trim(), email: email.input.value.trim(), consent: true, language: language() };
        if (busy) return;
        busy = true;
        fault.hidden = true;
        try {
            if (outside) {
                await request("POST", "/shop/contact", { order: order.order, contact });
                await goToPayment(String(settings.checkout), order);
                return;
            }
            await request("POST", "/shop/confirm", { order: order.order, price: order.price, contact });
            countdown.stop();
            tellSite("booked", { order: order.order });
            await again();
            main.querySelector("h1")?.focus();
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            if (error.code === "EXPIRED") return again();
            if (error.code === "CONFLICT") return again(say("order-changed"));
            fault.textContent = textOf(error, (label) => label);
            fault.hidden = false;
        }
        busy = false;
    }
    const countdown = createCountdown({
        async extend() {
            const longer = await request("POST", "/shop/extend", { order: order.order });
            countdown.set(longer.expires_at);
        },
        ended: () => { again(); },
    });
    const form = h("form", { class: "card stack", novalidate: true, onsubmit: send },
        h("h2", null, say("about-you")), name.element, email.element,
        h("label", { class: "choice" }, consent, h("span", null, say("consent",
            { theatre: settings.name || say("the-theatre") }), consentFault)),
        fault, button);
    form.addEventListener("input", () => {
        tabStore.setItem(KEPT, JSON.stringify({ name: name.input.value, email: email.input.value }));
    });
    fill(main, h("div", { class: "checkout" },
        h("header", { class: "event-heading" },
            h("p", null, h("a", { href: publicPath(`/events/${encodeURIComponent(event.event)}`) }, say("other-seats"))),
            h("h1", { tabindex: -1 }, titleOf(event)), h("p", { class: "soft" },
                [timeOf(event), event.attributes.place].filter(Boolean).join(" · "))),
        form,
        h("section", { class: "card stack summary", "aria-labelledby": "summary" },
            h("div", { class: "apart" }, h("h2", { id: "summary" }, say("your-seats")), countdown.element), countdown.question,
            h("p", null, seatsOf(order)), receipt(order), !outside && order.price > 0
                && h("p", { class: "soft small" }, say("at-door-text")))));
    countdown.set(order.expires_at);
    name.input.focus({ preventScroll: true });
}
