/* The printable receipt of an order: what it costs now, its taxes, and what has been paid. */
import { request } from "../../shared/api.js";
import { h } from "../../shared/dom.js";
import { lineText } from "../../shared/line_text.js";
import { money } from "../../shared/money.js";
import { methodName, withoutCorrected } from "../counter/payment_panel.js";
import { ticketLabel } from "../counter/quote.js";
import { fetchEvents, runCommand } from "../data/ask.js";
import { contactOf } from "../data/contacts.js";
import { dateAndTime, format, startOf, statusName, titleOf } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { staffUrl } from "../parts/go.js";
import { fetchBill, fetchPrices, paperView, taxName } from "../parts/paper.js";
import words from "../words/paper.js";

/** @typedef {import("../parts/paper.js").ReceiptRow} ReceiptRow */

const t = useWords(words);

/** The ledger's entries that move money, and their signs. @type {Record<string, number>} */
const SIGNS = { payment: 1, refund: -1, transfer_in: 1, transfer_out: -1 };

/** Returns the venue's name and address. A server without a shop has neither.
 * @returns {Promise<{ name?: string, address?: string }>} */
const fetchVenue = () => request("GET", "/shop/settings").catch((problem) => {
    if (problem.code !== "NOTFOUND") throw problem;
    return {};
});

/** @param {string} id The order's ID. @param {string} venue */
export async function receiptOf(id, venue) {
    const [order, bill, ledger, { name, address }] = await Promise.all([runCommand("order", { order: id }), fetchBill(id),
        runCommand("usher:ledger", { order: id }), fetchVenue()]);
    const lines = bill.receipt, events = await fetchEvents(lines.map((line) => line.event));
    const [first] = events.keys();
    const prices = first ? await fetchPrices(first) : null;
    /** @param {string} label @param {number} amount @param {string} [detail] @param {string} [className] */
    const row = (label, amount, detail, className) => h("tr", { class: className },
        h("th", { scope: "row" }, h("bdi", null, label), detail && h("small", null, detail)),
        h("td", { class: "number" }, money(amount, order.currency)));
    /** @param {ReceiptRow} line */
    function lineRow(line) {
        if (line.kind !== "ticket") return row(lineText(line.kind === "item" ? line : { text: line.text }), line.gross);
        const event = events.get(line.event ?? "");
        return row(`${line.count} × ${event ? titleOf(event) : t("ticket")}`, line.gross,
            [event && dateAndTime(startOf(event)), ticketLabel(line, prices)].filter(Boolean).join(" · "));
    }
    const when = (/** @type {number} */ at) => format(at, { dateStyle: "medium", timeStyle: "short" });
    const payments = withoutCorrected(ledger).filter(({ kind }) => SIGNS[kind])
        .map(({ kind, method, amount, at }) => row(t(kind, { method: methodName(method) }), SIGNS[kind] * amount, when(at)));
    const table = h("table", null,
        h("tbody", null, lines.map(lineRow), row(t("total"), bill.gross, undefined, "total")),
        h("tbody", null, bill.taxes.map((tax) => row(t("tax-included", { tax: taxName(tax) }), tax.amount,
            t("tax-base", { amount: money(tax.base, order.currency) })))),
        h("tbody", null, payments, order.balance > 0 && row(t("due"), order.balance, undefined, "total"),
            order.refund_owed > 0 && row(t("owed"), order.refund_owed, undefined, "total")));
    return h("article", { class: "paper-receipt" },
        h("h2", null, name ?? venue), address && h("p", null, address),
        h("p", null, t("receipt-for", { order: order.order }), order.status !== "booked" && ` (${statusName(order.status)})`,
            h("br"), when(Date.now()), h("br"), h("bdi", null, contactOf(order).name)), table);
}

/** @param {import("../staff.js").Context} context */
export async function open({ params: [id], venue }) {
    return paperView(t("receipt"), staffUrl("orders", id), await receiptOf(id, venue));
}
