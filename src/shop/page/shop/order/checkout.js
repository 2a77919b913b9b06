/* The checkout page: the buyer's contact details, the venue's questions, the price including fees, the payment method, and the
 * button that completes the order. */
import { Problem, request } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { localized, translate } from "../../shared/text.js";
import { publicPath } from "../../shared/paths.js";
import { clearCodes, createCodeField, hasPendingCode } from "../codes.js";
import { newPlanText } from "../new_plan.js";
import { applyCodes, isBasket } from "../event/basket.js";
import { createCountdown, isFarOff } from "../countdown.js";
import { paymentMethods, sendsMail } from "../features.js";
import { contactFields, focusInvalid } from "../fields.js";
import { failureText } from "../forms.js";
import { notifyEmbedder } from "../frame.js";
import { amountDue, fetchAmountDue, goToPayment, orderPath, pay, paymentError } from "../payment/attempts.js";
import { AT_DOOR, createMethodChoice } from "../payment/methods.js";
import { BasketItem, fetchOtherHolds } from "./basket_item.js";
import { dateList, fetchEventsOf } from "./dates.js";
import { seatLines } from "./seats.js";
import { createStep } from "./steps.js";
import { UnsentEntries } from "./unsent.js";
import { slot } from "../slots.js";
import { onBasketChange, shareBasket } from "../tabs.js";
import { venueName, whenAndWhere } from "../what.js";

/** @typedef {import("../what.js").Order} Order */

const TYPING_PAUSE_MS = 500; // Answers are sent after the buyer has stopped typing for this long.

/** Returns the URL at which the buyer pays for an order.
 * @param {string} checkout The URL of the venue's payment page. @param {Order} order */
export function paymentUrl(checkout, order) {
    const url = new URL(checkout);
    url.searchParams.set("order", order.order);
    url.searchParams.set("back", location.origin + orderPath(order.order));
    return url.href;
}

/** Returns whether the checkout offers the payment methods of plugins for an order. It does so only if the order has a
 * currency and the venue has no payment page of its own.
 * @param {import("../main.js").Settings} settings @param {Order} order */
const offersProviders = (settings, order) => !settings.checkout && Boolean(order.currency) && paymentMethods().length > 0;

/** Returns whether the buyer pays for an order through a payment provider's plugin.
 * @param {import("../main.js").Settings} settings @param {Order} order */
const usesProvider = (settings, order) => offersProviders(settings, order) && amountDue(order) > 0;

/** Returns the checkout's heading. For one order, it has the event's title and time and a link back to the seat map.
 * For several orders, the heading is a generic title.
 * @param {BasketItem[]} items */
function heading([item, ...others]) {
    if (others.length > 0) return h("header", { class: "event-heading" }, h("h1", { tabindex: -1 }, translate("your-basket")));
    const [event] = item.events, href = item.mapPath();
    return h("header", { class: "event-heading" }, href && h("p", null, h("a", { href }, translate("other-seats"))),
        h("h1", { tabindex: -1 }, item.heading),
        href && h("p", { class: "soft" }, whenAndWhere(event)));
}

/** Says that the venue's terms apply. The links open another tab, so that the form stays.
 * @param {import("../main.js").Settings} settings */
function legalNote({ terms, privacy }) {
    const link = (/** @type {string} */ href, /** @type {string} */ key) => h("a", { href, target: "_blank" }, translate(key));
    return Boolean(terms || privacy) && h("p", { class: "small" }, terms && [translate("terms-apply"), " ", link(terms, "terms")],
        terms && privacy && " · ", privacy && link(privacy, "privacy"));
}

/** Tells the buyer's other tabs that an event's basket is gone. @param {BasketItem} item */
function shareEnd({ order, events }) {
    if (isBasket(order)) shareBasket({ event: events[0].event, order: null });
}

/** @typedef {object} CheckoutOptions
 * @property {HTMLElement[]} forms The forms of the custom commands that the buyer can run on this order.
 * @property {import("../forms.js").Form[]} steps The forms that are parts of the checkout.
 * @property {(message?: string) => Promise<void>} reload Fetches the order and renders it again.
 * @property {(orders: string[]) => Promise<void>} booked Renders the orders after they have been booked.
 * @property {string} [message] A message to show above the button, such as the reason for a reload. */

