/* The report of a rehearsal, which shows how a new policy would have handled past requests. */
import { h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { shortTime } from "../data/words.js";
import { useWords } from "./assets.js";

/** The totals for one kind of changed outcome. @typedef {{ count: number, seats: number, money: number }} Sum */

const t = useWords("admin");

/** The report's fields that count each kind of changed outcome. Each name is also the translation key of its label. */
const KINDS = ["refused_now", "granted_now", "other_seats", "other_price", "other_hold"];

/** Returns the list item for one kind of difference that a new policy would make to past requests, such as rejecting
 * them. It shows the number of requests and seats and the amount of money affected.
 * @param {string} kind @param {Sum} sum @param {string|null} currency */
function difference(kind, sum, currency) {
    let moneyKey = ""; // The message for the amount of money. Other kinds of difference show no amount.
    if (kind.endsWith("_now")) moneyKey = "worth"; // The request would now be rejected, or now be accepted.
    else if (kind === "other_price") moneyKey = sum.money > 0 ? "more-in-total" : "less-in-total";
    return h("li", null, h("strong", null, sum.count), ` ${t(kind, { count: sum.count })}: ${t("seats", { count: sum.seats })}`,
        moneyKey !== "" && sum.money !== 0 && `, ${t(moneyKey, { amount: money(Math.abs(sum.money), currency) })}`);
}

/** Removes the --metadata option from a command line, to keep it short. The option's value is a JSON object, a quoted
 * text or a single word.
 * @param {string} command */
const withoutMetadata = (command) => command.replace(/--metadata (\{([^{}]|\{[^{}]*\})*\}|'[^']*'|\S+) /, "");

/** Returns the table row for one past request that the new policy would have handled differently. @param {any} one */
function example(one) {
    // `was` is the request's real outcome, and `now` is its outcome under the new policy.
    return h("tr", null, h("td", { class: "request" }, withoutMetadata(one.command)),
        h("td", null, t(one.was === "granted" ? "accepted" : "rejected")),
        h("td", null, t(one.now === "granted" ? "accepted" : "rejected"),
            one.message && h("small", { class: "below" }, one.message)));
}

/** Returns the section that shows how a new policy would have handled past requests.
 * @param {any} report @param {string|null} currency The currency of all events, or null if they differ. */
export function rehearsalReport(report, currency) {
    const differences = KINDS.filter((kind) => report[kind]?.count > 0);
    const isAllSame = differences.length === 0 && !report.policy_failed;
    const head = report.requests === 0 ? t("no-requests")
        : t(isAllSame ? "all-same" : "some-same", { count: report.requests, same: report.same });
    return h("section", { class: "report", "aria-label": t("rehearsal"), role: "status" }, h("h2", null, head),
        report.policy_failed > 0 && h("p", { class: "note bad" }, t("policy-failed", { count: report.policy_failed })),
        differences.length > 0 && h("ul", null, differences.map((kind) => difference(kind, report[kind], currency))),
        report.rules.length > 0 && h("p", null, t("rejected-by"), " ", report.rules.flatMap((/** @type {any} */ rule,
            /** @type {number} */ i) =>
            [i > 0 && ", ", h("strong", null, rule.rule), ` (${rule.count})`]), "."),
        report.examples.length > 0 && h("div", { class: "sheet", tabindex: 0, role: "group", "aria-label": t("examples") },
            h("table", null,
            h("thead", null, h("tr", null, ["request", "before", "after"].map((key) => h("th", { scope: "col" }, t(key))))),
            h("tbody", null, report.examples.map(example)))),
        report.nodes_missing > 0 && h("p", { class: "soft small" },
            t("nodes-missing", { count: report.nodes_missing })),
        report.requests > 0 && h("p", { class: "soft small" },
            t("requests-between", { from: shortTime(report.from_time), to: shortTime(report.to_time) })));
}
