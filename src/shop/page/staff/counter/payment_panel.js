/* The payments of one order: what has been paid, what is still due, its ledger entries, and buttons that record a payment or a
 * refund. */
import { fill, h } from "../../shared/dom.js";
import { minorUnits, money } from "../../shared/money.js";
import { can } from "../data/access.js";
import { runChecked, runCommand } from "../data/ask.js";
import { startOfToday } from "../data/clock.js";
import { pluginTitle } from "../data/plugin_names.js";
import { countOf, shortTime } from "../data/words.js";
import { shortName } from "../login.js";
import { useWords } from "../parts/assets.js";
import { staffUrl } from "../parts/go.js";
import { confirmDialog, describeError, errorBox } from "../parts/problem.js";
import { actionButton, methodChoice, textField, usualMethod } from "./fields.js";
import { formDialog } from "./form_dialog.js";
import words from "../words/counter.js";

/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("./counter.js").OrderDesk} Desk */
/** An entry of the ledger, which records an order's payments and refunds.
 * @typedef {{ kind: string, at: number, amount: number, currency?: string, method?: string, reference?: string,
 *   user?: string, chargeback?: boolean, sold: number, recorded_at: number,
 *   entry: number, payment?: number, correction?: boolean, mistake?: boolean, undoes?: number,
 *   lines?: { count: number, event: string }[] }} LedgerEntry */
/** What is still owed from one payment.
 * @typedef {{ payment?: number, method?: string, open: number, automatic?: boolean }} OpenRefund */

const t = useWords(words);

const SHOWN_KINDS = ["payment", "refund_owed", "refund", "transfer_out", "transfer_in", "refund_withdrawn"];
const TRANSLATED_METHODS = ["cash", "card", "comp", "elsewhere", "gift-card", "imported"];

export const methodName = (method = "") => TRANSLATED_METHODS.includes(method) ? t(`ledger-${method}`) : pluginTitle(method);

/** Joins the `sale` entries that one change has written in a row. @param {LedgerEntry[]} entries */
function joinSales(entries) {
    /** @type {LedgerEntry[]} */
    const joined = [];
    for (const entry of entries) {
        const last = joined.at(-1);
        if (last?.kind === "sale" && entry.kind === "sale" && last.recorded_at === entry.recorded_at && last.at === entry.at) {
            Object.assign(last, { sold: last.sold + entry.sold, lines: [...last.lines ?? [], ...entry.lines ?? []] });
        } else joined.push({ ...entry });
    }
    return joined;
}

/** Says what an entry changed in the tickets or their price, or returns "". @param {LedgerEntry} entry */
function saleText({ lines = [], sold, currency }) {
    const count = countOf(lines), amount = money(Math.abs(sold), currency);
    if (count !== 0) return t(count > 0 ? "history-booked" : "history-removed", { count: Math.abs(count), amount });
    const difference = sold === 0 ? "" : t(sold > 0 ? "history-up" : "history-down", { amount });
    const hasLeftDate = lines.some(({ event }) => countOf(lines.filter((line) => line.event === event)) < 0);
    if (hasLeftDate) return [t("history-date"), difference].filter(Boolean).join(", ");
    if (difference) return difference;
    return lines.length > 0 ? t("history-changed") : "";
}

/** @param {LedgerEntry} entry @param {LedgerEntry} [next] */
function ledgerWord({ kind, chargeback, correction, mistake, entry, method }, next) {
    if (mistake) return "correction";
    // The first of a correction's two entries takes the wrong one back.
    if (correction && next?.undoes === entry && next.method !== method) return "correction";
    return chargeback ? "chargeback" : kind;
}

/** Returns the entries without those that were mistakes or had the wrong method, and without those that took them back.
 * @param {LedgerEntry[]} entries */
