/* The tickets of an event's standing areas: each area with what is left in it, and a stepper for each ticket type. */
import { h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { translate } from "../../shared/text.js";
import { areaName, codeNote, isCompanion, limitNote, priceOf, typeName, typesOf } from "../what.js";
import { isSamePlace } from "./basket.js";
import { stepper } from "./finder.js";

/** @typedef {import("./basket.js").Place} Place */
/** @typedef {{ area: string, category: string }} Area */
/** @typedef {{ prices: import("../what.js").Prices|undefined, onChange(tickets: Place): void }} Options */

/** @param {Options["prices"]} prices @param {string} category @param {string|null} type */
const entryOf = (prices, category, type) => prices?.prices.find((one) => one.category === category && one.type === type);

/** Returns the ticket types of an area. Those for wheelchair spaces and their companions need a seat. An early-bird
 * price comes before the one that it takes the place of.
 * @param {Options["prices"]} prices @param {string} category */
function offeredTypes(prices, category) {
    const types = typesOf(prices, category).filter((type) => type !== "wheelchair" && !isCompanion(prices, type));
    const stagesOf = (/** @type {string|null} */ type) =>
        types.filter((other) => entryOf(prices, category, other)?.instead_of === (type ?? ""));
    return types.length > 0 ? [...new Set([null, ...types].flatMap((type) => [...stagesOf(type), type]))]
        .filter((type) => types.includes(type)) : [null];
}

/** Returns a ticket's price, and what limits it. @param {Options["prices"]} prices @param {string} category
 * @param {string|null} type */
function priceText(prices, category, type) {
    const price = priceOf(prices, category, type);
    if (price === undefined) return type ? translate("price-gone") : "";
    return [price ? money(price, prices?.currency) : translate("free-of-charge"), limitNote(entryOf(prices, category, type))]
        .filter(Boolean).join(", ");
}

/** @param {Area} area @param {Options} options */
function areaGroup({ area, category }, { prices, onChange }) {
    const types = offeredTypes(prices, category), left = h("span", { class: "soft small" });
    const rows = types.map((type) => {
        const place = { seat: area, ...type && { type } };
        const name = type || types.length > 1 ? typeName(type) : translate("tickets");
        return { place, type, ...stepper(name, priceText(prices, category, type), 0, (count) => onChange({ ...place, count })) };
    });
    const element = h("fieldset", { class: "area-tickets", "data-area": area },
        h("legend", null, h("strong", null, areaName(area)), " ", left),
        h("div", { class: "steppers" }, rows.map((row) => row.element)));
    return { element,
        /** @param {Place[]} selection @param {Map<string, number>} freeByArea @param {boolean} isOpen */
        update(selection, freeByArea, isOpen) {
            const free = freeByArea.get(area) ?? 0;
            left.textContent = [codeNote(prices, category),
                isOpen && translate(free > 0 ? "places-left" : "sold-out", { count: free })].filter(Boolean).join(" · ");
            // A buyer who gives back the last tickets keeps the focus until the node reports them as free.
            const isInUse = selection.some(({ seat }) => seat === area) || element.contains(document.activeElement);
            element.disabled = !isOpen || (free <= 0 && !isInUse);
            for (const row of rows) {
                row.set(selection.find((one) => isSamePlace(one, { ...row.place, count: 1 }))?.count ?? 0);
                row.element.querySelector("small")?.replaceChildren(priceText(prices, category, row.type));
            }
        } };
}

/** Creates the list. `onChange` receives an area and a ticket type with the wanted count, which may be 0.
 * @param {string} title @param {Area[]} areas @param {Options} options */
export function createTicketList(title, areas, options) {
    const groups = areas.map((area) => areaGroup(area, options));
    return {
        element: h("section", { class: "areas stack", "aria-labelledby": "areas" },
            h("h2", { id: "areas" }, title), groups.map((group) => group.element)),
        /** @type {ReturnType<typeof areaGroup>["update"]} */
        update(...state) { for (const group of groups) group.update(...state); },
    };
}
