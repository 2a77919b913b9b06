/* A form with which buyers book without using the map. The buyer chooses the number of tickets of each type and a
 * price category, and matching seats are found automatically. */
import { h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { offeredType } from "../../shared/offers.js";
import { translate } from "../../shared/text.js";
import { priceRangeLabel } from "../sale.js";
import { categoryName, isCompanion, limitNote, priceOf, typeName, typesOf } from "../what.js";

/** @typedef {import("../what.js").Prices} Prices */
/** What a buyer looks for. `count` is the number of full-price tickets, and `types` has the number of each other type.
 * @typedef {{ count: number, types: Record<string, number>, wheelchairs: number, category: string|null }} Wish */

const MAX_TICKETS = 200; // Enough for a school. The node applies the venue's limits.
const TYPING_DELAY_MS = 600; // A changed number may hold tickets, so its second digit gets time to follow.

/** Creates a number field with minus and plus buttons. The buttons are not tab stops, because the arrow keys already change the
 * value.
 * @param {string} name The field's label. @param {string} note Small text that is shown with the label.
 * @param {number} value The initial value.
 * @param {(value: number) => void} [changed] Called with the new value when the user changes it. */
export function stepper(name, note, value, changed) {
    const input = h("input", { type: "number", min: 0, max: MAX_TICKETS, value, inputmode: "numeric", "aria-label": name });
    let isTyping = false, timer = 0;
    const step = (/** @type {number} */ by) => {
        clearTimeout(timer);
        isTyping = false;
        input.value = String(Math.min(MAX_TICKETS, Math.max(0, Math.floor(Number(input.value) || 0) + by)));
        changed?.(Number(input.value));
    };
    input.addEventListener("input", () => {
        isTyping = true;
        clearTimeout(timer);
        if (changed && input.value !== "") timer = window.setTimeout(step, TYPING_DELAY_MS, 0);
    });
    input.addEventListener("change", () => step(0)); // A step of 0 only limits a typed value to the allowed range.
    const small = h("small", null, note);
    const element = h("div", { class: "stepper" }, h("span", { class: "stepper-name" }, name, note && small),
        h("button", { type: "button", tabindex: -1, "aria-label": translate("fewer", { name }), onclick: () => step(-1) }, "−"),
        input,
        h("button", { type: "button", tabindex: -1, "aria-label": translate("more", { name }), onclick: () => step(1) }, "+"));
    return { element,
        /** Replaces the note, if it has one. @param {string} text */
        setNote: (text) => small.replaceChildren(text),
        /** Returns the field's value as a whole number from 0 to MAX_TICKETS. */
        value: () => Math.min(MAX_TICKETS, Math.max(0, Math.floor(Number(input.value) || 0))),
        /** Sets the field's value without calling `changed`, unless the user is typing one. @param {number} next */
        set(next) { if (!isTyping || document.activeElement !== input) input.value = String(next); } };
}

/** Returns a price label for a ticket type, such as "from €22.00". Returns "" if the tickets cost nothing or the type
 * has no prices. A `type` of null means full-price tickets.
 * @param {Prices|undefined} prices @param {string|null} type */
export function priceLabel(prices, type) {
    const all = prices?.prices.filter((one) => one.type === type).map((one) => one.all_in ?? one.price) ?? [];
    return [priceRangeLabel({ price_from: Math.min(...all), price_to: Math.max(...all), currency: prices?.currency }),
        limitNote(prices?.prices.find((one) => one.type === type))].filter(Boolean).join(", ");
}

/** Returns the ticket types that a buyer can ask for by number, apart from the full price.
 * @param {Prices|undefined} prices @param {string[]} categories */
export const countedTypes = (prices, categories) => [...new Set(categories.flatMap((category) => typesOf(prices, category)))]
    .filter((type) => type !== null && type !== "wheelchair" && !isCompanion(prices, type));

/** Creates the form that finds seats without the map. The callback `find` is called when the buyer submits the form. If
 * `accessible` is true, the form has a field for wheelchair spaces.
 * @param {{ prices: Prices|undefined, categories: string[], accessible: boolean, find(wish: Wish): Promise<void> }} options */
export function createFinder({ prices, categories, accessible, find }) {
    const types = countedTypes(prices, categories);
    // The form starts with two tickets. They are early-bird tickets if every category has two of the same kind.
    const [first, ...others] = new Set(categories.map((category) => {
        const type = offeredType(prices?.prices, category, null);
        return offeredType(prices?.prices, category, null, [type]);
    }));
    const initialCount = (/** @type {string|null} */ type) => type === (others.length === 0 && first || null) ? 2 : 0;
    const fullPriceLabel = types.length > 0 ? typeName(null) : translate("seats");
    const fullPrice = stepper(fullPriceLabel, priceLabel(prices, null), initialCount(null));
    const otherTypes = types.map((type) => ({ type: String(type),
        field: stepper(typeName(type), priceLabel(prices, type), initialCount(type)) }));
    const wheelchairs = accessible ? stepper(translate("wheelchair-places"), translate("wheelchair-note"), 0) : null;
    const categoryOption = (/** @type {string} */ category) => {
        const price = priceOf(prices, category), name = categoryName(category);
        return h("option", { value: category }, price ? `${name}, ${money(price, prices?.currency)}` : name);
    };
    const anyCategory = h("option", { value: "" }, translate("anywhere"));
    const categorySelect = h("select", null, anyCategory, categories.map(categoryOption));
    const button = h("button", { class: "primary" }, translate("find"));
    let busy = false;
    const form = h("form", { class: "finder stack", "aria-labelledby": "finder" },
        h("h2", { id: "finder" }, translate("finder")),
        h("div", { class: "steppers" }, fullPrice.element, otherTypes.map((one) => one.field.element),
            wheelchairs?.element),
        categories.length > 1 && h("label", null, translate("where"), categorySelect), button);
    form.addEventListener("submit", async (event) => {
        event.preventDefault();
        if (busy) return;
        busy = true;
        const counts = otherTypes.map((one) => [one.type, one.field.value()]);
        const chosen = Object.fromEntries(counts.filter(([, count]) => count));
        await find({ count: fullPrice.value(), types: chosen, wheelchairs: wheelchairs?.value() ?? 0,
            category: categorySelect.value || null })
            .finally(() => { busy = false; });
    });
    return form;
}
