/* Names the lines of an order's bill that are not tickets. */
import { locale, translate } from "./text.js";

/** The texts that the server uses as tokens, and the names that a new price list proposes. Any other text is the venue's own. */
const TOKENS = ["adjustment", "retained", "Booking fee", "VAT", "Free ticket", "Cancellation fee", "Change fee",
    "Non-refundable difference"];

/** Returns the label of a fee, discount, tax or item, such as "Booking fee" or "2 × Programme".
 * @param {{ text?: string, item?: string, count?: number, rate?: number }} line */
export function lineText({ text = "", item, count, rate }) {
    if (item) return `${count} × ${text}`;
    const name = TOKENS.includes(text) ? translate(`line-${text.toLowerCase().replaceAll(" ", "-")}`) : text;
    return rate ? `${name} ${(rate / 100000).toLocaleString(locale(), { style: "percent", maximumFractionDigits: 3 })}` : name;
}

/** Adds up the charges that would have the same label, such as the tax of the tickets and that of the items. The sum takes the
 * place of the last one.
 * @template {{ text?: string, item?: string, rate?: number, count?: number, price?: number, total: number, included?: number }} T
 * @param {T[]} lines @returns {T[]} */
export function joinCharges(lines) {
    /** @type {Map<string|number, T>} */
    const joined = new Map();
    lines.forEach((line, i) => {
        const { text, item, rate, included } = line;
        const key = text && !item ? JSON.stringify([text, rate, included === undefined, line.total < 0]) : i;
        const same = joined.get(key), total = line.total + (same?.total ?? 0);
        joined.delete(key);
        joined.set(key, !same ? line : { ...line, count: 1, price: total, total,
            ...included !== undefined && { included: included + (same.included ?? 0) } });
    });
    return [...joined.values()];
}
