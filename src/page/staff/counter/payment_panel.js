/* The payments of one order: what has been paid, what is still due, its ledger entries, and buttons that record a payment or a
 * refund. */
import { fill, h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { runCommand } from "../data/ask.js";
import { shortTime } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { actionButton } from "./fields.js";

/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("./counter.js").Desk} Desk */
/** An entry of the ledger, which records an order's payments and refunds.
 * @typedef {{ kind: string, at: number, amount: number, currency?: string, method?: string, reference?: string,
 *   user?: string, chargeback?: boolean }} LedgerEntry */

const t = useWords("counter");

const SHOWN_KINDS = ["payment", "refund_owed", "refund", "transfer_out", "transfer_in", "refund_withdrawn"];
const TRANSLATED_METHODS = ["cash", "card", "comp", "elsewhere"];

/** Returns a list element for an order's payments and refunds. The element is filled in when the data arrives.
 * @param {Order} order @param {(entries: LedgerEntry[]) => void} loaded */
function ledgerList(order, loaded) {
    const list = h("ul", { class: "small soft", id: "ledger" });
    const methodName = (method = "") => TRANSLATED_METHODS.includes(method) ? t(`ledger-${method}`) : method;
    /** @param {LedgerEntry} entry */
    function listItem(entry) {
        const kind = entry.chargeback ? "chargeback" : entry.kind;
        const summary = t(`ledger-${kind}`, { amount: money(entry.amount, entry.currency ?? null) });
        const userName = entry.user?.replace(/^key:/, ""); // The user name of an API key is "key:NAME".
        const details = [methodName(entry.method), entry.reference, userName, shortTime(entry.at)];
        return h("li", null, summary, ", ", h("bdi", null, details.filter(Boolean).join(", ")));
    }
    void runCommand("usher:ledger", { order: order.order }).then((/** @type {LedgerEntry[]} */ entries) => {
        fill(list, entries.filter((entry) => SHOWN_KINDS.includes(entry.kind)).map(listItem));
        loaded(entries);
    }, () => fill(list, h("li", null, t("ledger-failed"))));
    return list;
}

/** Returns the payment section of an order. Returns null if no money is involved or the server cannot record payments.
 * The section's buttons record a payment or a refund. Each button sends the amount that staff saw, so the server
 * records no more than that amount even if the order has changed in the meantime.
 * @param {Desk} desk @param {Order} order */
export function paymentPanel(desk, order) {
    const { paid = 0, balance = 0, refund_owed: owed = 0, currency } = order, errorSlot = h("div");
    const involvesMoney = paid + balance + owed !== 0 || order.refunds;
    if (!desk.hasLedger || !involvesMoney) return null;
    const due = balance > 0 && (order.status === "held" || order.status === "booked");
    /** Returns a button that records that the balance was paid by `method`, such as "cash". @param {string} method */
    const collectButton = (method) => actionButton({ id: `pay-${method}` }, t(`paid-${method}`), errorSlot,
        async () => {
            const updated = await runCommand("usher:collect", { order: order.order, amount: balance, method });
            return desk.showOrder(updated, t("payment-recorded", { amount: money(balance, currency) }));
        });
    /** @param {string} [method] The default is the method of the payment. */
    async function refund(method) {
        const updated = await runCommand("usher:refund", { order: order.order, amount: owed, method });
        return desk.showOrder(updated, t("refund-recorded", { amount: money(owed, currency) }));
    }
    const amounts = h("p", null, t("paid", { amount: money(paid, currency) }), " ",
        due && h("strong", null, t("balance-due", { amount: money(balance, currency) }), " "),
        owed > 0 && h("strong", null, t("refund-owed", { amount: money(owed, currency) })));
    const payButtons = due && h("div", { class: "line pair" }, collectButton("cash"), collectButton("card"));
    const refundButton = owed > 0 && actionButton({ id: "refund" }, t("mark-refunded"), errorSlot, () => refund());
    /** Offers a refund in cash, because a gift card that can no longer be spent rejects its refund.
     * @param {LedgerEntry[]} entries */
    function offerCash(entries) {
        if (!refundButton || !entries.some((entry) => entry.method === "gift-card")) return;
        refundButton.after(actionButton({ id: "refund-cash" }, t("refunded-cash"), errorSlot, () => refund("cash")));
    }
    return h("div", { class: "stack section", id: "payments" },
        amounts, payButtons, refundButton, errorSlot, ledgerList(order, offerCash));
}
