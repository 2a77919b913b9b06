/* Shows an order's receipt: its total, followed by the ticket lines and fees that the server calculated. */
import { h } from "../shared/dom.js";
import { joinCharges, lineText } from "../shared/line_text.js";
import { money } from "../shared/money.js";
import { translate } from "../shared/text.js";
import { categoryName, typeName } from "./what.js";

/** Returns the label of a receipt line, such as "2 × Stalls, Student" or "Booking fee".
 * @param {import("./what.js").Line} line */
function lineLabel(line) {
    if (line.text) return lineText(line); // Ticket lines have no `text`.
    const names = [categoryName(line.category ?? ""), line.type && typeName(line.type)].filter(Boolean);
    return `${line.count} × ${names.join(", ")}`;
}

/** Merges the lines of tickets that differ only in their date. Such a line shows the price of one ticket.
 * @param {import("./what.js").Line[]} lines */
function acrossDates(lines) {
    /** @type {Map<string|number, import("./what.js").Line & { isMerged?: boolean }>} */
    const merged = new Map();
    lines.forEach((line, i) => {
        const key = line.text ? i : JSON.stringify([line.category, line.type, line.price]), same = merged.get(key);
        merged.set(key, same ? { ...line, count: (same.count ?? 0) + (line.count ?? 0), isMerged: true } : line);
    });
    return [...merged.values()];
}

/** Returns the receipt of an order. It shows the total, then the tickets and fees, and finally the amounts that the
 * prices already include, such as VAT. If the order costs nothing, the receipt only says that it is free of charge.
 * The last rows say which fees stayed from a cancellation, what a gift card has paid, and what is left.
 * @param {import("./what.js").Order} order
 * @param {string} [totalKey] The translation key and the class of the first row.
 * @param {(lines: import("./what.js").Line[]) => import("./what.js").Line[]} [shown] Replaces the tickets and fees. */
export function receipt(order, totalKey = "total", shown = (lines) => lines) {
    const lines = joinCharges(order.lines), free = order.price === 0 && lines.every((line) => line.total === 0);
    /** Returns one row of the receipt. The row shows the line's label and `amountText`.
     * @param {import("./what.js").Line} line @param {string} amountText @param {string} [className] */
    const row = (line, amountText, className) =>
        h("div", { class: className }, h("dt", null, lineLabel(line)), h("dd", null, amountText));
    /** @param {string} key @param {number} amount */
    const paymentRow = (key, amount) =>
        h("div", { class: "payment" }, h("dt", null, translate(key)), h("dd", null, money(amount, order.currency)));
    const { gift_card_paid: byCard = 0, fees_kept: kept = 0, paid = 0, balance = 0 } = order;
    return h("dl", { class: "receipt" },
        h("div", { class: totalKey }, h("dt", null, translate(totalKey)), h("dd", null,
            free ? translate("free-of-charge") : money(order.price, order.currency))),
        // The tickets and fees.
        !free && acrossDates(shown(lines)).filter((line) => line.included === undefined)
            .map((line) => row(line, line.isMerged ? translate("amount-each", { price: money(line.price ?? 0, order.currency) })
                : money(line.total, order.currency))),
        // The amounts that the prices already include.
        !free && lines.map((line) => line.included !== undefined
            && row(line, translate("amount-included", { price: money(line.included, order.currency) }), "included")),
        kept > 0 && paymentRow("fees-kept", kept),
        byCard > 0 && paymentRow("gift-card-paid", byCard),
        paid > 0 && (balance > 0 || order.status === "held") && paymentRow("left-to-pay", balance));
}
