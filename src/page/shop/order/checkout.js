/* The checkout page: the buyer's contact details, the venue's questions, the price including fees, and the button that
 * completes the order. */
import { Problem, request } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { translate } from "../../shared/text.js";
import { publicPath } from "../../shared/paths.js";
import { clearCodes, createCodeField, hasPendingCode } from "../codes.js";
import { applyCodes } from "../event/basket.js";
import { errorMessage } from "../event/notice.js";
import { createCountdown } from "../countdown.js";
import { contactFields, focusInvalid } from "../fields.js";
import { embedded, notifyEmbedder } from "../frame.js";
import { receipt } from "../receipt.js";
import { createQuestions } from "./questions.js";
import { seatsOf } from "./ticket.js";
import { timeOf, titleOf } from "../what.js";

/** @typedef {import("../what.js").Order} Order */

const TYPING_PAUSE_MS = 500; // Answers are sent after the buyer has stopped typing for this long.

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

/** Returns the event's title and time, with a link back to the seat map. @param {import("../what.js").ShopEvent} event */
function heading(event) {
    return h("header", { class: "event-heading" },
        h("p", null, h("a", { href: publicPath(`/events/${encodeURIComponent(event.event)}`) }, translate("other-seats"))),
        h("h1", { tabindex: -1 }, titleOf(event)),
        h("p", { class: "soft" }, [timeOf(event), event.attributes.place].filter(Boolean).join(" · ")));
}

/** @typedef {object} CheckoutOptions
 * @property {Map<string, import("../fields.js").Question[]>} questions The questions of each event of the order.
 * @property {HTMLElement[]} forms The forms of the venue's guest commands for this order.
 * @property {(message?: string) => Promise<void>} reload Fetches the order and renders it again.
 * @property {string} [message] A message to show above the button, such as the reason for a reload. */

/** Builds the checkout, and keeps its price current while the buyer enters answers and codes. */
class Checkout {
    #cost = h("div", { class: "stack" });
    #button = h("button", { class: "primary next" });
    #errorNote = h("p", { class: "note bad", role: "alert", hidden: true });
    /** Resolves when the last change to the order has finished. Changes are sent one at a time. */
    #changes = Promise.resolve(true);
    #savedAnswers = "";
    #typingTimer = 0;
    #busy = false;

    /** @param {import("../main.js").Settings} settings @param {Order} order @param {CheckoutOptions} options */
    constructor({ checkout, name }, order, { questions, reload, message }) {
        this.paymentPage = checkout;
        this.order = order;
        this.reload = reload;
        this.contact = contactFields(translate("consent", { theatre: name || translate("the-theatre") }));
        this.questions = createQuestions(order, questions);
        this.questions?.element.addEventListener("input", () => {
            clearTimeout(this.#typingTimer);
            this.#typingTimer = window.setTimeout(() => this.#saveAnswers(), TYPING_PAUSE_MS);
        });
        this.countdown = createCountdown({ extend: () => this.#extend(), ended: () => { reload(); } });
        this.form = h("form", { class: "card stack", novalidate: true, oninput: this.contact.save,
            onsubmit: (/** @type {SubmitEvent} */ submitted) => this.#submit(submitted) },
        h("h2", null, translate("about-you")), this.contact.details, this.questions?.element, this.contact.consent,
        this.#errorNote, this.#button);
        this.summary = h("section", { class: "card stack summary", "aria-labelledby": "summary" },
            h("div", { class: "apart" }, h("h2", { id: "summary" }, translate("your-seats")), this.countdown.element),
            this.countdown.question, h("p", null, seatsOf(order)), this.#cost,
            createCodeField(async () => { await this.applyCodes(); }));
        this.#showPrice();
        this.#showError(message ?? "");
    }

    async #extend() {
        this.countdown.set((await request("POST", "/shop/extend", { order: this.order.order })).expires_at);
    }

    #showPrice() {
        const { order } = this, action = order.price > 0 ? this.paymentPage ? "pay" : "book-at-door" : "book";
        fill(this.#cost, receipt(order), action === "book-at-door" && h("p", { class: "soft small" }, translate("at-door-text")));
        this.#button.textContent = translate(action, { price: money(order.price, order.currency) });
    }

    /** @param {string} text An error message, or "" for none. */
    #showError(text) {
        this.#errorNote.textContent = text;
        this.#errorNote.hidden = !text;
    }

    /** Returns the text that tells the buyer the current total. */
    #totalText() { return translate("new-total", { price: money(this.order.price, this.order.currency) }); }

    /** Sends a change after the earlier ones, and shows the new price. Resolves to whether the change succeeded.
     * @param {() => Promise<Order>} send */
    #change(send) {
        this.#changes = this.#changes.then(async () => {
            const { price } = this.order;
            try {
                this.order = await send();
            } catch (error) {
                if (!(error instanceof Problem)) throw error;
                if (error.code === "EXPIRED") await this.reload();
                else if (error.rule !== "codes") this.#showError(errorMessage(error, (label) => label));
                return false;
            }
            this.#showPrice();
            if (this.order.price !== price) announce(this.#totalText());
            return true;
        });
        return this.#changes;
    }

    applyCodes() { return this.#change(() => applyCodes(this.order)); }

    /** Sends the valid answers, unless the node already has them. Resolves to whether it accepted them. */
    #saveAnswers() {
        clearTimeout(this.#typingTimer);
        return this.#change(async () => {
            const answers = this.questions?.read(), text = JSON.stringify(answers);
            if (!answers || text === this.#savedAnswers) return this.order;
            this.#showError("");
            const order = await request("POST", "/shop/usher:set-answers", { order: this.order.order, answers });
            this.#savedAnswers = text;
            return order;
        });
    }

    /** Books the order, or leads to the venue's payment page if it has one. */
    async #complete() {
        const { order, price } = this.order, contact = this.contact.read();
        if (this.paymentPage) {
            await request("POST", "/shop/contact", { order, contact });
            clearCodes();
            await goToPayment(this.paymentPage, this.order);
            return;
        }
        await request("POST", "/shop/confirm", { order, price, contact });
        clearCodes();
        this.countdown.stop();
        notifyEmbedder("booked", { order });
        await this.reload();
        /** @type {HTMLElement|null} */ (document.querySelector("main h1"))?.focus();
    }

    /** @param {SubmitEvent} submitted */
    async #submit(submitted) {
        submitted.preventDefault();
        this.contact.validate();
        this.questions?.validate();
        if (focusInvalid(this.form) || this.#busy) return;
        const shownPrice = this.order.price;
        this.#busy = true;
        this.#showError("");
        try {
            if (!await this.#saveAnswers()) return;
            // The buyer must have seen the total that they agree to.
            if (this.order.price !== shownPrice) this.#showError(`${this.#totalText()} ${translate("check-total")}`);
            else await this.#complete();
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            if (error.code === "EXPIRED") await this.reload();
            else if (error.code === "CONFLICT") await this.reload(translate("order-changed"));
            else this.#showError(errorMessage(error, (label) => label));
        } finally {
            this.#busy = false;
        }
    }
}

/** Renders the checkout for a held order.
 * @param {HTMLElement} main @param {import("../main.js").Settings} settings @param {Order} order
 * @param {import("../what.js").ShopEvent} event @param {CheckoutOptions} options */
export async function showCheckout(main, settings, order, event, options) {
    const checkout = new Checkout(settings, order, options);
    fill(main, h("div", { class: "checkout" }, heading(event), checkout.form, checkout.summary, options.forms));
    checkout.countdown.set(order.expires_at);
    checkout.contact.focus();
    if (hasPendingCode()) await checkout.applyCodes();
}
