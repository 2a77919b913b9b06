/* The bank transfers that are awaited, with a search and a dialog that records one by hand. */
import { announce, fill, h } from "../../../shared/dom.js";
import { minorUnits, money } from "../../../shared/money.js";
import { panelForm } from "../../counter/fields.js";
import { fetchAll, runCommand } from "../../data/ask.js";
import { dateAndTime } from "../../data/words.js";
import { useStyles, useWords } from "../../parts/assets.js";
import { staffUrl } from "../../parts/go.js";
import { runAction } from "../../parts/problem.js";
import { dataTable, tableRow } from "../../parts/table.js";
import { outcomeOf, statementImport } from "./statement.js";
import words from "../../words/transfers.js";

/** A row of the command `transfers`, or of `invoice-transfers`, which has no `status`.
 * @typedef {{ reference: string, status?: string, orders: string[], name?: string, due: number, currency: string,
 *   expires_at?: number, due_at?: number, lapsed?: boolean, instalments: { amount: number, at: number }[] }} Transfer */

const t = useWords(words);
useStyles("transfers");

const ROWS_MAX = 500;

/** @param {Transfer} transfer */
const receipts = ({ instalments, currency }) => instalments.map(({ amount, at }) =>
    h("small", { class: "below" }, t("received", { amount: money(amount, currency), time: dateAndTime(at) })));

/** @param {Transfer} transfer */
function deadlineOf({ status, due, expires_at: expiresAt = 0, due_at: dueAt }) {
    if (!status) return due === 0 ? t("is-closed") : dueAt ? dateAndTime(dueAt - 1) : "";
    return status === "open" ? dateAndTime(expiresAt) : t(status === "paid" ? "is-paid" : "is-closed");
}

/** Returns the invoices that a text names, or else the unpaid ones whose number or name contains it.
 * @param {string} text @returns {Promise<Transfer[]>} */
async function findInvoices(text) {
    const ask = (/** @type {object} */ values) => fetchAll("usher:invoice-transfers", values, ROWS_MAX);
    const named = text ? await ask({ text }) : [];
    return named.length > 0 ? named : (await ask({})).filter((/** @type {Transfer} */ { reference, name = "" }) =>
        `${reference} ${name}`.toLowerCase().includes(text.toLowerCase()));
}

/** Asks for the amount, and records it. Resolves to the outcome, or to "" if the user backs out.
 * @param {Transfer} transfer @returns {Promise<string>} */
function recordDialog(transfer) {
    const { reference, currency, instalments } = transfer, errorSlot = h("div");
    const amount = h("input", { inputmode: "decimal", autocomplete: "off", required: true });
    const save = h("button", { class: "primary" }, t("record"));
    const form = panelForm(() => runAction(save, errorSlot, async () => {
        if (!amount.reportValidity()) return;
        if (!another.checked && instalments.some((one) => one.amount === minorUnits(amount.value, currency))) {
            fill(errorSlot, h("p", { class: "note bad", role: "alert" }, t("is-repeat")));
            return;
        }
        // Without an ID, the server rejects an amount that a colleague or an import has recorded in the meantime.
        const id = another.checked ? `counter/${instalments.length + 1}` : undefined;
        dialog.close(outcomeOf(await runCommand("usher:transfer-received", { reference, amount: amount.value, id })));
    }).then(() => dialog.open && amount.focus()));
    const another = h("input", { type: "checkbox" });
    fill(form, h("h2", { id: "transfer-heading" }, h("bdi", null, transfer.name ?? reference)),
        h("p", null, transfer.lapsed ? t("lapsed") : t("still-due", { amount: money(transfer.due, currency) }),
            receipts(transfer)),
        h("label", null, t("amount-received", { currency }), amount),
        instalments.length > 0 && h("label", { class: "choice" }, another, t("is-another")), errorSlot,
        h("div", { class: "line end" }, h("button", { type: "button", onclick: () => dialog.close("") }, t("cancel")), save));
    const dialog = h("dialog", { "aria-labelledby": "transfer-heading" }, form);
    document.body.append(dialog);
    dialog.showModal();
    return new Promise((resolve) => {
        dialog.onclose = () => {
            dialog.remove();
            resolve(dialog.returnValue);
        };
    });
}

/** @param {URLSearchParams} query Its `reference` fills the search. */
export async function openTransfers(query) {
    /** @type {import("../../parts/table.js").Column[]} */
    const columns = [[t("buyer")], [t("deadline"), "wide"], [t("due"), "number"], ["", "number no-print"]];
    const search = h("input", { type: "search", maxlength: 160, autocomplete: "off", value: query.get("reference") ?? "" });
    const list = h("div", { class: "stack", id: "transfers" }), result = h("div");

    /** @param {Transfer} transfer */
    async function record(transfer) {
        const outcome = await recordDialog(transfer);
        if (!outcome) return;
        await refresh();
        fill(result, h("p", { class: "note" }, outcome));
        announce(outcome);
        search.focus();
    }
    /** @param {Transfer} transfer */
    const rowOf = (transfer) => tableRow(columns, [
        [h("a", { href: staffUrl("orders", transfer.orders[0]) }, h("bdi", null, transfer.name ?? transfer.orders[0])),
            h("small", { class: "below" }, transfer.reference), ...receipts(transfer)],
        deadlineOf(transfer),
        transfer.lapsed ? "" : money(transfer.due, transfer.currency),
        h("button", { "aria-label": `${t("record")}: ${transfer.reference}`,
            onclick: () => runAction(null, result, () => record(transfer)) }, t("record"))]);
    async function refresh() {
        const text = search.value.trim();
        const found = (await Promise.all([fetchAll("usher:transfers", { text: text || undefined }, ROWS_MAX),
            findInvoices(text)])).flat();
        fill(list, found.length > 0 ? dataTable(columns, h("tbody", null, found.map(rowOf)))
            : h("p", { class: "soft", role: "status" }, t(text ? "none-found" : "none-awaited")),
        found.length >= ROWS_MAX && h("p", { class: "soft" }, t("has-more")));
    }
    const [statement] = await Promise.all([statementImport(refresh), refresh()]);
    return h("div", { class: "stack transfers" }, statement, h("h2", null, t("awaited")),
        panelForm(() => runAction(null, result, refresh), h("div", { class: "filters no-print" },
            h("label", null, t("search-label"), search), h("button", null, t("find")))), result, list);
}
