/* The sales report: the tickets sold in a period, as a chart over time and as a table that is grouped, for example, by
 * production. */
import { h } from "../../../shared/dom.js";
import { money } from "../../../shared/money.js";
import { runCommand } from "../../data/ask.js";
import { categoryName, dateAndTime, formatNumber, venueZone } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { staffUrl } from "../../parts/go.js";
import { dataTable, tableRow } from "../../parts/table.js";
import { barChart } from "./chart.js";
import { freeTickets } from "./free_tickets.js";
import { DAY_MS, amountColumn, choiceField, emptyReport, figureList, filteredReport, formatDay, pagedTable, periodFields,
    readPage, readWithTotals, saveReport, sheetTime, userName } from "./report.js";
import words from "../../words/reports.js";
import paymentWords from "../../words/payments.js";

/** A row in the response of the `sales` command. It also has the field by which the rows are grouped.
 * @typedef {{ tickets: number, ticket_prices: number, charges: number, total: number, currency?: string, title?: string,
 *   starts_at?: number } & Record<string, any>} Sales */

const t = useWords(words), aboutPayments = useWords(paymentWords);

const GROUPS = ["production", "event", "category", "type", "user"];
/** The longest period, in days, for which the chart has one bar per day. A longer period gets one bar per month. */
const DAILY_BARS_MAX = 62;
const LINE_KINDS = ["tickets", "items", "fees", "discounts"];

/** Returns the arguments of `sales` that select the period and the production. @param {Record<string, string>} filters */
const selection = ({ from, to, production }) => ({ from, to, production: production || undefined, zone: venueZone() });

/** Returns the label of a row in the sales report, such as a production's title. `by` is the field by which the rows are grouped.
 * @param {Sales} row @param {string} by */
function groupName(row, by) {
    if (by === "user") return userName(row.user);
    if (by === "category" && (row.category || row.tickets !== 0)) return categoryName(row.category ?? "default");
    if (row[by] !== undefined) return row.title ?? row[by];
    // This row totals the sales that have no value for the grouping field `by`. Fees (`charges`), for example, have no
    // ticket type or category.
    if (by === "type") return t(row.charges === 0 ? "no-type" : "no-type-and-charges");
    // An item that is not for one date has no event, and so no production.
    if (by === "event" || (by === "production" && row.tickets === 0 && row.ticket_prices === 0)) return t("no-event");
    if (by === "production") return t(row.items_gross ? "no-production-and-items" : "no-production");
    return t("charges"); // A row without a category and without tickets consists of fees only.
}

/** Lists every day or every month from the date `from` to the date `to`, inclusive. A day has the form "2026-05-01",
 * and a month has the form "2026-05".
 * @param {string} from @param {string} to @param {"day"|"month"} unit */
function periodsBetween(from, to, unit) {
    const periods = new Set(), keyLength = unit === "day" ? "YYYY-MM-DD".length : "YYYY-MM".length;
    for (let ms = Date.parse(from); ms <= Date.parse(to); ms += DAY_MS) {
        periods.add(new Date(ms).toISOString().slice(0, keyLength));
    }
    return /** @type {string[]} */ ([...periods]);
}

/** Returns the net and the gross amount of each kind of line, with notes on what they leave out.
 * @param {Sales} total The total of one currency. */
function breakdown(total) {
    const amountText = (/** @type {number} */ amount) => money(amount, total.currency);
    /** @type {import("../../parts/table.js").Column[]} */
    const columns = [[t("what")], [t("net-amount"), "number"], [t("tax"), "number wide"], [t("gross"), "number"]];
    /** @param {string} label @param {string} prefix @param {string} [className] */
    function render(label, prefix, className) {
        const amounts = ["net", "tax", "gross"].map((name) => amountText(total[prefix + name] ?? 0));
        return tableRow(columns, [label, ...amounts], className);
    }
    const body = h("tbody", null, LINE_KINDS.map((kind) => render(t(kind), `${kind}_`)), render(t("total"), "", "grand-total"));
    const { not_recorded: notRecorded = 0, gift_cards: giftCards = 0 } = total;
    return h("div", { class: "stack" },
        total.gross !== undefined && dataTable(columns, body, h("caption", { class: "unseen" }, t("breakdown"))),
        notRecorded !== 0 && h("p", { class: "soft small" }, t("not-recorded-note", { amount: amountText(notRecorded) })),
        giftCards !== 0 && h("p", { class: "soft small" }, t("gift-card-sales", { amount: amountText(giftCards) })));
}

