/* Shows an order's receipt: its total, followed by the ticket lines and fees that the server calculated. */
import { h } from "../shared/dom.js";
import { money } from "../shared/money.js";
import { translate } from "../shared/text.js";
import { categoryName, typeName } from "./what.js";

/** Returns the label of a receipt line, such as "2 × Stalls, Student" or "Booking fee".
 * @param {import("./what.js").Line} line */
function lineLabel(line) {
    // Ticket lines have no `text`. Other lines, such as fees, use `text` as their label. The server uses the text
    // "adjustment" for any part of the price that the other lines do not account for.
    if (line.text) return line.text === "adjustment" ? translate("adjustment") : line.text;
    const names = [categoryName(line.category ?? ""), line.type && typeName(line.type)].filter(Boolean);
    return `${line.count} × ${names.join(", ")}`;
}

/** Returns the receipt of an order. It shows the total, then the tickets and fees, and finally the amounts that the
 * prices already include, such as VAT. If the order costs nothing, the receipt only says that it is free of charge.
 * @param {import("./what.js").Order} order */
export function receipt(order) {
    const free = order.price === 0 && order.lines.every((line) => line.total === 0);
    /** Returns one row of the receipt. The row shows the line's label and `amountText`.
     * @param {import("./what.js").Line} line @param {string} amountText @param {string} [className] */
    const row = (line, amountText, className) =>
        h("div", { class: className }, h("dt", null, lineLabel(line)), h("dd", null, amountText));
    return h("dl", { class: "receipt" },
        h("div", { class: "total" }, h("dt", null, translate("total")), h("dd", null,
            free ? translate("free-of-charge") : money(order.price, order.currency))),
        // The tickets and fees.
        !free && order.lines.filter((line) => line.included === undefined)
            .map((line) => row(line, money(line.total, order.currency))),
        // The amounts that the prices already include.
        !free && order.lines.map((line) => line.included !== undefined
            && row(line, translate("amount-included", { price: money(line.included, order.currency) }), "included")));
}
