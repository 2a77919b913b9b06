/* The tax report: the base and the amount of each tax in a period, with the cancellations apart. */
import { h } from "../../../shared/dom.js";
import { money } from "../../../shared/money.js";
import { runCommand } from "../../data/ask.js";
import { staffLocale, venueZone } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { dataTable, tableRow } from "../../parts/table.js";
import { amountColumn, emptyReport, figureList, filteredReport, periodFields, readWithTotals, saveReport,
    testColumns } from "./report.js";
import words from "../../words/reports.js";
import paymentWords from "../../words/payments.js";

/** A row in the response of the `tax` command.
 * @typedef {{ kind: string, name?: string, percent?: number, currency?: string } & Record<string, any>} TaxRow */

const t = useWords(words), aboutPayments = useWords(paymentWords);

/** Each amount's field, the key of its heading, and the CSS classes of its cells. */
const AMOUNTS = [["sold_base", "sold-base", "number wide"], ["sold_tax", "sold-tax", "number wide"],
    ["cancelled_base", "cancelled-base", "number wide"], ["cancelled_tax", "cancelled-tax", "number wide"],
    ["base", "base", "number"], ["tax", "tax", "number"], ["gross", "gross", "number wide"]];

/** @param {Record<string, string>} filters */
const selection = ({ from, to }) => ({ from, to, zone: venueZone(), by: "currency" });

/** @param {TaxRow} row */
function rowName({ kind, name, percent }) {
    if (kind !== "tax") return t(`tax-${kind}`, { name: name ?? "" });
    if (percent === undefined) return name;
    return `${name} ${(percent / 100).toLocaleString(staffLocale(), { style: "percent", maximumFractionDigits: 3 })}`;
}

/** @param {TaxRow[]} rows The rows of one currency. @param {TaxRow} total */
function currencySection(rows, total) {
    const amountText = (/** @type {number} */ amount) => money(amount, rows[0].currency);
    /** @type {import("../../parts/table.js").Column[]} */
    const columns = [[t("rate")], ...AMOUNTS.map(([, key, className]) => /** @type {[string, string]} */ ([t(key), className]))];
    const body = h("tbody", null, rows.map((row) => tableRow(columns, [h("bdi", null, rowName(row)),
        ...AMOUNTS.map(([name]) => row[name] === undefined ? "–" : amountText(row[name]))])));
    const notes = rows.map((row) => row.kind === "unmarked" ? t("unmarked-note", { name: row.name ?? "" })
        : row.kind === "not_recorded" && t("not-recorded-note", { amount: amountText(row.gross) }));
    const table = dataTable(columns, body, h("caption", { class: "unseen" }, t("title-tax")));
    table.tabIndex = 0; // It can be wider than the page, and the keyboard must be able to scroll it.
    const testGross = total.test_gross ?? 0;
    return h("div", { class: "stack" },
        testGross !== 0 && h("p", { class: "note bad" }, aboutPayments("test-orders", { amount: amountText(testGross) })),
        notes.map((note) => note && h("p", { class: "note" }, note)),
        figureList([["tax", "tax"], ["net-amount", "net"], ["gross", "gross"]]
            .map(([key, name]) => [t(key), amountText(total[name] ?? 0)])),
        table,
        rows.map((row) => row.comp_base !== undefined && h("p", { class: "soft small" },
            t("comp-share", { rate: rowName(row) ?? "", base: amountText(row.comp_base), tax: amountText(row.comp_tax) }))));
}

/** @param {Record<string, string>} filters */
async function load(filters) {
    const { rows, totals } = await readWithTotals("usher:tax", selection(filters));
    if (rows.length === 0) return emptyReport(t("no-entries"));
    return h("div", { class: "stack wide-gap" }, totals.map((total) =>
        currencySection(rows.filter((row) => row.currency === total.currency), total)));
}

/** @param {Record<string, string>} filters */
async function exportCsv(filters) {
    const rows = await runCommand("usher:tax", selection(filters));
    const hasComps = rows.some((/** @type {TaxRow} */ row) => row.comp_base !== undefined);
    await saveReport("tax", [filters.from, filters.to], rows, [[t("rate"), rowName], [t("currency"), (row) => row.currency],
        ...AMOUNTS.map(([name, key]) => amountColumn(t(key), name)), ...testColumns(rows, "test_gross"),
        ...(hasComps ? ["base", "tax"] : []).map((name) => amountColumn(`${t(name)}: ${t("method-comp")}`, `comp_${name}`))]);
}

/** @param {URLSearchParams} query */
export const openTax = (query) => filteredReport(periodFields(query), load, exportCsv);