/** Returns the totals and the chart for one currency.
 * @param {Sales[]} rows One row for each day or month with sales. @param {string[]} periods @param {"day"|"month"} unit
 * @param {{ currency?: string, net: number }[]} comps The value of the complimentary tickets in each currency.
 * @param {Sales} total @param {number} tickets */
function overview(rows, periods, unit, comps, total, tickets) {
    const { currency } = rows[0], compValue = comps.find((one) => one.currency === currency)?.net ?? 0;
    /** @param {number} amount */
    const amountText = (amount) => money(amount, currency);
    /** @param {string} period */
    const longName = (period) => formatDay(period, unit === "day" ? { dateStyle: "medium" } : { month: "long", year: "numeric" });
    const totalByPeriod = new Map(rows.map((row) => [row[unit], row.total]));
    const bars = periods.map((period) => ({ value: totalByPeriod.get(period) ?? 0,
        label: formatDay(period, unit === "day" ? { day: "numeric", month: "short" } : { month: "short", year: "2-digit" }),
        description: `${longName(period)}: ${amountText(totalByPeriod.get(period) ?? 0)}` }));
    // The chart's summary names the day or month with the highest sales.
    const best = rows.reduce((a, b) => b.total > a.total ? b : a);
    const summary = t("chart-summary", { total: amountText(total.total), best: longName(best[unit]),
        amount: amountText(best.total) });
    /** @type {import("../../parts/table.js").Column[]} */
    const columns = [[t(unit)], [t("tickets"), "number"], [t("total"), "number"]];
    const figures = [[t("total"), amountText(total.total)], [t("tickets"), formatNumber(tickets)],
        [t("ticket-prices"), amountText(total.ticket_prices)], [t("charges"), amountText(total.charges)]];
    // The chart's data is also available as a table.
    const tableRows = rows.map((row) =>
        tableRow(columns, [longName(row[unit]), formatNumber(row.tickets), amountText(row.total)]));
    return h("div", { class: "stack" },
        figureList(figures),
        total.test_tickets > 0
            && h("p", { class: "note bad" }, aboutPayments("test-sales", { number: formatNumber(total.test_tickets) })),
        compValue > 0 && h("p", { class: "soft small" }, t("comp-sales", { amount: amountText(compValue) })),
        breakdown(total),
        h("section", { class: "card stack" }, h("h2", null, t(`chart-${unit}`)), barChart(bars, amountText, summary),
            h("details", { class: "no-print" }, h("summary", null, t("chart-table")),
                dataTable(columns, h("tbody", null, tableRows)))));
}

/** Returns the table of sales grouped by `filters.by`, with a button for further pages.
 * @param {{ rows: Sales[], after?: string }} page @param {Record<string, string>} filters */
function groupTable(page, filters) {
    const { by, from, to } = filters;
    /** @type {import("../../parts/table.js").Column[]} */
    // Each column has a heading and, optionally, the CSS classes of its cells.
    const columns = [[t(`by-${by}`)], [t("tickets"), "number"], [t("ticket-prices"), "number wide"],
        [t("charges"), "number wide"], [t("total"), "number"]];
    /** Returns the table row for one group. A production's name links to its sales per performance.
     * @param {Sales} row */
    function render(row) {
        const name = h("bdi", null, groupName(row, by));
        const byEventUrl = by === "production" && row.production
            && `${staffUrl("reports", "sales")}?${new URLSearchParams({ from, to, by: "event", production: row.production })}`;
        // A zero amount without a currency, as for a free event, is shown as a dash.
        const amounts = [row.ticket_prices, row.charges, row.total]
            .map((amount) => (amount || row.currency) ? money(amount, row.currency) : "–");
        const start = row.starts_at !== undefined && h("small", { class: "below" }, dateAndTime(row.starts_at));
        const nameCell = [byEventUrl ? h("a", { href: byEventUrl }, name) : name, start];
        return tableRow(columns, [nameCell, formatNumber(row.tickets), ...amounts]);
    }
    return pagedTable("sales", columns, page, (after) => readGroups(filters, after), render);
}

