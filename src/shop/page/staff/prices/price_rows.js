/* The rows of the price form: ticket types, fees, taxes and promotion codes. Each row directly modifies its entry in
 * the price list's definition. A control's `data-field` is the path that the server names when it rejects the value,
 * such as "fees[1].amount". */
import { fill, h } from "../../shared/dom.js";
import { categoryName, localStart } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import words from "../words/prices.js";

const t = useWords(words);

/** One ticket type, fee, tax or promotion code of a price list. @typedef {Record<string, any>} Entry */
/** The argument of `set-price-list`.
 * @typedef {{ name?: string, currency: string, prices: Record<string, string>, types: Entry[], fees: Entry[], taxes: Entry[],
 *   codes: Entry[], stack_codes?: boolean, full_price_name?: string }} Definition */

/** Returns a control with its label. @param {string} label @param {HTMLElement} control @param {string} [className] */
export const labelled = (label, control, className) =>
    h("div", { class: `cell ${className ?? ""}` }, h("label", null, label, control));

/** Returns a select box. @param {[string, string][]} options Values and their labels. @param {string} value
 * @param {(value: string) => void} onChange */
export function selectBox(options, value, onChange) {
    const select = h("select", { oninput: () => onChange(select.value) },
        options.map(([one, label]) => h("option", { value: one }, label)));
    select.value = value;
    return select;
}

/** Returns a text field that edits `entry[key]`. An empty field deletes the key. `path` identifies the field in the
 * price list, so that an error from the server can be shown at the field. `convert` turns the entered text into the
 * value to store.
 * @param {Entry} entry @param {string} key @param {string} path @param {Record<string, any>} [attributes]
 * @param {(text: string) => any} [convert] */
function textField(entry, key, path, attributes = {}, convert = (text) => text) {
    const input = h("input", { value: Object.hasOwn(entry, key) ? entry[key] : "", autocomplete: "off", "data-field": path,
        ...attributes, oninput: () => {
            if (input.value.trim() === "") delete entry[key];
            else entry[key] = convert(input.value.trim());
        } });
    return input;
}

/** Returns the field for the name of a ticket without a type. @param {Definition} definition */
export const fullPriceName = (definition) => labelled(t("standard-name"),
    textField(definition, "full_price_name", "full_price_name", { placeholder: t("standard") }), "name");

/** Returns a number field for a promotion code's usage limit or a ticket type's quota. Text that is not a number is kept, so
 * that the server rejects it.
 * @param {Entry} entry @param {string} key @param {string} path */
const limitField = (entry, key, path) => textField(entry, key, `${path}.${key}`,
    { inputmode: "numeric", placeholder: t("unlimited") }, (text) => /^\d{1,12}$/.test(text) ? Number(text) : text);

/** Returns a date and time field that edits `entry[key]` in the venue's time zone. The value starts as a Unix time in
 * milliseconds. Editing the field replaces it with a string, which the server parses.
 * @param {Entry} entry @param {string} key @param {string} path */
function timeField(entry, key, path) {
    const time = entry[key];
    // The input needs the format "2031-05-01T19:30". The Swedish locale ("sv") comes closest: "2031-05-01 19:30:00".
    // localStart("") is called only to get the venue's time zone.
    const localTime = typeof time === "number"
        ? new Date(time).toLocaleString("sv", { timeZone: localStart("").zone }) : time ?? "";
    const value = localTime.slice(0, 16).replace(" ", "T"); // Keep the text up to the minutes.
    return textField(entry, key, `${path}.${key}`, { type: "datetime-local", value }, (text) => localStart(text).start);
}

/** @param {string} label @param {boolean} checked @param {(checked: boolean) => void} onChange */
export function checkbox(label, checked, onChange) {
    const box = h("input", { type: "checkbox", checked, oninput: () => onChange(box.checked) });
    return h("label", { class: "choice cell" }, box, label);
}

/** Returns a field for the value of a fee or a discount, and a select box that says whether the value is an amount of
 * money or a percentage.
 * @param {Entry} entry @param {string} path @param {"fee"|"discount"} kind */
