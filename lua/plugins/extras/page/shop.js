/* Offers the extras below the programme, where they start an order, and in the basket, where they join one. */
import { wordsFor } from "./words.js";

/** @typedef {{ extra: string, kind: string, name: string, price?: number, minimum?: number, currency: string,
 *   sold_out: boolean, plus_tax?: boolean, events?: string[] }} Offer */
/** The response of `extras-alone` and `extras-for`.
 * @typedef {{ offers: Offer[], per_order: number, recipients?: { item: string, price: number, email: string }[],
 *   dates: { event: string, title: string, starts_at?: number, time_zone?: string }[] }} Listing */

const AMOUNT_MAX = 1000000000;

class Extras {
    /** @type {Listing} */
    listing = { offers: [], per_order: 0, dates: [] };
    #busy = false;

    /** @param {any} slot What the shop passes to a slot's module. */
    constructor(slot) {
        this.slot = slot;
        this.order = slot.order;
        this.words = wordsFor(slot.language);
        this.heading = slot.h(slot.order ? "h3" : "h2", { tabindex: -1 }, this.words.title);
        this.content = slot.h("div");
    }

    /** @param {string|undefined} id An event's ID. */
    #dateText(id) {
        const date = this.listing.dates.find((one) => one.event === id);
        return date && [date.starts_at && this.slot.time(date.starts_at, date.time_zone), date.title].filter(Boolean).join(", ");
    }

    /** @param {Offer} offer */
    #questions({ kind, minimum, events }) {
        const counts = Array.from({ length: this.listing.per_order }, (_, i) => ({ value: `${i + 1}`, label: `${i + 1}` }));
        return [
            ...events ? [{ name: "event", type: "choice", required: true, default: events.length === 1 ? events[0] : null,
                choices: events.map((value) => ({ value, label: this.#dateText(value) })) }] : [],
            minimum ? { name: "amount", type: "amount", required: true, min: minimum, max: AMOUNT_MAX }
                : { name: "count", type: "choice", required: true, choices: counts, default: "1" },
            ...kind === "gift" ? [{ name: "recipient", type: "text", max: 254, help: this.words["recipient-help"] },
                { name: "sender", type: "text", max: 60 }, { name: "message", type: "text", max: 200 }] : [],
        ].map((question) => ({ ...question, label: this.words[question.name] }));
    }

    /** Runs a command, and shows the changed order, or the reason for a failure at the end of `parent`.
     * @param {string} command @param {object} values @param {HTMLElement} parent */
    async #send(command, values, parent) {
        if (this.#busy) return;
        const { h, request, change } = this.slot;
        const send = () => request("POST", `/shop/${command}`, { ...values, order: this.order?.order });
        this.#busy = true;
        this.content.querySelector("[role=alert]")?.remove();
        try {
            if (this.order) {
                this.order = await change(send);
                await this.load();
                this.heading.focus();
            } else location.assign(new URL(`../../../orders/${(await send()).order}`, import.meta.url));
        } catch (/** @type {any} */ error) {
            parent.append(h("p", { class: "note bad", role: "alert" },
                this.words[`error-${error.rule}`] ?? this.words[`error-${error.code}`] ?? this.words.error));
        }
        this.#busy = false;
    }

    /** @param {Offer} offer */
    #offerRow(offer) {
        const { h, field, money } = this.slot, { words } = this, name = h("bdi", null, offer.name);
        if (offer.sold_out) return h("p", { class: "extras-row soft" }, name, " ", h("span", null, words["sold-out"]));
        const fields = this.#questions(offer).map((question) => field(question, offer.currency));
        const onsubmit = (/** @type {Event} */ event) => {
            event.preventDefault();
            for (const one of fields) one.validate(true);
            const invalid = form.querySelector("[aria-invalid=true]");
            if (invalid) return invalid.focus();
            const answers = Object.fromEntries(fields.map((one) => [one.name, one.read() ?? undefined]));
            return this.#send(this.order ? "add-extra" : "hold-extra", { extra: offer.extra, amount: offer.price,
                language: words.language, ...answers, count: Number(answers.count ?? 1) }, form);
        };
        const form = h("form", { class: "stack", novalidate: true, "aria-label": offer.name, onsubmit },
            fields.map((one) => one.element), h("button", null, words.add));
        const price = offer.price !== undefined
            && h("span", null, money(offer.price, offer.currency), offer.plus_tax && words.tax);
        return h("details", { name: "extra" }, h("summary", null, name, " ", price), form);
    }

    /** Returns a row for each extra and amount in the order. */
    #chosenRows() {
        const { h, money } = this.slot, chosen = new Map();
        for (const one of this.order?.items ?? []) {
            const key = `${one.item}=${one.price}`;
            if (one.source === "plugin:extras") chosen.set(key, { ...one, count: one.count + (chosen.get(key)?.count ?? 0) });
        }
        return [...chosen.values()].map(({ item, price, count, text, event }) => {
            const recipients = this.listing.recipients?.filter((one) => one.item === item && one.price === price) ?? [];
            const details = [money(price, this.order.currency), this.#dateText(event), ...recipients.map((one) => one.email)];
            const onclick = () => this.#send("drop-extra", { item, amount: price }, this.content);
            return h("p", { class: "extras-row" },
                h("span", null, `${count} × `, h("bdi", null, text),
                    h("small", { class: "soft" }, details.filter(Boolean).join(" · "))),
                h("button", { type: "button", class: "quiet", "aria-label": `${this.words.remove}: ${text}`, onclick }, "×"));
        });
    }

    async load() {
        this.listing = await this.slot.request("GET",
            this.order ? `/shop/extras-for?order=${this.order.order}` : "/shop/extras-alone");
        this.content.replaceChildren(...this.#chosenRows(), ...this.listing.offers.map((offer) => this.#offerRow(offer)));
    }
}

/** @param {any} slot */
export default async function (slot) {
    const extras = new Extras(slot), { element, h } = slot;
    await extras.load();
    if (extras.content.childElementCount === 0) return;
    element.append(h("link", { rel: "stylesheet", href: new URL("shop.css", import.meta.url) }), extras.heading, extras.content);
}