/** Builds the checkout, and keeps its price current while the buyer enters answers and codes. */
class Checkout {
    #total = h("div", { class: "stack" });
    #button = h("button", { class: "primary next" });
    #errorNote = h("p", { class: "note bad", role: "alert", hidden: true });
    /** Resolves when the last change to an order has finished. Changes are sent one at a time. */
    #changes = Promise.resolve(true);
    unsent = new UnsentEntries();
    #typingTimer = 0;
    #busy = false;
    /** What the policy's own `confirm` charges, by an order's ID and price. Null once the order is booked.
     * @type {Map<string, number|null>} */
    #charges = new Map();

    /** @param {import("../main.js").Settings} settings
     * @param {BasketItem[]} items The orders to check out. The first one is the order whose ID is in the page's URL.
     * @param {number} due What is left to pay for them all. @param {CheckoutOptions} options */
    constructor(settings, items, due, { steps, reload, booked, message }) {
        this.settings = settings;
        this.items = items;
        this.due = due;
        this.dueFor = this.#balances();
        this.reload = reload;
        this.booked = booked;
        const hasSeats = Boolean(this.#firstWithSeats());
        this.contact = contactFields(translate("consent", { theatre: venueName() }),
            items[0].order.contact, items[0].order.order);
        const all = steps.map((form) => createStep(form, items[0].order));
        this.steps = all.filter((step) => !step.isPayment);
        /** The steps that book the order, by their value among the payment methods. A plugin's name has no slash. */
        this.paymentSteps = new Map(all.filter((step) => step.isPayment && !settings.checkout)
            .map((step) => [`/${step.form.route}`, step]));
        this.methods = offersProviders(settings, items[0].order) || this.paymentSteps.size > 0
            ? createMethodChoice(true, items.flatMap((item) => item.events),
                [...this.paymentSteps].map(([value, step]) => [value, localized(step.form.title)])) : null;
        this.details = h("div", { class: "stack" }, h("h2", null, translate("about-you")), this.contact.details,
            hasSeats && h("p", { class: "soft small" }, translate(sendsMail() ? "will-mail" : "will-not-mail")));
        this.methods?.element.addEventListener("change", () => this.#showPrice());
        this.countdown = createCountdown({ extend: () => this.#extend(), ended: () => { reload(); } });
        this.form = h("form", { class: "card stack", novalidate: true, oninput: this.contact.save,
            onsubmit: (/** @type {SubmitEvent} */ submitted) => this.#submit(submitted) },
        this.details, items.map((item) => this.#questionsOf(item)), this.steps.map((step) => step.element),
        this.methods?.element, [...this.paymentSteps.values()].map((step) => step.element), this.contact.consent,
        legalNote(settings), this.#errorNote, this.#button);
        this.summary = h("section", { class: "card stack summary", "aria-labelledby": "summary" },
            h("div", { class: "apart" }, h("h2", { id: "summary" }, translate(hasSeats ? "your-seats" : "your-order")),
                this.countdown.element),
            // The total of several orders comes first. The page's own order comes last, because the extras follow it.
            this.countdown.question, items.length > 1 && this.#total,
            [...items.slice(1), items[0]].map((item) => this.#summaryOf(item)),
            items.length === 1 && this.#total,
            usesProvider(settings, items[0].order) && h("a", { href: publicPath("/") }, translate("add-event")));
        this.#showPrice();
        this.#showError(message ?? "");
    }

    #orders() { return this.items.map((item) => item.order); }

    #balances() { return this.#orders().map(amountDue).join(); }

    /** Fetches the total if an order's amount has changed. A change in another tab makes the payment fail instead. */
    async #updateDue() {
        const balances = this.#balances();
        if (balances !== this.dueFor) this.due = await fetchAmountDue(this.#orders());
        this.dueFor = balances;
    }

    /** Codes are applied with a request for seats. */
    #firstWithSeats() { return this.items.find((item) => item.order.seats.length > 0); }

    #price() { return money(this.due, this.items[0].order.currency); }

    /** Returns the fields for the venue's questions about one order, or null if there are no questions.
     * @param {BasketItem} item */
    #questionsOf({ questions, title }) {
        if (!questions) return null;
        questions.element.addEventListener("input", () => {
            clearTimeout(this.#typingTimer);
            this.#typingTimer = window.setTimeout(() => this.#saveAnswers(), TYPING_PAUSE_MS);
        });
        return this.items.length === 1 ? questions.element
            : h("fieldset", { class: "event-questions" }, h("legend", null, title), questions.element);
    }

    /** Returns the summary of one order in the basket: its seats and its itemized price. The summary of the first order
     * also has the field for a discount code.
     * @param {BasketItem} item */
    #summaryOf(item) {
        const { order, events, title } = item, href = item.mapPath();
        if (this.items.length > 1) item.showAsPart();
        const codeField = item === this.#firstWithSeats() && createCodeField(async () => { await this.applyCodes(); });
        const seats = events.length > 1 ? dateList(order, events)
            : href && h("ul", null, seatLines(order).map((line) => h("li", null, line)));
        const added = item === this.items[0] && slot("basket", { order, event: events[0] },
            { change: (/** @type {() => Promise<Order>} */ send) => this.#changeForPlugin(item, send),
                suggestContact: this.contact.suggest, priceAs: item.priceAs });
        // Without a seat map, the buyer needs the button below to start again. It would give up a long hold too easily.
        if (this.items.length === 1 && (events.length === 1 || isFarOff(order.expires_at))) {
            return h("div", { class: "stack" }, seats, item.cost, codeField, added);
        }
        return h("div", { class: "basket-item" },
            h("div", { class: "apart" }, h("h3", null, h("a", { href: href ?? orderPath(order.order) }, title)),
                h("button", { type: "button", class: "quiet", "aria-label": translate("remove", { seat: title }),
                    onclick: () => this.#remove(item) }, "×")),
            href && h("p", { class: "soft small" }, whenAndWhere(events[0])), seats, item.cost, codeField, added);
    }

    /** Sends a plugin's request in turn with the checkout's own, and shows the order that it returns. The plugin shows
     * any error.
     * @param {BasketItem} item @param {() => Promise<Order>} send */
    async #changeForPlugin(item, send) {
        const sent = this.#changes.then(send);
        await this.#change(() => sent.then((order) => item.setOrder(order), () => {}));
        const order = await sent;
        if (order.status !== "held") this.#continueWithout(item);
        return structuredClone(order);
    }

    /** Removes an order from the basket by releasing it, and opens the checkout for the remaining orders.
     * @param {BasketItem} item */
    async #remove(item) {
        if (!await this.#change(() => request("POST", "/shop/release", { order: item.order.order }))) return;
        shareEnd(item);
        this.#continueWithout(item);
    }

    /** @param {BasketItem} item */
    #continueWithout(item) {
        const next = this.items.find((other) => other !== item);
        location.replace(next ? orderPath(next.order.order) : publicPath("/"));
    }

    /** Starts the countdown for the hold that expires first. */
    startCountdown() { this.countdown.set(Math.min(...this.#orders().map((order) => order.expires_at ?? 0))); }

    async #extend() {
        const extended = this.items.map(async (item) =>
            item.setOrder(await request("POST", "/shop/extend", { order: item.order.order })));
        await Promise.allSettled(extended);
        this.startCountdown();
        await Promise.all(extended);
    }

    /** Returns the name of the plugin through which the buyer pays, or AT_DOOR if nothing is paid through a plugin. */
    #provider() { return this.due > 0 && this.methods ? this.methods.value() : AT_DOOR; }

    #paymentStep() { return this.paymentSteps.get(this.#provider()); }

    #showPrice() {
        const isFree = this.due <= 0;
        const chosen = this.#paymentStep();
        for (const step of this.paymentSteps.values()) step.element.hidden = step !== chosen;
        // Such a step knows the buyer in another way, and would discard what is typed here.
        const optional = this.steps.filter((step) => step.form.step === "optional").map((step) => step.element);
        const knowsBuyer = Boolean(chosen && !chosen.form.contact);
        for (const part of optional) part.hidden = knowsBuyer;
        this.details.hidden = this.contact.consent.hidden = knowsBuyer && !chosen?.form.keeps_contact;
        const action = isFree ? "book" : this.settings.checkout || this.#provider() !== AT_DOOR ? "pay" : "book-at-door";
        if (this.methods) this.methods.element.hidden = isFree;
        fill(this.#total, this.items.length > 1 && h("dl", { class: "receipt" },
            h("div", { class: "total" }, h("dt", null, translate("basket-total")), h("dd", null, this.#price()))),
        action === "book-at-door" && h("p", { class: "soft small" }, translate("at-door-text")));
        this.#total.hidden = this.#total.childElementCount === 0;
        this.#button.textContent = chosen ? localized(chosen.form.button ?? translate("book"))
            : translate(action, { price: this.#price() });
    }

    /** Shows an error message above the submit button, or hides it if `text` is empty. @param {string} text */
    #showError(text) {
        this.#errorNote.textContent = text;
        this.#errorNote.hidden = !text;
        if (text) this.#errorNote.scrollIntoView({ block: "center" });
    }

    /** Returns the text that tells the buyer the current total. */
    #totalText() { return translate("new-total", { price: this.#price() }); }

    /** Changes an order by calling the function `send`, and then shows the new price. The call waits until all earlier
     * changes have finished. Resolves to true if the change succeeded.
     * @param {() => Promise<unknown>} send @param {(problem: Problem) => string} [explain] */
    #change(send, explain = paymentError) {
        this.#changes = this.#changes.then(async () => {
            const price = this.#price();
            try {
                await send().finally(() => this.#updateDue());
                return true;
            } catch (error) {
                if (!(error instanceof Problem)) throw error;
                if (error.code === "EXPIRED") await this.reload();
                else if (error.rule !== "codes") this.#showError(explain(error));
                return false;
            } finally {
                this.#showPrice();
                if (this.#price() !== price) announce(this.#totalText());
            }
        });
        return this.#changes;
    }

    applyCodes() {
        const item = this.#firstWithSeats();
        return this.#change(async () => item?.setOrder(await applyCodes(item.order)));
    }

    /** Sends the answers that have changed. Resolves to true if the server accepted them. */
    #saveAnswers() {
        clearTimeout(this.#typingTimer);
        return this.#change(async () => {
            for (const item of this.items) if (await item.saveAnswers()) this.#showError("");
        });
    }

    /** Sends the steps, which may change the price. Resolves to true if the server accepted them. */
    #saveSteps() {
        const [item] = this.items, id = item.order.order;
        return this.#change(async () => {
            for (const step of this.steps) {
                if (await step.send(id, this.contact.read())) item.setOrder(await request("GET", `/shop/orders/${id}`));
            }
        }, failureText);
    }

    /** Books an order without a payment. If booking changes its price, this shows the new total and resolves to false.
     * @param {BasketItem["order"]} held @param {object} contact */
    async #book({ order, price }, contact) {
        const key = `${order} ${price}`, charge = this.#charges.get(key);
        if (charge === null) return true;
        try {
            await request("POST", "/shop/confirm", { order, price: charge ?? price, contact });
            this.#charges.set(key, null);
            return true;
        } catch (error) {
            if (!(error instanceof Problem && error.reason === "amount_changed")) throw error;
            if (error.code === "DENIED") { // The policy's own `confirm` charges something that must be paid online.
                if (this.due > 0) throw error;
                return this.#showNewTotal(error.json.values.due);
            }
            if ((await request("GET", `/shop/orders/${order}`)).price !== price) throw error; // The order itself has changed.
            const { due, given } = error.json.values;
            this.#charges.set(key, due);
            return this.#showNewTotal(this.due + due - given);
        }
    }

    /** Asks the buyer to confirm again, and returns false. @param {number} due */
    #showNewTotal(due) {
        this.due = due;
        this.#showPrice();
        this.#showError(`${this.#totalText()} ${translate("check-total")}`);
        return false;
    }

    /** Completes the checkout. If the venue has its own payment page, the buyer always goes there. Otherwise this
     * starts the online payment, or books the orders directly if they cost nothing or will be paid at the door. */
    async #complete() {
        const orders = this.#orders(), contact = this.contact.read(), { checkout } = this.settings, provider = this.#provider();
        const step = this.#paymentStep();
        if (!step && (checkout || provider !== AT_DOOR)) {
            for (const { order } of orders) await request("POST", "/shop/contact", { order, contact });
            // #book() has learnt the surcharge of only one order. Given the balance, the server names the whole total.
            const isPartial = orders.length > 1 && orders.every((order) => amountDue(order) <= 0);
            if (checkout) await goToPayment(paymentUrl(checkout, orders[0]), orders[0].order);
            else await pay(provider, orders, isPartial ? 0 : this.due, this.reload, this.#errorNote);
            clearCodes();
            return;
        }
        for (const order of orders) {
            if (step?.form.keeps_contact) await request("POST", "/shop/contact", { order: order.order, contact });
            if (step) await step.send(order.order, contact);
            else if (!await this.#book(order, contact)) return;
        }
        this.items.forEach(shareEnd);
        clearCodes();
        await this.booked(orders.map(({ order }) => order));
        for (const { order } of orders) notifyEmbedder("booked", { order });
    }

    /** Validates the checkout form, saves the answers and completes the purchase. If saving changes the total, the buyer must
     * confirm again.
     * @param {SubmitEvent} submitted */
    async #submit(submitted) {
        submitted.preventDefault();
        this.contact.validate();
        for (const item of this.items) item.questions?.validate();
        for (const step of [...this.steps, ...this.paymentSteps.values()]) step.validate();
        if (focusInvalid(this.form) || this.#busy || this.unsent.pointOut()) return;
        const shownPrice = this.#price();
        this.#busy = true;
        this.#button.ariaDisabled = "true";
        this.#showError("");
        try {
            if (!await this.#saveAnswers() || !await this.#saveSteps()) return;
            // Nobody pays for seats that they have not seen.
            const news = newPlanText((await Promise.all(this.#orders().map(fetchEventsOf))).flat());
            if (news) await this.reload(news);
            // If saving the answers has changed the total, show the new total instead of completing the purchase.
            else if (this.#price() !== shownPrice) this.#showError(`${this.#totalText()} ${translate("check-total")}`);
            else await this.#complete();
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            if (error.code === "EXPIRED") await this.reload();
            else if (error.code === "CONFLICT") await this.reload(translate("order-changed"));
            else this.#showError(this.#paymentStep() ? failureText(error) : paymentError(error));
        } finally {
            this.#busy = false;
            this.#button.ariaDisabled = null;
        }
    }
}

/** The checkout on display, whose countdown must stop when another view replaces it. @type {Checkout|null} */
let current = null;

/** Stops the countdown of the checkout that is on display, if there is one, and forgets that checkout. */
export function stopCheckout() {
    current?.countdown.stop();
    current = null;
}

// Reload the checkout when another tab has changed the seats or the price of one of its orders.
onBasketChange(({ event, order }) => {
    const shown = current?.items.find((item) => isBasket(item.order) && item.events[0].event === event)?.order;
    if (shown && JSON.stringify([shown.seats, shown.price]) !== JSON.stringify([order?.seats, order?.price])) {
        void current?.reload(order ? translate("order-changed") : "");
    }
});

/** Renders the checkout for a held order. If a payment provider is used, the checkout also includes the buyer's other
 * holds, so that one payment covers them all.
 * @param {HTMLElement} main @param {import("../main.js").Settings} settings @param {Order} order
 * @param {import("../what.js").ShopEvent[]} events @param {CheckoutOptions} options */
export async function showCheckout(main, settings, order, events, options) {
    const others = usesProvider(settings, order) ? await fetchOtherHolds(order) : [];
    const items = await Promise.all([BasketItem.load(order, events), ...others.map((other) => BasketItem.load(other))]);
    const checkout = new Checkout(settings, items, await fetchAmountDue([order, ...others]), options);
    current = checkout; // stopCheckout() needs this reference to stop the checkout's countdown.
    const page = h("div", { class: "checkout" }, heading(items), slot("notice", { order, event: events[0] }),
        checkout.form, checkout.summary, options.forms);
    for (const type of ["input", "submit"]) page.addEventListener(type, checkout.unsent, { capture: true });
    fill(main, page);
    checkout.startCountdown();
    checkout.contact.focus();
    // Scroll to the error note, which shows `options.message`.
    if (options.message) main.querySelector(".note.bad:not([hidden])")?.scrollIntoView({ block: "center" });
    // Apply any discount or presale code that the buyer has entered but the server has not evaluated yet.
    if (hasPendingCode()) await checkout.applyCodes();
}