export function withoutCorrected(entries) {
    const wrong = new Set(entries.flatMap(({ correction, payment }) => correction && payment ? [payment] : []));
    const undone = new Set(entries.map(({ correction, undoes }) => correction && undoes));
    return entries.filter(({ kind, correction, mistake, entry, payment, undoes }) =>
        kind === "refund" ? !mistake && !undone.has(entry) && (!correction || undoes) : !wrong.has(payment ?? entry));
}

/** Returns the button that takes back a payment which staff have recorded today, or null unless it is the order's last entry.
 * @param {Desk} desk @param {Order} order @param {LedgerEntry|undefined} last @param {Element} errorSlot */
function takeBackButton(desk, order, last, errorSlot) {
    const isOwn = last?.kind === "payment" && ["cash", "card", "transfer"].includes(last.method ?? "") && !last.reference;
    if (!isOwn || last.at < startOfToday() || order.status !== "booked" || !can("refund")) return null;
    const values = { amount: money(last.amount, last.currency), method: methodName(last.method) };
    return actionButton({ id: "take-back", class: "quiet small" }, t("take-back"), errorSlot, async () => {
        const text = [t("take-back-text"), t("take-back-booked"), t("take-back-sent")].join(" ");
        if (!await confirmDialog(t("take-back-question", values), t("take-back"), { text })) return;
        const after = await runCommand("usher:refund", { order: order.order, payment: last.entry, mistake: true });
        await desk.showOrder(after, t("taken-back", values));
    });
}

/** Returns an order's history, which is filled in when the ledger arrives. @param {Desk} desk @param {Order} order */
export function orderHistory(desk, order) {
    const list = h("ul", { class: "small", id: "ledger" });
    const element = h("div", { class: "stack section history", hidden: true }, h("h3", null, t("history")), list);
    /** @param {LedgerEntry[]} entries */
    function show(entries) {
        const errorSlot = h("div"), button = takeBackButton(desk, order, entries.at(-1), errorSlot);
        fill(list, joinSales(entries).map(listItem));
        if (button) element.append(h("div", { class: "line" }, button), errorSlot);
    }
    /** @param {LedgerEntry} entry @param {number} position @param {LedgerEntry[]} all */
    function listItem(entry, position, all) {
        const { kind, user } = entry, amount = money(entry.amount, entry.currency);
        const payment = SHOWN_KINDS.includes(kind) && [t(`ledger-${ledgerWord(entry, all[position + 1])}`, { amount }),
            methodName(entry.method)].filter(Boolean).join(", ");
        const texts = [saleText(entry), payment].filter(Boolean);
        const who = user?.startsWith("plugin:") ? pluginTitle(user.slice("plugin:".length)) : user && shortName(user);
        return texts.length > 0 && h("li", null, texts.map((text) => h("p", null, text)),
            h("bdi", { class: "soft" }, [shortTime(entry.at), who, entry.reference].filter(Boolean).join(", ")));
    }
    void runCommand("usher:ledger", { order: order.order })
        .then(show, () => fill(list, h("li", null, t("ledger-failed"))))
        .then(() => { element.hidden = !list.hasChildNodes(); });
    return element;
}

/** Shows an order again if its amounts are no longer those on the screen, and throws any other error.
 * @param {Desk} desk @param {Order} order @param {any} error */
async function showNewAmounts(desk, { order }, error) {
    if (error.reason !== "amount_changed") throw error;
    const current = await runCommand("order", { order });
    // A hook can change what a hold costs when it is booked, which only the error says.
    if (current.status === "held" && !current.refund_owed) current.balance = error.json.values.due;
    await desk.showOrder(current, `${t("order")} ${order}:`, describeError(error).text);
}

