/* The fields for the categories of a new hall that a production's price list lacks. */
import { h } from "../../../shared/dom.js";
import { field } from "../../../shared/form.js";
import { panelForm } from "../../counter/fields.js";
import { runCommand } from "../../data/ask.js";
import { categoryName } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { runAction } from "../../parts/problem.js";
import words from "../../words/halls.js";
import priceWords from "../../words/prices.js";

const t = useWords(words), priceText = useWords(priceWords);

/** @param {{ price_list: string, categories: string }} lack The values of the rejection `categories_without_price`.
 * @param {() => Promise<void>} saved */
export async function missingPrices({ price_list: id, categories }, saved) {
    /** @returns {Promise<import("../../prices/price_form.js").PriceList>} */
    const load = () => runCommand("price-list", { id });
    const { definition } = await load(), errorSlot = h("div"), button = h("button", { class: "primary" }, t("save-prices"));
    // A ticket type with a default price needs no other.
    const types = [undefined, ...definition.types.filter((one) => !one.prices.default)];
    const cells = types.flatMap((type) => categories.split(", ").filter((name) => !type?.prices[name]).map((category) =>
        ({ type, category, input: h("input", { inputmode: "decimal", autocomplete: "off", required: !type }) })));
    async function save() {
        const list = (await load()).definition;
        for (const { type, category, input } of cells.filter((one) => one.input.value.trim())) {
            const entry = type ? list.types.find((one) => one.type === type.type) : list;
            if (!entry) continue;
            entry.prices = { ...entry.prices, [category]: input.value.trim() };
            // A default would otherwise offer the type in categories that have not had it.
            const except = Object.keys(list.prices).filter((name) => !(name in entry.prices)
                && !cells.some((one) => one.type === type && one.category === name && one.input.value.trim()));
            if (type && category === "default" && except.length > 0) Object.assign(entry, { except });
        }
        await runCommand("set-price-list", { id, definition: list });
        await saved();
    }
    return panelForm(() => runAction(button, errorSlot, save),
        h("p", { class: "note", role: "status" }, t("needs-prices", { currency: definition.currency })),
        h("div", { class: "form-grid" }, cells.map(({ type, category, input }) =>
            field(`${type?.name ?? priceText("standard")}, ${categoryName(category)}`, input))),
        errorSlot, h("div", { class: "actions" }, button));
}
