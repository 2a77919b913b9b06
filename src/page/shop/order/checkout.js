/* The checkout page: the buyer's contact details, the price including fees, and the button that completes the order. */
import { Problem, request } from "../../shared/api.js";
import { fill, h, setAttribute } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { language, translate } from "../../shared/text.js";
import { publicPath } from "../../shared/paths.js";
import { tabStore } from "../../shared/storage.js";
import { errorMessage } from "../event/notice.js";
import { createCountdown } from "../countdown.js";
import { embedded, notifyEmbedder } from "../frame.js";
import { receipt } from "../receipt.js";
import { seatsOf } from "./ticket.js";
import { timeOf, titleOf } from "../what.js";

/** @typedef {import("../what.js").Order} Order */

const STORAGE_KEY = "usher-contact"; // The sessionStorage key for the partly filled form.

/** Creates a required contact field with a label and a place for its error message.
 * @param {string} name @param {Record<string, any>} attributes */
function field(name, attributes) {
    const errorSlot = h("span", { class: "fault", id: `${name}-fault`, hidden: true });
    const input = h("input", { name, required: true, "aria-describedby": `${name}-fault`, ...attributes });
    return { input, errorSlot, element: h("label", null, translate(`contact-${name}`), input, errorSlot) };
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

/** Shows or clears a field's error message. Returns the input if it is invalid, and null otherwise.
 * @param {{ input: HTMLInputElement, errorSlot: HTMLElement }} field @param {string} message */
function validate({ input, errorSlot }, message) {
    const invalid = !input.checkValidity() || (input.type === "text" && !input.value.trim());
    setAttribute(input, "aria-invalid", invalid ? "true" : null);
    errorSlot.textContent = invalid ? message : "";
    errorSlot.hidden = !invalid;
    return invalid ? input : null;
}

/** Creates the name, email and consent fields, filled in with what the buyer typed earlier in this tab.
 * @param {string} venue The venue's name, for the consent text. */
function contactFields(venue) {
    const saved = JSON.parse(tabStore.getItem(STORAGE_KEY) ?? "{}");
    const name = field("name", { autocomplete: "name", maxlength: 200, value: saved.name ?? "" });
    const email = field("email", { type: "email", autocomplete: "email", maxlength: 254, value: saved.email ?? "" });
    const consent = {
        input: h("input", { type: "checkbox", name: "consent", required: true, "aria-describedby": "consent-fault" }),
        errorSlot: h("span", { class: "fault", id: "consent-fault", hidden: true }),
    };
    return {
        elements: [name.element, email.element,
            h("label", { class: "choice" }, consent.input,
                h("span", null, translate("consent", { theatre: venue }), consent.errorSlot))],
        focus: () => name.input.focus({ preventScroll: true }),
        save: () => tabStore.setItem(STORAGE_KEY, JSON.stringify({ name: name.input.value, email: email.input.value })),
        /** Returns the contact details. If a field is invalid, it focuses that field and returns null. */
        read() {
            const invalid = [validate(name, translate("name-fault")), validate(email, translate("email-fault")),
                validate(consent, translate("consent-fault"))].find(Boolean);
            invalid?.focus();
            return invalid ? null
                : { name: name.input.value.trim(), email: email.input.value.trim(), consent: true, language: language() };
        },
    };
}

/** Returns the event's title and time, with a link back to the seat map. @param {import("../what.js").ShopEvent} event */
function heading(event) {
    return h("header", { class: "event-heading" },
        h("p", null, h("a", { href: publicPath(`/events/${encodeURIComponent(event.event)}`) }, translate("other-seats"))),
        h("h1", { tabindex: -1 }, titleOf(event)),
        h("p", { class: "soft" }, [timeOf(event), event.attributes.place].filter(Boolean).join(" · ")));
}

/** Returns the card with the order's seats, its price and the time left.
 * @param {Order} order @param {ReturnType<typeof createCountdown>} countdown @param {boolean} paysAtDoor */
function summary(order, countdown, paysAtDoor) {
    return h("section", { class: "card stack summary", "aria-labelledby": "summary" },
        h("div", { class: "apart" }, h("h2", { id: "summary" }, translate("your-seats")), countdown.element), countdown.question,
        h("p", null, seatsOf(order)), receipt(order), paysAtDoor && h("p", { class: "soft small" }, translate("at-door-text")));
}

/** Renders the checkout for a held order. Submitting it books the order, or leads to the venue's payment page if it has one.
 * @param {HTMLElement} main @param {import("../main.js").Settings} settings @param {Order} order
 * @param {import("../what.js").ShopEvent} event
 * @param {(message?: string) => Promise<void>} reload Fetches the order and renders it again.
 * @param {string} [message] An error to show above the button, such as the reason for a reload. */
export function showCheckout(main, { checkout, name }, order, event, reload, message) {
    const fields = contactFields(name || translate("the-theatre"));
    const errorNote = h("p", { class: "note bad", role: "alert", hidden: !message }, message);
    const countdown = createCountdown({
        async extend() { countdown.set((await request("POST", "/shop/extend", { order: order.order })).expires_at); },
        ended: () => { reload(); },
    });
    let busy = false;

    /** @param {SubmitEvent} submitted */
    async function submit(submitted) {
        submitted.preventDefault();
        const contact = fields.read();
        if (!contact || busy) return;
        busy = true;
        errorNote.hidden = true;
        try {
            if (checkout) {
                await request("POST", "/shop/contact", { order: order.order, contact });
                await goToPayment(checkout, order);
                return;
            }
            await request("POST", "/shop/confirm", { order: order.order, price: order.price, contact });
            countdown.stop();
            notifyEmbedder("booked", { order: order.order });
            await reload();
            main.querySelector("h1")?.focus();
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            if (error.code === "EXPIRED") return reload();
            if (error.code === "CONFLICT") return reload(translate("order-changed"));
            errorNote.textContent = errorMessage(error, (label) => label);
            errorNote.hidden = false;
        }
        busy = false;
    }

    const action = order.price > 0 ? checkout ? "pay" : "book-at-door" : "book";
    const form = h("form", { class: "card stack", novalidate: true, onsubmit: submit, oninput: fields.save },
        h("h2", null, translate("about-you")), fields.elements, errorNote,
        h("button", { class: "primary next" }, translate(action, { price: money(order.price, order.currency) })));
    fill(main, h("div", { class: "checkout" }, heading(event), form, summary(order, countdown, action === "book-at-door")));
    countdown.set(order.expires_at);
    fields.focus();
}
