/* The report of a rehearsal, which shows how a new policy would have handled past requests. */
import { h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { shortTime } from "../data/words.js";
import { useWords } from "./assets.js";
import words from "../words/admin.js";

/** The totals for one group of past requests, such as the requests that a new policy would reject.
 * @typedef {{ count: number, seats: number, money: number }} Sum */

const t = useWords(words);

/** The ways in which a new policy can change the outcome of a past request. Each name is both a field of the report and
 * the translation key of that field's label. */
const KINDS = ["refused_now", "granted_now", "other_seats", "other_price", "other_hold"];
/** The further kinds, which share one sentence. */
const WRITES = ["other_ledger", "other_data", "other_jobs", "other_messages"];

/** Returns a list item for one kind of change that a new policy would make to past requests, such as a different
 * price. The item shows the numbers of affected requests and seats. For some kinds, it also shows an amount of money.
 * @param {string} kind @param {Sum} sum @param {string|null} currency */
function difference(kind, sum, currency) {
    let moneyKey = ""; // The translation key of the text about the amount of money, or "" to show no amount.
    // For requests that the new policy would reject ("refused_now") or accept ("granted_now"), show their total price.
    if (kind.endsWith("_now")) moneyKey = "worth";
    else if (kind === "other_price") moneyKey = sum.money > 0 ? "more-in-total" : "less-in-total";
    return h("li", null, h("strong", null, sum.count), ` ${t(kind, { count: sum.count })}: ${t("seats", { count: sum.seats })}`,
        moneyKey !== "" && sum.money !== 0 && `, ${t(moneyKey, { amount: money(Math.abs(sum.money), currency) })}`);
}

/** Removes the --metadata option from a command line, to keep it short. The option's value is a JSON object, a quoted
 * text or a single word.
 * @param {string} command */
const withoutMetadata = (command) => command.replace(/--metadata (\{([^{}]|\{[^{}]*\})*\}|'[^']*'|\S+) /, "");

/** Returns the table row for a past request that a new policy would have handled differently. `was` is the request's
 * real outcome, and `now` is its outcome under the new policy.
 * @param {{ command: string, was: string, now: string, message?: string, change?: string }} request */
function exampleRow({ command, was, now, change, message = change }) {
    return h("tr", null, h("td", { class: "request" }, withoutMetadata(command)),
        h("td", null, t(was === "granted" ? "accepted" : "rejected")),
        h("td", null, t(now === "granted" ? "accepted" : "rejected"),
            message && h("small", { class: "below" }, message)));
}

/** Returns the section that shows how a new policy would have handled past requests.
 * @param {any} report @param {string|null} currency The currency of all events, or null if they differ.
 * @param {boolean} [isPlain] Whether to give the reasons in sentences, and fold the names of rules and the commands away. */
export function rehearsalReport(report, currency, isPlain) {
    const differences = KINDS.filter((kind) => report[kind]?.count > 0);
    const otherWrites = WRITES.reduce((sum, kind) => sum + (report[kind]?.count ?? 0), 0);
    const isAllSame = report.same === report.requests && !report.policy_failed;
    const head = report.requests === 0 ? t("no-requests")
        : t(isAllSame ? "all-same" : "some-same", { count: report.requests, same: report.same });
    /** @type {{ rule: string, count: number }[]} */
    const rejectingRules = report.rules;
    const ruleList = rejectingRules.flatMap(({ rule, count }, i) =>
        [i > 0 && ", ", h("strong", null, rule), ` (${count})`]);
    const exampleTable = report.examples.length > 0 && h("table", null,
        h("thead", null,
            h("tr", null, ["request", "before", "after"].map((key) => h("th", { scope: "col" }, t(key))))),
        h("tbody", null, report.examples.map(exampleRow)));
    const details = [rejectingRules.length > 0 && h("p", null, t("rejected-by"), " ", ruleList, "."),
        exampleTable && h("div", { class: "sheet", tabindex: 0, role: "group", "aria-label": t("examples") }, exampleTable)];
    /** @type {{ rule?: string, message?: string }[]} */
    const examples = report.examples;
    const reasons = rejectingRules.map(({ rule }) => examples.find((one) => one.rule === rule)?.message)
        .map((message) => message && h("p", null, t("for-example"), " ", h("q", { lang: "en" }, message)));
    return h("section", { class: "report", "aria-label": t("rehearsal"), role: "status" }, h("h2", null, head),
        report.policy_failed > 0 && h("p", { class: "note bad" }, t("policy-failed", { count: report.policy_failed })),
        differences.length > 0 && h("ul", null, differences.map((kind) => difference(kind, report[kind], currency))),
        otherWrites > 0 && h("p", null, t("other-writes", { count: otherWrites })),
        report.requests > 0 && report.sales === 0 && h("p", { class: "note" }, t("no-sales")),
        isPlain && exampleTable ? [...reasons, h("details", null, h("summary", null, t("technical-details")), details)] : details,
        report.not_rebuilt > 0 && h("p", { class: "soft small" }, t("not-replayed", { count: report.not_rebuilt })),
        report.nodes_missing > 0 && h("p", { class: "soft small" },
            t("nodes-missing", { count: report.nodes_missing })),
        report.requests > 0 && h("p", { class: "soft small" },
            t("requests-between", { from: shortTime(report.from_time), to: shortTime(report.to_time) })));
}
