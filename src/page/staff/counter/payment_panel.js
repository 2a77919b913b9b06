/* The payments of one order: what has been paid, what is still due, its ledger entries, and buttons that record a payment or a
 * refund. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { runCommand } from "../data/ask.js";
import { shortTime } from "../data/words.js";
import { runAction } from "../parts/problem.js";

/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {{ kind: string, at: number, amount: number, currency?: string, method?: string, reference?: string,
 *   user?: string }} LedgerEntry */

/** @type {Record<string, string>} */
const KIND_NAMES = { payment: "Payment", refund_owed: "Refund owed", refund: "Refund", transfer_out: "Moved to another order",
    transfer_in: "Moved from another order" };

/** Returns the list of an order's payments and refunds, which is filled in once it has loaded. @param {Order} order */
function ledgerList(order) {
    const list = h("ul", { class: "small soft", id: "ledger" });
    void runCommand("usher:ledger", { order: order.order }).then((/** @type {LedgerEntry[]} */ entries) => {
        fill(list, entries.filter((entry) => entry.kind in KIND_NAMES).map((entry) => h("li", null,
            `${KIND_NAMES[entry.kind]}: ${money(entry.amount, entry.currency ?? null)}, `,
            h("bdi", null, [entry.method, entry.reference, entry.user, shortTime(entry.at)].filter(Boolean).join(", ")))));
    }, () => fill(list, h("li", null, "The payments could not be loaded.")));
    return list;
}

/** Returns the payment section of an order, or null if no money is involved.
 * @param {Order} order @param {(order: Order, text: string) => Promise<void>} show Shows the order after a change. */
export function paymentPanel(order, show) {
    const { paid = 0, balance = 0, refund_owed: owed = 0, currency } = order;
    if (order.status === "held" ? paid + owed === 0 : paid + balance + owed === 0 && !order.refunds) return null;
    const errorSlot = h("div");
    /** Returns a button that records a payment or a refund. Its request includes the amount shown on the screen, so
     * that it never records more than staff have handled.
     * @param {"pay"|"refund"} command @param {string} label @param {number} amount @param {string} [method] */
    function button(command, label, amount, method) {
        const element = h("button", { id: method ? `${command}-${method}` : command }, label);
        element.onclick = () => runAction(element, errorSlot, async () => show(
            await runCommand(`usher:${command}`, { order: order.order, amount, method }),
            `${command === "pay" ? "Payment" : "Refund"} of ${money(amount, currency)} recorded`));
        return element;
    }
    const due = order.status === "booked" && balance > 0;
    return h("div", { class: "stack", id: "payments" },
        h("p", null, `Paid: ${money(paid, currency)}. `,
            balance > 0 && h("strong", null, `Balance due: ${money(balance, currency)}. `),
            owed > 0 && h("strong", null, `Refund owed: ${money(owed, currency)}.`)),
        due && h("div", { class: "line pair" }, button("pay", "Paid in cash", balance, "cash"),
            button("pay", "Paid by card", balance, "card")),
        owed > 0 && button("refund", "Mark as refunded", owed), errorSlot, ledgerList(order));
}
