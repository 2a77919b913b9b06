/* Offers the extras in the checkout, where they join the order. */
import { dateText, offerForm, priceText, recipientFields } from "./offers.js";
import { mailLanguage, wordsFor } from "./words.js";

// On a narrower screen, the offers come before the buyer's details, and are folded so that those stay in reach.
const BESIDE_FORM = "(min-width: 861px)";

class Extras {
    /** @type {import("./offers.js").Listing} */
    listing = { offers: [], per_order: 0, dates: [] };
    /** The offers' rows, by the offer as JSON. They keep what the buyer has typed while another extra is added.
     * @type {Map<string, HTMLElement>} */
    #rows = new Map();

    /** @param {any} kit */
    constructor(kit) {
        this.kit = kit;
        this.order = kit.order;
        this.words = wordsFor(kit.language);
        this.heading = kit.h("h3", { tabindex: -1 }, this.words.title);
        this.content = kit.h("div");
        this.offers = kit.h("details", { open: matchMedia(BESIDE_FORM).matches });
    }

    /** Returns a form whose button runs a command on the order, and shows the changed order.
     * @param {string} command @param {any} definition @param {string} label The button's accessible name. */
    #form(command, definition, label) {
        const { form, request, change } = this.kit;
        const element = form({ ...definition, send: async (/** @type {object} */ values) => {
            this.order = await change(() => request("POST", `/shop/${command}`, { ...values, order: this.order.order }));
        } }, { currency: this.order.currency, untitled: true, done: async () => {
            for (const [key, row] of this.#rows) if (row === element) this.#rows.delete(key);
            await this.load();
            this.heading.focus();
        } });
        element.className = "add-on-row";
        element.querySelector("button").classList.remove("primary");
        element.querySelector("button").setAttribute("aria-label", label);
        return element;
    }

    /** @param {HTMLElement} row @param {string} name @param {unknown} details */
    #named(row, name, details) {
        const { h } = this.kit;
        row.prepend(h("p", null, h("bdi", null, name), h("small", null, details)));
        return row;
    }

    /** @param {import("./offers.js").Offer} offer */
    #offerRow(offer) {
        const { kit, words } = this, { h } = kit, label = `${words["add-short"]}: ${offer.name}`;
        if (offer.sold_out) return this.#named(h("div", { class: "add-on-row" }), offer.name, words["sold-out"]);
        const definition = { ...offerForm(kit, this.listing, offer), button: words["add-short"] };
        if (offer.kind === "gift") definition.fields.push(...recipientFields(kit.language, false));
        Object.assign(definition.values, { language: mailLanguage(kit.language) });
        const row = offer.kind === "gift" && offer.alone
            ? h("div", { class: "add-on-row" },
                h("a", { class: "button", href: kit.pageUrl("gift-cards"), "aria-label": label }, words["add-short"]))
            : this.#form("add-extra", definition, label);
        const details = [offer.kind === "gift" && words["gift-buy"], offer.kind === "donation" && words["donation-text"],
            priceText(kit, offer)];
        return this.#named(row, offer.name, details.filter(Boolean).join(" · "));
    }

    /** Returns a row for each extra and amount in the order. */
    #chosenRows() {
        const chosen = new Map();
        for (const one of this.order.items ?? []) {
            const key = `${one.item}=${one.price}`;
            if (one.source === "plugin:extras") chosen.set(key, { ...one, count: one.count + (chosen.get(key)?.count ?? 0) });
        }
        return [...chosen.values()].map(({ item, price, count, text, event }) => {
            const recipients = this.listing.recipients?.filter((one) => one.item === item && one.price === price) ?? [];
            const details = [this.kit.money(price, this.order.currency), dateText(this.kit, this.listing, event),
                ...recipients.map((one) => one.email)].filter(Boolean).join(" · ");
            const title = `${this.words.remove}: ${text}`;
            return this.#named(this.#form("drop-extra", { title, button: "×", values: { item, amount: price },
                errors: { CONFLICT: this.words["error-CONFLICT"] } }, title), `${count} × ${text}`, details);
        });
    }

    async load() {
        this.listing = await this.kit.request("GET", `/shop/extras-for?order=${this.order.order}`);
        const { h, say } = this.kit, { offers } = this.listing;
        const names = offers.map((offer) => offer.name).join(", ");
        this.#rows = new Map(offers.map((offer) => {
            const key = JSON.stringify(offer);
            return [key, this.#rows.get(key) ?? this.#offerRow(offer)];
        }));
        this.offers.replaceChildren(h("summary", null, say(this.words.offers, { names })), ...this.#rows.values());
        this.content.replaceChildren(...this.#chosenRows(), ...offers.length > 0 ? [this.offers] : []);
    }
}

/** @param {any} kit */
export default async function (kit) {
    const extras = new Extras(kit);
    await extras.load();
    if (extras.content.childElementCount > 0) kit.element.append(kit.h("div", { class: "add-on" }, extras.heading, extras.content));
}