function amountOrPercent(entry, path, kind) {
    /** Returns the name of the entry's property that currently holds the value. */
    const valueKey = () => "percent" in entry ? "percent" : "amount";
    const input = h("input", { value: entry[valueKey()], inputmode: "decimal", autocomplete: "off",
        "data-field": `${path}.${valueKey()}`, oninput: () => { entry[valueKey()] = input.value; } });
    // The choices are an amount per ticket, an amount per order, and a percentage.
    const choices = ["ticket", "order", "percent"].map((one) => /** @type {[string, string]} */ ([one, t(`${kind}-${one}`)]));
    const select = selectBox(choices, valueKey() === "percent" ? "percent" : entry.per, (choice) => {
        for (const old of ["amount", "percent", "per"]) delete entry[old];
        Object.assign(entry, choice === "percent" ? { percent: input.value } : { amount: input.value, per: choice });
        input.dataset.field = `${path}.${valueKey()}`;
    });
    return [labelled(t(`${kind}-value`), input, "narrow"), labelled(t(`${kind}-kind`), select)];
}

/** Stores the prices of one row so that they mean what its fields show. The stored price for "default" applies to every
 * category without a price of its own. While there is one, a ticket type therefore lists its empty fields in `except`,
 * and an empty full price stays as an empty text, which cannot be saved.
 * @param {Entry} entry @param {Map<string, string>} texts The text of each category's field. @param {boolean} isType */
function storePrices(entry, texts, isType) {
    const hasDefault = Boolean(texts.get("default")), all = [...texts];
    entry.prices = Object.fromEntries(all.filter(([, text]) => text || hasDefault && !isType));
    const except = hasDefault && isType ? all.filter(([, text]) => !text).map(([category]) => category) : [];
    if (except.length > 0) entry.except = except;
    else delete entry.except;
}

/** Returns a price field for each category. A ticket type that has one price for all categories gets a single field.
 * @param {Entry} entry The price list or one of its ticket types.
 * @param {string} path @param {string[]} categories @param {string} typeName */
export function priceFields(entry, path, categories, typeName) {
    const prices = new Map(/** @type {[string, string][]} */ (Object.entries(entry.prices)));
    /** @type {string[]} */
    const except = entry.except ?? [];
    const isType = path !== "prices";
    const hasSingleField = isType && prices.has("default") && prices.size === 1 && except.length === 0
        && !categories.includes("default");
    const shown = hasSingleField ? ["default"] : [...new Set([...categories, ...prices.keys(), ...except])];
    const texts = new Map(shown.map((category) =>
        [category, except.includes(category) ? "" : prices.get(category) ?? prices.get("default") ?? ""]));
    return shown.map((category) => {
        const label = category === "default" && shown.length === 1 ? t("all-seats") : categoryName(category);
        const input = h("input", { value: texts.get(category), inputmode: "decimal", autocomplete: "off",
            "data-field": `${path}.${category}`, "data-category": category, "aria-label": `${typeName}, ${label}`,
            oninput: () => storePrices(entry, texts.set(category, input.value.trim()), isType) });
        const cell = labelled(label, input, "narrow");
        cell.append(h("span", { class: "help all-in" }));
        return cell;
    });
}

/** Returns a menu for a field that has the ID or the name of another ticket type. Its first choice leaves the field out.
 * @param {Entry} type @param {string} key @param {string} path @param {() => Entry[]} candidates
 * @param {HTMLElement[]} first The choices before the types. */
function otherTypeField(type, key, path, candidates, first) {
    const menu = h("select", { "data-field": `${path}.${key}`, onfocus: listChoices, oninput() {
        if (menu.selectedIndex === 0) delete type[key];
        else type[key] = menu.value;
    } });
    /** The other rows may have been renamed since this one was drawn. */
    function listChoices() {
        const others = candidates().filter((one) => one !== type && one.name);
        fill(menu, first, others.map((one) => h("option", { value: one.type ?? one.name }, one.name)));
        if (key in type) menu.value = type[key];
    }
    listChoices();
    return menu;
}

/** Returns the fields that make a ticket type an early-bird price.
 * @param {Entry} type @param {string} path @param {Entry[]} types All types of the list. */
