/* The form for a price list. It has no Save button of its own: the production's form embeds it and calls `save`. */
import { Problem } from "../../shared/api.js";
import { fill, h } from "../../shared/dom.js";
import { EXPONENTS } from "../../shared/currencies.js";
import { money } from "../../shared/money.js";
import { fetchAll, runCommand } from "../data/ask.js";
import { venueCurrency } from "../data/venue.js";
import { staffLocale } from "../data/words.js";
import { useStyles, useWords } from "../parts/assets.js";
import { errorBox, runAction } from "../parts/problem.js";
import { confirmDiscard } from "../parts/unsaved.js";
import { createPreview } from "./price_preview.js";
import { checkbox, codeCells, feeCells, fullPriceName, labelled, priceFields, selectBox, taxCells, typeCells }
    from "./price_rows.js";
import words from "../words/prices.js";

const t = useWords(words);
useStyles("prices");

/** @typedef {import("./price_rows.js").Definition} Definition */
/** @typedef {import("./price_rows.js").Entry} Entry */
/** @typedef {"types"|"fees"|"taxes"|"codes"} Part */
/** The summary of a stored price list. `price_list` is its ID.
 * @typedef {{ price_list: string, name: string, currency: string, changed_at: number }} Summary */
/** The response of `price-list`. A list that has not been stored yet has no ID.
 * @typedef {{ price_list?: string, definition: Definition, code_uses: Record<string, number>,
 *   productions: { title: string }[] }} PriceList */

/** Functions that create the blank ticket type, fee, tax or code that each Add button appends to the price list.
 * @type {Record<Part, (all: Definition) => Entry>} */
const NEW_ENTRY = {
    types: () => ({ prices: {} }),
    fees: ({ fees }) => ({ ...fees.length === 0 && { text: t("fee-default") }, amount: "", per: "ticket" }),
    taxes: ({ taxes }) => ({ ...taxes.length === 0 && { text: t("tax-default") }, included: true }),
    codes: () => ({ percent: "" }),
};

/** Wraps a definition as a price list that is not stored yet. @param {Definition} definition @returns {PriceList} */
const unsavedList = (definition) => ({ definition, code_uses: {}, productions: [] });

/** Returns a new price list without prices. It copies the currency, fees, taxes and staff-only or companion ticket types
 * from the most recently changed list, because a venue rarely changes these settings.
 * @param {Summary[]} lists @param {string} [currency] The currency to use if there is no list yet. In that case, the
 * only ticket type is a complimentary ticket. */
async function newList(lists, currency) {
    const latest = [...lists].sort((a, b) => b.changed_at - a.changed_at)[0];
    /** @type {Definition} */
    const template = latest ? (await runCommand("price-list", { id: latest.price_list })).definition
        : { currency: currency ?? await venueCurrency(), fees: [], taxes: [],
            types: [{ type: "comp", name: t("comp"), staff_only: true, prices: { default: "0" } }] };
    // Such a ticket type is copied only if its sole price is "default", which applies to all seat categories.
    // Prices for specific categories would not fit, because the new list may have different categories.
    return unsavedList({ currency: template.currency, prices: {}, fees: template.fees, taxes: template.taxes, codes: [],
        types: template.types.filter((one) => (one.staff_only || one.companion) && !one.except && !one.to && !one.quota
            && !one.quota_of && Object.keys(one.prices).join() === "default") });
}

/** Returns the choices of the currency field. @param {string} current @returns {[string, string][]} */
function currencyChoices(current) {
    const names = new Intl.DisplayNames(staffLocale(), { type: "currency" });
    const codes = new Set([...Intl.supportedValuesOf("currency"), current]);
    return [...codes].sort().map((code) => [code, `${code} – ${names.of(code)}`]);
}

/** Returns the translated message for a field that the server rejected, or undefined if there is none. `path` names the
 * field, such as "fees[1].percent".
 * @param {string} path @param {string} code The error code. @param {string} currency */