/** Reads one page of the sales, grouped by `filters.by`. @param {Record<string, string>} filters @param {string} [after] */
const readGroups = (filters, after) => readPage("usher:sales", { ...selection(filters), by: filters.by, titles: true }, after);

/** Fetches the sales of the chosen period, and returns the totals and the chart for each currency, followed by the table.
 * @param {Record<string, string>} filters */
async function load(filters) {
    const { from, to } = filters;
    const unit = (Date.parse(to) - Date.parse(from)) / DAY_MS < DAILY_BARS_MAX ? "day" : "month";
    // Fetch the sales per day or month for the charts (`series`), the first page of the table (`groups`), and the value
    // of the complimentary tickets in each currency (`comps`).
    /** @type {[{ rows: Sales[], totals: Sales[] }, { rows: Sales[], after?: string }, any[]]} */
    const [{ rows: series, totals }, groups, comps] = await Promise.all([
        readWithTotals("usher:sales", { ...selection(filters), by: unit }),
        readGroups(filters), runCommand("usher:takings", { ...selection(filters), method: "comp", by: "currency" })]);
    if (series.length === 0 && groups.rows.length === 0) return emptyReport(t("no-sales"));
    const periods = periodsBetween(from, to, unit);
    // Leave events without prices out of the bar charts, because they have no currency and would get an empty chart of
    // their own. The table still lists these events.
    const priced = totals.filter(({ currency }) => currency || series.some((row) => !row.currency && row.total !== 0));
    const allTickets = totals.reduce((count, total) => count + total.tickets, 0);
    const overviews = priced.map((total) => {
        const rows = series.filter((row) => row.currency === total.currency);
        // A single overview is read as the table's total, so it also counts the tickets without a price.
        return overview(rows, periods, unit, comps, total, priced.length === 1 ? allTickets : total.tickets);
    });
    return h("div", { class: "stack" }, overviews, groupTable(groups, filters),
        totals.some((total) => "free_tickets" in total) && await freeTickets(selection(filters)));
}

/** Downloads the grouped sales as a CSV file. @param {Record<string, string>} filters */
async function exportCsv(filters) {
    const { by, from, to } = filters;
    /** @type {Sales[]} */
    const rows = await runCommand("usher:sales", { ...selection(filters), by, titles: true });
    /** @type {import("./report.js").FileColumn[]} */
    const columns = [[t(`by-${by}`), (row) => groupName(row, by)]];
    if (by === "event") columns.push([t("start"), (row) => row.starts_at === undefined ? "" : sheetTime(row.starts_at)]);
    columns.push([t("currency"), (row) => row.currency], [t("tickets"), (row) => row.tickets],
        amountColumn(t("ticket-prices"), "ticket_prices"), amountColumn(t("charges"), "charges"),
        amountColumn(t("total"), "total"));
    if (rows.some((row) => row.gross !== undefined)) {
        columns.push(...LINE_KINDS.flatMap((kind) => ["net", "gross"]
            .map((part) => amountColumn(t(`of-${part}`, { kind: t(kind) }), `${kind}_${part}`))),
        amountColumn(t("net-amount"), "net"), amountColumn(t("tax"), "tax"), amountColumn(t("gross"), "gross"),
        amountColumn(t("sold-cards"), "gift_cards"));
    }
    await saveReport("sales", [from, to], rows, columns);
}

/** Returns the sales report with its filters, which default to the current month. @param {URLSearchParams} query */
export async function openSales(query) {
    const fields = [...periodFields(query),
        choiceField("by", t("group-by"), GROUPS.map((name) => [name, t(`by-${name}`)]), query.get("by"))];
    const production = query.get("production");
    if (production) {
        const { title } = await runCommand("usher:production", { id: production }).catch((problem) => {
            if (problem.code !== "NOTFOUND") throw problem;
            return { title: production }; // A removed production still has sales, so show its ID as the title.
        });
        fields.push(choiceField("production", t("by-production"), [[production, title], ["", t("all-productions")]], production));
    }
    return filteredReport(fields, load, exportCsv);
}