/** Asks for a part of the balance, and records it. @param {Desk} desk @param {Order} order */
function takeDeposit(desk, { order, balance = 0, currency }) {
    let method = usualMethod();
    const amountOf = (/** @type {string} */ text) => minorUnits(text, currency) ?? 0;
    const field = textField("deposit-amount", t("deposit-amount"), { inputmode: "decimal" }, (text) =>
        amountOf(text) > 0 && amountOf(text) <= balance ? "" : t("deposit-fault", { amount: money(balance, currency) }));
    const methods = methodChoice(t("payment"), ["cash", "card"].map((one) => [one, t(`method-${one}`)]), method,
        (chosen) => { method = chosen; });
    formDialog({ title: t("deposit"), verb: t("deposit-verb"), help: t("deposit-help"), fields: [field, { element: methods }],
        send: () => runCommand("usher:collect", { order, amount: amountOf(field.input.value), of: balance, method }),
        done: (after) => desk.showOrder(after,
            t("payment-recorded", { amount: money(amountOf(field.input.value), currency) })) });
}

/** Returns what is owed from each of an order's payments, with the buttons that record a refund. The element is filled in
 * when the data arrives.
 * @param {Desk} desk @param {Order} order @param {Element} errorSlot */
function openRefunds(desk, order, errorSlot) {
    const element = h("div", { class: "stack" });
    /** @param {OpenRefund} refund @param {number} position */
    function row({ payment, method, open, automatic }, position) {
        const values = { amount: money(open, order.currency), method: methodName(method) };
        /** @param {string} id @param {string} label @param {string} [how] The default is the method of the payment. */
        const button = (id, label, how) => actionButton({ id: position === 0 ? id : `${id}-${position}` }, label, errorSlot,
            () => runChecked("usher:refund", { order: order.order, amount: open, payment, method: how },
                { of: order.refund_owed }).then((updated) => desk.showOrder(updated, t("refund-recorded", values)),
                (error) => showNewAmounts(desk, order, error)));
        // A gift card that can no longer be spent rejects its refund, and the previous system makes none.
        const buttons = h("div", { class: "line pair" }, button("refund", t("mark-refunded")),
            (automatic || method === "gift-card" || method === "imported")
                && button("refund-cash", t("refunded-cash"), "cash"));
        return h("div", { class: "stack" }, automatic
            ? [h("p", null, t("owed-automatic", values)), h("details", null, h("summary", null, t("refund-failed")), buttons)]
            : [method && h("p", null, h("strong", null, t("owed-by-hand", values))), buttons]);
    }
    runCommand("usher:ledger", { order: order.order, owed: true })
        .then((rows) => fill(element, rows.map(row)), (error) => fill(element, errorBox(error)));
    return element;
}

/** @param {string} reference */
const transferLink = (reference) => h("a", { href: `${staffUrl("reports", "transfers")}?${new URLSearchParams({ reference })}` },
    t("awaits-transfer", { reference }));

/** Returns an element that fills itself with a link to the bank transfer that the order awaits. @param {Order} order */
function awaitedTransfer(order) {
    const element = h("p", { hidden: true });
    void runCommand("usher:transfers", { text: order.order }, { retry: false }).then((/** @type {any[]} */ transfers) => {
        const reference = transfers.find(({ status }) => status === "open")?.reference;
        if (!reference) return;
        element.hidden = false;
        fill(element, transferLink(reference));
    }, () => undefined); // The panel works without this line.
    return element;
}

/** Returns an element that fills itself with the order's unpaid invoice on account, and `button`.
 * @param {Order} order @param {Element} button */
function awaitedInvoice(order, button) {
    const element = h("div", { class: "stack", hidden: true });
    void runCommand("usher:invoice-transfers", { text: order.order }, { retry: false }).then(([invoice]) => {
        if (!invoice) return;
        element.hidden = false;
        fill(element, h("p", null, transferLink(invoice.reference)), button);
    }, () => undefined); // The panel works without this line.
    return element;
}

/** Returns an element that fills itself with a button for each payment or refund in cash or by card, which corrects it to
 * the other.
 * @param {Desk} desk @param {Order} order @param {Element} errorSlot */
