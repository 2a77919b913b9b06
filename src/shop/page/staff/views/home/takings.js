/* The money of yesterday, today and this month, each with a link to its report. */
import { h } from "../../../shared/dom.js";
import { money } from "../../../shared/money.js";
import { runCommand } from "../../data/ask.js";
import { localInput } from "../../data/clock.js";
import { venueCurrency } from "../../data/venue.js";
import { format, venueZone } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { staffUrl } from "../../parts/go.js";
import words from "../../words/home.js";

/** @typedef {{ currency?: string, net: number, payments: number, test_net?: number, total_of?: string }} Total */

const t = useWords(words);
const DAY_MS = 86400000;

/** Resolves to a period's total in each currency. Complimentary tickets and payments by gift card do not count.
 * @param {string} from @param {string} to @returns {Promise<Total[]>} */
async function totalsOf(from, to) {
    const rows = await runCommand("usher:takings", { from, to, by: "method", totals: true, zone: venueZone() });
    return rows.filter((/** @type {Total} */ row) => row.total_of);
}

/** Resolves to the three figures. */
export async function takings() {
    const today = localInput(Date.now()).slice(0, 10), first = `${today.slice(0, 8)}01`;
    const yesterday = new Date(Date.parse(today) - DAY_MS).toISOString().slice(0, 10);
    const periods = [[t("yesterday"), yesterday, yesterday, `day=${yesterday}`], [t("today"), today, today, `day=${today}`],
        [t("month", { month: format(Date.now(), { month: "long" }) }), first, today, `from=${first}&to=${today}`]];
    const sums = await Promise.all(periods.map(([, from, to]) => totalsOf(from, to)));
    const currency = sums.flat()[0]?.currency ?? await venueCurrency();
    return h("dl", { class: "figures" }, periods.map(([label, , , query], i) => {
        const totals = sums[i].length > 0 ? sums[i] : [{ currency, net: 0, payments: 0 }];
        const href = `${staffUrl("reports", "till")}?${query}`;
        return h("div", null, h("dt", null, h("a", { href }, label)), totals.map((total) => h("dd", null,
            money(total.net, total.currency), h("small", null, t("payments", { count: total.payments }),
                total.test_net ? `, ${t("in-test-mode", { amount: money(total.test_net, total.currency) })}` : ""))));
    }));
}
