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
 *   user?: string }} LedgerEntry */

const t = useWords("counter");

const SHOWN_KINDS = ["payment", "refund_owed", "refund", "transfer_out", "transfer_in", "refund_withdrawn"];
const TRANSLATED_METHODS = ["cash", "card", "comp", "elsewhere"];

/** Returns a list element for an order's payments and refunds. The element is filled in when the data arrives.
 * @param {Order} order */
function ledgerList(order) {
    const list = h("ul", { class: "small soft", id: "ledger" });
    const methodName = (method = "") => TRANSLATED_METHODS.includes(method) ? t(`ledger-${method}`) : method;
    void runCommand("usher:ledger", { order: order.order }).then((/** @type {LedgerEntry[]} */ entries) => {
        fill(list, entries.filter((entry) => SHOWN_KINDS.includes(entry.kind)).map((entry) => h("li", null,
            t(`ledger-${entry.kind}`, { amount: money(entry.amount, entry.currency ?? null) }), ", ", h("bdi", null,
                [methodName(entry.method), entry.reference, entry.user?.replace(/^key:/, ""), shortTime(entry.at)]
                    .filter(Boolean).join(", ")))));
    }, () => fill(list, h("li", null, t("ledger-failed"))));
    return list;
}

/** Returns the payment section of an order, or null if no money is involved. When staff press one of its buttons, the
 * request includes the displayed amount, so that the node never records more than staff have collected or refunded.
 * @param {Desk} desk @param {Order} order */
export function paymentPanel(desk, order) {
    const { paid = 0, balance = 0, refund_owed: owed = 0, currency } = order, errorSlot = h("div");
    const involvesMoney = paid + balance + owed !== 0 || order.refunds;
    if (!desk.hasLedger || !involvesMoney) return null;
    const due = balance > 0 && (order.status === "held" || order.status === "booked");
    /** Returns a button that records that the balance was paid by `method`, such as "cash". @param {string} method */
    const collect = (method) => actionButton({ id: `pay-${method}` }, t(`paid-${method}`), errorSlot, async () => desk.showOrder(
        await runCommand("usher:collect", { order: order.order, amount: balance, method }),
        t("payment-recorded", { amount: money(balance, currency) })));
    const refund = async () => desk.showOrder(await runCommand("usher:refund", { order: order.order, amount: owed }),
        t("refund-recorded", { amount: money(owed, currency) }));
    return h("div", { class: "stack section", id: "payments" },
        h("p", null, t("paid", { amount: money(paid, currency) }), " ",
            due && h("strong", null, t("balance-due", { amount: money(balance, currency) }), " "),
            owed > 0 && h("strong", null, t("refund-owed", { amount: money(owed, currency) }))),
        due && h("div", { class: "line pair" }, collect("cash"), collect("card")),
        owed > 0 && actionButton({ id: "refund" }, t("mark-refunded"), errorSlot, refund), errorSlot, ledgerList(order));
}
