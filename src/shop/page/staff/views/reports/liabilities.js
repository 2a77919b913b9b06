/* The liabilities: the unspent gift cards and the owed refunds at the end of a day. */
import { h } from "../../../shared/dom.js";
import { money } from "../../../shared/money.js";
import { runCommand } from "../../data/ask.js";
import { formatNumber, venueZone } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { amountColumn, dayField, emptyReport, figureList, filteredReport, saveReport, testColumns, today } from "./report.js";
import words from "../../words/reports.js";
import paymentWords from "../../words/payments.js";

/** A row in the response of the `liabilities` command. @typedef {{ currency?: string } & Record<string, any>} Liabilities */

const t = useWords(words), aboutPayments = useWords(paymentWords);

/** Each amount's field, and the key of its label. */
const AMOUNTS = [["total", "total"], ["gift_cards", "unspent-cards"], ["refunds_owed", "title-refunds"],
    ["expired", "expired-cards"]];

/** @param {string} day @returns {Promise<Liabilities[]>} */
const fetchRows = (day) => runCommand("usher:liabilities", { day, zone: venueZone() });

/** @param {Liabilities} row */
function currencySection(row) {
    const shown = AMOUNTS.filter(([name]) => name !== "expired" || row.expired !== 0);
    return h("div", { class: "stack" },
        row.test_refunds_owed > 0 && h("p", { class: "note bad" },
            aboutPayments("test-takings", { amount: money(row.test_refunds_owed, row.currency) })),
        row.uncertain_cards > 0 && h("p", { class: "note" }, t("uncertain-note", { number: formatNumber(row.uncertain_cards) })),
        figureList(shown.map(([name, key]) => [t(key), money(row[name], row.currency)])));
}

/** @param {Record<string, string>} filters */
async function load({ day }) {
    if (day > today()) return h("p", { class: "note bad", role: "alert" }, t("day-in-future"));
    const rows = await fetchRows(day);
    if (rows.length === 0) return emptyReport(t("no-liabilities"));
    return h("div", { class: "stack wide-gap" }, rows.map(currencySection));
}

/** @param {Record<string, string>} filters */
async function exportCsv({ day }) {
    const rows = await fetchRows(day);
    await saveReport("liabilities", [day], rows, [[t("day"), () => day], [t("currency"), (row) => row.currency],
        ...AMOUNTS.map(([name, key]) => amountColumn(t(key), name)), [t("uncertain-cards"), (row) => row.uncertain_cards ?? 0],
        ...testColumns(rows, "test_refunds_owed", 0)]);
}

/** @param {URLSearchParams} query */
export const openLiabilities = (query) =>
    filteredReport([dayField("day", t("day"), query.get("day") ?? today())], load, exportCsv);