function limitCells(type, path, types) {
    const instead = otherTypeField(type, "instead_of", path, () => types.filter((one) => !("instead_of" in one)),
        [h("option", null, t("type-additional")), h("option", { value: "" }, t("standard"))]);
    const shared = otherTypeField(type, "quota_of", path, () => types.filter((one) => one.quota),
        [h("option", null, t("type-unshared"))]);
    return h("details", { open: ["to", "quota", "quota_of", "instead_of"].some((key) => key in type) },
        h("summary", null, t("type-limits")),
        h("div", { class: "cells" }, labelled(t("type-to"), timeField(type, "to", path), "time"),
            labelled(t("type-quota"), limitField(type, "quota", path), "name"), labelled(t("type-instead"), instead),
            labelled(t("type-shared"), shared)));
}

/** Returns the form cells for a ticket type: its name, its prices, whether only staff can sell it, and its limits.
 * @param {Entry} type @param {string} path @param {string[]} categories @param {Entry[]} types All types of the list. */
export function typeCells(type, path, categories, types) {
    const prices = priceFields(type, `${path}.prices`, categories, type.name || t("types-one"));
    const name = textField(type, "name", `${path}.name`, { maxlength: 60, placeholder: t("type-example") });
    let reference = type.type ?? type.name; // How other types name this one.
    name.addEventListener("input", () => {
        // A stored type keeps its ID, which its tickets have. The server derives that of a new one from its name.
        const renamed = type.type ?? type.name ?? reference;
        for (const other of types) {
            for (const key of ["instead_of", "quota_of"]) if (reference && other[key] === reference) other[key] = renamed;
        }
        reference = renamed;
        for (const cell of prices) {
            cell.querySelector("input")?.setAttribute("aria-label", `${name.value}, ${cell.querySelector("label")?.textContent}`);
        }
    });
    return [labelled(t("types-one"), name, "name"), ...prices,
        checkbox(t("staff-only"), Boolean(type.staff_only), (checked) => { type.staff_only = checked; }),
        ..."companion" in type ? [checkbox(t("companion"), type.companion, (checked) => { type.companion = checked; })] : [],
        limitCells(type, path, types)];
}

/** Returns the form cells for a fee: its name, its amount or percentage, its channel, and whether it is refundable.
 * @param {Entry} fee @param {string} path */
export const feeCells = (fee, path) => [
    labelled(t("fee-name"), textField(fee, "text", `${path}.text`, { maxlength: 60 }), "name"),
    ...amountOrPercent(fee, path, "fee"),
    labelled(t("fee-channel"), selectBox([["", t("channel-all")], ["online", t("channel-online")],
        ["counter", t("channel-counter")]], fee.channel ?? "", (channel) => { fee.channel = channel || undefined; })),
    checkbox(t("not-refunded"), fee.refundable === false, (checked) => { fee.refundable = !checked; })];

/** Returns the form cells for a tax: its name, its rate and whether the prices include it.
 * @param {Entry} tax @param {string} path */
export const taxCells = (tax, path) => [
    labelled(t("tax-name"), textField(tax, "text", `${path}.text`, { maxlength: 60 }), "name"),
    labelled(t("tax-rate"), textField(tax, "percent", `${path}.percent`, { inputmode: "decimal" }), "narrow"),
    labelled(t("tax-kind"), selectBox([["included", t("tax-included")], ["added", t("tax-added")]],
        tax.included ? "included" : "added", (choice) => { tax.included = choice === "included"; }))];

/** Returns the form cells for a promotion code: the code, its discount, its limits and its period of validity.
 * @param {Entry} code @param {string} path @param {number|undefined} used How often the code has been used. */
export function codeCells(code, path, used) {
    const name = labelled(t("codes-one"), textField(code, "code", `${path}.code`,
        { maxlength: 40, autocapitalize: "characters", spellcheck: "false" }), "name");
    if (used !== undefined) name.append(h("span", { class: "help" }, t("code-used", { count: used })));
    return [name, ...amountOrPercent(code, path, "discount"), labelled(t("code-uses"), limitField(code, "uses", path), "narrow"),
        h("details", { open: ["per_customer", "from", "to"].some((key) => key in code) }, h("summary", null, t("code-more")),
            h("div", { class: "cells" }, labelled(t("code-per-customer"), limitField(code, "per_customer", path), "name"),
                labelled(t("code-from"), timeField(code, "from", path), "time"),
                labelled(t("code-to"), timeField(code, "to", path), "time")))];
}
