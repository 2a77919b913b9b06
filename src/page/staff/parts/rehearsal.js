/* The report of a rehearsal, which shows how a new policy would have handled past requests. */
import { h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { plural, shortTime } from "../data/words.js";

/** @typedef {{ count: number, seats: number, money: number }} Sum */

/** The kinds of difference: the report's field, its label, and a function that describes the amount of money involved.
 * @type {[string, string, (sum: string, more: boolean) => string][]} */
const KINDS = [["refused_now", "would be rejected", (sum) => `worth ${sum}`],
    ["granted_now", "would be accepted instead of rejected", (sum) => `worth ${sum}`],
    ["other_seats", "would get different seats", () => ""],
    ["other_price", "would have a different price", (sum, more) => `${sum} ${more ? "more" : "less"} in total`],
    ["other_hold", "would have a different hold time", () => ""]];

/** Removes the --metadata option from a command line, to keep it short. @param {string} command */
const withoutMetadata = (command) => command.replace(/--metadata (\{([^{}]|\{[^{}]*\})*\}|'[^']*'|\S+) /, "");

/** Returns the table row for one example request. @param {any} one */
function example(one) {
    return h("tr", null, h("td", { class: "request" }, withoutMetadata(one.command)),
        h("td", null, one.was === "granted" ? "accepted" : "rejected"),
        h("td", null, one.now === "granted" ? "accepted" : "rejected",
            one.message && h("small", { class: "below" }, one.message)));
}

/** Returns the report as a section of the page.
 * @param {any} report @param {string|null} currency The currency of all events, or null if they differ. */
export function rehearsalReport(report, currency) {
    const differences = KINDS.filter(([key]) => report[key]?.count > 0);
    const head = report.requests === 0 ? "There were no requests in this period."
        : differences.length === 0 && !report.policy_failed
            ? `All ${plural(report.requests, "request")} would have the same result.`
            : `Of ${plural(report.requests, "request")}, ${report.same} would have the same result.`;
    return h("section", { class: "report", "aria-label": "Rehearsal", role: "status" }, h("h2", null, head),
        report.policy_failed > 0 && h("p", { class: "note bad" },
            `${plural(report.policy_failed, "request")} failed because of an error in the policy.`),
        differences.length > 0 && h("ul", null, differences.map(([key, label, describeAmount]) => {
            const sum = /** @type {Sum} */ (report[key]), amount = sum.money !== 0
                && describeAmount(money(Math.abs(sum.money), currency), sum.money > 0);
            return h("li", null, h("strong", null, sum.count), ` ${label}: ${plural(sum.seats, "seat")}`,
                amount && `, ${amount}`);
        })),
        report.rules.length > 0 && h("p", null, "Rejected by ", report.rules.flatMap((/** @type {any} */ rule,
            /** @type {number} */ i) =>
            [i > 0 && ", ", h("strong", null, rule.rule), ` (${rule.count})`]), "."),
        report.examples.length > 0 && h("div", { class: "sheet", tabindex: 0, role: "group", "aria-label": "Examples" },
            h("table", null,
            h("thead", null, h("tr", null, ["Request", "Before", "After"].map((name) => h("th", { scope: "col" }, name)))),
            h("tbody", null, report.examples.map(example)))),
        report.nodes_missing > 0 && h("p", { class: "soft small" },
            `${plural(report.nodes_missing, "node")} did not respond, so some rejected requests are missing.`),
        report.requests > 0 && h("p", { class: "soft small" },
            `Requests from ${shortTime(report.from_time)} to ${shortTime(report.to_time)}.`));
}