function methodCorrections(desk, { order, currency, paid = 0, refund_owed: owed = 0 }, errorSlot) {
    const hasMoney = paid + owed > 0;
    const element = h("div", { class: "line", hidden: true });
    void runCommand("usher:ledger", { order }, { retry: false }).then((/** @type {LedgerEntry[]} */ entries) => {
        /** @type {Map<number, { right: string, amount: number }>} */
        const payments = new Map();
        for (const { kind, method, amount, entry, payment = entry } of withoutCorrected(entries)) {
            const sign = { payment: 1, transfer_in: 1, transfer_out: -1 }[kind];
            if (!sign || method !== "cash" && method !== "card") continue;
            payments.set(payment, { right: method === "cash" ? "card" : "cash",
                amount: (payments.get(payment)?.amount ?? 0) + sign * amount });
        }
        /** @param {string} key @param {number} amount @param {object} request */
        const button = (key, amount, request) => actionButton({ class: "quiet small" },
            t(key, { amount: money(amount, currency) }), errorSlot,
            () => runCommand("usher:correct-method", { order, ...request })
                .then((after) => desk.showOrder(after, t("method-corrected"))));
        const refunds = withoutCorrected(entries).filter(({ kind, method, chargeback, at }) =>
            kind === "refund" && !chargeback && (method === "cash" || method === "card") && at >= startOfToday());
        fill(element, hasMoney && [...payments].map(([payment, { right, amount }]) =>
            amount > 0 && button(`correct-to-${right}`, amount, { right, payment })),
        refunds.map(({ entry, method, amount }) => {
            const right = method === "cash" ? "card" : "cash";
            return button(`correct-refund-to-${right}`, amount, { right, refund: entry });
        }));
        element.hidden = !element.hasChildNodes();
    }, () => undefined); // The panel works without these buttons.
    return element;
}

/** Returns the payment section of an order. Returns null if no money is involved or the server cannot record payments.
 * The section's buttons record a payment or a refund. Each button sends the amount that staff saw, so the server
 * records nothing if the order has changed in the meantime.
 * @param {Desk} desk @param {Order} order */
export function paymentPanel(desk, order) {
    const { paid = 0, balance = 0, refund_owed: owed = 0, currency } = order, errorSlot = h("div");
    const involvesMoney = paid || balance || owed || order.refunds;
    if (!involvesMoney) return null;
    const due = balance > 0 && (order.status === "held" || order.status === "booked");
    /** Returns a button that records that the balance was paid by `method`, such as "cash". @param {string} method */
    const collectButton = (method) => actionButton({ id: `pay-${method}`, class: method === usualMethod() && "primary" },
        t(`paid-${method}`), errorSlot, () => runCommand("usher:collect", { order: order.order, amount: balance, method })
            .then((updated) => desk.showOrder(updated, t("payment-recorded", { amount: money(balance, currency) })),
                (error) => showNewAmounts(desk, order, error)));
    const kept = order.status === "booked" ? paid + balance - Math.max(order.price, 0) : 0;
    const amounts = h("p", null, t("paid", { amount: money(paid, currency) }), " ",
        kept > 0 && t("kept-besides", { amount: money(kept, currency) }), " ",
        due && h("strong", { class: "below difference-due" }, t("balance-due", { amount: money(balance, currency) }), " "),
        owed > 0 && t("refund-owed", { amount: money(owed, currency) }));
    const payButtons = due && h("div", { class: "line pair" }, collectButton("cash"), collectButton("card"),
        h("button", { id: "deposit", onclick: () => takeDeposit(desk, order) }, t("deposit")));
    return h("div", { class: "stack section", id: "payments" },
        amounts, payButtons, due && awaitedTransfer(order), due && awaitedInvoice(order, collectButton("transfer")),
        owed > 0 && openRefunds(desk, order, errorSlot),
        can("correct-method") && methodCorrections(desk, order, errorSlot), errorSlot);
}
