/* The journal: each line that was charged or credited in a period, and each payment and refund. */
import { h } from "../../../shared/dom.js";
import { money } from "../../../shared/money.js";
import { fetchEvents, runCommand } from "../../data/ask.js";
import { download } from "../../data/csv.js";
import { dateAndTime, startOf, titleOf, venueZone } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { staffUrl } from "../../parts/go.js";
import { tableRow } from "../../parts/table.js";
import { emptyReport, filteredReport, pagedTable, periodFields, readPage } from "./report.js";
import { methodName } from "./till.js";
import words from "../../words/reports.js";

/** A row in the response of the `journal` command.
 * @typedef {{ kind: string, at: number, order: string, currency?: string } & Record<string, any>} JournalRow */

const t = useWords(words);

/** @param {Record<string, string>} filters */
const selection = ({ from, to }) => ({ from, to, zone: venueZone() });

/** @param {JournalRow} row */
function description(row) {
    const text = row.text === "adjustment" || row.text === "retained" || "correction" in row ? t(`line-${row.text}`) : row.text;
    const details = [row.method && methodName(row.method), Math.abs(row.count) > 1 && `${Math.abs(row.count)} ×`, text,
        row.date ?? row.event, row.seat, row.test && t("test-mode")].filter(Boolean).join(" · ");
    return [row.credit ? t("line-credit", { kind: t(`line-${row.kind}`) }) : t(`line-${row.kind}`),
        h("small", { class: "below" }, h("bdi", null, details))];
}

/** @param {Record<string, string>} filters */
async function load(filters) {
    /** @param {string|undefined} after */
    async function read(after) {
        const found = await readPage("usher:journal", selection(filters), after);
        const events = await fetchEvents(found.rows.map((row) => row.event));
        for (const row of found.rows) {
            const event = events.get(row.event); // One that was removed keeps its ID.
            row.date = event && [titleOf(event), dateAndTime(startOf(event))].filter(Boolean).join(", ");
        }
        return found;
    }
    const page = await read(undefined);
    if (page.rows.length === 0) return emptyReport(t("no-entries"));
    /** @type {import("../../parts/table.js").Column[]} */
    const columns = [[t("what")], [t("when"), "wide"], [t("net-amount"), "number wide"], [t("tax"), "number wide"],
        [t("gross"), "number"], [t("received"), "number"]];
    /** @param {JournalRow} row */
    const render = (row) => tableRow(columns, [description(row),
        [dateAndTime(row.at), h("small", { class: "below" }, h("a", { href: staffUrl("orders", row.order) }, row.order))],
        ...[row.net, row.tax, row.gross, row.received].map((amount) => amount === undefined ? "" : money(amount, row.currency))]);
    return pagedTable("journal", columns, page, read, render);
}

/** Downloads the server's file, whose fixed columns suit an accounting program. @param {Record<string, string>} filters */
async function exportCsv(filters) {
    let part = await runCommand("usher:journal-csv", selection(filters));
    let text = part.lines.join("");
    while (part.after) {
        part = await runCommand("usher:journal-csv", { ...selection(filters), after: part.after });
        text += part.lines.join("");
    }
    await download(`${t("file-journal")}-${filters.from}-${filters.to}.csv`, text);
}

/** @param {URLSearchParams} query */
export const openJournal = (query) => filteredReport(periodFields(query), load, exportCsv);
