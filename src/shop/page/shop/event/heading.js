/* The top of an event's page: its title and date, the choice of another date, and the legend with the prices. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { offeredType } from "../../shared/offers.js";
import { publicPath } from "../../shared/paths.js";
import { translate } from "../../shared/text.js";
import { whereOf } from "../../shared/where.js";
import { DateList } from "../programme/dates.js";
import { categoryName, codeNote, currentPrice, limitNote, productionPath, timeOf, titleOf, typeName } from "../what.js";

/** @typedef {import("../what.js").ShopEvent} ShopEvent */
/** @typedef {import("../what.js").Prices} Prices */

/** Returns the button that opens a dialog with the other dates of a production. `current` is the displayed event's ID.
 * @param {string} production @param {string} current */
function dateChoice(production, current) {
    async function open() {
        const body = h("div", { class: "date-dialog-body" });
        const head = h("div", { class: "date-dialog-head" }, h("h2", { id: "date-dialog" }, translate("choose-date")),
            h("button", { type: "button", class: "quiet", "aria-label": translate("close"),
                onclick: () => dialog.close() }, "×"));
        /** Closes the dialog after a click on its backdrop. Such a click has the dialog itself as its target.
         * @param {Event} click */
        function closeOnBackdrop(click) { if (click.target === dialog) dialog.close(); }
        /** @type {HTMLDialogElement} */
        const dialog = h("dialog", { class: "date-dialog", "aria-labelledby": "date-dialog",
            onclose: () => dialog.remove(), onclick: closeOnBackdrop }, head, body);
        document.body.append(dialog);
        dialog.showModal();
        fill(body, await new DateList({ production, current, heading: "h3" }).load().then((list) => list.element,
            () => h("p", { class: "note bad", role: "alert" }, translate("fault-here"))));
    }
    return h("button", { type: "button", class: "change-date", "aria-haspopup": "dialog", onclick: open },
        translate("other-date"));
}

/** Returns the heading of an event's page. If the event is one performance of a production, the heading also has the
 * production's picture and a button for choosing another date.
 * @param {ShopEvent} event @param {import("../sale.js").Performance} [performance] */
export function heading(event, performance) {
    const { production, picture } = performance ?? {}, { text } = event.attributes, place = whereOf(event);
    return h("header", { class: "event-top" }, picture && h("img", { class: "poster", src: publicPath(picture), alt: "" }),
        h("div", { class: "event-heading" },
            h("h1", null, production ? h("a", { href: productionPath(production) }, titleOf(event)) : titleOf(event)),
            h("p", { class: "soft" }, timeOf(event), place && h("br"), place), text && h("p", { class: "event-text" }, text)),
        production && dateChoice(production, event.event));
}

/** Returns the prices that the legend shows: the full price of each category, or the early-bird price in its place.
 * @param {Prices|undefined} prices */
const legendPrices = (prices) =>
    prices?.prices.filter((one) => one.type === offeredType(prices.prices, one.category, null)) ?? [];

/** Returns a note for each early-bird price in the legend, which says how long it lasts. @param {ShopEvent} event */
function limitNotes({ prices, attributes }) {
    const stages = new Map(legendPrices(prices).filter((one) => one.type).map((one) => [one.type, one]));
    return [...stages.values()].map((one) => h("p", { class: "fee-note price-limit" },
        h("strong", null, typeName(one.type)), ` · ${limitNote(one, attributes.zone)}`));
}

/** Returns a note that lists the fees and tells the buyer that the prices include them. Returns null if there are no
 * fees.
 * @param {Prices|undefined} prices */
export function feeNote(prices) {
    const withFees = legendPrices(prices).filter((one) => (one.fees ?? 0) > 0); // `all_in` is the price including fees.
    if (withFees.length === 0) return null;
    const amount = (/** @type {number} */ minor) => money(minor, prices?.currency);
    const items = withFees.map(({ category, price, all_in: total = price, fees = 0, per_order: perOrderFee }) => {
        const breakdown = translate("fees-breakdown", { category: categoryName(category), total: amount(total),
            price: amount(price), fees: amount(fees) });
        const perOrderText = perOrderFee ? ` ${translate("fees-once", { amount: amount(perOrderFee) })}` : null;
        return h("li", null, breakdown, perOrderText);
    });
    // The summary has this fee, because it explains why two tickets cost less than twice the legend's price.
    const [once, ...others] = new Set(withFees.map((one) => one.per_order));
    const onceText = once && others.length === 0 ? `. ${translate("fees-once", { amount: amount(once) })}` : "";
    return h("details", { class: "fee-note" }, h("summary", null, translate("fees-included") + onceText), h("ul", null, items));
}

/** Returns the seat map's legend, which shows the color of each category and its price including fees. If `accessible` is true,
 * it also explains the wheelchair symbol.
 * @param {ShopEvent} event @param {string[]} categories @param {boolean} accessible */
export function legend(event, categories, accessible) {
    const categoryItems = categories.map((category, i) => {
        const price = currentPrice(event.prices, category), note = codeNote(event.prices, category);
        // The style sheet defines eight category colors, c0 to c7.
        return h("li", null, h("i", { class: `swatch c${i % 8}` }), categoryName(category),
            price ? h("strong", null, ` ${money(price, event.prices?.currency)}`) : null, note && ` (${note})`);
    });
    const takenItem = h("li", null, h("i", { class: "swatch taken" }), translate("taken"));
    // U+FE0E makes the browser draw the symbol as text instead of as an emoji.
    const wheelchairItem = accessible
        && h("li", null, h("i", { class: "swatch wheelchair" }, "♿\ufe0e"), translate("accessible"));
    return [h("ul", { class: "legend" }, categoryItems, takenItem, wheelchairItem), ...limitNotes(event),
        feeNote(event.prices)];
}