function faultText(path, code, currency) {
    // The last part of the path selects the message. A path such as "prices.stalls" ends in a seat category instead of
    // a field name, so it is treated as the field "amount".
    const field = /(^|\.)prices\./.test(path) ? "amount" : path.split(".").at(-1) ?? "";
    // A conflict means that the promotion code is taken, or that the currency of a list in use was changed.
    if (code === "CONFLICT") return t(field === "code" ? "fault-code-taken" : "fault-currency");
    if (field === "amount") {
        const digits = EXPONENTS[currency] ?? 2;
        // For a currency with three decimal places, the example uses a decimal point in every language. The server
        // would reject "12,500", because the comma looks like a thousands separator.
        const example = digits === 0 ? "1200"
            : (12.5).toLocaleString(digits === 2 ? staffLocale() : "en", { minimumFractionDigits: digits });
        return t("fault-amount", { example });
    }
    /** @type {Record<string, string>} */
    const messageKeys = { prices: "fault-price", percent: "fault-percent", uses: "fault-count",
        per_customer: "fault-count", name: "fault-name", text: "fault-name", code: "fault-code", quota: "fault-quota",
        instead_of: "fault-instead", quota_of: "fault-shared",
        to: path.startsWith("types") ? "fault-time" : "fault-period" };
    return messageKeys[field] && t(messageKeys[field]);
}

