/* The till (cash register) report: the money that each clerk received and refunded on one day or in a period, by payment
 * method. */
import { h } from "../../../shared/dom.js";
import { money } from "../../../shared/money.js";
import { pluginTitle } from "../../data/plugin_names.js";
import { venueCurrency } from "../../data/venue.js";
import { formatNumber, venueZone } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { dataTable, tableRow } from "../../parts/table.js";
import { closingSection } from "./closing.js";
import { amountColumn, dayField, emptyReport, figureList, filteredReport, formatDay, periodFields, readWithTotals, saveReport,
    testColumns, today, userName } from "./report.js";
import words from "../../words/reports.js";
import paymentWords from "../../words/payments.js";

/** A number of payments, and the amounts in minor units.
 * @typedef {{ payments: number, received: number, refunded: number, net: number }} Sums */
/** The sums for one user, payment method and currency.
 * @typedef {Sums & { user?: string, method?: string, currency?: string, test_net?: number, total_of?: string }} Takings */

const t = useWords(words), aboutPayments = useWords(paymentWords);

/** The payment methods that have a translated name. Any other method is the name of a payment provider. */
const METHODS = ["cash", "card", "comp", "elsewhere", "gift-card"];

/** @param {string} [method] */
export const methodName = (method = "elsewhere") => METHODS.includes(method) ? t(`method-${method}`) : pluginTitle(method);

/** @param {Takings} row */
const isMoney = ({ method }) => method !== "comp" && method !== "gift-card";

/** Returns the name of a clerk. `user` is missing if the payment was recorded without a login.
 * @param {string} [user] */
const clerkName = (user) => user ? userName(user) : t("no-login");

/** Fetches a period's payments and refunds, summed by currency, user and payment method.
 * @param {string} from @param {string} to @returns {Promise<{ rows: Takings[], totals: Takings[] }>} */
const fetchTakings = (from, to) => readWithTotals("usher:takings",
    { from, to, zone: venueZone(), by: "currency,user,method" });

/** Returns the part of the till report for one currency: the net amount for each payment method, and a table by clerk.
 * Complimentary tickets and payments by gift card are listed, but do not count as money received.
 * @param {Takings[]} rows @param {Takings[]} totals @param {string} when */
function currencySection(rows, totals, when) {
    const totalsOf = (/** @type {string} */ group) => totals.filter((row) => row.total_of === group);
    const [total] = totalsOf("currency"), { currency, test_net: testNet = 0 } = total;
    /** @type {import("../../parts/table.js").Column[]} */
    const columns = [[t("clerk")], [t("method")], [t("payments"), "number wide"], [t("received"), "number wide"],
        [t("refunded"), "number wide"], [t("net"), "number"]];
    /** Returns the table cells for the number of payments and the three amounts. @param {Sums} sums */
    const amounts = (sums) => [formatNumber(sums.payments), ...[sums.received, sums.refunded, sums.net]
        .map((amount) => money(amount, currency))];
    const body = h("tbody");
    for (const subtotal of totalsOf("user")) {
        const { user } = subtotal, userRows = rows.filter((row) => row.user === user);
        const nameCell = () => h("bdi", null, clerkName(user)); // Each table row needs its own element.
        body.append(...userRows.map((row) => tableRow(columns, [nameCell(), methodName(row.method), ...amounts(row)],
            isMoney(row) ? null : "not-counted")));
        if (userRows.length > 1) {
            body.append(tableRow(columns, [nameCell(), t("all-methods"), ...amounts(subtotal)], "subtotal"));
        }
    }
    body.append(tableRow(columns, [t("total"), "", ...amounts(total)], "grand-total"));
    const methods = totalsOf("method").filter(isMoney);
    return h("div", { class: "stack" },
        testNet !== 0 && h("p", { class: "note bad" }, aboutPayments("test-takings", { amount: money(testNet, currency) })),
        figureList([[t("total"), money(total.net, currency)],
            ...methods.map((row) => [methodName(row.method), money(row.net, currency)])]),
        dataTable(columns, body,
            h("caption", { class: "unseen" }, `${t("title-till")}, ${when}`)),
        rows.some((row) => row.method === "comp") && h("p", { class: "soft small" }, t("comp-note")),
        rows.some((row) => row.method === "gift-card") && h("p", { class: "soft small" }, t("gift-card-note")));
}

/** Fetches the takings, and returns a section for each currency. Only a day's till can be closed.
 * @param {Record<string, string>} filters */
async function load({ day, from = day, to = day }) {
    const { rows, totals } = await fetchTakings(from, to);
    const when = (day ? [day] : [from, to]).map((one) => formatDay(one, { dateStyle: "full" })).join(" – ");
    if (rows.length === 0 && !day) return emptyReport(t("no-entries"));
    if (rows.length === 0) {
        return h("div", { class: "stack" }, emptyReport(t("no-takings", { day: formatDay(day, { dateStyle: "long" }) })),
            await closingSection(day, await venueCurrency()));
    }
    const sections = [...new Set(rows.map((row) => row.currency))].map(async (currency) => {
        const hasCurrency = (/** @type {Takings} */ row) => row.currency === currency;
        return [currencySection(rows.filter(hasCurrency), totals.filter(hasCurrency), when),
            day ? await closingSection(day, currency) : null];
    });
    return h("div", { class: "stack wide-gap" }, ...await Promise.all(sections));
}

/** Downloads the takings as a CSV file. @param {Record<string, string>} filters */
async function exportCsv({ day, from = day, to = day }) {
    const { rows } = await fetchTakings(from, to), days = day ? [day] : [from, to];
    await saveReport("till", days, rows, [[t("day"), () => days.join(" – ")], [t("clerk"), (row) => clerkName(row.user)],
        [t("method"), (row) => methodName(row.method)], [t("currency"), (row) => row.currency],
        [t("payments"), (row) => row.payments], ...["received", "refunded", "net"].map((name) => amountColumn(t(name), name)),
        ...testColumns(rows, "test_net", 0)]);
}

/** Returns the till report of the query's period or day, by default today. @param {URLSearchParams} query */
export const openTill = (query) => filteredReport(
    query.has("from") ? periodFields(query) : [dayField("day", t("day"), query.get("day") ?? today())], load, exportCsv);