class PriceForm {
    element = h("div", { class: "price-form", oninput: (/** @type {Event} */ event) => this.#onInput(event) });
    #head = h("div", { class: "stack" });
    #body = h("div", { class: "price-parts" });
    #errors = h("div");
    #preview = createPreview(() => this.#list.definition, (prices) => this.#showAllIn(prices));
    #dirty = false;
    /** While a chosen list is loading, a promise of whether it will replace the current one. @type {Promise<boolean>|null} */
    #loading = null;
    #lists;
    #list;
    #categories;
    #ownId;

    /** @param {Summary[]} lists @param {PriceList} list @param {string[]} categories
     * @param {string} [ownId] The ID of the stored list that the production already uses. */
    constructor(lists, list, categories, ownId) {
        this.#lists = lists;
        this.#list = list;
        this.#categories = categories;
        this.#ownId = ownId;
        this.element.append(this.#head, this.#body, this.#preview.element, this.#errors);
        this.#render();
    }

    currency() { return this.#list.definition.currency; }
    isDirty() { return this.#dirty; }

    /** Shows the price fields for the categories of a newly chosen chart. If the price list has not been stored yet,
     * its prices for other categories are deleted.
     * @param {{ categories: string[] }} chart */
    setChart({ categories }) {
        const { definition, price_list: id } = this.#list;
        for (const type of id ? [] : definition.types) {
            if (type.except) type.except = type.except.filter((/** @type {string} */ one) => categories.includes(one));
        }
        for (const { prices } of id ? [] : [definition, ...definition.types]) {
            for (const category of Object.keys(prices)) {
                if (category !== "default" && !categories.includes(category)) delete prices[category];
            }
        }
        this.#categories = categories;
        this.#render();
    }

    /** Stores the list if it has changed. Returns its ID and currency. If the list is invalid, it shows the error and
     * returns null. An empty list that was not edited is not stored, so that a draft production can be saved without
     * prices.
     * @param {string} defaultId The ID for a new list. @param {string} [title] The name for a new list. */
    async save(defaultId, title) {
        if (this.#loading && !await this.#loading) return null;
        const { definition, price_list: storedId } = this.#list;
        let id = storedId ?? defaultId;
        for (let n = 2; !storedId && this.#lists.some((one) => one.price_list === id); n++) id = `${defaultId}-${n}`;
        const result = { price_list: id, currency: definition.currency };
        const prices = new Map(Object.entries(definition.prices));
        const unpriced = this.#categories.find((category) => !(prices.get(category) ?? prices.get("default")));
        this.#clearFaults();
        if (!storedId && !this.#dirty) return result;
        if (unpriced !== undefined && this.#showFault(`prices.${unpriced}`, t("fault-price"))) return null;
        if (!this.#dirty) return result;
        try {
            const name = definition.name ?? (title?.trim().slice(0, 60) || undefined);
            this.#list = await runCommand("set-price-list", { id, definition: { ...definition, name } });
            if (!storedId) this.#lists.push({ ...result, name: name ?? id, changed_at: Date.now() });
            this.#dirty = false;
            this.#render();
            return result;
        } catch (error) {
            this.#showError(error);
            return null;
        }
    }

    /** Marks the price list as changed after an edit, and updates the preview. Choosing only the currency of a new, empty list
     * does not count as a change.
     * @param {Event} event */
    #onInput({ target }) {
        if (!(target instanceof HTMLElement) || target.dataset.field === "list") return;
        const isEmpty = !this.#list.price_list && !this.#dirty;
        this.#dirty = !(isEmpty && target.dataset.field === "currency");
        if (target.hasAttribute("aria-invalid")) this.#clearFaults();
        this.#preview.update();
    }

    /** Replaces the list in the form with the stored price list `id`, or with a new price list if `id` is empty.
     * Returns false if the user keeps the current list or the other one cannot be loaded.
     * @param {string} id */
    async #load(id) {
        const before = this.#list;
        await runAction(null, this.#errors, async () => {
            if (this.#dirty && !await confirmDiscard()) return;
            this.#list = id ? await runCommand("price-list", { id }) : await newList(this.#lists);
            this.#dirty = false;
        });
        return this.#list !== before;
    }

    /** Handles a choice in the menu of price lists. @param {string} id */
    async #choose(id) {
        const loading = this.#loading = this.#load(id);
        await loading;
        if (this.#loading === loading) this.#loading = null;
        this.#render();
        this.#field("list")?.focus();
    }

    /** Replaces the price list in the form with an unsaved copy. The copy has no promotion codes, because each code
     * belongs to one list. */
    #copy() {
        this.#list = unsavedList({ ...this.#list.definition, name: undefined, codes: [] });
        this.#dirty = true;
        this.#render();
        this.#field("list")?.focus();
    }

    #render() {
        this.#renderHead();
        this.#renderParts();
    }

    /** Renders the top of the form: the menu of price lists, the currency, and the other productions that use this
     * list. */
    #renderHead() {
        const { definition, price_list: id, productions } = this.#list;
        const stored = this.#lists.map((one) => /** @type {[string, string]} */ ([one.price_list, one.name]));
        const choice = selectBox([["", t("new-list")], ...stored], id ?? "", (value) => this.#choose(value));
        const currency = selectBox(currencyChoices(definition.currency), definition.currency,
            (value) => { definition.currency = value; });
        choice.dataset.field = "list";
        currency.dataset.field = "currency";
        fill(this.#head, h("div", { class: "cells" }, this.#lists.length > 0 && labelled(t("price-list"), choice, "wide"),
            labelled(t("currency"), currency, "wide")),
        productions.length > (id === this.#ownId ? 1 : 0) && h("div", { class: "note line" },
            h("p", null, t("shared", { titles: productions.map((one) => one.title).join(", ") })),
            h("button", { type: "button", onclick: () => this.#copy() }, t("copy"))));
    }

    #renderParts() {
        const { definition, code_uses: uses } = this.#list, categories = this.#categories;
        const standard = h("div", { class: "cells price-row" },
            fullPriceName(definition),
            priceFields(definition, "prices", categories, t("standard")));
        const stack = checkbox(t("stack-codes"), Boolean(definition.stack_codes),
            (checked) => { definition.stack_codes = checked; });
        fill(this.#body,
            this.#part("types", (entry, path) => typeCells(entry, path, categories, definition.types),
                categories.length > 0 ? standard : h("p", { class: "soft" }, t("no-chart"))),
            this.#part("fees", feeCells), this.#part("taxes", taxCells),
            this.#part("codes", (entry, path) => codeCells(entry, path, uses[entry.code]),
                definition.codes.length > 1 ? stack : undefined));
        this.#preview.update();
    }

    /** Returns the form section for the price list's ticket types, fees, taxes or codes. It has a row for each entry
     * and a button that adds one. The element `first` is shown above the rows.
     * @param {Part} part @param {(entry: Entry, path: string) => HTMLElement[]} cells @param {HTMLElement} [first] */
    #part(part, cells, first) {
        const { definition } = this.#list, entries = definition[part];
        /** Redraws the form after an edit, and focuses a control in this section. @param {string} focusSelector */
        const changed = (focusSelector) => {
            this.#dirty = true;
            this.#renderParts();
            const control = this.#body.querySelector(`[data-part=${part}] ${focusSelector}`);
            /** @type {HTMLElement|null} */ (control)?.focus();
        };
        const rows = entries.map((entry, i) => {
            const name = `${t(`${part}-one`)} ${i + 1}`;
            const remove = h("button", { type: "button", class: "quiet remove", "aria-label": `${t("remove")}: ${name}`,
                onclick: () => {
                    entries.splice(i, 1);
                    changed(".add");
                } }, t("remove"));
            return h("div", { class: "price-row", role: "group", "aria-label": name },
                h("div", { class: "cells" }, cells(entry, `${part}[${i + 1}]`)), remove);
        });
        /** @param {string} key @param {() => Entry} newEntry */
        const addButton = (key, newEntry) => h("button", { type: "button", class: "add", onclick: () => {
            entries.push(newEntry());
            changed(`[data-field^="${part}[${entries.length}]"]`);
        } }, t(key));
        const add = h("div", { class: "line" }, addButton(`${part}-add`, () => NEW_ENTRY[part](definition)),
            part === "types" && addButton("early-add", () => ({ name: t("early-name"), instead_of: "", prices: {} })),
            part === "types" && !entries.some((one) => one.companion)
                && addButton("companion-add", () => ({ name: t("companion-name"), companion: true, prices: { default: "0" } })));
        return h("section", { "data-part": part },
            h("div", null, h("h3", null, t(part)), h("p", { class: "help" }, t(`${part}-help`))), first, rows, add);
    }

    /** Below each price field, shows the total that a buyer pays, if fees or taxes make that total differ from the
     * entered price.
     * @param {import("./price_preview.js").TicketPrice[]} prices */
    #showAllIn(prices) {
        const { types, currency } = this.#list.definition;
        for (const note of this.#body.querySelectorAll(".all-in")) {
            const { field = "", category } = note.parentElement?.querySelector("input")?.dataset ?? {};
            const type = types[Number(/^types\[(\d+)/.exec(field)?.[1]) - 1];
            const one = prices.find((price) => price.category === category
                && (type ? price.type_name === type.name : !price.type));
            note.textContent = one && one.all_in !== one.price ? t("all-in", { amount: money(one.all_in, currency) }) : "";
        }
    }

    /** Returns the form control for a field path such as "fees[1].amount". If no control has exactly that path, it
     * returns the first control whose path starts with `path`.
     * @param {string} path */
    #field(path) {
        const controls = [.../** @type {NodeListOf<HTMLElement>} */ (this.element.querySelectorAll("[data-field]"))];
        return controls.find((one) => one.dataset.field === path)
            ?? controls.find((one) => one.dataset.field?.startsWith(`${path}.`));
    }

    #clearFaults() {
        this.#errors.replaceChildren();
        this.element.querySelector(".fault")?.remove();
        for (const name of ["aria-invalid", "aria-describedby"]) this.element.querySelector(`[${name}]`)?.removeAttribute(name);
    }

    /** Shows a message beside a field, and moves the focus to that field. Returns false if the form has no such field.
     * @param {string} path @param {string} message */
    #showFault(path, message) {
        const control = this.#field(path);
        if (!control) return false;
        control.closest("details")?.setAttribute("open", "");
        control.closest(".cell")?.append(h("p", { class: "fault", id: "price-fault", role: "alert" }, message));
        control.setAttribute("aria-invalid", "true");
        control.setAttribute("aria-describedby", "price-fault");
        control.focus();
        control.scrollIntoView({ block: "center" });
        return true;
    }

    /** Shows an error beside the field that it names, or below the form if it names no field of the form.
     * @param {unknown} error */
    #showError(error) {
        const path = error instanceof Problem && error.json.field;
        const message = path && faultText(path, error.code, this.currency());
        if (message && this.#showFault(path, message)) return;
        fill(this.#errors, errorBox(error));
        this.#errors.scrollIntoView({ block: "center" });
    }
}

/** Creates the form for the stored list `id`, or for a new price list if no such list is given or stored.
 * @param {{ id?: string, chart?: string, categories?: string[], currency?: string, borrowed?: boolean }} options `categories`
 * are those of the production's chart. `currency` is the default if the venue has no price list yet. `borrowed` is true
 * if the production is an unsaved copy of another one. Such a copy does not count as a user of the list `id` yet. */
export async function createPriceForm({ id, categories = [], currency, borrowed = false }) {
    /** @type {Summary[]} */
    const lists = await fetchAll("price-lists");
    const stored = id && await runCommand("price-list", { id }).catch((problem) => {
        if (problem.code !== "NOTFOUND") throw problem;
    });
    const list = stored || await newList(lists, currency);
    // If the production's price list `id` does not exist, `list` is a new list. Give it the production's currency.
    if (id && currency && !stored) list.definition.currency = currency;
    return new PriceForm(lists, list, categories, borrowed ? undefined : id);
}
